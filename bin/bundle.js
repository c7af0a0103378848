#!/usr/bin/env node
// `npm run bundle [DIR]`: builds an archive for machines that cannot install Node.js, or have no network access. They must have the same
// OS and CPU architecture as this machine, because the archive contains this machine's node binary. Unpack it anywhere.
//
// quorate/quorate        the command
// quorate/node           Node.js, for the Pulumi CLI, which starts programs and the plugin with the `node` on PATH
// quorate/runtime/       the node binary, and libatomic if the binary needs it
// quorate/node_modules/  the package and its dependencies

require("./node-version.js");
const { execFileSync } = require("node:child_process");
const fs = require("node:fs");
const os = require("node:os");
const path = require("node:path");

const root = path.join(__dirname, "..");

/** Returns a script that runs the bundled node binary with these arguments first. */
function launcher(...args) {
  return `#!/bin/sh
# Runs the bundled node binary, and makes every child process use it too.
here=$(CDPATH= cd -- "$(dirname -- "$(readlink -f -- "$0")")" && pwd)
export PATH="$here/runtime\${PATH:+:$PATH}" LD_LIBRARY_PATH="$here/runtime\${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
exec ${["$here/runtime/node", ...args, "$@"].map((word) => `"${word}"`).join(" ")}
`;
}

/** Stops if this Node.js would not start on another machine. Distributions, Homebrew and conda link it to libraries of their own. */
function refuseSharedBuild() {
  const settings = Object.entries(process.config.variables);
  if (!settings.some(([name, value]) => name.startsWith("node_shared") && value === true)) return;
  process.stderr.write(
    `error: ${process.execPath} cannot be bundled: it needs shared libraries of this machine\n` +
      "  next: run `npm run bundle` with the Node.js build from nodejs.org\n",
  );
  process.exit(1);
}

/** Copies the node binary. On Linux it needs libatomic, which a minimal installation lacks and an air-gapped one cannot add. */
function copyRuntime(directory) {
  fs.mkdirSync(directory);
  fs.copyFileSync(process.execPath, path.join(directory, "node"));
  const atomic = process.report.getReport().sharedObjects.find((file) => path.basename(file) === "libatomic.so.1");
  if (atomic !== undefined) fs.copyFileSync(atomic, path.join(directory, "libatomic.so.1"));
}

function run(program, args, cwd) {
  return execFileSync(program, args, { cwd, encoding: "utf8", stdio: ["ignore", "pipe", "inherit"] });
}

function bundle(target) {
  const work = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-bundle-"));
  try {
    const [{ filename, version }] = JSON.parse(
      run("npm", ["pack", "--json", "--silent", "--pack-destination", work], root),
    );
    const folder = path.join(work, "quorate");
    fs.mkdirSync(folder);
    fs.writeFileSync(path.join(folder, "package.json"), "{}\n");
    // No dependency needs its install script. The esbuild script only speeds up startup.
    run(
      "npm",
      ["install", "--silent", "--omit=dev", "--ignore-scripts", "--no-package-lock", path.join(work, filename)],
      folder,
    );
    copyRuntime(path.join(folder, "runtime"));
    fs.writeFileSync(path.join(folder, "node"), launcher(), { mode: 0o755 });
    fs.writeFileSync(path.join(folder, "quorate"), launcher("$here/node_modules/quorate/bin/quorate.js"), {
      mode: 0o755,
    });
    const archive = path.join(target, `quorate-${version}-${process.platform}-${process.arch}.tar.gz`);
    fs.mkdirSync(target, { recursive: true });
    run("tar", ["--create", "--gzip", "--file", archive, "--directory", work, "quorate"], root);
    const megabytes = Math.round(fs.statSync(archive).size / 1_000_000);
    process.stdout.write(
      `wrote ${archive} (${megabytes} MB)\nnext, on the other machine: tar xzf ${path.basename(archive)} && quorate/quorate --help\n`,
    );
  } finally {
    fs.rmSync(work, { recursive: true, force: true });
  }
}

refuseSharedBuild();
bundle(path.resolve(process.argv[2] ?? "."));
