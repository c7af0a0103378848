// Finds the manifests and files that a run replaced, using the run's entry in the stack's history.

import { basename } from "node:path";
import type { ReplacedManifest } from "../../control-plane/plan/undo";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import type { RunEntry } from "../../reports/run-record";
import type { SavedRun } from "../../stack/run-history";
import { changedFilesOf, type RecordedFile } from "./changed-files";

/** A replaced manifest and the resource that declared its replacement. */
export interface RecordedManifest extends ReplacedManifest {
  /** Type and name of the resource, such as "ControlPlane prod". */
  readonly resource: string;
  readonly path: string;
  /** The path of the archived file on the node. */
  readonly archived: string;
}

export type RecordedChange = RecordedManifest | RecordedFile;

/**
 * Returns the manifests and files that the run replaced, filtered by --node and --file.
 * @throws RecoveryError "input" if the run did not finish or replaced nothing, or if a filter matches nothing.
 */
export function chooseChanges(
  { id, isOver, run }: SavedRun,
  { node, file }: { readonly node?: readonly string[]; readonly file?: readonly string[] },
): readonly RecordedChange[] {
  // guard: undo-unfinished-run
  if (!isOver)
    throw inputError(`run ${id} did not finish, so its record is incomplete`, {
      hint: "look for the replaced files in /var/lib/quorate/archive on each node; their names include a timestamp",
    });
  const all = [...run.records.flatMap(manifestsOf), ...run.records.flatMap(changedFilesOf)];
  if (all.length === 0)
    throw inputError(`nothing to restore: run ${id} did not replace any manifests or files`, {
      hint: advice`run ${quorate("show", id)} to see its steps`,
    });
  // A file elsewhere may have the name of a manifest, so a path in the record selects nothing else.
  const isSelected = (change: RecordedChange, name: string): boolean =>
    all.some(({ path }) => path === name) ? change.path === name : hasName(change, name);
  const chosen = all.filter(
    (change) => (node?.includes(change.node) ?? true) && (file?.some((name) => isSelected(change, name)) ?? true),
  );
  const unmatched = [
    ...(node ?? []).filter((name) => !chosen.some((change) => change.node === name)),
    ...(file ?? []).filter((name) => !chosen.some((change) => isSelected(change, name))),
  ];
  if (unmatched.length === 0) return chosen;
  const choices = all.map((change) => `${"pod" in change ? basename(change.path) : change.path} on ${change.node}`);
  throw inputError(`run ${id} replaced no file matching ${unmatched.join(", ")}`, {
    hint: `choose from: ${choices.join(", ")}`,
  });
}

/** Manifests share one directory. Other files may have the same name, so a path selects only one of them. */
function hasName(change: RecordedChange, name: string): boolean {
  return change.path.endsWith(`/${"pod" in change ? basename(name) : name}`);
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
