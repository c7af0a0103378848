// Preloaded into programs and tests (`node --require`): runs TypeScript files as they are, each compiled by esbuild when it is
// first required. Types are stripped, not checked. What a program forks inherits it, as it inherits other preloads.
//
// What was compiled is stored for the next start in `${XDG_CACHE_HOME:-~/.cache}/quorate/typescript`, under a name made of all that
// went into it. It is code that runs as this user, so it is read only from a folder that belongs to this user alone, and only as it
// was written; where there is no such folder, every file is compiled anew in memory.

require("./late-optimizer.js");
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const Module = require("node:module");
const os = require("node:os");
const path = require("node:path");
const sourceMapSupport = require("source-map-support");

// A program may fork in another folder than the one that this file was named from.
process.execArgv = process.execArgv.map((word) =>
  word.replace(/^(--require=)?(\.\.?\/.*)$/, (_, option = "", file) => option + path.resolve(file)),
);

// The SDK installs the same package, which would hide Node's own source maps. Reading a map waits until an error is shown.
const compiled = new Map();
const noMap = JSON.stringify({ version: 3, sources: [], names: [], mappings: "" });
sourceMapSupport.install({
  environment: "node",
  handleUncaughtExceptions: false,
  retrieveSourceMap: (file) => {
    // The SDK asks for a stack at every resource; the maps of packages, and of ours where it is linked, take longer to read than everything else does.
    if (/[\\/]node_modules[\\/]/.test(file) || file === path.join(__dirname, "index.js"))
      return { url: file, map: noMap };
    const [, map] =
      /\n\/\/# sourceMappingURL=data:application\/json;base64,(\S+)\s*$/.exec(compiled.get(file) ?? "") ?? [];
    return map === undefined ? null : { url: file, map: Buffer.from(map, "base64").toString() };
  },
});
for (const extension of [".ts", ".cts"]) Module._extensions[extension] = load;

function load(module, file) {
  const code = compile(file);
  compiled.set(file, code);
  module._compile(code, file);
}

function compile(file) {
  const source = fs.readFileSync(file, "utf8");
  // The folder is not in what is compiled, so that a copy of a project has it already.
  const key = digest(JSON.stringify([compilerVersion(), settings().compilerOptions, path.basename(file), source]));
  const stored = folder() === undefined ? undefined : path.join(folder(), key);
  const known = stored === undefined ? undefined : readStored(stored);
  if (known !== undefined) return known;
  const code = transform(file, source);
  if (stored !== undefined) store(stored, code);
  return code;
}

function digest(text) {
  return createHash("sha256").update(text).digest("hex");
}

function transform(file, source) {
  // Loaded only when something is to be compiled: it starts a process.
  const esbuild = require("esbuild");
  const { compilerOptions, metadataFrom } = settings();
  try {
    const { code } = esbuild.transformSync(source, {
      loader: "ts",
      format: "cjs",
      platform: "node",
      // What the compiled code may use: the oldest Node that is supported.
      target: "node20.19",
      // import() stays what it is: it is how an ES module is reached from here.
      supported: { "dynamic-import": true },
      sourcefile: path.basename(file),
      sourcemap: "inline",
      sourcesContent: false,
      tsconfigRaw: { compilerOptions },
      logLevel: "silent",
    });
    // The helper that esbuild puts before code that has decorators.
    if (metadataFrom !== undefined && /^var __decorateClass = /m.test(code))
      throw configurationError(
        `${metadataFrom}: emitDecoratorMetadata is not supported, and ${file} has decorators, which may need it`,
        "leave the option out, or compile the program with tsc and name the JavaScript as main in Pulumi.yaml",
      );
    return code;
  } catch (error) {
    const [first] = error.errors ?? [];
    if (first?.location == null) throw error;
    const { line, column, lineText } = first.location;
    throw new SyntaxError(`${file}:${line}:${column + 1}: ${first.text}\n  ${lineText.trim()}`);
  }
}

/** Not the program's fault, and the SDK says so: of this kind it shows the message alone. */
function configurationError(text, next) {
  return Object.assign(new Error(`${text}\n  next: ${next}`), { __pulumiRunError: true });
}

/** Those of a tsconfig.json that decide what code means, beside the target. */
const decisive = ["experimentalDecorators", "importsNotUsedAsValues", "preserveValueImports", "verbatimModuleSyntax"];

/**
 * The compiler options as the SDK's own compiler has them: of tsconfig.json in the folder that the program runs in, and of what that
 * extends. But the target is ES2020 unless that file itself has one, whatever it extends: by it, a declared field of a resource does
 * not hide what the SDK has put there. Every file is in strict mode, as all modules are.
 * Source: pulumi/pulumi sdk/nodejs/cmd/run/run.ts.
 */
let knownSettings;
function settings() {
  knownSettings ??= readSettings(path.resolve(process.env.PULUMI_NODEJS_TSCONFIG_PATH || "tsconfig.json"));
  return knownSettings;
}

function readSettings(file) {
  const own = fs.existsSync(file) ? readConfiguration(file) : {};
  const all = inheritedOptions(file, own, [file]);
  const isNew = /^es(next|20(2[2-9]|[3-9]\d))$/i.test(own.compilerOptions?.target ?? "ES2020");
  const compilerOptions = { alwaysStrict: true, useDefineForClassFields: all.useDefineForClassFields ?? isNew };
  for (const name of decisive) if (all[name] != null) compilerOptions[name] = all[name];
  const needsMetadata = all.experimentalDecorators === true && all.emitDecoratorMetadata === true;
  return { compilerOptions, metadataFrom: needsMetadata ? file : undefined };
}

function inheritedOptions(file, configuration, chain) {
  const inherited = [configuration.extends ?? []].flat().map((name) => {
    const base = findExtended(file, String(name));
    if (chain.includes(base)) throw configurationError(`${base} extends itself`, "correct extends there");
    return inheritedOptions(base, readConfiguration(base), [...chain, base]);
  });
  return Object.assign({}, ...inherited, configuration.compilerOptions);
}

/** Source: typescriptlang.org/tsconfig/#extends. */
function findExtended(file, name) {
  const isPath = /^\.{0,2}\//.test(name);
  const start = isPath ? path.resolve(path.dirname(file), name) : name;
  for (const one of isPath ? [start, `${start}.json`] : [start, `${start}.json`, `${start}/tsconfig.json`]) {
    try {
      const found = Module.createRequire(file).resolve(one);
      if (found.endsWith(".json")) return found;
    } catch {
      // The next one may be there.
    }
  }
  throw configurationError(`${file} extends ${JSON.stringify(name)}, which is not there`, "correct extends there");
}

function readConfiguration(file) {
  const text = fs.readFileSync(file, "utf8");
  try {
    return Object(JSON.parse(text));
  } catch {
    return parseWithComments(file, text);
  }
}

function parseWithComments(file, text) {
  const { parse, printParseErrorCode } = require("jsonc-parser");
  const errors = [];
  const options = { allowTrailingComma: true, allowEmptyContent: true };
  // The parser fails by itself only where it has no stack left.
  const parsed = attempt(() => ({ value: parse(text.replace(/^\uFEFF/, ""), errors, options) }));
  if (parsed === undefined) throw configurationError(`${file} is nested too deeply`, "correct that file");
  if (errors.length === 0) return Object(parsed.value);
  const before = text.slice(0, errors[0].offset).split("\n");
  const what = printParseErrorCode(errors[0].error).replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  throw configurationError(`${file}:${before.length}:${before.at(-1).length + 1}:${what}`, "correct that file");
}

/** Another version of the compiler, or of this file, may make other code of the same. */
let knownVersion;
function compilerVersion() {
  knownVersion ??= `${require("esbuild/package.json").version} ${digest(fs.readFileSync(__filename, "utf8"))}`;
  return knownVersion;
}

/** The folder of what was compiled; undefined where there is none that belongs to this user alone. */
let knownFolder;
function folder() {
  knownFolder ??= { path: attempt(makeFolder) };
  return knownFolder.path;
}

/** Without the stored files a program takes longer to start, and nothing else changes. */
function attempt(act) {
  try {
    return act();
  } catch {
    return undefined;
  }
}

function makeFolder() {
  const wanted = process.env.XDG_CACHE_HOME ?? "";
  // A relative one is to be ignored. Source: specifications.freedesktop.org/basedir-spec.
  const cache = path.isAbsolute(wanted) ? wanted : path.join(os.homedir(), ".cache");
  const named = path.join(cache, "quorate", "typescript");
  if (!path.isAbsolute(named)) return undefined;
  let present = named;
  while (!fs.existsSync(present)) present = path.dirname(present);
  const real = fs.realpathSync(present);
  // Every folder on the way decides what the name leads to.
  for (let one = real; ; one = path.dirname(one)) {
    if (!isSafe(fs.lstatSync(one))) return undefined;
    if (path.dirname(one) === one) break;
  }
  // From here on by its real name, on which no other user has a say.
  const own = path.join(real, path.relative(present, named));
  fs.mkdirSync(own, { recursive: true, mode: 0o700 });
  const status = fs.lstatSync(own);
  const isOwn = status.isDirectory() && status.uid === process.getuid?.() && (status.mode & 0o077) === 0;
  return isOwn ? own : undefined;
}

/** Can nobody but this user and root put something else there? A sticky folder (/tmp) lets others only add. */
function isSafe(status) {
  if (status.uid !== process.getuid?.() && status.uid !== 0) return false;
  return (status.mode & 0o022) === 0 || (status.mode & 0o1000) !== 0;
}

/** The first line of a stored file. It shows that the file is complete and was written under this name. */
function seal(file, code) {
  return digest(`${path.basename(file)}\n${code}`);
}

function readStored(file) {
  return attempt(() => {
    const descriptor = fs.openSync(file, fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW);
    try {
      const status = fs.fstatSync(descriptor);
      if (!status.isFile() || status.uid !== process.getuid?.() || (status.mode & 0o022) !== 0) return undefined;
      const text = fs.readFileSync(descriptor, "utf8");
      const code = text.slice(text.indexOf("\n") + 1);
      return text === `${seal(file, code)}\n${code}` ? code : undefined;
    } finally {
      fs.closeSync(descriptor);
    }
  });
}

function store(file, code) {
  const temporary = `${file}.${process.pid}`;
  attempt(() => {
    fs.writeFileSync(temporary, `${seal(file, code)}\n${code}`, { mode: 0o600, flag: "wx" });
    fs.renameSync(temporary, file);
  });
  attempt(() => fs.rmSync(temporary, { force: true }));
  attempt(() => prune(path.dirname(file)));
}

/** Files that are older are removed, as each change of a source leaves an old one. One that is still needed is compiled again. */
const storedDays = 30;
const dayMs = 24 * 3600 * 1000;
function prune(directory) {
  // Looked through once a day, of which the time of this file tells.
  const stamp = `${directory}-pruned`;
  const last = fs.lstatSync(stamp, { throwIfNoEntry: false });
  if (last !== undefined && Date.now() - last.mtimeMs < dayMs) return;
  // By renaming: another program may do it at this moment.
  fs.writeFileSync(`${stamp}.${process.pid}`, "", { mode: 0o600, flag: "wx" });
  fs.renameSync(`${stamp}.${process.pid}`, stamp);
  const oldest = Date.now() - storedDays * dayMs;
  for (const name of fs.readdirSync(directory)) {
    const file = path.join(directory, name);
    const status = fs.lstatSync(file, { throwIfNoEntry: false });
    if (status !== undefined && status.mtimeMs < oldest) fs.rmSync(file, { force: true });
  }
}

module.exports = { readSettings };
