// The steps that were taken in this run, and what may be concluded from them. What the director refused, or left out of a scan's
// answers, was not tried.

import { remembered } from "../core/remembered";
import type { BoshStepOutcome, UntouchedInstance } from "./carry-out";
import { type InstanceRef, instanceName } from "./deployment";
import { type BoshStep, changedInstances } from "./step";

/** A step that was taken in this run, and whether it did what it should. */
export interface BoshAttempt {
  readonly step: BoshStep;
  readonly isDone: boolean;
  /** The director's sentence when it failed; undefined otherwise. */
  readonly message: string | undefined;
  /** Undefined: something was done for each instance that the step names. */
  readonly untouched?: readonly UntouchedInstance[] | undefined;
}

export function attemptOf(step: BoshStep, outcome: Exclude<BoshStepOutcome, { kind: "waited" }>): BoshAttempt {
  const untouched =
    outcome.kind === "refused"
      ? changedInstances(step).map((instance) => ({ instance, why: outcome.message }))
      : outcome.untouched;
  const message = outcome.kind === "done" ? undefined : outcome.message;
  return { step, isDone: outcome.kind === "done", message, untouched };
}

/** What an attempt tells of an instance that it left alone; undefined for one that it did something for. */
export function untouchedOf(attempt: BoshAttempt, instance: InstanceRef): UntouchedInstance | undefined {
  return untouchedBy(attempt).get(instanceName(instance));
}

const untouchedBy = remembered(
  ({ untouched = [] }: BoshAttempt) => new Map(untouched.toReversed().map((one) => [instanceName(one.instance), one])),
);

/** What was done to an instance in this run, well or not. */
export function attemptsOn(attempts: readonly BoshAttempt[], instance: InstanceRef): readonly BoshAttempt[] {
  return attempts.filter(
    (attempt) => namesIn(attempt.step).has(instanceName(instance)) && untouchedOf(attempt, instance) === undefined,
  );
}

/** One step of a mass recovery names thousands, and each of them asks. */
const namesIn = remembered((step: BoshStep) => new Set(changedInstances(step).map(instanceName)));

export function wasIdle(attempt: BoshAttempt): boolean {
  const named = changedInstances(attempt.step);
  return named.length > 0 && named.every((instance) => untouchedOf(attempt, instance) !== undefined);
}

export function holdsPause(attempts: readonly BoshAttempt[]): boolean {
  const last = attempts.findLast(
    ({ step, isDone }) => isDone && (step.kind === "pauseResurrection" || step.kind === "resumeResurrection"),
  );
  return last?.step.kind === "pauseResurrection";
}

/** The steps that did what they should, each with the instances only for which it did something. */
export function carriedOut(attempts: readonly BoshAttempt[]): readonly BoshStep[] {
  return attempts
    .filter((attempt) => attempt.isDone && !wasIdle(attempt))
    .map(({ step, untouched = [] }) => {
      if (!("targets" in step)) return step;
      const left = new Set(untouched.map(({ instance }) => instanceName(instance)));
      const answered = step.targets.filter(({ instance }) => !left.has(instanceName(instance)));
      // Theirs were problems: nobody is suspected any more.
      return { ...step, targets: answered.map(({ instance, preferences }) => ({ instance, preferences })) };
    });
}
