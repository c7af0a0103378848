// Makes a learner a voter and compares what it holds with a peer: a learner answers no hash. Runs on a survivor.

import { withVote } from "../ballot";
import { etcdClientWords } from "../client-words";
import { isSameId, type MemberId } from "../member-id";
import { type Planning, settingsOf } from "../planning";
import { memberData } from "../world/etcd-world";
import { type Answer, type AskedMember, askCluster, changeEntry } from "../world/request";
import { statusShows } from "./guidance";
import { type EtcdStepKind, stepOn } from "./step-kind";

/** `memberId`: undefined in a forecast, since etcd gives the id when the member is added. */
export function promoteMember(planning: Planning, survivor: string, node: string, memberId: MemberId | undefined) {
  const base = stepOn("etcdPromoteMember", planning, survivor, node, `${node} has caught up as a learner and may vote`);
  // The new voter's hash is compared with the survivor's own.
  return { ...base, memberId, promotedClientUrl: settingsOf(planning, node).clientUrl };
}

export const promotingMember: EtcdStepKind<
  ReturnType<typeof promoteMember>,
  "promoteEtcdMember" | "compareEtcdHashes"
> = {
  kind: "etcdPromoteMember",
  effects: ["promoteEtcdMember", "compareEtcdHashes"],
  describe: (step) => `make ${step.subject} a voter and compare what it holds`,
  variables: ({ probeTimeoutSeconds, memberId, at, promotedClientUrl }) => ({
    // A forecast is printed, not run: the id is the one that adding the member prints.
    memberId: memberId ?? "ID_THAT_ADDING_IT_PRINTED",
    promotedWords: etcdClientWords(at.client, promotedClientUrl, probeTimeoutSeconds),
  }),
  guide: (step) => ({
    title: "Make the learner a voter and compare what it holds",
    expected: "`Member <id> promoted in cluster`, unless it votes already; then two equal hashes.",
    verification: statusShows(step),
    stop: "Stop if the hashes differ: its data is not the cluster's.",
  }),
  // A learner that answers is known to be there.
  ballotAfter: (ballot, { subject }) => withVote({ ...ballot, voters: ballot.voters + 1 }, subject),
  // etcd takes a learner in that was in step a moment ago, dead or alive.
  restsOn: { quorum: true },
  sparesItsNode: true,
  needsTools: true,
  act: (world, { node, memberId, promotedClientUrl }, effect) => {
    if (effect === "promoteEtcdMember") return askCluster(world, node, (asked) => promote(asked, memberId));
    const isOther = (asked: AskedMember) => !isEqual(asked, promotedClientUrl);
    return { world, refusal: askCluster(world, node, (asked) => (isOther(asked) ? "the hashes differ" : {})).refusal };
  },
};

function promote({ group, isRunning }: AskedMember, id: MemberId | undefined): Answer {
  const entry = group.members.find((member) => isSameId(member.id, id));
  if (entry === undefined) return "etcdserver: member not found";
  if (!entry.isLearner) return "etcdserver: can only promote a learner member";
  if (!isRunning(entry.id)) return "etcdserver: can only promote a learner member which is in sync with leader";
  return { members: changeEntry(group, entry.id, { isLearner: false }) };
}

/** Does the new voter hold what the member does that is asked? Nobody else's data counts. */
function isEqual({ data, quorum }: AskedMember, promotedClientUrl: string): boolean {
  const promoted = quorum.find(({ clientUrl }) => clientUrl === promotedClientUrl);
  return promoted === undefined || memberData(promoted)?.isCorrupt === data.isCorrupt;
}
