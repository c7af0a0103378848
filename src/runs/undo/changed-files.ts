// Finds the declared files that a run changed, and reads their earlier content from the nodes' archives.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Blocker } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import {
  checkEarlierFile,
  type EarlierFile,
  refuseUndo,
  undoFileBlocker,
} from "../../control-plane/plan/undo/file-checks";
import { advice, quorate } from "../../core/advice";
import type { ChangedFile } from "../../core/changed-file";
import { knownFields } from "../../core/known-fields";
import { sha256Of } from "../../nodes/files/record";
import type { RunEntry } from "../../reports/run-record";

export interface RecordedFile extends ChangedFile {
  /** Type and name of the resource, such as "ControlPlane prod". */
  readonly resource: string;
}

/** Returns each file with its state before the run's first change and after its last. Leaves out a change that was taken back. */
export function changedFilesOf(record: readonly RunEntry[]): readonly RecordedFile[] {
  const found = new Map<string, RecordedFile>();
  let resource = "";
  for (const entry of record) {
    if (entry.kind === "began") resource = `${entry.type} ${entry.name}`;
    if (entry.kind !== "step-ended") continue;
    for (const file of [entry.changedFile ?? [], entry.otherFiles ?? []].flat()) {
      const { node, path, after, isTakenBack, isRewrite } = file;
      const key = `${node} ${path}`;
      if (isRewrite === true && !found.has(key)) continue;
      const { before, archived = file.archived } = found.get(key) ?? file;
      if (isTakenBack === true) found.delete(key);
      else found.set(key, { resource, node, path, ...knownFields({ before, after, archived: before && archived }) });
    }
  }
  return [...found.values()];
}

/** Downloads the archived file into `folder`. Returns a blocker if it is unreadable or unsafe to restore. */
export async function readArchivedFile(
  nodes: NodeAccess,
  controlPlane: ControlPlaneDeclaration,
  changed: ChangedFile,
  folder: string,
): Promise<EarlierFile | Blocker> {
  const { node, archived } = changed;
  const refusal = refuseUndo(changed, controlPlane);
  if (refusal !== undefined) return refusal;
  if (archived === undefined) return checkEarlierFile(changed, undefined, controlPlane);
  const path = join(folder, sha256Of(`${node} ${archived}`));
  const reason = `to compare ${changed.path} with its previous version`;
  const outcome = await nodes.collect({ kind: "collectArchivedManifest", node, archived, reason }, { path });
  if (outcome.kind === "interrupted")
    return undoFileBlocker(
      changed,
      "node-unreachable",
      outcome.message,
      advice`make the node reachable, then run ${quorate("undo")} again`,
    );
  if (outcome.kind !== "done") return undoFileBlocker(changed, "undo-unusable", outcome.message);
  const text = readFileSync(path, "utf8");
  const { sha256, bytes } = changed.before ?? {};
  const isIntact =
    bytes === undefined ? sha256Of(text) === sha256 : Buffer.byteLength(text) === bytes && !text.includes("\uFFFD");
  // guard: undo-from-changed-archive
  if (!isIntact || text.includes("\0"))
    return undoFileBlocker(changed, "undo-unusable", `${archived} has changed, is too large, or is not text`);
  return checkEarlierFile(changed, text, controlPlane);
}
