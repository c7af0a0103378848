// Detects an etcd member that is needed for quorum but runs on none of the nodes. Usually it was added and never started.

import { answered } from "../../etcd/observation";
import { valueIn } from "../../nodes/observation";
import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";

export const etcdMemberAbsent: Cause = {
  code: "etcd-member-absent",
  explanation: {
    meaning: "etcd has no leader, because a member that counts toward quorum is not participating.",
    cause:
      "The member was added with `member add` but never started, or its machine is gone. A two-member cluster needs both members.",
    act: "Start the missing member. If it never ran and never will, rebuild the cluster from the remaining member; run `quorate preview` to see how.",
    avoid: "Do not delete the remaining member's data: it is the only copy.",
  },
  find: (node, peers) => {
    const etcd = valueIn(node.seen.etcd);
    if (etcd?.status.kind !== "seen" || etcd.status.value.leaderId !== undefined) return [];
    // If a peer has a leader, the cluster has a quorum, and this member is only cut off from it.
    const { clusterId } = etcd.status.value;
    const statuses = peers.flatMap(({ seen }) => answered(valueIn(seen.etcd)?.status) ?? []);
    if (statuses.some((status) => status.clusterId === clusterId && status.leaderId !== undefined)) return [];
    const known = [node, ...peers].map(memberIds);
    // If a node lost its data or was not observed, its member ID is unknown. The member that seems absent could be on that node.
    if (node.hasUnreachablePeer === true || known.some((ids) => ids.length === 0)) return [];
    const absent = (etcd.loggedMembers ?? []).filter(({ id }) => !known.flat().includes(id));
    if (absent.length === 0) return [];
    const where = absent.flatMap(({ peerUrls }) => peerUrls).join(", ");
    return [
      {
        about: "etcd",
        alsoAbout: ["quorum"],
        cause: `etcd has no leader: the member at ${where} is not participating, and is not running on any of the checked nodes`,
        nextStep: "start that member; if it never ran, rebuild etcd from the remaining member",
      },
    ];
  },
};

function memberIds({ seen }: NodeFacts): readonly string[] {
  const etcd = valueIn(seen.etcd);
  const own = etcd?.status.kind === "seen" ? etcd.status.value.memberId : undefined;
  return [own, etcd?.data.identity?.memberId].filter((id) => id !== undefined);
}
