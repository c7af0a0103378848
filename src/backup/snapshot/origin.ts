// Decides whether a snapshot belongs to the declared cluster. This is needed if the declared members changed after the snapshot was stored.

import { majorityOf } from "../../core/majority";
import { clusterIdOf } from "../../etcd/cluster-id";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { MemberId } from "../../etcd/member-id";
import { isListedAt } from "../../etcd/settings";
import { readSnapshotMembers, type SnapshotMembers } from "./members";

/**
 * - recorded: the snapshot has the cluster ID that is recorded for the declared cluster.
 * - earlier: the snapshot lists the same members. It may be from before a restore, which changes the cluster ID.
 * - foreign: the snapshot is from another cluster.
 */
export type SnapshotOrigin = "recorded" | "earlier" | "foreign";

/** The maximum number of member IDs that `hasClusterId` accepts. It hashes every subset of them, which takes exponential time. */
const idsMax = 12;

export function originOf(
  snapshot: SnapshotMembers,
  etcd: EtcdDeclaration,
  recorded: MemberId | undefined,
): SnapshotOrigin {
  const declared = Object.values({ ...etcd.members, ...etcd.retired });
  // Different BOSH deployments use the same peer URLs, so the member name must match as well.
  const listed = declared.filter((member) =>
    snapshot.members.some(({ name, peerUrls }) => name === member.name && isListedAt(peerUrls, member)),
  );
  const isRenamed = declared.some(
    (member) =>
      !listed.includes(member) &&
      snapshot.members.some(({ name, peerUrls }) => name !== "" && isListedAt(peerUrls, member)),
  );
  const mayShareId = listed.length === 0 && isRenamed;
  if (recorded !== undefined && !mayShareId && hasClusterId(snapshot, recorded)) return "recorded";
  // One matching member is not enough, because a machine may have moved from one cluster to another.
  const isMostOfEither = listed.length >= majorityOf(declared.length) || listed.length === snapshot.members.length;
  return listed.length > 0 && isMostOfEither && !isRenamed ? "earlier" : "foreign";
}

/**
 * Checks whether some subset of the member IDs hashes to `clusterId`. A cluster ID is the hash of the founding members' IDs. A snapshot
 * still contains those IDs, because etcd keeps the ID of every member it has had. Returns undefined if it has none, or too many.
 */
export function hasClusterId({ members, removedIds }: SnapshotMembers, clusterId: MemberId): boolean | undefined {
  const ids = [...members.map(({ id }) => id), ...removedIds];
  if (members.length === 0 || ids.length > idsMax) return undefined;
  for (let subset = 1; subset < 2 ** ids.length; subset += 1) {
    if (clusterIdOf(ids.filter((_, index) => (subset >> index) & 1)) === clusterId) return true;
  }
  return false;
}

/** Describes each member of a snapshot that may be from another cluster. Empty for a snapshot of this cluster. */
export function foreignMembers(file: string, etcd: EtcdDeclaration, clusterId?: MemberId): readonly string[] {
  const found = readSnapshotMembers(file);
  if (found === undefined || originOf(found, etcd, clusterId) !== "foreign") return [];
  // A salvaged snapshot may list no members, and is then accepted.
  return found.members.map(({ name, peerUrls }) => `it lists ${name} at ${peerUrls.join(", ")}`);
}
