// Recognizes a member that may have dropped its peers with --force-new-cluster. It keeps the cluster ID, so it looks like the original.

import type { EtcdQuorum, ObservedView } from "../../assessment";
import type { EtcdObservation } from "../../observation";
import { isUnread } from "../restore/sources";

export function isForced({ members, nodes }: EtcdQuorum, views: readonly ObservedView[]): boolean {
  return (
    members.length === 1 && views.some(({ node, etcd }) => nodes.includes(node) && etcd.definition.isForcingNewCluster)
  );
}

/**
 * Checks whether a former peer may have writes that the only remaining member lacks. After a forced start, the revisions of the two
 * sides cannot be compared. And a rejected peer keeps restarting, so its revision is often unreadable.
 */
export function mayHaveOwnWrites(quorum: EtcdQuorum, views: readonly ObservedView[], peer: EtcdObservation): boolean {
  if (quorum.members.length > 1 || peer.data.state !== "present") return false;
  const isRestarting = peer.service.hasProcess || peer.service.state === "starting";
  // guard: trust-member-that-dropped-its-peers
  if (isForced(quorum, views) || (isRestarting && isUnread(peer))) return true;
  // The flag may have been removed since. Of three or more voters, the others had a quorum without the remaining member.
  const voters = peer.loggedMembers?.filter(({ isLearner }) => isLearner !== true);
  // guard: trust-member-that-left-a-quorum
  if (voters !== undefined && voters.length > 2) return true;
  return false;
}
