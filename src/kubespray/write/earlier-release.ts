// Recognises a recovery directory that another quorate release wrote. Its scripts differ from the scripts that this release would
// write. That difference does not count as drift if the scripts were not edited and carry out the same plan.

import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parse } from "yaml";
import type { RenderedFile } from "../recovery";

/** The fields that the stack state records for a recovery directory. */
interface RecoveryRecord {
  readonly folder: string;
  readonly digest: string;
  readonly command: string;
  readonly ansibleRequirement: string;
}

/** The files whose text varies by release. The inventory and variable files are data, so only their comments may differ. */
const releaseFiles = ["recover.sh", "prepare.yml", "verify.yml", "PROOF.md"];

/** Returns the SHA-256 of a recovery's files. Pass the files in the order in which Quorate generates them. */
export function digestOf(files: readonly Pick<RenderedFile, "path" | "text">[]): string {
  const texts = files.map(({ path, text }) => [path, text]);
  return createHash("sha256").update(JSON.stringify(texts)).digest("hex");
}

/**
 * Returns the files in the recovery directory that differ from `files` only because another quorate release wrote them. `today` and
 * `files` describe the recovery that this release would write. Returns an empty list if a script was edited or is missing, or if the
 * plan has changed.
 */
export function filesOfEarlierRelease(
  recorded: Readonly<Partial<Record<keyof RecoveryRecord, unknown>>>,
  today: Omit<RecoveryRecord, "digest">,
  files: readonly RenderedFile[],
): readonly string[] {
  const written = files.map(({ path }) => ({ path, text: readIfThere(join(today.folder, path)) }));
  const isSame = (path: string, part: (text: string) => unknown) =>
    part(textOf(written, path)) === part(textOf(files, path));
  const paths = files.map(({ path }) => path);
  const hasSameData = paths.every((path) => releaseFiles.includes(path) || isSame(path, withoutComments));
  const isUnedited = hasSameData && digestOf(written) === recorded.digest;
  // The operator may edit the inventory, which changes the digest. To check only the scripts, compute the digest from the written
  // scripts and the newly derived data files. The caller then compares the data files itself.
  const withTodaysData = paths.map((path) => ({
    path,
    text: textOf(releaseFiles.includes(path) ? written : files, path),
  }));
  const areScriptsUnedited = digestOf(withTodaysData) === recorded.digest;
  const isSamePlan =
    recorded.folder === today.folder &&
    recorded.command === today.command &&
    isSame("prepare.yml", planId) &&
    // The script could never run if it required one Ansible version and kubespray required another.
    lowestVersion(String(recorded.ansibleRequirement)) === lowestVersion(today.ansibleRequirement);
  // If the plan is the same but recover.sh differs, another release must have written recover.sh. If recover.sh is identical, the
  // playbooks are accepted only if they differ in nothing but comments, names and messages.
  const isOtherScript = !isSame("recover.sh", (text) => text);
  const hasSameTasks = () => isSame("prepare.yml", withoutWording) && isSame("verify.yml", withoutWording);
  if (!(isUnedited || areScriptsUnedited) || !isSamePlan || !(isOtherScript || hasSameTasks())) return [];
  const accepted = isUnedited ? paths : releaseFiles;
  return accepted.filter((path) => !isSame(path, (text) => text));
}

function withoutComments(text: string): string {
  return text.replace(/^#.*\n/gm, "");
}

/** Returns a playbook without its comments, the names of its plays and tasks, and its messages. */
function withoutWording(playbook: string): string {
  return JSON.stringify(parse(playbook), (key, value) => {
    if (key === "msg" || key === "fail_msg" || key === "success_msg") return undefined;
    const holdsTasks = ["", "tasks", "pre_tasks", "block", "rescue", "always"].includes(key) && Array.isArray(value);
    return holdsTasks ? value.map((task) => ({ ...task, name: undefined })) : value;
  });
}

/** Returns the path /var/lib/quorate/<id> from prepare.yml. The ID is a hash of the groups, member names and preparation steps. */
function planId(prepare: string): string | undefined {
  return /quorate_kept: (\S+)/.exec(prepare)?.[1];
}

function lowestVersion(requirement: string): string | undefined {
  return />=([\d.]+)/.exec(requirement)?.[1];
}

function textOf(files: readonly Pick<RenderedFile, "path" | "text">[], path: string): string {
  return files.find((file) => file.path === path)?.text ?? "";
}

function readIfThere(file: string): string {
  return existsSync(file) ? readFileSync(file, "utf8") : "";
}
