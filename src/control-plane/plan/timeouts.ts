// Reports a probe that timed out as a timeout: the node is neither unreachable nor broken.

import { timeoutAdvice } from "../../core/probe-timeout";
import { hasTimeouts } from "../../etcd/plan/timeouts";
import { viewOf } from "../../etcd/plan/views";
import type { NodeObservation } from "../../nodes/observation";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";

/** Replaces the blockers that only restate a timeout with one blocker for each node that timed out. */
export function reportTimeouts(
  plan: Plan,
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): Plan {
  const slow = observations.flatMap((observation) => timeoutOn(controlPlane, observation) ?? []);
  if (slow.length === 0) return plan;
  const isRestated = ({ reason, where }: Blocker) =>
    (reason === "node-unreachable" || reason === "observation-unknown") && slow.some((other) => other.where === where);
  const isReported = (node: string) =>
    plan.blockers.some(({ reason, where }) => reason === "etcd-timeout" && where === node);
  const added = slow.filter(({ where }) => !isReported(where));
  return { ...plan, blockers: [...added, ...plan.blockers.filter((blocker) => !isRestated(blocker))] };
}

function timeoutOn(controlPlane: ControlPlaneDeclaration, observation: NodeObservation): Blocker | undefined {
  const { node } = observation;
  const what = describeTimeout(controlPlane, observation);
  if (what === undefined) return undefined;
  return {
    reason: "observation-timeout",
    where: node,
    message: `node ${node} timed out (${what}); it may be healthy`,
    ...timeoutAdvice(node, controlPlane.probeTimeoutSeconds),
  };
}

function describeTimeout({ nodes, etcd }: ControlPlaneDeclaration, observation: NodeObservation): string | undefined {
  const declared = nodes[observation.node];
  if (declared === undefined) return undefined;
  if (observation.kind === "unreachable") return observation.isSlow === true ? observation.message : undefined;
  // A member without static pods, such as a PKS master, does not need its container runtime.
  const isPodless = observation.etcd !== undefined && Object.keys(declared.staticPods).length === 0;
  const sections = (observation.timedOut ?? []).filter((section) => section !== "containers" || !isPodless);
  // `doctor` asks etcd before it knows the members. If that timed out, there is no etcd plan to report it.
  if (etcd === undefined && hasTimeouts(viewOf(observation)) && observation.etcd !== undefined) sections.push("etcd");
  return sections.length === 0 ? undefined : sections.join(", ");
}
