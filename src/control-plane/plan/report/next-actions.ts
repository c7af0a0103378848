// Adds machine-readable next actions to the blockers whose actions follow from their code and node alone. Other blockers get their
// next actions from the code that creates them.

import { actionsOf, advice, inProject, quorate } from "../../../core/advice";
import { type NextAction, restoreNewestBackup } from "../../../core/next-action";
import type { Blocker, BlockerReason, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { PassFacts } from "../facts";

type Actions = (node: string, controlPlane: ControlPlaneDeclaration) => readonly NextAction[];
type NodeProblem = Extract<NextAction, { kind: "fix-node" }>["problem"];

const retry: Actions = () => [{ kind: "retry" }];

function fix(...problems: readonly NodeProblem[]): Actions {
  return (node) => problems.map((problem) => ({ kind: "fix-node", node, problem }));
}

const bringBack: Actions = (node, { etcd }) => {
  const members = Object.keys(etcd?.members ?? {});
  const back: NextAction = { kind: "bring-back", node };
  return members.length > 1 && members.includes(node) ? [back, { kind: "retire-node", node }] : [back];
};

const usualActions: Readonly<Partial<Record<BlockerReason, Actions>>> = {
  "node-unreachable": bringBack,
  "etcd-node-unreachable": bringBack,
  "node-locked": retry,
  "plan-changed": retry,
  "observation-unknown": retry,
  "observation-pending": retry,
  "etcd-member-unknown": retry,
  // These result from another member's blocker, which carries the action.
  "etcd-unknown": retry,
  "etcd-voter-silent": retry,
  "etcd-quorum-would-be-lost": retry,
  "certificates-clock": fix("settings"),
  "certificates-not-signable": fix("certificates"),
  "key-only-in-memory": fix("certificates"),
  "certificates-lost": (node) => [
    { kind: "fix-node", node, problem: "certificates" },
    { ...restoreNewestBackup, filesOnly: true },
    restoreNewestBackup,
  ],
  "machine-not-prepared": fix("tools", "settings"),
  "etcd-data-empty": fix("storage"),
  "etcd-data-unknown": fix("storage"),
  "etcd-certificates": fix("certificates"),
  "etcd-tool-failure": fix("tools"),
  "etcd-restore-tool": fix("tools"),
  "etcd-endpoint-misrouted": fix("network"),
  "etcd-member-isolated": fix("network"),
  "etcd-disk-full": fix("disk-space"),
  "etcd-corrupt-no-majority": () => [{ kind: "choose-survivor" }],
  "etcd-node-unready": fix("settings", "storage"),
  "etcd-access-denied": () => [{ kind: "update-declaration" }],
  "etcd-pod-undeclared": () => [{ kind: "update-declaration" }],
};

/** Returns the plan with at least one next action on every blocker. */
export function withNextActions(plan: Plan, { controlPlane }: PassFacts): Plan {
  const complete = (blocker: Blocker): Blocker => {
    const { reason, where, nextStep } = blocker;
    const own = actionsOf(blocker);
    // `up` follows a fix, and a consent is the last resort.
    const hasFix = own.some(({ kind }) => kind !== "up" && kind !== "accept");
    if (blocker.nextActions !== undefined || hasFix) return blocker;
    const nextActions =
      usualActions[reason]?.(where, controlPlane) ?? (own.length > 0 ? own : [{ kind: "investigate" }]);
    const canRetire = nextActions.some(({ kind }) => kind === "retire-node");
    const retire = canRetire
      ? inProject(advice`; if the node is permanently gone, run ${quorate("retire", where)}`)
      : "";
    return { ...blocker, nextStep: advice`${nextStep}${retire}`, nextActions };
  };
  return plan.blockers.length === 0 ? plan : { ...plan, blockers: plan.blockers.map(complete) };
}
