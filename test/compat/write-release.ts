// `npm run fixtures`: writes the fixtures of the version in package.json with today's code. releases/README.md describes them.

import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as path from "node:path";
import { packageVersion } from "../../src/core/package-root";
import { originalDirectory, releases, releasesDirectory, repository } from "./site";
import { unreleasedFile } from "./snapshot";
import { deriveStatements, readStatements } from "./typed-program";
import { writeBackups } from "./write-backups";
import { writeSite } from "./write-site";

/** Keeps the name and the IDs of this machine out of the history and the journal. */
const anonymousMachine = `const fs = require("node:fs");
const { readFileSync } = fs;
fs.readFileSync = (file, ...rest) =>
  ["/etc/machine-id", "/proc/sys/kernel/random/boot_id"].includes(file) ? "0".repeat(32) : readFileSync(file, ...rest);
require("node:os").hostname = () => "jump";
`;

/** Runs the surface tests, which record today's facts, and moves all unreleased facts to `file`. */
function writeSurface(file: string): void {
  fs.appendFileSync(file, "");
  const tests = ["test/compat/surface.test.ts", "test/real/host/compat.test.ts"];
  const titles = `the public surface|the site that ${releases[0]} wrote`;
  const env = { ...process.env, QUORATE_TEST_GOLDEN: "update" };
  execFileSync("npx", ["mocha", ...tests, "-R", "dot", "-g", titles], { cwd: repository, env, stdio: "inherit" });
  const facts = [file, unreleasedFile].flatMap((source) => fs.readFileSync(source, "utf8").split("\n")).filter(Boolean);
  fs.writeFileSync(file, `${[...new Set(facts)].sort().join("\n")}\n`);
  fs.writeFileSync(unreleasedFile, "");
}

/** Writes the statements of today's types that no earlier release has. */
function writeTypes(file: string): void {
  const earlier = releases.slice(0, -1).map((release) => path.join(releasesDirectory, release, "types.txt"));
  const known = new Set(earlier.flatMap(readStatements));
  const added = deriveStatements(path.join(repository, "stacks/library.ts")).filter((line) => !known.has(line));
  fs.writeFileSync(file, added.map((line) => `${line}\n`).join(""));
}

async function writeRelease(name: string): Promise<void> {
  if (releases.at(-1) !== name) throw new Error(`add "${name}" to the releases in test/compat/site.ts first`);
  if (spawnSync("git", ["rev-parse", "--quiet", "--verify", `refs/tags/v${name}`], { cwd: repository }).status === 0)
    throw new Error(`${name} is tagged, so its fixtures must not change`);
  if (fs.existsSync(originalDirectory)) throw new Error(`${originalDirectory} exists: move it away`);
  const target = path.join(releasesDirectory, name);
  for (const part of ["site", "real-backups"]) fs.rmSync(path.join(target, part), { recursive: true, force: true });
  fs.mkdirSync(originalDirectory, { mode: 0o700 });
  try {
    const preload = path.join(originalDirectory, "anonymous-machine.js");
    fs.writeFileSync(preload, anonymousMachine);
    process.env.NODE_OPTIONS = `--require=${preload}`;
    await writeSite(path.join(target, "site"));
    await writeBackups(path.join(target, "real-backups"));
  } finally {
    delete process.env.NODE_OPTIONS;
    fs.rmSync(originalDirectory, { recursive: true });
  }
  writeSurface(path.join(target, "surface.txt"));
  writeTypes(path.join(target, "types.txt"));
  console.log(`Wrote ${path.relative(repository, target)}.`);
}

writeRelease(packageVersion()).catch((error: Error) => {
  console.error(`error: ${error.message}`);
  process.exitCode = 1;
});
