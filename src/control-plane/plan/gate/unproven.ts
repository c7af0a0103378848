// Keeps a failing manifest from spreading. A run stops at the first node where a new manifest fails. This rule keeps the next run from
// writing that manifest to the remaining nodes.

import type { JsonObject } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { quoteWord } from "../../../core/quote";
import { isManifestDrift } from "../../../nodes/drift";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { podChanges } from "../../../nodes/plan/drift";
import { isSameSetting } from "../../../nodes/plan/pod-diff";
import { isPodRunning, mayPodRun } from "../../../nodes/plan/pod-stability";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isAboutPod } from "../../step";
import type { ScopeFacts } from "../holds/facts";
import { type Hold, noHold } from "../holds/hold";

/**
 * Holds back the steps that would give a running pod an unproven setting. A setting is unproven if two things are true. First, no node
 * runs the pod with it. Second, another node has (or may have) the setting, and its pod is failing or could not be checked.
 */
// guard: hold-unproven
export function holdUnproven(plan: Plan, { controlPlane: { nodes }, observations, onlyNodes = [] }: ScopeFacts): Hold {
  // With --node, the operator has chosen which nodes get the manifest.
  if (onlyNodes.length > 0) return noHold;
  const declaredOn = (node: string, pod: string) => nodes[node]?.staticPods[pod];
  const kept = plan.steps.flatMap((step) => {
    if (step.kind !== "restartPod" || !step.endsOldPod) return [];
    const { node, pod } = step;
    const { failing, unseen, running } = trialsOf(pod, plan, observations);
    const blocker = running.length > 0 ? undefined : blockerOf(node, pod, failing[0], unseen[0]);
    return blocker === undefined ? [] : [{ node, pod, blocker }];
  });
  const unwritten = plan.drifts.flatMap((drift) => {
    if (drift.kind !== "manifest-differs" || !mayPodRun(observations, drift.node, drift.pod)) return [];
    const { node, pod, changes } = drift;
    if (!plan.steps.some((step) => isAboutPod(step, drift.node, drift.pod))) return [];
    const { failing, unseen, running } = trialsOf(pod, plan, observations);
    const firstAmong = (others: readonly string[]) =>
      changes.flatMap((change) => {
        const isTriedOn = (other: string) => isShared(change, declaredOn(other, pod), declaredOn(node, pod));
        return running.some(isTriedOn) ? [] : others.filter(isTriedOn);
      })[0];
    const blocker = blockerOf(node, pod, firstAmong(failing), firstAmong(unseen));
    return blocker === undefined ? [] : [{ node, pod, blocker }];
  });
  const held = [...kept, ...unwritten];
  return {
    steps: plan.steps.filter((step) => held.some(({ node, pod }) => isAboutPod(step, node, pod))),
    blockers: held.map(({ blocker }) => blocker),
  };
}

function blockerOf(node: string, pod: string, failedOn?: string, unseenOn?: string): Blocker | undefined {
  const overrule = (other: string) =>
    `if the problem is specific to ${other}, run \`quorate up --node ${quoteWord(node)}\``;
  if (failedOn !== undefined) {
    const nextStep = `correct the declared manifest; ${overrule(failedOn)}`;
    return { reason: "manifest-unproven", where: node, message: describeHeldPod(node, pod, failedOn), nextStep };
  }
  if (unseenOn === undefined) return undefined;
  const message = `node ${node}: not updating ${pod}: the declared manifest may already have been tried on ${unseenOn}, where the pod could not be checked`;
  return {
    reason: "observation-unknown",
    where: node,
    message,
    nextStep: `run \`quorate preview\` again; ${overrule(unseenOn)}`,
  };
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
function isShared(change: PropertyChange, other: JsonObject | undefined, own: JsonObject | undefined): boolean {
  if (other === undefined || own === undefined) return false;
  return !podChanges(other, own).some((difference) => isSameSetting(difference, change));
}
