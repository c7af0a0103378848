// What is known of etcd from earlier runs: the recorded revision, and the snapshots on this machine. An empty store that answers as
// healthy is recognised by it.

import {
  listStoredSnapshots,
  listStoredVariants,
  retireStoredSnapshots,
  storedSnapshotsFolder,
} from "../backup/store/stored-snapshots";
import type { Plan } from "../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../control-plane/declaration";
import type { RecordedState, StoredSnapshots } from "../control-plane/plan/history";
import type { JsonObject } from "../core/json";
import { knownFields } from "../core/known-fields";
import { parseHexId } from "../etcd/member-id";

export function recordedFloor(outputs: JsonObject): RecordedState {
  const { etcdLastRevision, etcdLastCluster, etcdAcceptedRevision } = outputs;
  if (typeof etcdLastRevision !== "number") return { lastRevision: undefined };
  return {
    lastRevision: etcdLastRevision,
    ...knownFields({
      lastClusterId: typeof etcdLastCluster === "string" ? parseHexId(etcdLastCluster) : undefined,
      acceptedRevision: typeof etcdAcceptedRevision === "number" ? etcdAcceptedRevision : undefined,
    }),
  };
}

export function floorOutputs(floor: RecordedState) {
  return knownFields({
    etcdLastRevision: floor.lastRevision,
    etcdLastCluster: floor.lastClusterId,
    etcdAcceptedRevision: floor.acceptedRevision,
  });
}

/** Lists the cluster's snapshots on this machine. */
export function storedSnapshotsOf({ etcd }: ControlPlaneDeclaration): StoredSnapshots {
  if (etcd === undefined) return { backups: [] };
  const directory = storedSnapshotsFolder(etcd);
  return { backups: listStoredSnapshots(directory), variants: listStoredVariants(directory), directory };
}

/** Moves aside the snapshots of the old cluster that are newer than the restored one. */
export function retireSnapshotsAfterRestore({ etcd }: ControlPlaneDeclaration, plan: Plan): void {
  const quorum = plan.etcd?.assessment.quorum;
  if (quorum?.isRestored === true && etcd?.restore !== undefined)
    retireStoredSnapshots(storedSnapshotsFolder(etcd), quorum.revision, etcd.restore.name);
}
