// Promotes a learner, then compares its data hash with a peer's. The comparison comes second, because a learner cannot report a hash.
// Runs on the node of that peer (`survivor`).

import { secondsForDatabase, smallDatabaseBytes } from "../database-size";
import { etcdctlCommand } from "../etcdctl-command";
import { isSameId, type MemberId } from "../member-id";
import { databaseBytes, healthyVoters, type Planning, settingsOf } from "../planning";
import { withVote } from "../vote-count";
import { memberData } from "../world/etcd-world";
import { type Answer, type AskedMember, askCluster, changeEntry } from "../world/request";
import { verifyEndpointStatus } from "./guidance";
import { disturbsSettings, type EtcdStepKind, stepOn } from "./step-kind";

/** `memberId` is undefined if the member has not been added yet, because etcd assigns the ID only then. */
export function promoteMember(planning: Planning, survivor: string, node: string, memberId: MemberId | undefined) {
  const base = stepOn(
    "etcdPromoteMember",
    planning,
    survivor,
    node,
    `${node} has caught up as a learner and can become a voter`,
  );
  const voters = healthyVoters(planning, node).toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader));
  const voterUrls = voters.map((voter) => settingsOf(planning, voter.node).clientUrl);
  const bytes = databaseBytes(planning);
  // The new voter's hash is compared with the hash of the member on `survivor`.
  return {
    ...base,
    ...(voterUrls.length > 1 && { voterUrls }),
    memberId,
    promotedClientUrl: settingsOf(planning, node).clientUrl,
    ...(bytes > smallDatabaseBytes && { databaseBytes: bytes }),
  };
}

export const promotingMember: EtcdStepKind<
  ReturnType<typeof promoteMember>,
  "promoteEtcdMember" | "compareEtcdHashes"
> = {
  kind: "etcdPromoteMember",
  effects: ["promoteEtcdMember", "compareEtcdHashes"],
  needs: [],
  disturbs: disturbsSettings,
  describe: (step) => `promote ${step.subject} to voter and compare its data hash`,
  variables: ({
    probeTimeoutSeconds,
    memberId,
    at,
    promotedClientUrl,
    voterUrls = [at.clientUrl],
    databaseBytes = 0,
  }) => ({
    voters: voterUrls.map((url, turn) => ({ turn, words: etcdctlCommand(at.client, url, probeTimeoutSeconds) })),
    voterCount: voterUrls.length,
    // The limit for each of three parts: the learner's catch-up, the wait for a common revision, and the hash.
    waitSeconds: 60 + Math.ceil(secondsForDatabase(databaseBytes) / 3),
    // Without an ID, the step is only printed and never run. Show a placeholder for the ID that `member add` will print.
    memberId: memberId ?? "ID_FROM_MEMBER_ADD",
    promotedWords: etcdctlCommand(at.client, promotedClientUrl, probeTimeoutSeconds),
  }),
  guide: (step) => ({
    title: "Promote the learner to voter and compare its data hash",
    expected:
      "`Member <id> promoted in cluster` (unless it is already a voter), then a confirmation that the hashes are equal.",
    verification: verifyEndpointStatus(step),
    stop: "Stop if the hashes differ, or could not be compared: the member's data may not match the cluster's.",
  }),
  // The learner has just responded, so its vote can be counted.
  votesAfter: (votes, { subject }) => withVote({ ...votes, voters: votes.voters + 1 }, subject),
  // Check the quorum first. etcd promotes a learner that was recently in sync, even if that learner has died since then.
  restsOn: { quorum: true },
  sparesItsNode: true,
  needsTools: true,
  act: (world, { node, memberId, promotedClientUrl }, effect) => {
    if (effect === "promoteEtcdMember") return askCluster(world, node, (asked) => promote(asked, memberId));
    const differs = (asked: AskedMember) => !hasSameData(asked, promotedClientUrl);
    return { world, refusal: askCluster(world, node, (asked) => (differs(asked) ? "the hashes differ" : {})).refusal };
  },
};

function promote({ group, isRunning }: AskedMember, id: MemberId | undefined): Answer {
  const entry = group.members.find((member) => isSameId(member.id, id));
  if (entry === undefined) return "etcdserver: member not found";
  if (!entry.isLearner) return "etcdserver: can only promote a learner member";
  if (!isRunning(entry.id)) return "etcdserver: can only promote a learner member which is in sync with leader";
  return { members: changeEntry(group, entry.id, { isLearner: false }) };
}

/** Checks whether the new voter has the same data as the queried member. Other members are not compared. */
function hasSameData({ data, quorum }: AskedMember, promotedClientUrl: string): boolean {
  const promoted = quorum.find(({ clientUrl }) => clientUrl === promotedClientUrl);
  return promoted === undefined || memberData(promoted)?.isCorrupt === data.isCorrupt;
}
