// Types for the assessed state of the etcd cluster and of each declared member. src/etcd/plan computes that state from one
// `EtcdNodeView` per node.

import type { RecordedCas } from "../certificates/observation";
import type { RestoreRecord } from "../nodes/restore-record";
import type { CopyIdentity, Generation } from "./identity";
import type { KubeSystem } from "./kube-system";
import type { CopyPlace } from "./local-copy";
import type { MemberId } from "./member-id";
import type { EtcdAlarm, EtcdMember, EtcdObservation } from "./observation";
import type { SourceComparison, StoredState } from "./source-comparison";
import type { EtcdVariant } from "./variant";

/** The result of observing etcd on one node. */
export type EtcdNodeView =
  /** unseen: the node responded, but the etcd part of its probe output could not be read. */
  | {
      readonly kind: "unreachable" | "unseen";
      readonly node: string;
      readonly reason: string;
      /** The node is up, but its probe timed out. */
      readonly isTimedOut?: true;
    }
  | {
      readonly kind: "observed";
      readonly node: string;
      /** The node's clock, Unix seconds. */
      readonly timeSeconds: number;
      readonly etcd: EtcdObservation;
      /** When the API server's manifest was last written. */
      readonly apiServerSinceSeconds?: number;
      /** The node's own copy of the record. */
      readonly lastRestore?: RestoreRecord;
    };

export type ObservedView = Extract<EtcdNodeView, { readonly kind: "observed" }>;

export function observedViews(views: readonly EtcdNodeView[]): readonly ObservedView[] {
  return views.filter((view) => view.kind === "observed");
}

/** A verified snapshot that is stored on the operator's machine. */
export interface EtcdBackup {
  readonly revision: number;
  readonly sha256: string;
  /** Unix seconds. */
  readonly takenAtSeconds: number;
  /** File on the operator's machine. */
  readonly file: string;
  /** Whose data it is. Absent: the cluster's own. */
  readonly identity?: CopyIdentity;
  /** True if its cluster has had a quorum since it was stored. */
  readonly isReleased?: boolean;
  /** True if the cluster was restored or has served since. The snapshot's revision is then not compared with the cluster's. */
  readonly isUnconfirmed?: boolean;
}

/** Returns the stored snapshots whose revisions can be compared with the declared cluster's. */
export function confirmedBackups({ backups }: EtcdHistory): readonly EtcdBackup[] {
  return backups.filter(({ isUnconfirmed }) => isUnconfirmed !== true);
}

/** Facts recorded by earlier runs. Without them, a wiped single-node store looks the same as a new cluster. */
export interface EtcdHistory extends CopyPlace {
  /** The highest recorded revision, `etcd.lastRevision`; undefined before the first run. */
  readonly lastRevision: number | undefined;
  /** The cluster for which `lastRevision` was recorded; undefined if unknown. */
  readonly lastClusterId?: MemberId;
  /** The UID of that cluster's kube-system namespace. */
  readonly lastKubeSystem?: string;
  /** The cluster existed at this time, in Unix seconds. A cluster with its ID that was created later is another one. */
  readonly lastCreatedBySeconds?: number;
  /** Without that UID: the `marks` that the cluster had. */
  readonly lastMarks?: readonly number[];
  /** The IDs that the cluster has had, oldest first. The last one is `lastClusterId`. */
  readonly generations?: readonly Generation[];
  readonly lastAuthorities?: RecordedCas;
  /** True if this is a stack's state, even an empty one. Only a stack adopts a cluster, and only a stack can record consent. */
  readonly isOfStack?: true;
  /** True if this run has adopted the recorded cluster. Other clusters' members then rejoin it. It is not stored. */
  readonly isAdopted?: true;
  /** The name of the restore declared in the last recorded run. */
  readonly lastRestore?: string;
  /** The peer URLs of the voters in the last recorded run. */
  readonly lastPeerUrls?: readonly string[];
  /** The stored snapshots. In the etcd planner's input, only the cluster's own. */
  readonly backups: readonly EtcdBackup[];
  /** The stored snapshots that are not known to be the cluster's. They are used only if a restore names them. */
  readonly otherBackups?: readonly EtcdBackup[];
  /** Absent while a member serves, without a backup policy, or if its store could not be read. */
  readonly newestStored?: StoredState | undefined;
  /** Why the store could not be read. */
  readonly storeProblem?: string | undefined;
  /** Absent unless a restore is pending on real nodes. */
  readonly sourceComparison?: SourceComparison | undefined;
  /** Copies of data that differed between members. Absent: none. */
  readonly variants?: readonly EtcdVariant[] | undefined;
}

/** Finds a stored snapshot by its checksum, whichever cluster it is from. */
export function storedWith({ backups, otherBackups = [] }: EtcdHistory, sha256: string | undefined) {
  return [...backups, ...otherBackups].find((backup) => backup.sha256 === sha256);
}

/**
 * Returns the file name of a stored snapshot. The name contains the revision, the time and the checksum, so no index file is needed
 * that could be lost or go stale.
 */
export function backupFileName(backup: Omit<EtcdBackup, "file">): string {
  return `r${backup.revision}-${backup.takenAtSeconds}-${backup.sha256}.db`;
}

/** Parses the file name of a stored snapshot. Returns undefined for any other name. */
export function parseBackupFileName(name: string): Omit<EtcdBackup, "file"> | undefined {
  const match = /^r([0-9]{1,15})-([0-9]{1,12})-([0-9a-f]{64})[.]db(?:[.]age)?$/.exec(name);
  const [, revision, takenAtSeconds, sha256] = match ?? [];
  if (revision === undefined || takenAtSeconds === undefined || sha256 === undefined) return undefined;
  return { revision: Number(revision), takenAtSeconds: Number(takenAtSeconds), sha256 };
}

/**
 * The state of one declared member.
 * - voting: a healthy voter.
 * - learning: a responding learner that has not been promoted yet.
 * - half-seen: responds and votes, but was only partly observed. Its vote is not counted when planning destructive steps.
 * - misrouted: its declared address reaches another member, so this member was never queried.
 * - moved: its name is listed at another address, where a different instance may be running.
 * - wiped-running: responds and votes, but its files were deleted. It will fail at its next start.
 * - behind: responds as a member, but its store does not match its peers' stores.
 * - corrupt: its data differs from the majority's.
 * - forked: serves a separate cluster.
 * - isolated: running, but has no leader.
 * - stopped: its data is intact, but no process is running.
 * - starting: its process is running but does not respond yet.
 * - crash-looping: keeps crashing because of its data.
 * - damaged: files are missing, or its database cannot be opened.
 * - start-failed: keeps crashing, with no evidence that its data is the cause.
 * - quarantined: its data was marked as bad, and has not matched the data of its peers since then. It must be replaced.
 * - empty: has no data.
 * - stale: has the data of a removed member or of another cluster.
 * - certificates, timed-out, tool-failure, unreachable, unknown: the state could not be determined, for the named reason.
 */
export type EtcdMemberState =
  | "voting"
  | "half-seen"
  | "misrouted"
  | "moved"
  | "learning"
  | "wiped-running"
  | "behind"
  | "corrupt"
  | "forked"
  | "isolated"
  | "stopped"
  | "starting"
  | "crash-looping"
  | "start-failed"
  | "damaged"
  | "quarantined"
  | "empty"
  | "stale"
  | "certificates"
  | "timed-out"
  | "tool-failure"
  | "unreachable"
  | "unknown";

/** Why a member exited. `environment` means a problem with a setting, a port, the host, or a file outside the data directory. */
export interface StartFailure {
  readonly kind: "data" | "environment" | "unknown";
  /** What etcd or its service manager reported; empty when they reported nothing. */
  readonly message: string;
}

/** The assessment of one declared member. */
export interface AssessedMember {
  readonly node: string;
  /** Its etcd name. */
  readonly name: string;
  readonly state: EtcdMemberState;
  /** Its entry in the quorum's member list; undefined when it has none, or when there is no quorum. */
  readonly entry: EtcdMember | undefined;
  readonly isLeader: boolean;
  /** True if the member currently counts toward the quorum, whether or not it is healthy. */
  readonly isCounted: boolean;
  /** Messages that explain how the state was determined. */
  readonly evidence: readonly string[];
  /** The parts of the probe that timed out. Absent: none. */
  readonly timeouts?: readonly string[];
  /** Set in the state `start-failed`. */
  readonly startFailure?: StartFailure;
}

/** The quorum: a majority of the voters that agree on the cluster ID, the leader and the member list. */
export interface EtcdQuorum {
  readonly clusterId: MemberId;
  readonly leaderId: MemberId;
  /** The member list that they share, ordered by id. */
  readonly members: readonly EtcdMember[];
  /** The nodes whose members count toward this quorum (the "counted" nodes), sorted. */
  readonly nodes: readonly string[];
  /** The highest revision on the counted nodes. */
  readonly revision: number;
  /** The highest raft index that any counted node has applied. */
  readonly raftIndex: number;
  /** The lowest server version on the counted nodes. */
  readonly version: string;
  readonly alarms: readonly EtcdAlarm[];
  /** True if this cluster was created by the declared restore. */
  readonly isRestored: boolean;
  /** Absent if it could not be read. */
  readonly kubeSystem?: KubeSystem;
  /** When the cluster started empty. Absent if no counted node has the start of the write-ahead log. */
  readonly createdAtSeconds?: number;
  /** When the oldest member directory on the counted nodes was created. Absent if none of them reports that time. */
  readonly oldestDataSeconds?: number;
  /** True if a counted node has purged the start of its write-ahead log. */
  readonly isLogPurged?: boolean;
  /** Numbers that change when a member starts empty, whatever its clock shows: the creation time in each log, and each directory's marks. Sorted. */
  readonly marks?: readonly number[];
}

/** A cluster on the nodes that is not the recorded one. */
export interface ForeignCluster {
  /** It has another ID, has started empty, or has a lower revision. */
  readonly kind: "other" | "emptied" | "behind";
  readonly evidence: string;
  readonly nodes: readonly string[];
  /** The nodes that still have the recorded cluster's data. */
  readonly ownNodes: readonly string[];
  /** The node whose declared directory has the cluster's data, while a wrong setting has started etcd on another. */
  readonly returningNode?: string | undefined;
}

export interface EtcdEvidence {
  /** Undefined if the evidence is about the cluster. */
  readonly node: string | undefined;
  readonly text: string;
}

/** Why the state of the cluster could not be determined. */
export type EtcdUnknownReason =
  "nothing-seen" | "votes-not-countable" | "no-recorded-revision" | "revision-went-back" | "too-few-declared-members";

export type EtcdClusterState = {
  /** A one-sentence summary for the operator. */
  readonly summary: string;
  /** The summary without its reasons, if it has any. */
  readonly headline?: string;
  readonly evidence: readonly EtcdEvidence[];
} & (
  | { readonly kind: "healthy" | "minority-lost" | "full" | "forked" | "corrupt" | "certificates" | "tool-failure" }
  /** A probe timed out. If `quorum` is undefined, the cluster may or may not have quorum. */
  | { readonly kind: "timed-out" }
  | {
      readonly kind: "quorum-lost";
      /** True if no quorum is possible, even counting the unreachable nodes. */
      readonly isConfirmed: boolean;
      /** True if enough members have intact data, so starting them restores quorum. */
      readonly canBeStarted: boolean;
      /** The majority of the voters in etcd's own member list. */
      readonly votesNeeded?: number;
      /** The nodes that have a voter with intact data. Such a voter votes again once it runs and reaches its peers. */
      readonly wholeNodes?: readonly string[];
    }
  | { readonly kind: "unknown"; readonly reason: EtcdUnknownReason }
);

export type EtcdClusterStateKind = EtcdClusterState["kind"];

/** The result of comparing the data hashes of the voters that count toward the quorum (the "counted" voters). */
export interface HashComparison {
  /** Nodes whose hash differs from the majority's, sorted. */
  readonly corrupt: readonly string[];
  /** The hashes differ and none has a majority, so the correct data is not known. */
  readonly isUndecided: boolean;
  /** True if every counted voter reported a hash for the same revision, either its newest or an earlier one. */
  readonly isCompared: boolean;
  /** Every counted voter's newest hash was comparable, and all were equal. */
  readonly isProvenEqual: boolean;
  /** The nodes whose newest hash matches the majority's, sorted. A node is listed only if another, non-quarantined node has that hash. */
  readonly sound: readonly string[];
}

/** The state of the cluster and of each member, with the evidence. */
export interface EtcdAssessment {
  readonly clusterState: EtcdClusterState;
  readonly quorum: EtcdQuorum | undefined;
  /** Absent without a quorum. */
  readonly hashes?: HashComparison;
  /** Every declared member, sorted by node. */
  readonly members: readonly AssessedMember[];
  /** Members in the quorum's member list that match no declared node. */
  readonly strays: readonly EtcdMember[];
}
