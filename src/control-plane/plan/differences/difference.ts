// Lists the manifests and files that are on a node and differ from the declaration. A lost manifest or file is simply a fault.

import { isJsonList, isJsonObject, type JsonValue } from "../../../core/json";
import { memoized } from "../../../core/memoized";
import { childPath, type PropertyChange } from "../../../core/property-diff";
import { type FileDrift, isFileDrift } from "../../../nodes/files/drift";
import { diffFile } from "../../../nodes/files/formats";
import { observedFile } from "../../../nodes/files/readers";
import type { FileRecord } from "../../../nodes/files/record";
import { versionedImage } from "../../../nodes/image";
import { valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { declaredAt } from "../files/changes";
import { type FileNode, openRecords } from "../files/components";
import { isStillDeclared, isTakenBack, manifestPathOf } from "../files/manifests";
import { IgnoredParts } from "../scope/ignored-parts";

export interface Difference {
  readonly at: FileNode;
  /** "attributes" are a file's owner and mode. */
  readonly part: "manifest" | "content" | "attributes";
  /** The name of a pod, or the path of a file. */
  readonly subject: string;
  readonly readers: readonly string[];
  /** Empty if a file is missing, or cannot be parsed. */
  readonly changes: readonly PropertyChange[];
  readonly changedAtSeconds: number | undefined;
  /** True if a running reader is older than the content, which may be fatal at its next start. */
  readonly isUntried?: boolean;
}

export function describeDifference({ part, subject }: Pick<Difference, "part" | "subject">): string {
  return { manifest: `the manifest of ${subject}`, content: subject, attributes: `the mode or owner of ${subject}` }[
    part
  ];
}

/** Returns the record of the unfinished write that gave a file its content. */
export function pendingWrite({ at, subject }: Difference): FileRecord | undefined {
  const changedAt = observedFile(at.node, subject)?.changedAtSeconds;
  return openRecords(at).find(
    ({ path, state, writtenAtSeconds }) =>
      path === subject && state === "pending" && (changedAt === undefined || changedAt <= writtenAtSeconds + 1),
  );
}

export function isVersionChange({ path, observed, desired }: PropertyChange): boolean {
  const [live, declared] = path.endsWith(".image") ? [versionedImage(observed), versionedImage(desired)] : [];
  return live !== undefined && declared !== undefined && live.repository === declared.repository;
}

export function listDifferences(at: FileNode): readonly Difference[] {
  const ignored = new IgnoredParts(at.controlPlane);
  return at.drifts.flatMap((drift): readonly Difference[] => {
    if (ignored.hasDrift(drift)) return [];
    if (isFileDrift(drift)) return ofFile(at, drift);
    if (drift.kind !== "manifest-differs" || isInRollout(at, drift.pod)) return [];
    const { pod, changes } = drift;
    const changedAtSeconds = manifestOf(at.node, pod)?.modifiedAtSeconds;
    return [{ at, part: "manifest", subject: pod, readers: [pod], changes, changedAtSeconds }];
  });
}

const withNewMode = memoized(
  ({ drifts }: FileNode) => new Set(drifts.flatMap((drift) => (drift.kind === "file-attributes" ? drift.path : []))),
);

function ofFile(at: FileNode, drift: FileDrift): readonly Difference[] {
  const { path, readers } = drift;
  const { text, changedAtSeconds } = observedFile(at.node, path) ?? {};
  const common = { at, subject: path, readers, changedAtSeconds };
  if (drift.kind === "file-attributes") return [{ ...common, part: "attributes", changes: drift.changes }];
  const kind = declaredAt(at, path)?.kind;
  if ((kind !== "configuration" && kind !== "shared") || drift.kind === "file-pending" || wasTakenBack(at, path))
    return [];
  // A change of mode also moves the time of the last change.
  const isUntried = (drift.notLoadedBy?.length ?? 0) > 0 && !withNewMode(at).has(path);
  const content = drift.kind === "file-stray" && text !== undefined ? diffFile(path, text, "") : drift;
  return [
    { ...common, part: "content", isUntried, changes: "changes" in content ? content.changes.flatMap(leavesOf) : [] },
  ];
}

/** The rollout has taken such a manifest back, or handles it together with a file. */
function isInRollout(at: FileNode, pod: string): boolean {
  return bindingRecords(at).some((record) =>
    record.path === manifestPathOf(at, pod) ? isTakenBack(at, pod) : record.manifests?.[pod] !== undefined,
  );
}

/** The refusal of a rejected file covers such a difference. */
function wasTakenBack(at: FileNode, path: string): boolean {
  return bindingRecords(at).some((record) => record.path === path && record.state !== "pending");
}

/** A run that only repairs leaves a rejected edit alone, like any other. */
function bindingRecords({ node, declared, controlPlane }: FileNode): readonly FileRecord[] {
  return (valueIn(node.files)?.records ?? []).filter(
    (record) =>
      isStillDeclared(record, declared) && !(controlPlane.repairsOnly === true && record.state === "rejected"),
  );
}

/** Splits a section that only one side has into its settings. */
export function leavesOf(change: PropertyChange): readonly PropertyChange[] {
  const { path, observed, desired } = change;
  const section = observed === undefined ? desired : desired === undefined && observed;
  const leaf = (inner: string, value: JsonValue) =>
    leavesOf({ path: inner, observed: undefined, desired: undefined, [observed ? "observed" : "desired"]: value });
  let leaves: readonly PropertyChange[] = [];
  if (isJsonList(section)) leaves = section.flatMap((value, index) => leaf(`${path}[${index}]`, value));
  if (isJsonObject(section))
    leaves = Object.entries(section).flatMap(([key, value]) => leaf(childPath(path, key), value));
  return leaves.length > 0 ? leaves : [change];
}
