// Leaves the parts alone that `ignoreChanges` covers. They are observed and planned like all others, so their votes count and every
// safety rule sees them. Only then are their steps held back, and their faults reported as notes.

import { advice, quorate } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import { isEtcdStep } from "../../../etcd/steps";
import { componentOfService } from "../../../nodes/declaration";
import { describeFileDrift, isFileDrift } from "../../../nodes/files/drift";
import { type Blocker, type Drift, isWithoutQuorum, type Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { changesMember, guideStep, isForecast, isWait, type Step } from "../../step";
import { findUnpausedStarts } from "../boot/order";
import type { ScopeFacts } from "../facts";
import { type Hold, noHold } from "../hold";
import { driftFinding } from "../report/drift-finding";
import { IgnoredParts } from "./ignored-parts";

/** Holds back the steps for ignored parts, and the steps that depend on them. Refuses if another repair cannot finish without them. */
// guard: hold-ignored
export function holdIgnored(plan: Plan, { controlPlane }: ScopeFacts): Hold {
  const ignored = new IgnoredParts(controlPlane);
  if (ignored.isEmpty) return noHold;
  const own = plan.steps.filter((step) => ignored.hasStep(step));
  const stalled = own.filter(startsPods).map(({ node }) => node);
  const chain = plan.etcd?.chain ?? [];
  // The etcd steps cannot run partially. A member is removed and added from another node, so only its drift names it.
  const holdsChain =
    chain.some((step) => own.includes(step) || (changesMember(step) && stalled.includes(step.node))) ||
    (chain.length > 0 && plan.drifts.some((drift) => isOfEtcd(drift) && ignored.hasDrift(drift)));
  const direct = new Set([
    ...own,
    ...plan.steps.filter((step) => stalled.includes(step.node) && concernsItsNode(step)),
    ...(holdsChain ? [...chain, ...plan.steps.filter((step) => needsChain(step, chain, plan))] : []),
  ]);
  const unpaused = findUnpausedStarts({ ...plan, steps: plan.steps.filter((step) => !direct.has(step)) });
  const steps = [...direct, ...unpaused];
  const needed = own.find((step) => !isWait(step)) ?? steps[0];
  if (needed === undefined) return noHold;
  const kept = plan.steps.filter((step) => !steps.includes(step));
  const isNeeded = (holdsChain && isChainNeeded(plan, ignored)) || strandsRepair(plan, steps, kept, ignored);
  return { steps, blockers: isNeeded ? [ignoredStepBlocker(needed.node, guideStep(needed).title)] : [] };
}

/** Turns the faults of ignored parts into notes. Their blockers stay if they may be the reason why something else is not repaired. */
export function reportIgnored(plan: Plan, { controlPlane }: ScopeFacts): Plan {
  const ignored = new IgnoredParts(controlPlane);
  if (ignored.isEmpty) return plan;
  const drifts = plan.drifts.filter((drift) => !ignored.hasDrift(drift));
  const isStuck = drifts.length > 0 && plan.steps.every(isForecast);
  const keepsBlockers = isStuck || isWithoutQuorum(plan) || controlPlane.etcd?.restore !== undefined;
  const dropped = plan.blockers.filter(
    (blocker) => !keepsBlockers && blocker.reason !== "ignored-part-needed" && ignored.hasBlocker(blocker),
  );
  const left = plan.drifts.filter((drift) => !drifts.includes(drift));
  const isLeft = ({ where, about }: Finding): boolean =>
    ignored.hasComponent(where, about) ||
    left.some((drift) => "pod" in drift && drift.node === where && drift.pod === about);
  return {
    ...plan,
    drifts,
    blockers: plan.blockers
      .filter((blocker) => !dropped.includes(blocker))
      .map((blocker) =>
        // The program declares the pod. The engine has replaced it with its live value, which is missing.
        blocker.reason === "etcd-pod-undeclared" && ignored.hasMember(blocker.where)
          ? ignoredStepBlocker(blocker.where, "Write the etcd manifest")
          : blocker,
      ),
    problems: plan.problems.filter((problem) => !isLeft(problem)),
    notes: [
      ...plan.notes,
      ...left.map((drift) => leftAlone(drift.node, describe(drift))),
      ...dropped.map(({ where, message }) => leftAlone(where, message)),
    ],
  };
}

/** Refuses a restore before it writes any file, if it would later need an ignored part. */
// guard: restore-with-ignored-part
export function ignoredRestoreBlockers(controlPlane: ControlPlaneDeclaration): readonly Blocker[] {
  const ignored = new IgnoredParts(controlPlane);
  return Object.keys(controlPlane.nodes)
    .filter((node) => ignored.hasMember(node) || ignored.hasKubernetes(node))
    .map((node) => ignoredStepBlocker(node, "Restart etcd and the Kubernetes components"));
}

/** No pod can start on a node until its kubelet and its container runtime run. */
function startsPods(step: Step): boolean {
  if (step.kind !== "startService" && step.kind !== "restartService") return false;
  return ["kubelet", "runtime"].includes(componentOfService(step.service));
}

/** Checks whether a step needs the etcd steps before it. With quorum, only the steps on a repaired member's node do. */
function needsChain(step: Step, chain: readonly Step[], plan: Plan): boolean {
  if (plan.steps.indexOf(step) < plan.steps.findIndex((other) => chain.includes(other))) return false;
  return (
    isWithoutQuorum(plan) ||
    chain.some((other) => changesMember(other) && other.node === step.node) ||
    plan.drifts.some((drift) => isOfEtcd(drift) && drift.node === step.node)
  );
}

function isChainNeeded(plan: Plan, ignored: IgnoredParts): boolean {
  return (
    isWithoutQuorum(plan) ||
    plan.drifts.some((drift) => isOfEtcd(drift) && !ignored.hasDrift(drift)) ||
    plan.steps.some((step) => changesMember(step) && !ignored.hasStep(step))
  );
}

/** Checks whether holding the steps leaves a drift that is not ignored without any step. */
function strandsRepair(plan: Plan, held: readonly Step[], kept: readonly Step[], ignored: IgnoredParts): boolean {
  const runnable = kept.filter((step) => !isForecast(step));
  if (kept.length > 0 && runnable.length === 0) return true;
  const isOn = (steps: readonly Step[], node: string): boolean =>
    steps.some((step) => step.node === node && concernsItsNode(step));
  return plan.drifts.some((drift) => !ignored.hasDrift(drift) && isOn(held, drift.node) && !isOn(runnable, drift.node));
}

export function ignoredStepBlocker(node: string, step: string): Blocker {
  return {
    reason: "ignored-part-needed",
    where: node,
    message: `the repair needs a step on ${node} that ignoreChanges does not allow: ${step}`,
    nextStep: advice`remove that part from ignoreChanges in the program, then run ${quorate("up")}`,
    nextActions: [{ kind: "edit-declaration", edits: [{ path: ["ignoreChanges"] }] }],
  };
}

/** Leaves out the values of a manifest or file, which may be secret. */
function describe(drift: Drift): string {
  if (isFileDrift(drift)) return describeFileDrift(drift);
  return drift.kind === "manifest-differs" ? `${drift.pod} differs from the declaration` : driftFinding(drift).cause;
}

export function leftAlone(node: string, fault: string): Finding {
  return note("left-alone", node, `left alone because of ignoreChanges: ${fault}`);
}

function isOfEtcd({ kind }: Drift): boolean {
  return kind.startsWith("etcd-");
}

/** False for an etcd step that only uses its node to send a request. */
function concernsItsNode(step: Step): boolean {
  return !isEtcdStep(step) || changesMember(step);
}
