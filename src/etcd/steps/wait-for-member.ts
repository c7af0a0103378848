// Waits until a member responds and has caught up with its cluster. Changes nothing.

import { disturbsNothing } from "../../core/disturbance";
import { noOutputExpected } from "../../core/step-kind";
import { secondsToStart } from "../database-size";
import { type Planning, timedDatabaseBytes } from "../planning";
import { withVote } from "../vote-count";
import { happened } from "../world/etcd-world";
import { verifyEndpointStatus } from "./guidance";
import { type EtcdStepKind, stepOn } from "./step-kind";

export function waitForMember(planning: Planning, node: string, isVoter: boolean, reason: string) {
  const timeoutSeconds = secondsToStart(timedDatabaseBytes(planning));
  const base = stepOn("etcdWaitForMember", planning, node, isVoter ? "voter" : "learner", reason);
  return { ...base, isVoter, timeoutSeconds };
}

export const waitingForMember: EtcdStepKind<ReturnType<typeof waitForMember>, never> = {
  kind: "etcdWaitForMember",
  effects: [],
  needs: [],
  disturbs: disturbsNothing,
  describe: ({ isVoter, timeoutSeconds }) =>
    `wait for etcd to respond${isVoter ? " as a voter" : ""} (timeout ${timeoutSeconds} s)`,
  variables: ({ isVoter, timeoutSeconds }) => ({
    timeoutSeconds,
    timeoutText: `${timeoutSeconds} s`,
    // A learner can only report its status. For a voter, a read proves that it is part of a quorum.
    questionWords: isVoter ? ["get", "quorate-probe", "--keys-only"] : ["endpoint", "status"],
  }),
  guide: (step) => ({
    title: `Wait for member ${step.at.name}`,
    namedMember: step.at.name,
    expected: noOutputExpected,
    verification: verifyEndpointStatus(step),
    stop: `Stop if the member does not respond within ${step.timeoutSeconds} s, and read its log.`,
  }),
  // After a successful wait, the voter is known to be up.
  votesAfter: (votes, { isVoter, node }) => (isVoter ? withVote(votes, node) : votes),
  sparesItsNode: true,
  isHarmless: () => true,
  act: happened,
};
