// The gate: a step that disturbs something that works needs a reason or the operator's consent. Each planner passes its finished steps
// through it, with an assessment that comes from the observations and not from the code that proposed the steps.

import type { Blocker, Explanation } from "./blocker";
import type { Consents } from "./consent";
import type { Risk } from "./consent/risk";
import type { Disturbance } from "./disturbance";

export const gateReasons = {
  "step-without-reason": {
    meaning: "A planned step would disturb something that works or may work, and no fault, edit or drift calls for it.",
    cause: "Quorate has met a situation that its planner does not handle, or could not observe the affected part.",
    act: "Run `quorate doctor`, and check the named part yourself. If the step is right, accept the printed risk.",
  },
  "last-working-copy": {
    meaning: "A planned step would stop the only copy of a service that is known to work, and it repairs no fault.",
    cause: "The other copies are down or could not be observed, and this one differs from its declaration.",
    act: "Repair another copy first. If an interruption is acceptable, accept the printed risk.",
  },
} as const satisfies Record<string, Explanation>;

export type GateReason = keyof typeof gateReasons;

/** A known way in which a disturbance does harm, whatever its reason. */
export interface Hazard<Refusal> {
  /** Absent if the plan already reports why the step waits. */
  readonly refusal?: Refusal | undefined;
  /** Absent if no consent lifts the refusal. */
  readonly risk?: Risk | undefined;
}

/** The present state of the thing that a step disturbs. */
export interface Standing<Refusal> {
  /** Unknown counts as working. Data works if it exists, also while its process is down. */
  readonly state: "works" | "down" | "unknown";
  /** A fault that the step repairs, or a difference from the declaration: an edit or drift. */
  readonly reason: "fault" | "difference" | undefined;
  /** True if the service normally has other copies, and none is known to work. */
  readonly isLastCopy?: boolean;
  /** The service that stops with it, if that is not the thing itself. */
  readonly serves?: string;
  /** Changes when the thing is restarted or replaced. */
  readonly incarnation: string;
  readonly hazards?: readonly Hazard<Refusal>[];
}

export interface Situation<Step, Refusal> {
  disturbs(step: Step): readonly Disturbance[];
  assess(disturbance: Disturbance, step: Step): Standing<Refusal>;
  /** Returns the step as an imperative, such as "restart kube-apiserver". */
  describe(step: Step): string;
}

export interface Verdict<Step, Refusal> {
  readonly steps: readonly Step[];
  readonly blockers: readonly (Refusal | Blocker<GateReason>)[];
}

/** Returns the steps that must not run, and why. */
export function gate<Step, Refusal extends Blocker>(
  steps: readonly Step[],
  situation: Situation<Step, Refusal>,
  consents: Consents,
): Verdict<Step, Refusal> {
  const held = new Set<Step>();
  const blockers = new Map<string, Refusal | Blocker<GateReason>>();
  for (const step of steps) {
    const hazards = situation.disturbs(step).flatMap((disturbance) => hazardsOf(disturbance, step, situation));
    // Do not ask for a consent that could not release the step.
    const final = hazards.filter(({ risk }) => risk === undefined);
    for (const { refusal, risk } of final.length > 0 ? final : hazards) {
      if (risk !== undefined && consents.accepts(risk)) continue;
      held.add(step);
      const blocker = refusal && risk ? consents.ask(refusal, risk) : refusal;
      if (blocker !== undefined) blockers.set(blocker.risks?.[0]?.id ?? blocker.message, blocker);
    }
  }
  return { steps: [...held], blockers: [...blockers.values()] };
}

function hazardsOf<Step, Refusal>(
  disturbance: Disturbance,
  step: Step,
  situation: Situation<Step, Refusal>,
): readonly Hazard<Refusal | Blocker<GateReason>>[] {
  const { state, reason, isLastCopy, serves, incarnation, hazards = [] } = situation.assess(disturbance, step);
  if (state === "down") return hazards;
  const { where } = disturbance;
  const subject = serves ?? disturbance.subject;
  const hazard = (kind: "no-reason" | "last-copy", code: GateReason, why: string, nextStep: string) => ({
    refusal: { reason: code, where, message: `${where}: refusing to ${situation.describe(step)}: ${why}`, nextStep },
    risk: { kind, where, facts: { subject, incarnation }, summary: `${situation.describe(step)}, although ${why}` },
  });
  // guard: step-without-reason
  if (reason === undefined) {
    const why = `${subject} ${state === "works" ? "works" : "may work"}, and no fault, edit or drift calls for this`;
    return [...hazards, hazard("no-reason", "step-without-reason", why, `check ${subject} on ${where}`)];
  }
  // guard: stop-last-copy
  if (reason !== "fault" && isLastCopy === true) {
    const why = `no other ${subject} is known to work`;
    return [...hazards, hazard("last-copy", "last-working-copy", why, `repair another ${subject} first`)];
  }
  return hazards;
}
