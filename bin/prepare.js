#!/usr/bin/env node
// npm's `prepare` script: builds dist/ in a git clone. That includes the temporary clone that npm makes to install from a git URL.
//
// For a git URL, npm runs `npm install` in the temporary clone, runs this script once more, and then packs the clone.
// If the user passed --global, the inner `npm install` inherits that option. It then installs no dependencies, and it replaces the
// global install directory with a link to the temporary clone. This script corrects both problems.
//
// The link must be gone before npm unpacks the dependencies into that directory. package.json lists a bundled dependency for this reason
// only: npm then unpacks this package, and so runs this script, before the other dependencies. Otherwise it unpacks them all at once.
// Source: npm/pacote lib/git.js and lib/dir.js; npm/cli workspaces/arborist/lib/arborist/reify.js.

require("./node-version.js");
const { spawnSync } = require("node:child_process");
const fs = require("node:fs");
const path = require("node:path");

const root = path.join(__dirname, "..");
const { env } = process;
const isGlobal = env.npm_config_global === "true" || env.npm_config_location === "global";
const isGitClone = /[\\/]_cacache[\\/]tmp[\\/]git-clone[^\\/]*$/.test(root);
const isInnerInstall = env._PACOTE_NO_PREPARE_ !== undefined;

function runNode(script, ...args) {
  // Output goes to stderr, because `npm pack --json` prints its result on stdout.
  const { status } = spawnSync(process.execPath, [script, ...args], { cwd: root, stdio: ["ignore", 2, 2] });
  if (status !== 0) process.exit(status ?? 1);
}

function installBuildTools() {
  const local = ["--global=false", "--location=project", `--prefix=${root}`];
  runNode(env.npm_execpath, "ci", ...local, "--include=dev", "--include=optional", "--ignore-scripts", "--no-dry-run");
}

/** Replaces the link at the global install location with an empty directory. npm is about to unpack the package there. */
function restoreDestination() {
  const destination = path.join(env.npm_config_global_prefix, "lib/node_modules", env.npm_package_name);
  const isLink = fs.lstatSync(destination, { throwIfNoEntry: false })?.isSymbolicLink() === true;
  if (!isLink || path.resolve(fs.realpathSync(path.dirname(destination)), fs.readlinkSync(destination)) !== root)
    return;
  fs.unlinkSync(destination);
  fs.mkdirSync(destination);
}

if (!fs.existsSync(path.join(root, "node_modules/esbuild"))) installBuildTools();
// npm does not run `prepack` for a git URL, so `--package` writes the TypeScript type declarations here.
runNode(path.join(__dirname, "build.js"), isGitClone && isInnerInstall ? "--package" : "--if-changed");
if (isGlobal && isGitClone && !isInnerInstall) restoreDestination();
