// Transfers leadership to another voter. Runs on the leader.

import { stopOnError } from "../../core/step-kind";
import { isSameId, type MemberId } from "../member-id";
import type { Planning } from "../planning";
import { askCluster } from "../world/request";
import { verifyEndpointStatus } from "./guidance";
import { disturbsSettings, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

/** `transferee` is the node of the voter that becomes the leader. */
export function moveLeader(planning: Planning, leader: string, transferee: string, toMemberId: MemberId) {
  const reason = `${leader} is the leader and is about to be stopped; ${transferee} takes over first, and the votes are counted again to detect followers that can reach only the old leader`;
  return { ...stepOn("etcdMoveLeader", planning, leader, transferee, reason), toMemberId };
}

export const movingLeader: EtcdStepKind<ReturnType<typeof moveLeader>, "moveEtcdLeader"> = {
  kind: "etcdMoveLeader",
  effects: ["moveEtcdLeader"],
  needs: ["certificates"],
  disturbs: disturbsSettings,
  describe: (step) => `transfer leadership to ${step.subject}`,
  variables: ({ toMemberId }) => ({ toMemberId }),
  guide: (step) => ({
    title: "Transfer leadership",
    expected: "`Leadership transferred from <id> to <id>`.",
    verification: verifyEndpointStatus(step, `member ${step.toMemberId} as the leader`),
    stop: stopOnError,
  }),
  votesAfter: keepVotes,
  sparesItsNode: true,
  needsTools: true,
  act: (world, { node, toMemberId }) =>
    askCluster(world, node, ({ group, data, isRunning }) => {
      if (!isSameId(group.leader, data.memberId)) return "etcdserver: not leader";
      if (!isRunning(toMemberId)) return "etcdserver: bad leader transferee";
      return { leader: toMemberId, term: group.term + 1, heard: [] };
    }),
};
