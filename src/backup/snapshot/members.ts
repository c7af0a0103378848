// Reads the member list from an etcd snapshot, to identify its cluster. Only a few pages of the file are read.

import { isRecoveryError } from "../../core/errors";
import { type MemberId, parseHexId } from "../../etcd/member-id";
import { openSnapshot, type Snapshot } from "../../etcd-data/snapshot";

export interface SnapshotMembers {
  readonly members: readonly { readonly id: MemberId; readonly name: string; readonly peerUrls: readonly string[] }[];
  readonly removedIds: readonly MemberId[];
}

/** Returns the members that a snapshot lists; undefined if the file is not a readable etcd database. */
export function readSnapshotMembers(file: string): SnapshotMembers | undefined {
  try {
    const snapshot = openSnapshot(file);
    snapshot.close();
    return membersOf(snapshot);
  } catch (error) {
    if (isRecoveryError(error)) return undefined;
    throw error;
  }
}

/** Parses the IDs in a stored member list. */
export function membersOf(snapshot: Pick<Snapshot, "members" | "removedMemberIds">): SnapshotMembers {
  const members = snapshot.members.flatMap((member) => {
    const id = parseHexId(member.id);
    return id === undefined ? [] : [{ ...member, id }];
  });
  return { members, removedIds: snapshot.removedMemberIds.flatMap((id) => parseHexId(id) ?? []) };
}

/** Returns the ID of every member that the cluster has had. A salvaged snapshot that lists no members has none. */
export function idsOf({ members, removedIds }: SnapshotMembers): readonly MemberId[] {
  return members.length === 0 ? [] : [...members.map(({ id }) => id), ...removedIds];
}
