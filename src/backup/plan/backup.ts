// Plans the backups of a control plane. These are pure functions of the stored backups and the status of the etcd members.

import { type Advice, advice, quorate } from "../../core/advice";
import type { AssessedMember, EtcdNodeView, EtcdQuorum } from "../../etcd/assessment";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { accessBlockers } from "../../etcd/plan/access";
import { adoptableRevision } from "../../etcd/plan/adopt";
import { planningOver } from "../../etcd/plan/assess/views";
import { healthyVoters, type Planning } from "../../etcd/planning";
import type { EtcdMemberSettings } from "../../etcd/settings";
import { type EtcdSaveSnapshotStep, saveSnapshot } from "../../etcd/steps/save-snapshot";
import type { BackupRecord, StoredBackup } from "../backup";

/** A backup whose files match their recorded checksums. */
export type VerifiedBackup = Extract<StoredBackup, { kind: "recorded" }>;

/** How many hours in the future a backup may be dated, to allow for clock skew between machines. */
const futureHoursMax = 1;

/** Checks whether a backup is dated in the future. Such a backup would sort as the newest until that date. */
export function isFromFuture({ record }: { readonly record: Pick<BackupRecord, "takenAt"> }, nowMs: number): boolean {
  return Date.parse(record.takenAt) - nowMs > futureHoursMax * 3_600_000;
}

/** Assesses the members before a backup. A single member counts as healthy at its own revision; `planSnapshot` judges that revision. */
export function assessMembersForBackup(etcd: EtcdDeclaration, views: readonly EtcdNodeView[]): Planning {
  const planning = planningOver(etcd, views, undefined);
  const adopted = adoptableRevision(planning.assessment, views);
  return adopted === undefined ? planning : planningOver(etcd, views, adopted);
}

/** The members that a snapshot may be taken from, in order of preference, or the reason why there is none. */
export type SnapshotSources =
  | { readonly kind: "ready"; readonly quorum: EtcdQuorum; readonly sources: readonly AssessedMember[] }
  | { readonly kind: "blocked"; readonly message: string; readonly nextStep: Advice };

/** Lists the healthy members of the quorum. Followers come first, to keep load off the leader. */
export function snapshotSources(planning: Planning): SnapshotSources {
  const { quorum, clusterState } = planning.assessment;
  // Taking a backup does not change the cluster, so a partly observed voter (for example, one with a large database) is an
  // acceptable fallback. So is a leader that counts as starting because its files were not found.
  const partlyObserved = planning.assessment.members.filter(
    ({ state, isCounted, isLeader }) => state === "half-seen" || (state === "starting" && isCounted && isLeader),
  );
  const sources = [...healthyVoters(planning), ...partlyObserved];
  if (quorum !== undefined && sources.length > 0) return { kind: "ready", quorum, sources };
  const [denied] = accessBlockers(planning);
  if (denied !== undefined)
    return { kind: "blocked", message: `cannot take a snapshot: ${denied.message}`, nextStep: denied.nextStep };
  return {
    kind: "blocked",
    message: `cannot take a snapshot: no healthy etcd member is part of a quorum (${clusterState.summary})`,
    nextStep: advice`run ${quorate("doctor")}, and repair etcd first`,
  };
}

/** Returns the step that saves a backup's snapshot on a node. */
export function saveRoutineSnapshot(planning: Planning, node: string, clusterId: string): EtcdSaveSnapshotStep {
  // All routine snapshots share one name, so a node stores at most one. A destructive step requires a recent snapshot whose name starts
  // with the cluster ID. The routine snapshot's name starts with the cluster ID too, so it can meet that requirement.
  return saveSnapshot(planning, node, `${clusterId}-routine.db`, "a verified snapshot is stored off the nodes");
}

export function collectSnapshotOf(save: EtcdSaveSnapshotStep, at: EtcdMemberSettings, sha256: string) {
  const { node, subject, path } = save;
  const reason = "a snapshot stored only on a member is lost with that member";
  return { kind: "etcdCollectSnapshot", node, subject, reason, at, path, sha256 } as const;
}
