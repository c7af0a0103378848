// Finds the manifests that a run replaced, using the run's entry in the stack's history.

import { basename } from "node:path";
import type { ReplacedManifest } from "../../control-plane/plan/undo";
import { inputError } from "../../core/errors";
import type { RunEntry } from "../../reports/run-record";
import type { SavedRun } from "../../stack/run-history";
import type { UndoOptions } from "./options";

/** A replaced manifest and the resource that declared its replacement. */
export interface RecordedManifest extends ReplacedManifest {
  /** Type and name of the resource, such as "ControlPlane prod". */
  readonly resource: string;
  readonly path: string;
  /** The path of the archived file on the node. */
  readonly archived: string;
}

/**
 * Returns the manifests that the run replaced, filtered by --node and --file.
 * @throws RecoveryError "input" if the run did not finish or replaced no manifests, or if a filter matches nothing.
 */
export function chooseManifests(
  { id, isOver, run }: SavedRun,
  { node, file }: Pick<UndoOptions, "node" | "file">,
): readonly RecordedManifest[] {
  // guard: undo-unfinished-run
  if (!isOver)
    throw inputError(`run ${id} did not finish, so its record is incomplete`, {
      hint: "look for the replaced files in /var/lib/quorate/archive on each node; their names include a timestamp",
    });
  const all = run.records.flatMap(manifestsOf);
  if (all.length === 0)
    throw inputError(`nothing to restore: run ${id} did not replace any manifests`, {
      hint: `run \`quorate show ${id}\` to see its steps`,
    });
  const fileNames = file?.map((path) => basename(path));
  const chosen = all.filter(
    (manifest) => (node?.includes(manifest.node) ?? true) && (fileNames?.includes(basename(manifest.path)) ?? true),
  );
  const unmatched = [
    ...(node ?? []).filter((name) => !chosen.some((manifest) => manifest.node === name)),
    ...(fileNames ?? []).filter((name) => !chosen.some((manifest) => basename(manifest.path) === name)),
  ];
  if (unmatched.length === 0) return chosen;
  throw inputError(`run ${id} replaced no manifest matching ${unmatched.join(", ")}`, {
    hint: `choose from: ${all.map((manifest) => `${basename(manifest.path)} on ${manifest.node}`).join(", ")}`,
  });
}

/**
 * Returns the replaced manifests in one resource's record (its log of steps). If a file was written twice, its entry has the archived
 * file from the first write and the time of the last write.
 */
function manifestsOf(record: readonly RunEntry[]): readonly RecordedManifest[] {
  const found = new Map<string, RecordedManifest>();
  let resource = "";
  for (const entry of record) {
    if (entry.kind === "began") resource = `${entry.type} ${entry.name}`;
    if (entry.kind !== "step-ended" || entry.replaced === undefined) continue;
    const { node, path, archived, writtenAtSeconds } = entry.replaced;
    const key = `${node} ${path}`;
    const pod = basename(path, ".yaml");
    found.set(key, { resource, node, pod, path, archived, ...found.get(key), writtenAtSeconds });
  }
  return [...found.values()];
}
