// Recognizes a member that may have dropped its peers with --force-new-cluster. It keeps the cluster ID, so it looks like the original.

import type { EtcdQuorum, ObservedView } from "../assessment";
import type { EtcdObservation } from "../observation";
import { isUnread } from "./restore-sources";

export function isForced({ members, nodes }: EtcdQuorum, views: readonly ObservedView[]): boolean {
  return (
    members.length === 1 && views.some(({ node, etcd }) => nodes.includes(node) && etcd.definition.isForcingNewCluster)
  );
}

/**
 * Checks whether a former peer may have writes that the only remaining member lacks. After a forced start, the revisions of the two
 * sides cannot be compared. And a rejected peer keeps restarting, so its revision is often unreadable.
 */
// guard: trust-member-that-dropped-its-peers
export function doubtAboutPeer(
  quorum: EtcdQuorum,
  views: readonly ObservedView[],
  peer: EtcdObservation,
): string | undefined {
  if (quorum.members.length > 1 || peer.data.state !== "present") return undefined;
  if (isForced(quorum, views)) return "it was forced to drop its peers";
  const isRestarting = peer.service.hasProcess || peer.service.state === "starting";
  return isRestarting && isUnread(peer) ? "the revision of a former peer is unknown" : undefined;
}
