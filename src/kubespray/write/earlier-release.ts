// Recognises a recovery directory that another release of quorate wrote. Its scripts differ from today's, but it is no drift as
// long as nobody edited it and it carries out the same plan.

import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { RenderedFile } from "../recovery";

/** What the state records of a written recovery. */
interface RecoveryRecord {
  readonly folder: string;
  readonly digest: string;
  readonly command: string;
  readonly ansibleRequirement: string;
}

/** The files whose wording belongs to a release. The inventory and the variables are data, and are always compared. */
const releaseFiles = ["recover.sh", "prepare.yml", "verify.yml", "PROOF.md"];

/** Returns the SHA-256 of a recovery's files, in the order in which they are derived. */
export function digestOf(files: readonly Pick<RenderedFile, "path" | "text">[]): string {
  const texts = files.map(({ path, text }) => [path, text]);
  return createHash("sha256").update(JSON.stringify(texts)).digest("hex");
}

/**
 * Returns the files that differ from today's only because another release wrote them. `today` and `files` are what this release
 * derives now. Returns none if a script was edited or is missing, or if the plan has changed.
 */
export function filesOfEarlierRelease(
  recorded: Readonly<Partial<Record<keyof RecoveryRecord, unknown>>>,
  today: Omit<RecoveryRecord, "digest">,
  files: readonly RenderedFile[],
): readonly string[] {
  const written = files.map(({ path, text }) => ({
    path,
    text: releaseFiles.includes(path) ? readIfThere(join(today.folder, path)) : text,
  }));
  const isSame = (path: string, part: (text: string) => unknown) =>
    part(textOf(written, path)) === part(textOf(files, path));
  const isUnedited = digestOf(written) === recorded.digest;
  const isSamePlan =
    recorded.folder === today.folder &&
    recorded.command === today.command &&
    isSame("prepare.yml", planId) &&
    // A script that demands another Ansible than kubespray needs could never run.
    lowestVersion(String(recorded.ansibleRequirement)) === lowestVersion(today.ansibleRequirement);
  // With the same plan, only another release makes another recover.sh.
  return isUnedited && isSamePlan && !isSame("recover.sh", (text) => text) ? releaseFiles : [];
}

/** The hash of the groups, the member names and the preparation steps, which prepare.yml names its directory by. */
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
