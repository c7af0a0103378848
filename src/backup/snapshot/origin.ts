// Compares the members in a snapshot with the declared ones. This finds other machines; etcd/identity.ts says whose data it is.

import { majorityOf } from "../../core/majority";
import { hasClusterId } from "../../etcd/cluster-id";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { MemberId } from "../../etcd/member-id";
import { isListedAt } from "../../etcd/settings";
import { idsOf, readSnapshotMembers, type SnapshotMembers } from "./members";

/** Checks whether the snapshot lists most of the declared members, or the founders of the recorded cluster. */
export function listsDeclaredMembers(
  snapshot: SnapshotMembers,
  etcd: EtcdDeclaration,
  recorded: MemberId | undefined,
): boolean {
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
  if (recorded !== undefined && !mayShareId && hasClusterId(idsOf(snapshot), recorded)) return true;
  // One matching member is not enough, because a machine may have moved from one cluster to another.
  const isMostOfEither = listed.length >= majorityOf(declared.length) || listed.length === snapshot.members.length;
  return listed.length > 0 && isMostOfEither && !isRenamed;
}

/** Describes each member of a snapshot that has other members than the declared ones. Empty otherwise. */
export function foreignMembers(file: string, etcd: EtcdDeclaration, clusterId?: MemberId): readonly string[] {
  const found = readSnapshotMembers(file);
  if (found === undefined || listsDeclaredMembers(found, etcd, clusterId)) return [];
  // A salvaged snapshot may list no members, and is then accepted.
  return found.members.map(({ name, peerUrls }) => `it lists ${name} at ${peerUrls.join(", ")}`);
}
