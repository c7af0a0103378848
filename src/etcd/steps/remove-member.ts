// Removes a member from the cluster. Runs on the node of another member (`survivor`).

import { onNode } from "../../core/disturbance";
import { majorityOf } from "../../core/majority";
import { isSameId, type MemberId } from "../member-id";
import type { EtcdMember } from "../observation";
import type { Planning } from "../planning";
import { nodeOfMember, withoutVote } from "../vote-count";
import { type Answer, type AskedMember, askCluster } from "../world/request";
import { verifyMemberList } from "./guidance";
import { type EtcdStepKind, stepOn } from "./step-kind";

export function removeMember(planning: Planning, survivor: string, { id, name }: EtcdMember, reason: string) {
  return { ...stepOn("etcdRemoveMember", planning, survivor, id, reason), memberId: id, memberName: name };
}

export const removingMember: EtcdStepKind<ReturnType<typeof removeMember>, "removeEtcdMember"> = {
  kind: "etcdRemoveMember",
  effects: ["removeEtcdMember"],
  needs: ["data", "service", "definition", "certificates", "snapshots"],
  disturbs: (step) => onNode(step, "vote", step.memberId),
  describe: ({ memberId, memberName }) => `remove member ${memberId}${memberName === "" ? "" : ` (${memberName})`}`,
  variables: ({ memberId }) => ({ memberId }),
  guide: (step) => ({
    title: `Remove member ${step.memberName}`,
    namedMember: step.memberName,
    expected: `\`Member ${step.memberId} removed from cluster\`.`,
    verification: verifyMemberList(step, `no member with the ID ${step.memberId}`),
    stop: "Stop if etcd rejects the request: the cluster may be about to lose quorum.",
  }),
  votesAfter: (votes, { memberId }, quorum, members) => {
    const entry = quorum.members.find((member) => isSameId(member.id, memberId));
    const remaining = withoutVote(votes, nodeOfMember(members, memberId));
    return entry === undefined || entry.isLearner ? remaining : { ...remaining, voters: remaining.voters - 1 };
  },
  takesAway: true,
  sparesItsNode: true,
  needsTools: true,
  act: (world, { node, memberId }) => askCluster(world, node, (asked) => remove(asked, memberId)),
};

/** Simulates etcd's strict reconfiguration check: a majority of the remaining voters must be running. */
function remove({ group, isRunning }: AskedMember, id: MemberId): Answer {
  const entry = group.members.find((member) => isSameId(member.id, id));
  if (entry === undefined) return "etcdserver: member not found";
  const left = group.members.filter((member) => member !== entry);
  const voters = left.filter((member) => !member.isLearner);
  const alive = voters.filter((member) => isRunning(member.id));
  if (!entry.isLearner && (voters.length === 0 || alive.length < majorityOf(voters.length)))
    return "etcdserver: unhealthy cluster";
  return {
    members: left,
    removed: [...group.removed, entry.id],
    ...(isSameId(group.leader, id) ? { leader: undefined } : {}),
    // Removing a member also removes its alarms.
    alarms: group.alarms.filter((alarm) => !isSameId(alarm.memberId, id)),
  };
}
