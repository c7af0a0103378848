// The refusal of a run that gave up on a step of the etcd plan, so that the operator has a next step.

import type { NextAction } from "../../core/next-action";
import { isRetired } from "../../etcd/retired";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { ChangeStep } from "../step";

/** Returns the last plan of a run that gave up, with a refusal for the step that is left if its likely causes are known. */
export function withGiveUpRefusal(plan: Plan, { etcd }: ControlPlaneDeclaration, applied: readonly ChangeStep[]): Plan {
  const [next] = plan.etcd?.chain ?? [];
  if (etcd === undefined || next === undefined || plan.blockers.some(({ where }) => where === next.node)) return plan;
  const { node } = next;
  const refuse = (blocker: Blocker): Plan => ({ ...plan, blockers: [...plan.blockers, blocker] });
  if (next.kind === "etcdArchiveData" && isRetired(etcd, node)) return refuse(archiveRefusal(node));
  const isUnstarted = plan.etcd?.assessment.members.some((member) => member.node === node && member.entry?.name === "");
  const wasStarted = applied.some((step) => step.kind === "etcdStartMember" && step.node === node);
  return next.kind === "etcdWaitForMember" || (wasStarted && isUnstarted) ? refuse(joinRefusal(node)) : plan;
}

function joinRefusal(node: string): Blocker {
  const problems = ["network", "settings", "certificates"] as const;
  return {
    reason: "etcd-join-failed",
    where: node,
    message: `the etcd member on ${node} did not come up`,
    nextStep: `check that ${node} and its peers reach each other at their declared URLs, and read etcd's log there for a wrong setting or certificate; then run \`quorate up\``,
    nextActions: problems.map((problem): NextAction => ({ kind: "fix-node", node, problem })),
  };
}

/** The node asks the voters before it archives its data, because that may be the last copy if the quorum has just been lost. */
function archiveRefusal(node: string): Blocker {
  return {
    reason: "etcd-member-isolated",
    where: node,
    message: `${node} is retired and its etcd is stopped, but its data could not be archived`,
    nextStep: `let ${node} reach the voters' client URLs; to leave its data where it is, delete etcd.retired.${node}.access`,
    nextActions: [
      { kind: "fix-node", node, problem: "network" },
      { kind: "edit-declaration", edits: [{ path: ["etcd", "retired", node, "access"] }] },
    ],
  };
}
