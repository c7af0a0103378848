// Passes a control plane's steps through the gate (src/core/gate.ts). A refused step takes the steps that depend on it along.

import { invariantError } from "../../../core/errors";
import { gate } from "../../../core/gate";
import { isEtcdStep } from "../../../etcd/steps";
import { observedNode } from "../../../nodes/observation";
import type { Plan } from "../../control-plane-plan";
import { disturbancesOf, isWait, type Step, stepKind } from "../../step";
import { awaitsPause } from "../boot/order";
import { findDataSwitch } from "../changes/data-switch";
import type { PassFacts } from "../facts";
import type { Hold } from "../hold";
import { awaits } from "../propose/unsafe-steps";
import { restoreHazards } from "../restore/hazards";
import { formerHostHazards } from "./former-hosts";
import type { FindHazards, HazardSource } from "./hazards";
import { identityHazards, isIdle } from "./identity";
import { keyHazards } from "./keys";
import { standingOf } from "./standing";
import { holdLoggedSecrets } from "./sudo-log";
import { unprovenHazards } from "./unproven";
import { unverifiedHazards } from "./unverified";

/** The harms that are known beyond the gate's own two questions: has the step a reason, and does it stop the last copy? */
const hazardSources: readonly HazardSource[] = [
  identityHazards,
  formerHostHazards,
  dataSwitchHazards,
  keyHazards,
  restoreHazards,
  unprovenHazards,
  unverifiedHazards,
];

/** Returns the finished plan with the refusals of the gate that it has lost. @throws if it has a step that did not pass the gate. */
export function confirmGate(finished: Plan, gated: Plan, refusals: Plan["blockers"]): Plan {
  // guard: bypass-gate
  if (!new Set(finished.steps).isSubsetOf(new Set(gated.steps)))
    throw invariantError("a step was added after the gate");
  const kept = new Set(finished.blockers.map(({ message }) => message));
  return { ...finished, blockers: [...finished.blockers, ...refusals.filter(({ message }) => !kept.has(message))] };
}

// guard: gate
export function holdRisks(plan: Plan, facts: PassFacts): Hold {
  const idle = plan.steps.filter((step) => isIdle(step, plan, facts));
  const logged = holdLoggedSecrets(plan, facts);
  if (plan.steps.every(isWait)) return { ...logged, steps: idle };
  const finders = hazardSources.map((source) => source(plan, facts));
  const postponed = new Set<Step>();
  const verdict = gate(
    plan.steps,
    {
      disturbs: disturbancesOf,
      describe: (step) => stepKind(step).describe(step),
      assess(disturbance, step) {
        const standing = standingOf(disturbance, step, plan, facts);
        const hazards = finders.flatMap((find) => find(disturbance, step));
        const service = { where: disturbance.where, subject: standing.serves ?? disturbance.subject };
        const isCopyComing = standing.isLastCopy && plan.steps.some((other) => startsCopy(other, service));
        if (!isCopyComing || standing.reason !== "difference" || standing.state !== "works")
          return { ...standing, hazards };
        postponed.add(step);
        return { ...standing, hazards, isLastCopy: false };
      },
    },
    facts.consents,
  );
  const held = plan.steps.filter(
    (step) =>
      idle.includes(step) || [...verdict.steps, ...logged.steps].some((refused) => dependsOn(step, refused, plan)),
  );
  const isIdlePause = (step: Step): boolean => {
    if (step !== plan.etcd?.boot.pauses[step.node] || plan.etcd.chain.includes(step)) return false;
    const starts = plan.steps.filter((other) => other.node === step.node && awaitsPause(other, plan.etcd?.boot));
    return starts.length > 0 && starts.every((start) => held.includes(start));
  };
  const later = plan.steps.filter(
    (step) => !held.includes(step) && [...postponed].some((first) => dependsOn(step, first, plan)),
  );
  return {
    steps: [...held, ...plan.steps.filter(isIdlePause), ...later],
    blockers: [...verdict.blockers, ...(logged.blockers ?? [])],
    notes: logged.notes ?? [],
    deferred: later.map((step) => ({ ...step, isForecast: true })),
  };
}

function dataSwitchHazards(_plan: Plan, { controlPlane, observations }: PassFacts): FindHazards {
  return ({ kind, where }, step) => {
    const node = observedNode(observations, where);
    const pod = kind === "data" && "manifest" in step ? step.manifest : undefined;
    const hazard = node && pod && findDataSwitch(controlPlane, node, pod);
    return hazard === undefined ? [] : [hazard];
  };
}

function startsCopy(step: Step, { where, subject }: { readonly where: string; readonly subject: string }): boolean {
  return step.kind === "waitForPod" && step.pod === subject && step.node !== where && step.isForecast !== true;
}

function dependsOn(step: Step, refused: Step, { etcd }: Plan): boolean {
  if (step === refused || awaits(step, refused)) return true;
  // etcd's steps cannot run partially.
  if (isEtcdStep(refused)) return isEtcdStep(step) && refused !== etcd?.boot.pauses[refused.node];
  return refused.kind === "copyAuthorities" && step.node === refused.node;
}
