// Loaded into programs and tests to keep V8's bytecode for installed packages between runs. Compiling the SDK's modules would take a
// quarter of a program's CPU time. The bytecode is saved when the program exits, so it includes every function that the program called.
// Node.js 20 has no such cache of its own.

// Sets V8 flags. This must come first, because V8 rejects bytecode that was created with different flags.
require("./late-optimizer.js");
const Module = require("node:module");
const path = require("node:path");
const vm = require("node:vm");
const { bytecodeOf } = require("./private-cache.js");

/** quorate's library. In a git clone it is outside node_modules. */
const library = path.join(__dirname, "index.js");
/** Functions that save the bytecode of the scripts that were compiled from source. */
const unsaved = [];

const compileFromSource = Module.prototype._compile;

function compile(source, file, format) {
  const script = isCacheable(source, file, format) ? scriptOf(source, file) : undefined;
  if (script === undefined) return compileFromSource.call(this, source, file, format);
  return script.runInThisContext().call(this.exports, this.exports, requireOf(this), this, file, path.dirname(file));
}

function isCacheable(source, file, format = "commonjs") {
  // A vm.Script cannot use import(). The pattern also matches a comment between `import` and its parenthesis.
  return (
    format === "commonjs" && (file.includes("/node_modules/") || file === library) && !/\bimport\s*[(/]/.test(source)
  );
}

/** Returns undefined if there is no cache directory, or for a syntax error: Node.js reports it, or loads the file as an ES module. */
function scriptOf(source, file) {
  const { data: cachedData, save } = bytecodeOf(file, source);
  if (save === undefined) return undefined;
  try {
    const wrapped = `(function (exports, require, module, __filename, __dirname) {\n${source}\n})`;
    const script = new vm.Script(wrapped, { filename: file, lineOffset: -1, cachedData });
    if (script.cachedDataRejected !== false) unsaved.push(() => save(script));
    return script;
  } catch {
    return undefined;
  }
}

/** Creates a module's `require`. Source: nodejs/node lib/internal/modules/helpers.js (makeRequireFunction). */
function requireOf(module) {
  const resolve = (request, options) => Module._resolveFilename(request, module, false, options);
  resolve.paths = (request) => Module._resolveLookupPaths(request, module);
  const require = (request) => module.require(request);
  return Object.assign(require, {
    resolve,
    main: process.mainModule,
    extensions: Module._extensions,
    cache: Module._cache,
  });
}

Module.prototype._compile = compile;
process.on("exit", (exitCode) => {
  // A failed program may have called only a few functions.
  if (exitCode === 0) for (const save of unsaved) save();
});
