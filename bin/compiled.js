// Runs a compiled entry point. In a git clone, first rebuilds dist/ if the sources have changed.

const { spawnSync } = require("node:child_process");
const { createHash } = require("node:crypto");
const fs = require("node:fs");
const Module = require("node:module");
const os = require("node:os");
const path = require("node:path");
const vm = require("node:vm");

const root = path.join(__dirname, "..");
const dist = path.join(root, "dist");
const sources = path.join(root, "src");

/** Records which sources dist/ was built from. The file exists only while dist/ is complete. */
exports.stamp = path.join(dist, ".built");

/** Build inputs other than the sources. npm updates node_modules/.package-lock.json on every install. */
const alsoBuiltFrom = [
  "package.json",
  "package-lock.json",
  "tsconfig.json",
  "node_modules/.package-lock.json",
  "bin/build.js",
  "bin/compiled.js",
];

/** Lists the files below a directory. This takes a third of the time of `readdirSync` with `recursive`, and every command waits for it. */
function listFiles(directory) {
  return fs.readdirSync(`${root}/${directory}`, { withFileTypes: true }).flatMap((entry) => {
    const name = `${directory}/${entry.name}`;
    const status = entry.isSymbolicLink() ? fs.statSync(`${root}/${name}`, { throwIfNoEntry: false }) : entry;
    return status?.isDirectory() ? listFiles(name) : name;
  });
}

/**
 * Returns two hashes of the sources. `contents` covers the file contents and decides whether to rebuild. `times` covers only names,
 * sizes and timestamps: if it is unchanged, the files need not be read.
 * Neither hash includes an absolute path, so a clone can be moved, copied or mounted elsewhere.
 */
exports.stateOfSources = () => {
  const entries = ["src", "stacks"].flatMap(listFiles).sort();
  // Only the programs in stacks/ are compiled. Editing a stack config file or a manifest must not trigger a build.
  const compiled = entries.filter((name) => name.startsWith("src/") || name.endsWith(".ts"));
  const files = [...alsoBuiltFrom, ...compiled].flatMap((name) => {
    const status = fs.statSync(`${root}/${name}`, { throwIfNoEntry: false });
    return status?.isFile() ? [{ name, status }] : [];
  });
  const times = createHash("sha256");
  for (const { name, status } of files) times.update(`${name}\0${status.size} ${status.mtimeMs} ${status.ctimeMs}\0`);
  return {
    times: times.digest("hex"),
    get contents() {
      const hash = createHash("sha256");
      for (const { name } of files) {
        const text = fs.readFileSync(path.join(root, name));
        hash.update(`${name}\0${text.length}\0`).update(text);
      }
      return hash.digest("hex");
    },
  };
};

/** Writes the stamp atomically. */
exports.writeStamp = ({ times, contents }) => {
  const temporary = `${exports.stamp}.${process.pid}`;
  fs.writeFileSync(temporary, JSON.stringify({ times, contents }));
  fs.renameSync(temporary, exports.stamp);
};

/** Checks whether dist/ is up to date. Always true for an installed package, which has no sources. */
exports.isBuilt = () => {
  if (!fs.existsSync(sources)) return true;
  const built = readStamp();
  if (built === undefined) return false;
  const state = exports.stateOfSources();
  if (built.times === state.times) return true;
  const { contents } = state;
  if (built.contents !== contents) return false;
  try {
    exports.writeStamp({ times: state.times, contents });
  } catch {
    // Without write access the stamp stays stale, and the sources are hashed on every start.
  }
  return true;
};

function readStamp() {
  try {
    return JSON.parse(fs.readFileSync(exports.stamp, "utf8"));
  } catch {
    return undefined;
  }
}

/** Set for child processes, so that they do not repeat the up-to-date check. */
const checkedVariable = "QUORATE_BUILT";

/** Loads dist/<name>. */
exports.run = (name) => {
  try {
    os.homedir();
  } catch {
    // HOME is not set, and the user has no entry in the password file. Container runtimes use the root directory then.
    process.env.HOME = "/";
  }
  if (!hasPackages()) {
    process.stderr.write(`error: the dependencies of quorate are not installed\n  next: run \`npm ci\` in ${root}\n`);
    process.exit(1);
  }
  if (process.env[checkedVariable] !== root) {
    if (!exports.isBuilt()) build();
    process.env[checkedVariable] = root;
  }
  exports.load(path.join(dist, name));
};

/**
 * Runs a file as a module, like `require`, but with a V8 code cache: parsing three megabytes of code takes longer than most commands
 * take to run. V8 rejects a cache from another V8 version. `whenRead` receives the script before it runs.
 */
exports.load = (file, whenRead) => {
  require(path.join(dist, "private-cache.js")).resetHeapFlag();
  const source = Module.wrap(fs.readFileSync(file, "utf8"));
  const cache = codeCacheOf(file, source, whenRead !== undefined);
  // A script created this way cannot use import(). Our code loads modules lazily with require() instead.
  const script = new vm.Script(source, { filename: file, cachedData: cache.data });
  const module = new Module(file);
  module.filename = file;
  module.paths = Module._nodeModulePaths(dist);
  whenRead?.(script);
  script.runInThisContext().call(module.exports, module.exports, Module.createRequire(file), module, file, dist);
  if (script.cachedDataRejected !== false) cache.save?.(script);
};

/** Returns the code cache from the build. An installed package has none, so it keeps one in the user's cache directory. */
function codeCacheOf(file, source, isBuilding) {
  if (fs.existsSync(`${file}.v8`)) return { data: fs.readFileSync(`${file}.v8`) };
  return isBuilding ? {} : require(path.join(dist, "private-cache.js")).bytecodeOf(file, source);
}

// The dependencies may also be installed in a parent directory.
function hasPackages() {
  if (fs.existsSync(path.join(root, "node_modules"))) return true;
  try {
    require.resolve("@pulumi/pulumi/package.json");
    return true;
  } catch {
    return false;
  }
}

function build() {
  process.stderr.write("quorate: the sources have changed, rebuilding dist/\n");
  const { status, stderr } = spawnSync(process.execPath, [path.join(__dirname, "build.js"), "--if-changed"], {
    encoding: "utf8",
  });
  if (status === 0) return;
  process.stderr.write(`${stderr}error: could not build dist/\n  next: fix the errors above\n`);
  process.exit(1);
}
