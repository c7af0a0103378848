// Updates a member's peer URL. Runs on the node of a member that is still healthy (`survivor`).

import { onNode } from "../../core/disturbance";
import { stopOnError } from "../../core/step-kind";
import type { MemberId } from "../member-id";
import { peerUrlsOf } from "../membership";
import type { Planning } from "../planning";
import { nodeOfMember, withoutVote } from "../vote-count";
import { askCluster, changeEntry } from "../world/request";
import { verifyMemberList } from "./guidance";
import { type EtcdStepKind, stepOn } from "./step-kind";
import { peerUrlVariables } from "./variables";

export function updatePeerUrl(
  planning: Planning,
  survivor: string,
  memberId: MemberId,
  [peerUrl = "", ...otherPeerUrls]: readonly string[],
  reason: string,
) {
  return {
    ...stepOn("etcdUpdatePeerUrl", planning, survivor, memberId, reason),
    memberId,
    peerUrl,
    ...(otherPeerUrls.length > 0 && { otherPeerUrls }),
  };
}

export const updatingPeerUrl: EtcdStepKind<ReturnType<typeof updatePeerUrl>, "updateEtcdPeerUrl"> = {
  kind: "etcdUpdatePeerUrl",
  effects: ["updateEtcdPeerUrl"],
  needs: ["data", "certificates"],
  disturbs: (step) => onNode(step, "vote", step.memberId),
  describe: (step) => `update the peer URL of member ${step.memberId} to ${peerUrlsOf(step).join(",")}`,
  variables: (step) => ({ memberId: step.memberId, ...peerUrlVariables(step) }),
  guide: (step) => ({
    title: "Update the peer URL",
    expected: `\`Member ${step.memberId} updated in cluster\`.`,
    verification: verifyMemberList(step, step.peerUrl),
    stop: stopOnError,
  }),
  // A single voter has no peers that need to reach it, so it keeps its vote.
  votesAfter: (votes, { memberId }, _quorum, members) =>
    votes.voters === 1 ? votes : withoutVote(votes, nodeOfMember(members, memberId)),
  sparesItsNode: true,
  needsTools: true,
  act: (world, step) =>
    askCluster(world, step.node, ({ group }) => ({
      members: changeEntry(group, step.memberId, { peerUrls: [...peerUrlsOf(step)].sort() }),
    })),
};
