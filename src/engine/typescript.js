// Preloaded into programs and tests (`node --require`) to run TypeScript without a build step. esbuild compiles each file when it is
// first required. Types are stripped, not checked. Forked processes inherit this hook like any other preload.
//
// Compiled code is cached in `${XDG_CACHE_HOME:-~/.cache}/quorate/typescript`, keyed by a hash of all compiler inputs. Cached code runs
// as the current user, so the cache is used only if its directory is private to that user, and each file is verified on read. If the
// cache directory is not private or cannot be created, every file is compiled in memory on each start.

require("./late-optimizer.js");
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const Module = require("node:module");
const os = require("node:os");
const path = require("node:path");
const sourceMapSupport = require("source-map-support");

// Make preload paths absolute, because a program may fork from a different working directory.
process.execArgv = process.execArgv.map((arg) =>
  arg.replace(/^(--require=)?(\.\.?\/.*)$/, (_, option = "", file) => option + path.resolve(file)),
);

// Use source-map-support rather than Node's built-in source maps. The Pulumi SDK also installs source-map-support, so the built-in
// support would be overridden anyway. A source map is read only when a stack trace is formatted.
const compiled = new Map();
const noMap = JSON.stringify({ version: 3, sources: [], names: [], mappings: "" });
sourceMapSupport.install({
  environment: "node",
  handleUncaughtExceptions: false,
  retrieveSourceMap: (file) => {
    // The SDK captures a stack trace for every resource. Skip the source maps of packages and of quorate's bundle (index.js), because
    // they are very slow to read.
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
  // The key omits the directory, so that copies of a project share cache entries.
  const key = digest(JSON.stringify([compilerVersion(), settings().compilerOptions, path.basename(file), source]));
  const stored = cacheDirectory() === undefined ? undefined : path.join(cacheDirectory(), key);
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
  // Load esbuild only on a cache miss, because it starts a process.
  const esbuild = require("esbuild");
  const { compilerOptions, metadataFrom } = settings();
  try {
    const { code } = esbuild.transformSync(source, {
      loader: "ts",
      format: "cjs",
      platform: "node",
      // The oldest supported Node.js version.
      target: "node20.19",
      // Keep import() intact, because it is the only way to load an ES module from here.
      supported: { "dynamic-import": true },
      sourcefile: path.basename(file),
      sourcemap: "inline",
      sourcesContent: false,
      tsconfigRaw: { compilerOptions },
      logLevel: "silent",
    });
    // esbuild emits this helper for code that uses decorators.
    if (metadataFrom !== undefined && /^var __decorateClass = /m.test(code))
      throw configurationError(
        `${metadataFrom}: emitDecoratorMetadata is not supported, and ${file} has decorators, which may need it`,
        "remove the option, or compile the program with tsc and set main in Pulumi.yaml to the JavaScript output",
      );
    return code;
  } catch (error) {
    const [first] = error.errors ?? [];
    if (first?.location == null) throw error;
    const { line, column, lineText } = first.location;
    throw new SyntaxError(`${file}:${line}:${column + 1}: ${first.text}\n  ${lineText.trim()}`);
  }
}

/** Creates an error that the SDK prints without a stack trace, because the program's code is not at fault. */
function configurationError(text, next) {
  return Object.assign(new Error(`${text}\n  next: ${next}`), { __pulumiRunError: true });
}

/** The tsconfig.json options, other than the target, that affect runtime behaviour. */
const runtimeOptions = [
  "experimentalDecorators",
  "importsNotUsedAsValues",
  "preserveValueImports",
  "verbatimModuleSyntax",
];

/**
 * The compiler options that the SDK's own compiler would use. They come from tsconfig.json in the program's directory and from the
 * files that it extends. `target` is not inherited from extended files, and defaults to ES2020. With ES2020, a field declared on
 * a resource class does not overwrite the value that the SDK assigned. Every file is compiled in strict mode, like any module.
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
  for (const name of runtimeOptions) if (all[name] != null) compilerOptions[name] = all[name];
  const needsMetadata = all.experimentalDecorators === true && all.emitDecoratorMetadata === true;
  return { compilerOptions, metadataFrom: needsMetadata ? file : undefined };
}

function inheritedOptions(file, configuration, chain) {
  const inherited = [configuration.extends ?? []].flat().map((name) => {
    const base = findExtended(file, String(name));
    if (chain.includes(base)) throw configurationError(`${base} extends itself`, 'fix "extends" in that file');
    return inheritedOptions(base, readConfiguration(base), [...chain, base]);
  });
  return Object.assign({}, ...inherited, configuration.compilerOptions);
}

/** Source: typescriptlang.org/tsconfig/#extends. */
function findExtended(file, name) {
  const isPath = /^\.{0,2}\//.test(name);
  const start = isPath ? path.resolve(path.dirname(file), name) : name;
  for (const candidate of isPath ? [start, `${start}.json`] : [start, `${start}.json`, `${start}/tsconfig.json`]) {
    try {
      const found = Module.createRequire(file).resolve(candidate);
      if (found.endsWith(".json")) return found;
    } catch {
      // Try the next candidate.
    }
  }
  throw configurationError(
    `${file} extends ${JSON.stringify(name)}, which was not found`,
    'fix "extends" in that file',
  );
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
  // The parser throws only on a stack overflow.
  const parsed = attempt(() => ({ value: parse(text.replace(/^\uFEFF/, ""), errors, options) }));
  if (parsed === undefined) throw configurationError(`${file} is nested too deeply`, "fix that file");
  if (errors.length === 0) return Object(parsed.value);
  const before = text.slice(0, errors[0].offset).split("\n");
  const what = printParseErrorCode(errors[0].error).replace(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
  throw configurationError(`${file}:${before.length}:${before.at(-1).length + 1}:${what}`, "fix that file");
}

/** Part of the cache key: another version of esbuild or of this file may compile the same source differently. */
let knownVersion;
function compilerVersion() {
  knownVersion ??= `${require("esbuild/package.json").version} ${digest(fs.readFileSync(__filename, "utf8"))}`;
  return knownVersion;
}

/** The cache directory, or undefined if no directory private to the current user is available. */
let knownDirectory;
function cacheDirectory() {
  knownDirectory ??= { path: attempt(createCacheDirectory) };
  return knownDirectory.path;
}

/** Returns undefined if `action` throws. Cache errors are safe to ignore: they only slow down startup. */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

function createCacheDirectory() {
  const wanted = process.env.XDG_CACHE_HOME ?? "";
  // A relative path must be ignored. Source: specifications.freedesktop.org/basedir-spec.
  const cache = path.isAbsolute(wanted) ? wanted : path.join(os.homedir(), ".cache");
  const named = path.join(cache, "quorate", "typescript");
  if (!path.isAbsolute(named)) return undefined;
  let present = named;
  while (!fs.existsSync(present)) present = path.dirname(present);
  const real = fs.realpathSync(present);
  // Check every ancestor, because write access to any of them is enough to redirect the path.
  for (let ancestor = real; ; ancestor = path.dirname(ancestor)) {
    if (!isSafe(fs.lstatSync(ancestor))) return undefined;
    if (path.dirname(ancestor) === ancestor) break;
  }
  // Use the path with symlinks resolved from here on, because no other user can redirect that path.
  const own = path.join(real, path.relative(present, named));
  fs.mkdirSync(own, { recursive: true, mode: 0o700 });
  const status = fs.lstatSync(own);
  const isOwn = status.isDirectory() && status.uid === process.getuid?.() && (status.mode & 0o077) === 0;
  return isOwn ? own : undefined;
}

/**
 * Checks that only the current user and root can replace a directory's entries. In a sticky directory (/tmp), other users can add entries
 * but cannot replace them.
 */
function isSafe(status) {
  if (status.uid !== process.getuid?.() && status.uid !== 0) return false;
  return (status.mode & 0o022) === 0 || (status.mode & 0o1000) !== 0;
}

/** Computes the checksum for the first line of a cache file. A match shows that the file is complete and has not been renamed. */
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

/** Cache files expire after this many days, because every source edit leaves a stale file. An expired file is recompiled if needed. */
const storedDays = 30;
const dayMs = 24 * 3600 * 1000;
function prune(directory) {
  // Prune at most once a day. The mtime of the `stamp` file records when the cache was last pruned.
  const stamp = `${directory}-pruned`;
  const last = fs.lstatSync(stamp, { throwIfNoEntry: false });
  if (last !== undefined && Date.now() - last.mtimeMs < dayMs) return;
  // Write and rename, because another process may be pruning at the same time.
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
