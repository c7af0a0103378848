// Reads what earlier runs recorded about etcd: the revision, and the snapshots on this machine. This history is used to detect an
// etcd that has lost all its data but reports itself as healthy.

import {
  findStoredSnapshots,
  listStoredVariants,
  retireStoredSnapshots,
  storedSnapshotsDirectory,
} from "../../backup/snapshot/stored";
import { recordedCasSchema } from "../../certificates/observation";
import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { withPodDigests } from "../../control-plane/plan/changes/applied-pods";
import type { RecordedState, StoredSnapshots } from "../../control-plane/plan/history";
import { type JsonObject, objectAt, textAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { parseHexId } from "../../etcd/member-id";
import { isAcceptedByName } from "../../etcd/plan/assess/cluster-identity";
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
    etcdAcceptedRevision,
    etcdAcceptedCluster,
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
      acceptedRevision: typeof etcdAcceptedRevision === "number" ? etcdAcceptedRevision : undefined,
      acceptedCluster: typeof etcdAcceptedCluster === "string" ? etcdAcceptedCluster : undefined,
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
    etcdAcceptedRevision: floor.acceptedRevision,
    etcdAcceptedCluster: floor.acceptedCluster,
    etcdLastRestore: floor.lastRestore,
    etcdLastPeerUrls: floor.lastPeerUrls && [...floor.lastPeerUrls],
  });
}

/** Lists the cluster's snapshots on this machine. */
export function storedSnapshotsOf(
  { etcd }: ControlPlaneDeclaration,
  { lastClusterId }: RecordedState,
): StoredSnapshots {
  if (etcd === undefined) return { backups: [] };
  const directory = storedSnapshotsDirectory(etcd);
  return { backups: findStoredSnapshots(etcd, lastClusterId), variants: listStoredVariants(directory), directory };
}

/**
 * Moves snapshots aside after a restore, or after the operator has accepted a different cluster. Only the old cluster's snapshots are
 * moved, and only if their revision is higher than the running cluster's. If they stayed, later runs would require the running cluster to
 * have reached their revision.
 */
export function retireSnapshotsAfterRestore(
  { etcd }: ControlPlaneDeclaration,
  plan: Plan,
  { lastClusterId, isAdopted }: RecordedState,
): void {
  const quorum = plan.etcd?.assessment.quorum;
  if (etcd === undefined || quorum === undefined) return;
  const restore = quorum.isRestored ? etcd.restore : undefined;
  const isReplaced =
    isAdopted === true ||
    isAcceptedByName(etcd, quorum) ||
    (lastClusterId !== undefined && lastClusterId !== quorum.clusterId);
  if (restore === undefined && !isReplaced) return;
  const newer = findStoredSnapshots(etcd, lastClusterId).filter(
    ({ revision, isUnconfirmed }) => isUnconfirmed !== true && revision > quorum.revision,
  );
  retireStoredSnapshots(newer, restore?.name ?? quorum.clusterId);
}
