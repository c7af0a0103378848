// Applies the causes that `doctor` knows to a plan. It looks only at nodes whose observation includes diagnostics.

import { findFailedStarts } from "../../../causes/failed-starts";
import { findObstacles } from "../../../causes/obstacles";
import { advice, quorate } from "../../../core/advice";
import { type Finding, fault } from "../../../core/finding";
import { isEtcdStep } from "../../../etcd/steps";
import { componentOfService, type NodeDeclaration } from "../../../nodes/declaration";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type NodeObservation, type ObservedNode, valueIn } from "../../../nodes/observation";
import { type Obstacle, retriedWithinSeconds } from "../../../nodes/obstacle";
import type { NodeStep } from "../../../nodes/steps";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isForecast, isWait, podOfStep, type Step, subjectOf } from "../../step";
import { insertPauses } from "../boot/order";
import type { ScopeFacts } from "../facts";
import { withHold } from "../hold";
import { driftFinding } from "../report/drift-finding";
import { IgnoredParts } from "../scope/ignored-parts";
import { holdDefeated, isDefeated } from "./defeated";
import { planKubeletReset, planRetry } from "./kubelet-repairs";

/** Returns those of a node's steps that the rules for that node allow, with their preconditions. */
export type Admit = (steps: readonly NodeStep[]) => readonly Step[];

/** Adds the steps that the diagnostics call for, and replaces the waits that cannot end by their obstacles. */
export function withKnownCauses(
  plan: Plan,
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  admitOn: (node: string) => Admit | undefined,
): Plan {
  const obstacles: Obstacle[] = [];
  const added: Step[] = [];
  for (const node of observations) {
    const declared = controlPlane.nodes[node.node];
    if (node.kind !== "observed" || declared === undefined) continue;
    if (controlPlane.etcd === undefined) obstacles.push(...findLostEtcd(node, declared));
    const failures = node.clues === undefined ? [] : findFailedStarts(node, declared);
    if (failures.length === 0) continue;
    const symptoms = [
      ...plan.drifts.filter((drift) => drift.node === node.node).map((drift) => driftFinding(drift)),
      ...failures.map(({ component }) => fault("start-failed", node.node, "it fails to start", { about: component })),
    ];
    const found = findObstacles(node, failures, symptoms, controlPlane.manifestDirectory);
    const ignored = new IgnoredParts(controlPlane);
    const isManaged = ({ component }: { readonly component: string }) => !ignored.hasComponent(node.node, component);
    const facts = { controlPlane, declared, node, plan, failures: failures.filter(isManaged), obstacles: found };
    const reset = planKubeletReset(facts);
    const wanted = isManaged({ component: "kubelet" }) ? [...reset, ...planRetry(facts)] : [];
    const allowed = admitOn(node.node)?.(wanted) ?? [];
    const isAllowed = allowed.length > 0 && allowed.length === wanted.length;
    if (isAllowed) added.push(...allowed);
    if (isAllowed && reset.length > 0) continue;
    // The wait for the readers of a changed file decides whether the old file is put back.
    if (plan.drifts.some((drift) => drift.kind === "file-pending" && drift.node === node.node)) continue;
    obstacles.push(...found.filter((obstacle) => !plan.steps.some((step) => mayRemove(step, obstacle))));
  }
  if (obstacles.length + added.length === 0) return plan;
  const first = plan.etcd === undefined ? added : insertPauses(added, plan.etcd.boot);
  const steps = [...new Set([...first, ...plan.steps])];
  const diagnosed = { ...plan, steps, obstacles };
  const hold = holdDefeated(diagnosed);
  const waits = steps.filter(isWait).filter((step) => !isForecast(step) && isDefeated(step, obstacles));
  const problems = [...plan.problems, ...defeatedPods(plan, waits)];
  return { ...withHold(diagnosed, hold), problems, ...(hold.steps.length > 0 && { defeatedWaits: waits }) };
}

/** Checks whether a step could remove the cause, or shows whether it is still there. In doubt, it could. */
function mayRemove(step: Step, { cause, component }: Obstacle): boolean {
  if (isWait(step) || step.kind === "enableService") return false;
  const isOfPod = component !== "kubelet" && component !== "runtime";
  if (isEtcdStep(step)) return isOfPod;
  if (step.node !== cause.where) return false;
  if (step.kind !== "writeManifest") return true;
  // Another pod may hold the port.
  return step.pod === component || step.pod === cause.about || cause.code === "port-taken";
}

/** Reports the pods that are no longer awaited as failing, so that their manifest does not go to further nodes. */
function defeatedPods({ drifts }: Plan, waits: readonly Step[]): readonly Finding[] {
  return drifts.flatMap((drift) => {
    if (drift.kind !== "pod-not-running" && drift.kind !== "pod-outdated") return [];
    const { node, pod, reason } = drift;
    if (!waits.some((step) => step.kind === "waitForPod" && step.node === node && step.pod === pod)) return [];
    const cause = `node ${node}: pod ${pod} is not running: ${reason}`;
    return [fault("pod-failing", node, cause, { about: pod, evidence: reason })];
  });
}

function findLostEtcd({ node, etcdData }: ObservedNode, declared: NodeDeclaration): readonly Obstacle[] {
  const data = valueIn(etcdData)?.state;
  if ((data !== "empty" && data !== "missing") || !Object.values(declared.staticPods).some(isEtcdPod)) return [];
  const cause = fault("etcd-data-lost", node, "etcd has lost its data, and this stack does not declare etcd", {
    about: "etcd",
    nextStep: advice`run ${quorate("preview")} to get the line that declares etcd, add it, then run ${quorate("up")}`,
  });
  return [{ cause, component: "kube-apiserver", isCurrent: false, confirmAfterSeconds: retriedWithinSeconds }];
}

/** Drops the defeated waits that the run would not have made anyway, because of `--node` or `ignoreChanges`. */
export function withWaitsInScope(
  plan: Plan,
  { controlPlane, onlyNodes = [] }: Pick<ScopeFacts, "controlPlane" | "onlyNodes">,
): Plan {
  if (plan.defeatedWaits === undefined) return plan;
  const ignored = new IgnoredParts(controlPlane);
  const defeatedWaits = plan.defeatedWaits
    .filter(({ node }) => onlyNodes.length === 0 || onlyNodes.includes(node))
    .filter((step) => !ignored.hasComponent(step.node, podOfStep(step) ?? componentOfService(subjectOf(step))));
  return { ...plan, defeatedWaits };
}
