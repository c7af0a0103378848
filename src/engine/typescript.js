// Preloaded into programs and tests (`node --require`) to run TypeScript without a build step. esbuild compiles each file when it is
// first required. Types are stripped, not checked. Forked processes inherit this hook like any other preload.
//
// Compiled code is cached in `${XDG_CACHE_HOME:-~/.cache}/quorate/typescript`, keyed by a hash of all compiler inputs. If that
// directory is not private or cannot be created, every file is compiled in memory on each start.

const fs = require("node:fs");
const Module = require("node:module");
const path = require("node:path");
const sourceMapSupport = require("source-map-support");
const { attempt, digest, enableCompileCache, openCache } = require("./private-cache.js");

enableCompileCache();
const cache = openCache("typescript");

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
    // The SDK captures a stack trace for every resource. Skip the source maps of packages and of quorate's bundle (library.js), because
    // they are very slow to read.
    if (/[\\/]node_modules[\\/]/.test(file) || file === path.join(__dirname, "library.js"))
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
  const known = cache.read(key);
  if (known !== undefined) return known.toString();
  const code = transform(file, source);
  cache.write(key, Buffer.from(code));
  return code;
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
      target: "node26",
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

module.exports = { readSettings };
