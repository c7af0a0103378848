// Adds a member to the cluster. Runs on the node of a member that is still healthy.

import { knownFields } from "../../core/known-fields";
import { majorityOf } from "../../core/majority";
import { peerUrlsOf } from "../membership";
import type { EtcdMember } from "../observation";
import { keptMembers, type Planning, settingsOf } from "../planning";
import { hasLearners } from "../version";
import { type EtcdWorld, isAtLeastMinor, refused } from "../world/etcd-world";
import { newMemberId } from "../world/new-ids";
import { isFullyConnected } from "../world/raft";
import { type AskedMember, askCluster } from "../world/request";
import { verifyMemberList } from "./guidance";
import { disturbsSettings, type EtcdStepKind, stepOn } from "./step-kind";
import { peerUrlVariables } from "./variables";

/**
 * `version` is the cluster's version, which determines whether the member is added as a learner.
 *
 * The request goes to the leader if possible. etcd rejects it until the asked member has been connected to every voter for five seconds.
 * A follower that has just joined has not been connected for that long.
 */
export function addMember(planning: Planning, survivor: string, node: string, version: string) {
  const { name, peerUrl, otherPeerUrls } = settingsOf(planning, node);
  const leader = keptMembers(planning).find(
    (member) => member.isLeader && member.state === "voting" && member.node !== node,
  );
  const base = stepOn(
    "etcdAddMember",
    planning,
    leader?.node ?? survivor,
    name,
    `${name} must be added to the member list before it can join`,
  );
  return { ...base, memberName: name, peerUrl, ...knownFields({ otherPeerUrls }), isLearner: hasLearners(version) };
}

export const addingMember: EtcdStepKind<ReturnType<typeof addMember>, "addEtcdMember"> = {
  kind: "etcdAddMember",
  effects: ["addEtcdMember"],
  needs: ["data", "service", "definition", "certificates"],
  disturbs: disturbsSettings,
  describe: (step) =>
    `add member ${step.memberName} at ${peerUrlsOf(step).join(",")}${step.isLearner ? " as a learner" : ""}`,
  variables: (step) => ({ memberName: step.memberName, ...peerUrlVariables(step), isLearner: step.isLearner }),
  guide: (step) => ({
    title: `Add member ${step.memberName}`,
    namedMember: step.memberName,
    expected: "`Member <id> added to cluster`. Write down the ID.",
    verification: verifyMemberList(step, `${step.peerUrl} as unstarted`),
    stop: "Stop if another member is unstarted: add only one member at a time.",
  }),
  votesAfter: (votes, { isLearner }) => (isLearner ? votes : { ...votes, voters: votes.voters + 1 }),
  sparesItsNode: true,
  needsTools: true,
  act: (world, step) => {
    const { node, isLearner } = step;
    const [id, counted] = newMemberId(world);
    const entry: EtcdMember = { id, name: "", peerUrls: [...peerUrlsOf(step)].sort(), clientUrls: [], isLearner };
    const { world: next, refusal } = askCluster(
      counted,
      node,
      (asked) => rejectionOf(world, asked, entry) ?? { members: [...asked.group.members, entry] },
    );
    return refusal === undefined ? { world: next, refusal } : refused(world, refusal);
  },
};

function rejectionOf(world: EtcdWorld, { group, key }: AskedMember, { peerUrls, isLearner }: EtcdMember) {
  if (isLearner && !isAtLeastMinor(world, 4)) return "unknown flag: --learner";
  if (group.members.some((member) => member.peerUrls.some((url) => peerUrls.includes(url))))
    return "etcdserver: Peer URLs already exists";
  const voters = group.members.filter((member) => !member.isLearner);
  const started = voters.filter((member) => member.name !== "").length;
  const isReady = voters.length === 1 || started >= majorityOf(voters.length + 1);
  if (!isLearner && !isReady) return "etcdserver: re-configuration failed due to not enough started members";
  if (!isFullyConnected(world, key)) return "etcdserver: unhealthy cluster";
  const hasLearner = group.members.some((member) => member.isLearner);
  return isLearner && hasLearner ? "etcdserver: too many learner members in cluster" : undefined;
}
