// Detects a snapshot that was restored on one member, while the other members run on with their own data.

import { majorityOf } from "../../core/majority";
import { answered } from "../../etcd/observation";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";
import { clusterIdOf, matchExitError, memberIdOf, memberOf } from "./member";

/** A restore with the original names and token keeps the IDs. The member then exits when the leader expects its old log. */
const shortLog = /tocommit\(\d+\) is out of range/;

export const etcdRestoredAlone: Cause = {
  code: "etcd-restored-alone",
  explanation: {
    meaning:
      "A snapshot was restored on one etcd member only. A restore always starts a new cluster, so the other members reject this one.",
    cause: "`snapshot restore` was used to repair one member, or a restore of the whole cluster was not finished.",
    act: "To keep the current data, replace this member with an empty one. To go back to the snapshot, restore it on all members. `quorate preview` shows both.",
    avoid: "Restarting etcd does not help. Do not delete either copy of the data: clients may have written to both.",
  },
  find: (node, peers) => {
    const restoredAtSeconds = node.clues.metrics?.restoredAtSeconds;
    if (restoredAtSeconds === undefined) return [];
    const members = peers.filter((peer) => clusterIdOf(peer) !== undefined);
    const hasShortLog = matchExitError(node, shortLog) !== undefined;
    const isApart = (peer: NodeFacts): boolean =>
      isInOtherCluster(node, peer) ||
      (hasShortLog && peer.clues.metrics?.uptimeSeconds !== undefined && !wasRestored(peer));
    const apart = members.filter(isApart);
    const running = apart.filter((peer) => memberOf(peer)?.service.hasProcess === true);
    const together = 1 + members.length - apart.length;
    if (running.length === 0 || together >= majorityOf(1 + members.length)) return [];
    const names = running.map((peer) => peer.node).join(" and ");
    const clusters = [node, ...running].map(
      (facts) => `${facts.node} is in cluster ${clusterIdOf(facts) ?? "unknown"}`,
    );
    return [
      {
        about: "etcd",
        cause: `a snapshot was restored on this etcd member alone, so it cannot rejoin ${names}`,
        evidence: `restored at ${new Date(restoredAtSeconds * 1000).toISOString()}; ${clusters.join(", ")}`,
        nextStep: `to keep the data of ${names}, replace this member; to go back to the snapshot, restore it on all members`,
      },
    ];
  },
};

function wasRestored({ clues }: NodeFacts): boolean {
  return clues.metrics?.restoredAtSeconds !== undefined;
}

/** Members that were restored without --initial-cluster all get the same IDs, and each forms a cluster of one. */
function isInOtherCluster(node: NodeFacts, peer: NodeFacts): boolean {
  const own = clusterIdOf(node);
  if (own === undefined) return false;
  const isAlone = answered(memberOf(node)?.members)?.length === 1;
  return own !== clusterIdOf(peer) || (isAlone && memberIdOf(node) === memberIdOf(peer));
}
