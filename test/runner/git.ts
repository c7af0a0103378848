// What the runner needs to know from git.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "./main";

function git(root: string, ...words: readonly string[]): readonly string[] {
  const { status, stdout, stderr, error } = spawnSync("git", words, {
    cwd: root,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  if (status !== 0) throw new UsageError(`git ${words.join(" ")}: ${error?.message ?? stderr.trim()}`);
  return stdout.split("\0").filter((name) => name !== "");
}

/** Returns undefined outside a clone. */
export function currentCommit(root: string): string | undefined {
  const { status, stdout } = spawnSync("git", ["rev-parse", "--short=12", "HEAD"], { cwd: root, encoding: "utf8" });
  return status === 0 ? stdout.trim() : undefined;
}

/** Returns the files that differ from `base`, including untracked files and both names of a renamed file. */
export function changedFiles(root: string, base = "HEAD"): readonly string[] {
  return [
    ...git(root, "diff", "--name-only", "--no-renames", "-z", base, "--"),
    ...git(root, "ls-files", "--others", "--exclude-standard", "-z"),
  ].sort();
}

/** Returns the changed files of each of the latest commits, newest first. */
export function recentChanges(root: string, commits: number): readonly (readonly string[])[] {
  if (currentCommit(root) === undefined) return [];
  return git(root, "log", "-z", "--format=%H", `-${commits}`).map((commit) =>
    git(root, "diff-tree", "-r", "--no-commit-id", "--name-only", "-z", commit),
  );
}

/** Names the commit, with a hash of the uncommitted changes if there are any. */
export function workTreeName(root: string): string {
  const changed = changedFiles(root);
  const hash = createHash("sha256");
  for (const file of changed) {
    const isFile = statSync(join(root, file), { throwIfNoEntry: false })?.isFile();
    hash.update(`\0${file}\0`).update(isFile ? readFileSync(join(root, file)) : "not a file");
  }
  return `${currentCommit(root)}${changed.length === 0 ? "" : `+${hash.digest("hex").slice(0, 8)}`}`;
}
