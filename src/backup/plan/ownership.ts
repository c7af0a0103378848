// Decides which stored backups belong to a cluster, for both backup formats. A cluster removes only its own backups, and it is not
// backed up to another cluster's store.

import { toMinute } from "../../certificates/fault-text";
import { sharesFingerprint } from "../../certificates/observation";
import { oneLine } from "../../core/printable";
import { includesUrl } from "../../core/url";
import { mayHaveStartedEmpty, sharesMark } from "../../etcd/plan/assess/cluster-identity";
import type { BackupRecord } from "../backup";
import { type ClusterIdentity, oldestKeysMax } from "../cluster-identity";

export type Cluster = Pick<BackupRecord, "clusterId" | "identity" | "authorities">;
export type Backup = Cluster & Pick<BackupRecord, "takenAt" | "revision" | "missingNodes">;

/** A backup with an "unknown" owner is never removed, and it does not prevent new backups. */
type Owner =
  | { readonly kind: "own" | "unknown" }
  | { readonly kind: "foreign"; readonly evidence: string; readonly mayBeRollback?: boolean };

const own: Owner = { kind: "own" };
const unknown: Owner = { kind: "unknown" };
const foreign = (evidence: string) => ({ kind: "foreign", evidence }) as const;

/** Returns the backups that are known to belong to the cluster. `backups` is sorted newest first. */
export function ownBackups<T extends Backup>(cluster: Cluster, backups: readonly T[]): readonly T[] {
  return backups.flatMap((backup) => {
    // guard: prune-other-clusters-backup
    if (ownerOf(backup, cluster, backups).kind !== "own") return [];
    return [backup];
  });
}

/** Returns why the cluster may not use a store: the store has a backup of another cluster, and none of this one. */
// guard: back-up-to-foreign-store
export function foreignStoreProblem(
  cluster: Cluster,
  backups: readonly Backup[],
  skipsRollbacks = false,
): string | undefined {
  if (ownBackups(cluster, backups).length > 0) return undefined;
  for (const backup of backups) {
    const owner = ownerOf(backup, cluster, backups);
    if (owner.kind !== "foreign" || (skipsRollbacks && owner.mayBeRollback === true)) continue;
    if (mayHaveBeenFirst(cluster, backup, backups)) continue;
    return `the running cluster is not the cluster in the backup of ${backup.takenAt}: ${oneLine(owner.evidence)}`;
  }
  return undefined;
}

/** Returns the backups that are not known to belong to another cluster, including those from before a rollback. */
export function possiblyOwnBackups<T extends Backup>(cluster: Cluster, backups: readonly T[]): readonly T[] {
  return backups.filter((backup) => {
    const owner = ownerOf(backup, cluster, backups);
    return owner.kind !== "foreign" || owner.mayBeRollback === true;
  });
}

/** Returns a backup whose data proves that it is from another cluster than `chosen`. A rollback or a new CA alone is no proof. */
export function findOtherCluster<T extends Backup>(
  { identity: chosen }: Cluster,
  backups: readonly T[],
): T | undefined {
  return backups.find((backup) => {
    const { identity } = backup;
    if (identity === undefined || chosen === undefined) return false;
    const owner = compareData(identity, backup, chosen);
    return owner.kind === "foreign" && (owner.mayBeRollback !== true || areOtherCas(identity.etcdCas, chosen.etcdCas));
  });
}

/** Compares CAs by path. The result is "unknown" if no path was read on both sides, or if only some of the CAs match. */
export function compareCas(
  left: Cluster["authorities"] = {},
  right: Cluster["authorities"] = {},
): "same" | "other" | "unknown" {
  const matches = Object.entries(left).flatMap(([path, ids]) => {
    const others = right[path] ?? [];
    return ids.length === 0 || others.length === 0 ? [] : [sharesFingerprint(ids, others)];
  });
  if (new Set(matches).size !== 1) return "unknown";
  return matches.includes(true) ? "same" : "other";
}

/** Checks whether the backups without an identity may be this cluster's, so that `other` is from a cluster that came second. */
function mayHaveBeenFirst(cluster: Cluster, other: Backup, all: readonly Backup[]): boolean {
  const { identity: live } = cluster;
  if (live === undefined) return false;
  const isElsewhere = other.identity !== undefined && hasMoved(other.identity, live);
  const hasOtherCa = areOtherCas(other.identity?.etcdCas ?? [], live.etcdCas);
  // This may be the cluster of `other` after it was emptied.
  if (live.kubeSystem?.createdAtMs === undefined && !isElsewhere && !hasOtherCa) return false;
  return all.some((old) => {
    if (old.identity !== undefined || ownerOf(old, cluster, all).kind === "foreign") return false;
    const hasCasOf = ({ authorities }: Cluster) => compareCas(old.authorities, authorities) === "same";
    if (hasCasOf(cluster) !== hasCasOf(other)) return hasCasOf(cluster);
    if (old.clusterId === cluster.clusterId) return true;
    // Clusters with the same URLs can have the same ID, so the ID speaks for `other` only if its URLs differ.
    return other.identity !== undefined && !(isElsewhere && old.clusterId === other.clusterId);
  });
}

/** Checks whether both lists of CA fingerprints are known and have no CA in common. */
function areOtherCas(left: readonly string[], right: readonly string[]): boolean {
  return left.length > 0 && right.length > 0 && !sharesFingerprint(left, right);
}

function ownerOf(backup: Backup, cluster: Cluster, all: readonly Backup[]): Owner {
  const { identity: stored } = backup;
  const { identity: live } = cluster;
  if (stored === undefined) return ownerWithoutIdentity(backup, cluster, all);
  if (live === undefined) return foreign("the new snapshot could not be read to identify its cluster");
  const hasSameId = backup.clusterId === cluster.clusterId;
  const byData = compareData(stored, backup, live);
  if (areOtherCas(stored.etcdCas, live.etcdCas)) {
    // The CA was replaced in place. That may be an accident, so the backups with the old CA are kept.
    const isReplaced = hasSameId && byData.kind === "own" && live.kubeSystem !== undefined;
    return isReplaced ? unknown : foreign("etcd has a different CA");
  }
  const doubt = byData.kind === "foreign" ? undefined : doubtByOrigin(backup, cluster, all);
  if (doubt !== undefined) return doubt;
  // A CA that was not read may be another one.
  const isCaUnread = (stored.etcdCas.length === 0) !== (live.etcdCas.length === 0);
  if (byData.kind === "own" && isCaUnread && !(hasSameId && live.kubeSystem !== undefined)) return unknown;
  // A copy that was restored on other machines may run next to the original.
  return byData.kind === "own" && !hasSameId && hasMoved(stored, live) ? unknown : byData;
}

/** Returns the owner if a cluster without kube-system may have been emptied since the backup. */
function doubtByOrigin(backup: Backup, cluster: Cluster, all: readonly Backup[]): Owner | undefined {
  const { identity: live } = cluster;
  if (live === undefined || live.kubeSystem !== undefined) return undefined;
  const marks = backup.identity?.marks;
  if (sharesMark(marks, tracedMarks(live, all))) return undefined;
  const since = existsSince(cluster, all);
  // guard: back-up-cluster-of-new-directories
  if (since !== undefined && since > Date.parse(backup.takenAt) / 1000)
    return {
      ...foreign(`etcd may have started empty: it has no directory from before ${toMinute(since)} UTC`),
      mayBeRollback: true,
    };
  // Times depend on the clock, so they decide only for a backup that has no marks.
  const isOldEnough = marks === undefined && (live.createdAtSeconds ?? since) !== undefined;
  // guard: prune-untraced-backup
  if (mayHaveStartedEmpty(live) && !isOldEnough) return unknown;
  return undefined;
}

/** Returns the marks of the cluster's present and earlier members. Backups that share a mark link them. */
function tracedMarks(live: ClusterIdentity, newestFirst: readonly Backup[]): readonly number[] {
  const traced = new Set(live.marks);
  for (const { identity } of newestFirst)
    if (identity?.marks?.some((mark) => traced.has(mark))) for (const mark of identity.marks) traced.add(mark);
  return [...traced];
}

/** Returns how far back a cluster with a purged log can be traced: to its oldest directory, and on through the backups taken since. */
function existsSince({ clusterId, identity }: Cluster, newestFirst: readonly Backup[]): number | undefined {
  if (identity?.oldestDataSeconds === undefined) return undefined;
  return newestFirst
    .filter((backup) => backup.clusterId === clusterId)
    .reduce((since, { takenAt, identity: then }) => {
      const traced = then?.oldestDataSeconds ?? then?.createdAtSeconds ?? since;
      return Date.parse(takenAt) / 1000 >= since ? Math.min(since, traced) : since;
    }, identity.oldestDataSeconds);
}

function hasMoved(stored: ClusterIdentity, live: ClusterIdentity): boolean {
  const urls = live.members.flatMap(({ peerUrls }) => peerUrls);
  return urls.length > 0 && !stored.members.some(({ peerUrls }) => peerUrls.some((url) => includesUrl(urls, url)));
}

function compareData(stored: ClusterIdentity, { revision, takenAt }: Backup, live: ClusterIdentity): Owner {
  if (stored.isKubernetes !== live.isKubernetes)
    return foreign(`only ${stored.isKubernetes ? "the backup" : "the running cluster"} has a kube-system namespace`);
  if (stored.kubeSystem !== undefined && live.kubeSystem !== undefined) {
    if (stored.kubeSystem.uid === live.kubeSystem.uid) return own;
    return foreign(`kube-system has UID ${live.kubeSystem.uid}, but the backup has ${stored.kubeSystem.uid}`);
  }
  // Clients can write the same keys in the same order to an emptied etcd.
  const { createdAtSeconds = 0 } = live;
  // guard: back-up-cluster-created-again
  if (createdAtSeconds > (stored.createdAtSeconds ?? Date.parse(takenAt) / 1000))
    return { ...foreign(`etcd started empty at ${toMinute(createdAtSeconds)} UTC`), mayBeRollback: true };
  return compareKeys(stored.oldestKeys, revision, live.oldestKeys);
}

/** Checks whether two states of an etcd without kube-system cannot be from one history. */
export function haveOtherKeys(
  ...states: readonly (Pick<ClusterIdentity, "oldestKeys"> & { revision: number })[]
): boolean {
  const [earlier, later] = states.toSorted((a, b) => a.revision - b.revision);
  return compareKeys(earlier?.oldestKeys, earlier?.revision ?? 0, later?.oldestKeys).kind === "foreign";
}

/** `listed` are the oldest keys at `revision`, and `later` those of a later state. */
function compareKeys(listed: ClusterIdentity["oldestKeys"], revision: number, later: typeof listed): Owner {
  if (listed === undefined || later === undefined) return unknown;
  // A key that was created before the backup and still exists must be in the backup. A restore keeps the create revisions.
  const last = listed[oldestKeysMax - 1];
  const expected = later.filter((key) => (last === undefined ? Number.parseInt(key, 10) <= revision : key <= last));
  if (expected.some((key) => !listed.includes(key)))
    return { ...foreign("etcd has keys from before the backup's revision that the backup lacks"), mayBeRollback: true };
  const areBothEmpty = listed.length === 0 && later.length === 0;
  return expected.length > 0 || areBothEmpty ? own : unknown;
}

/** Judges a backup from a release that recorded no identity. */
function ownerWithoutIdentity(backup: Backup, cluster: Cluster, all: readonly Backup[]): Owner {
  const createdAtMs = cluster.identity?.kubeSystem?.createdAtMs;
  if (createdAtMs !== undefined && createdAtMs > Date.parse(backup.takenAt))
    return foreign("kube-system was created after that backup");
  const hasSameId = backup.clusterId === cluster.clusterId;
  const casOf = ({ authorities = {} }: Cluster) => Object.values(authorities).flat();
  if (areOtherCas(casOf(backup), casOf(cluster))) return hasSameId ? unknown : foreign("the nodes have different CAs");
  // Two clusters with the same member URLs have the same ID, so only the CAs prove that the backup is this cluster's.
  if (cluster.identity !== undefined && compareCas(backup.authorities, cluster.authorities) !== "same") return unknown;
  // Later backups show which cluster had this cluster ID.
  const withSameId = all.filter(({ clusterId }) => clusterId === backup.clusterId);
  const identified = withSameId.filter(({ identity }) => identity !== undefined);
  if (identified.some((other) => ownerOf(other, cluster, all).kind !== "own")) return unknown;
  if (!hasSameId && identified.length === 0) return unknown;
  if (doubtByOrigin(backup, cluster, all) !== undefined) return unknown;
  // Without a creation time, the member may have been emptied since the last of these backups.
  const last = withSameId.find(({ identity, missingNodes }) => identity === undefined && missingNodes.length === 0);
  return backup === last && cluster.identity !== undefined && createdAtMs === undefined ? unknown : own;
}
