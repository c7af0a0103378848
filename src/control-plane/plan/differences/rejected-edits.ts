// Keeps an edit that `up` has taken back out of a later repair of the same manifest.

import type { JsonObject } from "../../../core/json";
import { valueIn } from "../../../nodes/observation";
import { podChanges } from "../../../nodes/plan/drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import type { FileNode } from "../files/components";
import { isStillDeclared, unmasked } from "../files/manifests";
import { isShared } from "../gate/unproven";
import { repairPod } from "./partial-repair";

/** Returns `wanted` with the settings that worked before the rejected edit, or undefined if no node has rejected one. */
// guard: repair-with-rejected-edit
export function withoutRejectedEdit(
  at: FileNode,
  pod: string,
  wanted: JsonObject,
  nodes: readonly FileNode[],
): JsonObject | undefined {
  for (const other of [at, ...nodes]) {
    const stored = (valueIn(other.node.files)?.records ?? []).find(
      (record) =>
        record.state === "rejected" && record.manifests?.[pod]?.old && isStillDeclared(record, other.declared),
    )?.manifests?.[pod]?.old;
    const failed = other.declared.staticPods[pod];
    if (stored === undefined || failed === undefined) continue;
    const old = unmasked(other, pod, stored);
    const rejected = podChanges(failed, old).filter((change) => isShared(change, failed, wanted));
    const changes = podChanges(wanted, old).filter((change) => rejected.some((own) => isSameSetting(own, change)));
    if (changes.length > 0) return repairPod(wanted, old, changes);
  }
  return undefined;
}
