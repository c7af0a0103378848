// Keeps an edit that works on no node yet out of the repair of the same manifest. A repair has no way back, and the rollout has.

import { advice, quorate } from "../../../core/advice";
import type { JsonObject } from "../../../core/json";
import type { LastApplied } from "../../../nodes/live-change";
import { manifestOf, podChanges } from "../../../nodes/plan/drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import { podEvidence } from "../../../nodes/plan/pod-health";
import { isPodEdited, podDigest } from "../changes/applied-pods";
import type { Comparison } from "../changes/live-changes";
import { manifestPod, type PodContainer } from "../changes/live-pod";
import type { HeldManifest } from "../changes/refusals";
import { type FileNode, hasManifestDrift, isWorking } from "../files/components";
import { rejectionsOn, revertibleManifest, unmasked } from "../files/manifests";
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

/** While a node's records are unknown, an edit may have been rejected. Only a working pod could show what worked before it. */
// guard: repair-with-unchecked-edit
export function refuseUncheckedEdits({ observations, places, applied }: Comparison): readonly HeldManifest[] {
  const unread = observations.find((node) => node.kind === "observed" && node.files?.kind === "unknown")?.node;
  if (unread === undefined) return [];
  return places.flatMap((place): readonly HeldManifest[] => {
    const { node, pod, declaredPod, drift, family } = place;
    const { declared, former } = applied?.[node.node]?.[pod] ?? {};
    const digest = podDigest(declaredPod);
    if (!drift || family === "etcd" || declared === undefined || declared === digest || former?.includes(digest))
      return [];
    const works = (peer: PodContainer) => manifestPod(peer.node, pod) && podEvidence(peer.node, pod) === undefined;
    if (places.some((peer) => peer.pod === pod && works(peer))) return [];
    const blocker = {
      reason: "observation-unknown",
      where: node.node,
      message: `node ${node.node}: not writing the edited manifest of ${pod}: ${unread} may have rejected that edit, and its records could not be read`,
      nextStep: advice`fix the error on ${unread}, or remove the edit from the declaration; then run ${quorate("up")}`,
    } as const;
    return [{ place, blocker }];
  });
}

function beforeRejection(at: FileNode, pod: string): JsonObject | undefined {
  const old = rejectionsOn(at).find(({ manifests }) => manifests?.[pod]?.old)?.manifests?.[pod]?.old;
  return old && unmasked(at, pod, old);
}

function beforeEdit(at: FileNode, pod: string, applied: LastApplied | undefined): JsonObject | undefined {
  const live = revertibleManifest(at, pod);
  return live && isPodEdited(applied?.[at.node.node]?.[pod], live, at.declared.staticPods[pod] ?? {})
    ? live
    : undefined;
}
