// Keeps a failing manifest from spreading. A run stops at the first node where a new manifest fails. This rule keeps the next run from
// writing that manifest to the remaining nodes.

import { advice, doing, quorate } from "../../../core/advice";
import type { JsonObject } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { isManifestDrift } from "../../../nodes/drift";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { podChanges } from "../../../nodes/plan/drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import { isPodRunning, mayPodRun } from "../../../nodes/plan/pod-stability";
import { aboutNode, type Blocker, type Plan } from "../../control-plane-plan";
import { isAboutPod, type Step } from "../../step";
import type { ScopeFacts } from "../facts";
import type { FindHazards } from "./hazards";
import { incarnationOf } from "./standing";

export function unprovenHazards(plan: Plan, facts: ScopeFacts): FindHazards {
  return ({ kind, where: node, subject: pod }, step) => {
    const trial = kind === "process" && isAboutPod(step, node, pod) ? findTrial(step, pod, plan, facts) : undefined;
    if (trial === undefined) return [];
    const { triedOn, hasFailed } = trial;
    const refusal: Blocker = hasFailed
      ? {
          reason: "manifest-unproven",
          where: node,
          message: describeHeldPod(node, pod, triedOn),
          nextStep: doing(
            { kind: "investigate" },
            `correct the declared manifest, unless the problem is specific to ${triedOn}`,
          ),
        }
      : {
          reason: "observation-unknown",
          where: node,
          ...aboutNode(
            node,
            `not updating ${pod}: the declared manifest may already have been tried on ${triedOn}, where the pod could not be checked`,
          ),
          nextStep: doing({ kind: "retry" }, advice`run ${quorate("preview")} again`),
        };
    const summary = `give the running ${pod} a manifest that ${hasFailed ? "has" : "may have"} failed on ${triedOn}`;
    const own = { pod, triedOn, incarnation: incarnationOf(node, pod, facts) };
    return [{ refusal, risk: { kind: "unproven-manifest", where: node, facts: own, summary } }];
  };
}

/**
 * Finds the node that makes a setting of the step unproven. No node runs the pod with that setting, and this one has or may have the
 * setting while its pod is failing or could not be checked.
 */
// guard: spread-unproven-manifest
function findTrial(
  step: Step,
  pod: string,
  plan: Plan,
  { controlPlane: { nodes }, observations }: ScopeFacts,
): { readonly triedOn: string; readonly hasFailed: boolean } | undefined {
  const { node } = step;
  const { failing, unseen, running } = trialsOf(pod, plan, observations);
  const changes = plan.drifts.flatMap((drift) =>
    drift.kind === "manifest-differs" && drift.node === node && drift.pod === pod ? drift.changes : [],
  );
  const firstAmong = (others: readonly string[]): string | undefined => {
    if (step.kind === "restartPod") return running.length > 0 ? undefined : others[0];
    if (!mayPodRun(observations, node, pod)) return undefined;
    return changes.flatMap((change) => {
      const isTriedOn = (other: string) =>
        isShared(change, nodes[other]?.staticPods[pod], nodes[node]?.staticPods[pod]);
      return running.some(isTriedOn) ? [] : others.filter(isTriedOn);
    })[0];
  };
  const triedOn = firstAmong(failing) ?? firstAmong(unseen);
  return triedOn === undefined ? undefined : { triedOn, hasFailed: failing.includes(triedOn) };
}

export function describeHeldPod(node: string, pod: string, failedOn: string): string {
  return `node ${node}: not updating ${pod}: it did not become healthy on ${failedOn} with the declared manifest`;
}

/** Groups the nodes that already have the declared manifest by the state of their pod: failing, unchecked or running. */
function trialsOf(pod: string, { drifts, problems, obstacles = [] }: Plan, observations: readonly NodeObservation[]) {
  const driftsOn = (node: string) =>
    drifts.flatMap((drift) => (drift.node === node && "pod" in drift && drift.pod === pod ? [drift] : []));
  // A run stops at a known cause, long before the pod's timeout makes it a problem.
  const causes = obstacles.filter(({ component }) => component === pod).map(({ cause }) => cause);
  const failing = [...problems, ...causes].flatMap(({ where, about }) =>
    about === pod && !driftsOn(where).some(isManifestDrift) ? [where] : [],
  );
  const running = observations
    .map(({ node }) => node)
    .filter(
      (node) =>
        valueIn(observedNode(observations, node)?.manifests) !== undefined &&
        driftsOn(node).every(({ kind }) => kind === "manifest-owner") &&
        isPodRunning(observations, node, pod) === true,
    );
  // Only reachable nodes count as unchecked, because their next observation will show the pod's state. An unreachable node must not
  // block other nodes.
  const unseen = observations
    .filter((observation) => observation.kind === "observed")
    .filter(({ node }) => !driftsOn(node).some(isManifestDrift))
    .filter(
      ({ node, manifests }) => manifests.kind === "unknown" || isPodRunning(observations, node, pod) === undefined,
    )
    .map(({ node }) => node);
  return { failing, unseen, running };
}

/**
 * Checks whether another node declares the same value for the changed setting. If its value differs, the state of its pod does not show
 * whether this node's value works.
 */
export function isShared(change: PropertyChange, other: JsonObject | undefined, own: JsonObject | undefined): boolean {
  if (other === undefined || own === undefined) return false;
  return !podChanges(other, own).some((difference) => isSameSetting(difference, change));
}
