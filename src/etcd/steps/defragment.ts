// Defragments one member's database to release its free pages.

import { knownFields } from "../../core/known-fields";
import { databaseBytesOn, type Planning, settingsOf } from "../planning";
import { withoutVote } from "../vote-count";
import { askMember } from "../world/request";
import { verifyEndpointStatus } from "./guidance";
import { disturbsVote, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";
import { neededBytes, timeoutFlag } from "./variables";

/**
 * If `sizeMaxBytes` is set, the step fails when the database file still exceeds it afterwards. Some etcd versions report a missing or
 * stale in-use size, so only defragmenting shows whether the database is full of live data.
 */
export function defragment(planning: Planning, node: string, sizeMaxBytes: number | undefined) {
  const reason = `${node} must release the space freed by compaction; it cannot write during defragmentation`;
  return {
    ...stepOn("etcdDefragment", planning, node, settingsOf(planning, node).name, reason),
    databaseBytes: databaseBytesOn(planning, node) ?? 0,
    ...knownFields({ sizeMaxBytes }),
  };
}

export const defragmenting: EtcdStepKind<ReturnType<typeof defragment>, "defragmentEtcd"> = {
  kind: "etcdDefragment",
  effects: ["defragmentEtcd"],
  needs: ["hash", "data", "snapshots"],
  disturbs: disturbsVote,
  describe: () => "defragment the database",
  variables: (step) => ({
    timeoutFlag: timeoutFlag(step),
    neededBytes: neededBytes(step),
    sizeMaxBytes: step.sizeMaxBytes === undefined ? "" : String(step.sizeMaxBytes),
  }),
  guide: (step) => ({
    title: `Defragment member ${step.at.name}`,
    namedMember: step.at.name,
    expected: "`Finished defragmenting etcd member`. The member does not respond until then.",
    verification: verifyEndpointStatus(step, "a smaller database size for this member"),
    stop: "Stop if the member does not respond afterwards. Do not defragment any other member.",
  }),
  votesAfter: keepVotes,
  // A member does not respond while it is being defragmented.
  votesDuring: (votes, { node }) => withoutVote(votes, node),
  needsTools: true,
  // Defragmentation is local to the member and does not need quorum.
  act: (world, { node }) =>
    askMember(world, node, ({ group }) => ({ fragmented: group.fragmented.filter((name) => name !== node) })),
};
