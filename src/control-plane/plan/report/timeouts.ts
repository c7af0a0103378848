// Reports a probe that timed out as a timeout: the node is neither unreachable nor broken.

import { timeoutAdvice } from "../../../core/probe-timeout";
import { hasTimeouts } from "../../../etcd/plan/assess/timeouts";
import { viewOf } from "../../../etcd/plan/assess/views";
import { slowApiChecks } from "../../../nodes/api/failures";
import type { NodeObservation } from "../../../nodes/observation";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { needsContainers } from "../machines/needs-containers";
import { pendingBlockers } from "./pending-checks";

/** Adds the blockers for the nodes that are neither healthy nor broken: they timed out, or are not verified yet. */
export function reportInconclusive(
  plan: Plan,
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): Plan {
  const timed = reportTimeouts(plan, controlPlane, observations);
  const pending = pendingBlockers(controlPlane, observations);
  return pending.length === 0 ? timed : { ...timed, blockers: [...timed.blockers, ...pending] };
}

/** Adds one blocker for each node that timed out, and removes the other blockers that only describe the same timeout. */
function reportTimeouts(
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
  const hasContainers = needsContainers(observation, declared);
  const sections = (observation.timedOut ?? []).filter((section) => section !== "containers" || hasContainers);
  if (slowApiChecks(observation).length > 0) sections.push("api");
  // `doctor` queries etcd before it knows the members, so there is no etcd plan to report an etcd timeout. Report that timeout here.
  if (etcd === undefined && hasTimeouts(viewOf(observation)) && observation.etcd !== undefined) sections.push("etcd");
  return sections.length === 0 ? undefined : sections.join(", ");
}
