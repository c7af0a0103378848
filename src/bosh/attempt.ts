// Records the repair steps taken in this run. A step does not count as tried if the director refused it. If a cloud check (`bosh cck`)
// skipped an instance, the step does not count as tried for that instance.

import { memoized } from "../core/memoized";
import type { BoshStepOutcome, UntouchedInstance } from "./carry-out";
import { type InstanceRef, instanceName } from "./deployment";
import type { BoshProblem } from "./problem";
import { type BoshStep, changedInstances, harmOf } from "./step";
import { harm } from "./steps/step-kind";

/** A step taken in this run, and its result. */
export interface BoshAttempt {
  readonly step: BoshStep;
  readonly isDone: boolean;
  /** The director's error message; undefined if the step succeeded. */
  readonly message: string | undefined;
  /** Instances that the step targeted but did not act on. Undefined if it acted on all of them. */
  readonly untouched?: readonly UntouchedInstance[] | undefined;
  /** What a scan has found. The director forgets it with the first cloud check. */
  readonly problems?: readonly BoshProblem[];
}

export function attemptOf(step: BoshStep, outcome: Exclude<BoshStepOutcome, { kind: "waited" }>): BoshAttempt {
  const untouched =
    outcome.kind === "refused"
      ? changedInstances(step).map((instance) => ({ instance, why: outcome.message }))
      : outcome.untouched;
  const message = outcome.kind === "done" ? undefined : outcome.message;
  const found = outcome.kind === "done" && outcome.problems !== undefined && { problems: outcome.problems };
  return { step, isDone: outcome.kind === "done", message, untouched, ...found };
}

/** Returns the `untouched` entry for an instance, or undefined if the attempt did not skip that instance. */
export function findUntouched(attempt: BoshAttempt, instance: InstanceRef): UntouchedInstance | undefined {
  return untouchedBy(attempt).get(instanceName(instance));
}

const untouchedBy = memoized(
  ({ untouched = [] }: BoshAttempt) =>
    new Map(untouched.toReversed().map((skipped) => [instanceName(skipped.instance), skipped])),
);

/** Returns the attempts that acted on an instance in this run, whether or not they succeeded. */
export function attemptsOn(attempts: readonly BoshAttempt[], instance: InstanceRef): readonly BoshAttempt[] {
  return attempts.filter(
    (attempt) => namesIn(attempt.step).has(instanceName(instance)) && findUntouched(attempt, instance) === undefined,
  );
}

/** Cached: a mass recovery step can target thousands of instances, and there is one lookup per instance. */
const namesIn = memoized((step: BoshStep) => new Set(changedInstances(step).map(instanceName)));

/** Checks whether the IaaS refused a reboot. If only the agent stays silent afterwards, the host is known to work. */
export function isRejectedReboot({ step, message = "" }: BoshAttempt): boolean {
  return harmOf(step) === harm.reboot && message.includes("CPI error");
}

export function changedNothing(attempt: BoshAttempt): boolean {
  const named = changedInstances(attempt.step);
  return named.length > 0 && named.every((instance) => findUntouched(attempt, instance) !== undefined);
}

export function holdsPause(attempts: readonly BoshAttempt[]): boolean {
  const last = attempts.findLast(
    ({ step, isDone }) => isDone && (step.kind === "pauseResurrection" || step.kind === "resumeResurrection"),
  );
  return last?.step.kind === "pauseResurrection";
}

/** Returns the successful steps, each limited to the instances that it acted on. */
export function completedBoshSteps(attempts: readonly BoshAttempt[]): readonly BoshStep[] {
  return attempts
    .filter((attempt) => attempt.isDone && !changedNothing(attempt))
    .map(({ step, untouched = [] }) => {
      if (!("targets" in step)) return step;
      const skipped = new Set(untouched.map(({ instance }) => instanceName(instance)));
      return { ...step, targets: step.targets.filter(({ instance }) => !skipped.has(instanceName(instance))) };
    });
}
