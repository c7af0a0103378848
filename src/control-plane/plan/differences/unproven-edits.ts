// Keeps an edit that works on no node yet out of the repair of the same manifest. A repair has no way back, and the rollout has.

import type { JsonObject } from "../../../core/json";
import type { LastApplied } from "../../../nodes/live-change";
import { valueIn } from "../../../nodes/observation";
import { manifestOf, podChanges } from "../../../nodes/plan/drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import { isPodEdited } from "../changes/applied-pods";
import { manifestPod } from "../changes/live-pod";
import { type FileNode, hasManifestDrift, isWorking } from "../files/components";
import { isStillDeclared, revertibleManifest, unmasked } from "../files/manifests";
import { isShared } from "../gate/unproven";
import { repairPod } from "./partial-repair";

/** Returns `wanted` with the settings that worked before the edit. Undefined if there is no such edit, or if it may be the repair. */
// guard: repair-with-rejected-edit
export function withoutUnprovenEdit(
  at: FileNode,
  pod: string,
  wanted: JsonObject,
  nodes: readonly FileNode[],
  applied: LastApplied | undefined,
): JsonObject | undefined {
  const peers = nodes.filter((peer) => peer !== at && pod in peer.declared.staticPods && isWorking(peer, pod));
  const untried = peers.every((peer) => hasManifestDrift(peer, pod)) ? peers : [];
  const sources = [
    ...[at, ...nodes].map((other) => ({ other, old: beforeRejection(other, pod), isRejected: true })),
    ...untried.map((other) => ({ other, old: beforeEdit(other, pod, applied), isRejected: false })),
  ];
  for (const { other, old, isRejected } of sources) {
    if (old === undefined) continue;
    const edited = other.declared.staticPods[pod] ?? {};
    const edits = podChanges(edited, old).filter((change) => isShared(change, edited, wanted));
    const changes = podChanges(wanted, old).filter((change) => edits.some((own) => isSameSetting(own, change)));
    if (changes.length === 0) continue;
    const [repair, live] = [repairPod(wanted, old, changes), manifestPod(at.node, pod)];
    const ageSeconds = at.nowSeconds - (manifestOf(at.node, pod)?.modifiedAtSeconds ?? 0);
    const hasFailed =
      live && ageSeconds > at.controlPlane.containerStartTimeoutSeconds && podChanges(live, repair).length === 0;
    return hasFailed && !isRejected ? undefined : repair;
  }
  return undefined;
}

function beforeRejection(at: FileNode, pod: string): JsonObject | undefined {
  const old = (valueIn(at.node.files)?.records ?? []).find(
    (record) => record.state === "rejected" && record.manifests?.[pod]?.old && isStillDeclared(record, at.declared),
  )?.manifests?.[pod]?.old;
  return old && unmasked(at, pod, old);
}

function beforeEdit(at: FileNode, pod: string, applied: LastApplied | undefined): JsonObject | undefined {
  const live = revertibleManifest(at, pod);
  return live && isPodEdited(applied?.[at.node.node]?.[pod], live, at.declared.staticPods[pod] ?? {})
    ? live
    : undefined;
}
