// Caches compiled code in `${XDG_CACHE_HOME:-~/.cache}/quorate`. Cached code runs as the current user, so a cache is used only if its
// directory is private to that user, and each file is verified on read.

const { createHash } = require("node:crypto");
const fs = require("node:fs");
const Module = require("node:module");
const os = require("node:os");
const path = require("node:path");
const v8 = require("node:v8");

/** Opens the cache directory `name` on first use. Without a private directory, `read` finds nothing and `write` does nothing. */
function openCache(name) {
  let known;
  const directory = () => {
    known ??= { path: attempt(() => createCacheDirectory(name)) };
    return known.path;
  };
  return {
    isUsable: () => directory() !== undefined,
    read: (key) => (directory() === undefined ? undefined : readStored(directory(), key)),
    write: (key, bytes) => (directory() === undefined ? undefined : store(directory(), key, bytes)),
  };
}

const bytecode = openCache("bytecode");

/** Returns the cached V8 bytecode of a file (`data`), if any, and a function that saves the bytecode of its vm.Script. */
function bytecodeOf(file, source) {
  if (!bytecode.isUsable()) return {};
  // The tag identifies the V8 version and flags. V8 itself compares only the length of the source with the bytecode. The bytecode
  // contains the file name for stack traces.
  const key = digest(`${process.version} ${v8.cachedDataVersionTag()}\n${file}\n`, source);
  return { data: bytecode.read(key), save: (script) => bytecode.write(key, script.createCachedData()) };
}

/**
 * Lets a process that was started with a smaller young generation use the same bytecode as any other. V8 rejects bytecode that was
 * created with different flags, and it has already sized the heap.
 */
function resetHeapFlag() {
  v8.setFlagsFromString("--max-semi-space-size=0");
}

/** Turns on Node's own bytecode cache for modules. Its default directory would be in the shared /tmp. */
function enableCompileCache() {
  resetHeapFlag();
  const directory = attempt(() => createCacheDirectory("modules"));
  if (directory === undefined) return;
  attempt(() => prune(directory));
  Module.enableCompileCache(directory);
}

/** Returns the SHA-256 of the concatenated parts, in hex. */
function digest(...parts) {
  return parts.reduce((hash, part) => hash.update(part), createHash("sha256")).digest("hex");
}

/** Returns undefined if `action` throws. Cache errors are safe to ignore: they only slow down startup. */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

function createCacheDirectory(name) {
  const wanted = process.env.XDG_CACHE_HOME ?? "";
  // A relative path must be ignored. Source: specifications.freedesktop.org/basedir-spec.
  const cache = path.isAbsolute(wanted) ? wanted : path.join(os.homedir(), ".cache");
  const named = path.join(cache, "quorate", name);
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

/** Computes the first line of a cache file, a checksum. A match shows that the file is complete and has not been renamed. */
function seal(key, bytes) {
  return `${digest(`${key}\n`, bytes)}\n`;
}

function readStored(directory, key) {
  return attempt(() => {
    const descriptor = fs.openSync(`${directory}/${key}`, fs.constants.O_RDONLY | fs.constants.O_NOFOLLOW);
    try {
      const status = fs.fstatSync(descriptor);
      if (!status.isFile() || status.uid !== process.getuid?.() || (status.mode & 0o022) !== 0) return undefined;
      const stored = fs.readFileSync(descriptor);
      const start = stored.indexOf("\n") + 1;
      const bytes = stored.subarray(start);
      return stored.toString("latin1", 0, start) === seal(key, bytes) ? bytes : undefined;
    } finally {
      fs.closeSync(descriptor);
    }
  });
}

function store(directory, key, bytes) {
  const file = path.join(directory, key);
  const temporary = `${file}.${process.pid}`;
  attempt(() => {
    fs.writeFileSync(temporary, Buffer.concat([Buffer.from(seal(key, bytes)), bytes]), { mode: 0o600, flag: "wx" });
    fs.renameSync(temporary, file);
  });
  attempt(() => fs.rmSync(temporary, { force: true }));
  attempt(() => prune(directory));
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
    if (status !== undefined && status.mtimeMs < oldest) fs.rmSync(file, { recursive: true, force: true });
  }
}

module.exports = { attempt, bytecodeOf, digest, enableCompileCache, openCache, resetHeapFlag };
