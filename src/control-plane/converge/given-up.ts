// Adds a blocker when a run gives up on an etcd step. The blocker tells the operator what to do next.

import { advice, quorate } from "../../core/advice";
import type { NextAction } from "../../core/next-action";
import type { StepOutcome } from "../../core/step";
import { certificateError } from "../../etcd/certificate-error";
import { isRetired } from "../../etcd/retired";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { defeats } from "../plan/causes/defeated";
import type { ChangeStep } from "../step";

export interface EndedStep {
  readonly step: ChangeStep;
  readonly outcome: StepOutcome;
  /** Set if the run itself kept the step from starting. */
  readonly blocker?: Blocker | undefined;
}

interface EndedRun {
  readonly applied: readonly ChangeStep[];
  readonly lastOfEtcd: EndedStep | undefined;
}

/** Returns the final plan of a run that gave up. Adds a blocker for the next etcd step if the likely cause is known. */
export function withGiveUpRefusal(
  plan: Plan,
  { etcd }: ControlPlaneDeclaration,
  { applied, lastOfEtcd }: EndedRun,
): Plan {
  const [next] = plan.etcd?.chain ?? [];
  if (etcd === undefined || next === undefined || plan.blockers.some(({ where }) => where === next.node)) return plan;
  if (plan.obstacles?.some((obstacle) => defeats(obstacle, next))) return plan;
  const { node } = next;
  const refuse = (blocker: Blocker): Plan => ({ ...plan, blockers: [...plan.blockers, blocker] });
  const isNext = lastOfEtcd?.step.kind === next.kind && lastOfEtcd.step.node === node;
  const { outcome, blocker } = (isNext ? lastOfEtcd : undefined) ?? {};
  if (blocker !== undefined) return refuse(blocker);
  if (outcome?.kind === "failed" && certificateError.test(outcome.message)) return refuse(certificateRefusal(node));
  // The probes reach the voters, but the step's script on the node does not.
  const isCutOff = outcome?.kind === "changed" && next.condition?.voters !== undefined;
  if (isCutOff) return refuse(cutOffRefusal(node, next.kind === "etcdArchiveData" && isRetired(etcd, node)));
  const isUnstarted = plan.etcd?.assessment.members.some((member) => member.node === node && member.entry?.name === "");
  const wasStarted = applied.some((step) => step.kind === "etcdStartMember" && step.node === node);
  return next.kind === "etcdWaitForMember" || (wasStarted && isUnstarted) ? refuse(joinRefusal(node)) : plan;
}

function certificateRefusal(node: string): Blocker {
  return {
    reason: "etcd-certificates",
    where: node,
    message: `a request to etcd on ${node} failed with a certificate error`,
    nextStep: advice`renew etcd's certificates on ${node}, then run ${quorate("up")}`,
    nextActions: [{ kind: "fix-node", node, problem: "certificates" }],
  };
}

function joinRefusal(node: string): Blocker {
  const problems = ["network", "settings", "certificates"] as const;
  return {
    reason: "etcd-join-failed",
    where: node,
    message: `the etcd member on ${node} failed to join`,
    nextStep: advice`check that ${node} and its peers can reach each other at their declared URLs, and check the etcd log on ${node} for a wrong setting or certificate; then run ${quorate("up")}`,
    nextActions: problems.map((problem): NextAction => ({ kind: "fix-node", node, problem })),
  };
}

/**
 * Returns the blocker for a node that cannot reach the voters. Even a retired node must reach them before its data is archived: if
 * quorum has just been lost, that data may be the last copy.
 */
function cutOffRefusal(node: string, isOnlyArchiveLeft: boolean): Blocker {
  const refusal = {
    reason: "etcd-member-isolated",
    where: node,
    message: `${node} cannot reach enough voters to confirm the quorum before its next step`,
    nextStep: `make sure that ${node} can reach the client URLs of the other members`,
    nextActions: [{ kind: "fix-node", node, problem: "network" }],
  } satisfies Blocker;
  if (!isOnlyArchiveLeft) return refusal;
  const edits = [{ path: ["etcd", "retired", node, "access"] }];
  return {
    ...refusal,
    nextStep: `${refusal.nextStep}; to leave its data where it is, delete etcd.retired.${node}.access`,
    nextActions: [...refusal.nextActions, { kind: "edit-declaration", edits }],
  };
}
