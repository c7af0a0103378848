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

/** How many commits count as recent. */
export const recentCommits = 30;

/** Returns the latest commits, newest first. A shallow clone may have fewer. */
function latestCommits(root: string, commits: number): readonly string[] {
  return currentCommit(root) === undefined ? [] : git(root, "log", "-z", "--format=%H", `-${commits}`);
}

/** Returns the changed files of each recent commit, newest first. */
export function recentChanges(root: string): readonly (readonly string[])[] {
  return latestCommits(root, recentCommits).map((commit) =>
    git(root, "diff-tree", "-r", "--no-commit-id", "--name-only", "-z", commit),
  );
}

/** Line numbers, from 1. Deleted lines lie between two others: 3.5 is between lines 3 and 4. */
export interface LineRange {
  readonly first: number;
  readonly last: number;
}

/**
 * Returns the lines of each file that differ from HEAD, then those that differ from the commit before it, and so on for the recent
 * commits. The line numbers are those of the work tree. A file that was only renamed has no changed lines.
 */
export function recentlyChangedLines(root: string): readonly ReadonlyMap<string, readonly LineRange[]>[] {
  const options = ["--unified=0", "--find-renames=30%", "-l0", "--no-prefix", "--no-color", "--no-ext-diff"];
  return latestCommits(root, recentCommits + 1).map((base) => {
    const [, ...files] = git(root, "diff", ...options, base, "--")
      .join("")
      .split(/^diff --git /m);
    return new Map(files.map((diff) => [/^\+\+\+ (.*)$/m.exec(diff)?.[1] ?? "", rangesOf(diff)]));
  });
}

function rangesOf(diff: string): readonly LineRange[] {
  return [...diff.matchAll(/^@@ \S+ \+(\d+)(?:,(\d+))? @@/gm)].map(([, start, count = "1"]) => {
    const first = Number(start);
    return count === "0" ? { first: first + 0.5, last: first + 0.5 } : { first, last: first + Number(count) - 1 };
  });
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
