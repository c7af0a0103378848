// Limits a plan to selected nodes.

import { countText } from "../../../core/count";
import { note } from "../../../core/finding";
import { etcdStepKind, isEtcdStep } from "../../../etcd/steps";
import type { Plan } from "../../control-plane-plan";
import type { Step } from "../../step";
import type { ScopeFacts } from "../facts";
import { type Hold, noHold } from "../hold";

/** Holds back the steps on the nodes that `--node` does not select. */
// guard: hold-other-nodes
export function holdOtherNodes(plan: Plan, { onlyNodes = [] }: ScopeFacts): Hold {
  return onlyNodes.length === 0 ? noHold : holdAllExcept(plan, onlyNodes, "not selected with --node");
}

/**
 * Holds back the steps on every node that is not in `nodes`, and adds a note. Running only some of the etcd steps could lose quorum.
 * So the etcd steps are kept only if they affect no node outside `nodes`. Otherwise all etcd steps are held back, and so is every later
 * step, because it may depend on them. For example, starting a kubelet may be safe only after a step has kept etcd from starting, and
 * an API server may need a restored etcd.
 */
// guard: hold-nodes-out-of-scope
export function holdAllExcept(plan: Plan, nodes: readonly string[], because: string): Hold {
  const keepsEtcd =
    plan.drifts.every((drift) => !drift.kind.startsWith("etcd-") || nodes.includes(drift.node)) &&
    plan.steps.every(
      (step) => !isEtcdStep(step) || etcdStepKind(step).sparesItsNode === true || nodes.includes(step.node),
    );
  const firstHeld = keepsEtcd ? -1 : plan.steps.findIndex(isEtcdStep);
  const isKept = (step: Step, index: number) =>
    (firstHeld < 0 || index < firstHeld) && (isEtcdStep(step) || nodes.includes(step.node));
  const left = plan.steps.filter((step, index) => !isKept(step, index));
  if (left.length === 0) return noHold;
  const where = [...new Set(left.map(({ node }) => node))].sort().join(", ");
  const why = firstHeld < 0 ? "" : "; the etcd repair and the steps that depend on it cannot run partially";
  const text = `skipped ${countText(left.length, "step")} on ${where} (${because})${why}`;
  return {
    steps: left,
    notes: [note("steps-left-out", left[0]?.node ?? "", text)],
  };
}

/** Returns the selection for a command that must change `where`. With the run's own selection, that command could do nothing. */
export function withNode(
  onlyNodes: readonly string[] = [],
  where: string,
  { nodes }: ScopeFacts["controlPlane"],
): readonly string[] {
  return onlyNodes.length > 0 && where in nodes ? [...new Set([...onlyNodes, where])] : onlyNodes;
}
