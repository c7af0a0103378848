// Reads and writes what a stack's state records about etcd. This history is used to detect an etcd that has lost all its data but
// reports itself as healthy.

import { recordedCasSchema } from "../../certificates/observation";
import { withPodDigests } from "../../control-plane/plan/changes/applied-pods";
import type { RecordedState } from "../../control-plane/plan/history";
import { type JsonObject, objectAt, textAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { generationSchema } from "../../etcd/identity";
import { parseHexId } from "../../etcd/member-id";
import { lastAppliedSchema } from "../../nodes/live-change";

/** Returns the state that the last create or update recorded. */
export function recordedState(outputs: JsonObject): RecordedState {
  const lastApplied = withPodDigests(lastAppliedSchema.safeParse(outputs.lastApplied).data, declaredNodes(outputs));
  const lastAuthorities = recordedCasSchema.safeParse(outputs.lastAuthorities).data;
  return { ...recordedEtcdState(outputs), ...knownFields({ lastApplied, lastAuthorities }) };
}

/** Returns the nodes of a ControlPlane, or the one node of a StaticPod. */
export function declaredNodes(outputs: JsonObject): JsonObject {
  const [node, name] = [textAt(outputs, "node"), textAt(outputs, "pod", "metadata", "name")];
  return node && name ? { [node]: { staticPods: { [name]: objectAt(outputs, "pod") } } } : objectAt(outputs, "nodes");
}

export function recordedEtcdState(outputs: JsonObject): RecordedState {
  const {
    etcdLastRevision,
    etcdLastCluster,
    etcdLastKubeSystem,
    etcdLastCreatedBy,
    etcdLastMarks,
    etcdGenerations,
    etcdLastRestore,
    etcdLastPeerUrls,
  } = outputs;
  if (typeof etcdLastRevision !== "number") return { isOfStack: true, lastRevision: undefined };
  return {
    isOfStack: true,
    lastRevision: etcdLastRevision,
    ...knownFields({
      lastClusterId: typeof etcdLastCluster === "string" ? parseHexId(etcdLastCluster) : undefined,
      lastKubeSystem: typeof etcdLastKubeSystem === "string" ? etcdLastKubeSystem : undefined,
      lastCreatedBySeconds: typeof etcdLastCreatedBy === "number" ? etcdLastCreatedBy : undefined,
      lastMarks: Array.isArray(etcdLastMarks) ? etcdLastMarks.filter((mark) => typeof mark === "number") : undefined,
      generations: generationSchema.array().safeParse(etcdGenerations).data,
      lastRestore: typeof etcdLastRestore === "string" ? etcdLastRestore : undefined,
      lastPeerUrls: Array.isArray(etcdLastPeerUrls)
        ? etcdLastPeerUrls.filter((url) => typeof url === "string")
        : undefined,
    }),
  };
}

export function etcdStateOutputs(floor: RecordedState) {
  return knownFields({
    etcdLastRevision: floor.lastRevision,
    etcdLastCluster: floor.lastClusterId,
    etcdLastKubeSystem: floor.lastKubeSystem,
    etcdLastCreatedBy: floor.lastCreatedBySeconds,
    etcdLastMarks: floor.lastMarks && [...floor.lastMarks],
    etcdGenerations: floor.generations?.map((generation) => knownFields(generation)),
    etcdLastRestore: floor.lastRestore,
    etcdLastPeerUrls: floor.lastPeerUrls && [...floor.lastPeerUrls],
  });
}
