// Finds the owner's edits of manifests, owners and modes that `up` has not applied yet. `quorate capture --update` must not overwrite them.

import { type JsonObject, objectAt } from "../../core/json";
import type { PropertyChange } from "../../core/property-diff";
import type { FileDeclaration } from "../../nodes/files/declaration";
import type { ObservedNode } from "../../nodes/observation";
import { podChanges } from "../../nodes/plan/drift";
import { isSameSetting } from "../../nodes/plan/pod-diff";
import { isFormerPod, isPodEdited, podDigest } from "../plan/changes/applied-pods";
import type { Cluster } from "../plan/changes/flag-rules";
import { hasEditedValues } from "../plan/changes/former";
import { isVersionChange } from "../plan/differences/difference";
import { allRejections } from "../plan/files/manifests";
import type { History } from "../plan/history";

export type CaptureHistory = History & {
  /** The nodes as the stack's state declares them. */
  readonly lastDeclared?: JsonObject;
};

/** Checks whether `up` has taken the declared manifest back on any node. That edit may be given up on all of them. */
export function isRejectedPod(cluster: Cluster, pod: string): boolean {
  return allRejections(cluster).some(({ manifests }) => manifests?.[pod] !== undefined);
}

// guard: adopt-over-edit
export function objectToPodEdit(
  node: ObservedNode,
  pod: string,
  live: JsonObject,
  wanted: JsonObject,
  { lastApplied, lastDeclared = {} }: CaptureHistory,
): { readonly kind: "edited" | "conflict" | "unobserved"; readonly reason: string } | undefined {
  const entry = lastApplied?.[node.node]?.[pod];
  if (isPodEdited(entry, live, wanted))
    return node.files?.kind === "unknown"
      ? { kind: "unobserved", reason: `the records of earlier changes could not be read: ${node.files.reason}` }
      : { kind: "edited", reason: "its manifest in the project has an edit that `up` has not applied yet" };
  const digest = podDigest(wanted);
  if (entry?.declared === undefined || entry.declared === digest || isFormerPod(entry, wanted)) return undefined;
  // An earlier capture has changed the project too, but the node has those changes.
  const before = objectAt(lastDeclared, node.node, "staticPods", pod);
  const edits = podDigest(before) === entry.declared ? podChanges(before, wanted) : undefined;
  // An `up` that finds the captured manifest in sync records nothing. Only digests then show what the project had before.
  if (edits === undefined && hasEditedValues(entry, live, wanted)) return undefined;
  const isEdited = (change: PropertyChange): boolean => edits?.some((edit) => isSameSetting(edit, change)) ?? true;
  if (!podChanges(live, wanted).some((change) => !isVersionChange(change) && isEdited(change))) return undefined;
  return { kind: "conflict", reason: "its manifest was changed both in the project and on the node" };
}

/** Checks whether the node still has the owner and mode that the state declares, and the project has others. */
export function hasEditedAttributes(
  last: JsonObject,
  file: FileDeclaration,
  live: { readonly owner?: string | undefined; readonly mode?: string | undefined },
  isOfKey: boolean,
): boolean {
  if (file.kind === "shared") return false;
  const [owner, mode] = isOfKey ? [last.keyOwner, last.keyMode] : [last.owner, last.mode];
  return (
    (owner !== undefined && owner === live.owner && owner !== file.owner) ||
    (mode !== undefined && mode === live.mode && mode !== file.mode)
  );
}
