// Reports the nodes that are neither healthy nor broken: they timed out, are not verified yet, or did not let Quorate look.

import { shellDeniedCode } from "../../../core/finding";
import { pendingCode } from "../../../core/inconclusive-codes";
import { timeoutAdvice } from "../../../core/probe-timeout";
import { quoteWord } from "../../../core/quote";
import { hasTimeouts } from "../../../etcd/plan/assess/timeouts";
import { viewOf } from "../../../etcd/plan/assess/views";
import { apiResultsOf, lastStartFor, slowApiChecks, startOf, takeoverSeconds } from "../../../nodes/api/failures";
import { findPendingChecks } from "../../../nodes/api/pending";
import { containersOf, isShellDenied, type NodeObservation, type ObservedNode } from "../../../nodes/observation";
import { isSudoFailure } from "../../../nodes/sudo-failure";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { PassFacts } from "../facts";
import { needsContainers } from "../machines/node-blockers";
import { IgnoredParts } from "../scope/ignored-parts";

export function reportUnobserved(plan: Plan, { controlPlane, observations }: PassFacts): Plan {
  // If sudo failed on every node, nothing is known about etcd.
  if (observations.length > 0 && observations.every(isSudoFailure))
    return { ...plan, blockers: plan.blockers.filter(({ reason }) => reason === "node-unreachable") };
  const timed = reportTimeouts(plan, controlPlane, observations);
  const blockers = [...timed.blockers, ...pendingBlockers(controlPlane, observations)];
  return reportDeniedShells({ ...timed, blockers }, observations);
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

/** Returns one blocker for each node whose API checks prove nothing yet. */
// guard: all-clear-before-evidence
function pendingBlockers(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly Blocker[] {
  const ignored = new IgnoredParts(controlPlane);
  return observations.flatMap((observation): readonly Blocker[] => {
    const { node } = observation;
    if (observation.kind !== "observed" || controlPlane.nodes[node] === undefined) return [];
    const first = findPendingChecks(observation).find(({ component }) => !ignored.hasComponent(node, component));
    if (first === undefined) return [];
    const started = startedLast(observation, first.component);
    const restarts = containersOf(observation, started)?.[0]?.restartCount ?? 0;
    const again = restarts > 1 ? ` (restart ${restarts})` : "";
    const log = started === "kubelet" ? "journalctl -u kubelet -n 100" : `crictl ps -a --name ${quoteWord(started)}`;
    return [
      {
        reason: pendingCode,
        where: node,
        message: `node ${node} is not verified yet: ${started} has just started${again}, and ${first.problem}`,
        nextStep: `run the command again in ${takeoverSeconds} s; if this repeats, ${started} keeps restarting: run \`${log}\` on ${node}`,
      },
    ];
  });
}

function startedLast(node: ObservedNode, component: string): string {
  const startedAt = lastStartFor(node, component, apiResultsOf(node)?.timeSeconds ?? 0);
  return startedAt === startOf(node, component) ? component : "kube-apiserver";
}

/** Merges all blockers about nodes that denied a shell into one blocker. If every node denied it, nothing else is reported. */
function reportDeniedShells(plan: Plan, observations: readonly NodeObservation[]): Plan {
  const denied = observations.filter(isShellDenied).map(({ node }) => node);
  if (denied.length === 0) return plan;
  const names = denied.join(", ");
  const blocker: Blocker = {
    reason: shellDeniedCode,
    where: "etcd",
    message: `could not check etcd on ${names}: the director does not allow this client to open shells (bosh ssh)`,
    nextStep: "to check or repair etcd, use a client with bosh.admin or the admin scope of the deployment's team",
  };
  if (denied.length === observations.length) return { ...plan, drifts: [], notes: [], blockers: [blocker] };
  return { ...plan, blockers: [blocker, ...plan.blockers.filter(({ where }) => !denied.includes(where))] };
}
