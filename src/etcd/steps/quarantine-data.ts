// Marks a member's data as bad before the member is stopped. Without the marker, the stopped member would look as if its data were intact.
// The marker contains the member ID, so it does not apply to the replacement member.

import { onNode } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import type { MemberId } from "../member-id";
import type { Planning } from "../planning";
import { changeOwnNode, type EtcdStepKind, keepVotes, stepOn } from "./step-kind";

export function quarantineData(planning: Planning, node: string, memberId: MemberId, reason: string) {
  return { ...stepOn("etcdQuarantineData", planning, node, memberId, reason), memberId };
}

export const quarantiningData: EtcdStepKind<ReturnType<typeof quarantineData>, "quarantineEtcdData"> = {
  kind: "etcdQuarantineData",
  effects: ["quarantineEtcdData"],
  needs: ["data"],
  disturbs: (step) => onNode(step, "data", step.at.dataDirectory),
  describe: (step) => `quarantine the data of member ${step.memberId} so that it is not used again`,
  variables: ({ memberId, at }) => ({ memberId, mark: `${at.archiveDirectory}/quarantined-${memberId}` }),
  guide: ({ memberId, at }) => ({
    title: "Mark the data as bad",
    expected: noOutputExpected,
    verification: { command: `ls ${quoteWord(at.archiveDirectory)}`, shows: `quarantined-${memberId}` },
    stop: stopOnError,
  }),
  votesAfter: keepVotes,
  isHarmless: () => true,
  act: changeOwnNode((node, { memberId }) => ({ quarantined: [...node.quarantined, memberId] })),
};
