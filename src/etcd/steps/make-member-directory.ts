// Creates the empty `member` directory that makes the BOSH etcd job join the existing cluster. Without it, the instance with index 0
// starts a new cluster.

import { quoteWord } from "../../core/quote";
import { noOutputExpected } from "../../core/step-kind";
import { type Planning, settingsOf } from "../planning";
import { changeOwnNode, disturbsSettings, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

export function makeMemberDirectory(planning: Planning, node: string) {
  const reason = `the etcd job on ${node} joins only if a member directory exists; without it, index 0 starts a new cluster`;
  const { dataDirectory } = settingsOf(planning, node);
  return stepOn("etcdMakeMemberDirectory", planning, node, dataDirectory, reason);
}

export const makingMemberDirectory: EtcdStepKind<ReturnType<typeof makeMemberDirectory>, "makeEtcdMemberDirectory"> = {
  kind: "etcdMakeMemberDirectory",
  effects: ["makeEtcdMemberDirectory"],
  needs: ["data", "service"],
  disturbs: disturbsSettings,
  describe: ({ at }) => `create the empty directory ${at.dataDirectory}/member`,
  variables: () => ({}),
  guide: ({ at }) => ({
    title: "Create the empty member directory",
    expected: noOutputExpected,
    verification: { command: `ls -ld ${quoteWord(`${at.dataDirectory}/member`)}`, shows: at.owner },
    stop: "Stop if the directory is missing: without it, the job on index 0 starts a new, empty cluster.",
  }),
  votesAfter: keepVotes,
  act: changeOwnNode(({ data }) => (data.kind === "none" ? { data: { kind: "member-directory" } } : {})),
};
