// Repairs one BOSH deployment in rounds. Each round observes, plans and runs one step. If the plan has a wait after that step, the same
// round runs the wait too.
// If this run pauses the resurrector, it removes the pause on every exit path. If the run is killed, the next run removes the pause.

import { isRecoveryError } from "../../core/errors";
import { type Finding, fault } from "../../core/finding";
import { repair } from "../../core/repair-loop";
import { attemptOf, type BoshAttempt, changedNothing, holdsPause } from "../attempt";
import type { BoshDeploymentDeclaration, BoshObservation, BoshPlan } from "../bosh-plan";
import type { BoshStepOutcome, LockWait } from "../carry-out";
import { forecastEscalations } from "../plan/escalation";
import { pauseConfigName } from "../resurrection";
import { type BoshStep, changedInstances, kindOf } from "../step";
import { applyBoshStep, type BoshApplyOptions } from "./apply";
import { observeBosh } from "./observe";

export type BoshPlanner = (declaration: BoshDeploymentDeclaration, observation: BoshObservation) => BoshPlan;

export type BoshConvergeEvent =
  | { readonly kind: "planned"; readonly plan: BoshPlan }
  | { readonly kind: "step-started"; readonly step: BoshStep }
  | { readonly kind: "step-ended"; readonly step: BoshStep; readonly outcome: BoshStepOutcome };

export interface BoshConvergeOptions extends BoshApplyOptions {
  readonly declaration: BoshDeploymentDeclaration;
  readonly planner: BoshPlanner;
  /** The run that this one continues, after etcd has been repaired. */
  readonly earlier?: Pick<BoshObservation, "attempts" | "agreed" | "lasting">;
  /** Called before every step. If it returns true, no further step is started. */
  readonly isCancelled?: () => boolean;
  readonly onEvent?: (event: BoshConvergeEvent) => void;
}

// Stops a planner that never finishes. The limit is high enough to try every repair on the largest groups, one instance at a time.
const roundsMax = 500;

/**
 * Repairs one deployment and returns the attempts and the final plan. That plan has no steps or blockers if the deployment matches
 * the declaration. `failures` has one message for each reason why the run gave up.
 */
export async function convergeBosh(options: BoshConvergeOptions) {
  const { declaration, earlier } = options;
  const attempts = [...(earlier?.attempts ?? [])];
  const failureFindings: Finding[] = [];
  let lockWaits: readonly LockWait[] = [];
  // The repairs that the operator approved in the preview. The preview ran in another process, so they are recomputed in round one.
  let agreed = earlier?.agreed;
  let lasting = earlier?.lasting;
  let isCancelled = false;
  let rounds = 0;
  try {
    const { seen: observation, plan } = await repair({
      observe: () => observeBosh(declaration, options, { attempts: [...attempts], agreed, lasting }),
      plan: (seen: BoshObservation) => {
        const nextPlan = options.planner(declaration, seen);
        lasting = nextPlan.lasting ?? lasting;
        agreed ??= forecastEscalations(declaration, seen, nextPlan);
        options.onEvent?.({ kind: "planned", plan: nextPlan });
        return nextPlan;
      },
      choose: ({ steps: [step] }: BoshPlan) => {
        isCancelled = options.isCancelled?.() ?? false;
        const repeated = step === undefined ? undefined : repetition(step, attempts, rounds);
        if (repeated !== undefined) failureFindings.push(fault("step-repeated", declaration.deployment, repeated));
        rounds += 1;
        return isCancelled || failureFindings.length > 0 ? undefined : step;
      },
      act: async (step: BoshStep, { steps: [, next] }) => {
        const outcome = await run(step, { ...options, lockWaits });
        if (outcome.kind === "waited") {
          lockWaits = [...lockWaits, outcome.wait];
          return;
        }
        if (changedInstances(step).length > 0) lockWaits = [];
        attempts.push(attemptOf(step, outcome));
        const fail = (cause: string, evidence: string) =>
          failureFindings.push(fault("step-failed", step.deployment, cause, { evidence }));
        if (outcome.kind === "refused" && outcome.isForAll) fail(outcome.message, outcome.message);
        else if (outcome.kind !== "done" && kindOf(step).remedy?.escalationCondition === undefined)
          fail(`${step.reason}: ${outcome.message}`, outcome.message);
        // Run the follow-up wait now: planning again before the step has taken effect would only choose a more disruptive step.
        if (next?.kind === "waitForInstance" && outcome.kind === "done") await run(next, options);
      },
    });
    const failures = failureFindings.map(({ cause }) => cause);
    // Other faults may remain. They are repaired from a listing, so the next run must not begin with a scan again.
    const isOutageOver = observation.instances !== undefined && !plan.drifts.some(({ isSilent }) => isSilent);
    return { observation, plan, attempts, agreed, lasting, isOutageOver, failures, failureFindings, isCancelled };
  } finally {
    if (holdsPause(attempts)) await removePause(options);
  }
}

async function run(step: BoshStep, options: BoshConvergeOptions): Promise<BoshStepOutcome> {
  options.onEvent?.({ kind: "step-started", step });
  const outcome = await applyBoshStep(step, options);
  options.onEvent?.({ kind: "step-ended", step, outcome });
  return outcome;
}

async function removePause({ director, declaration }: BoshConvergeOptions): Promise<void> {
  try {
    await director.removeConfig(pauseConfigName(declaration.deployment));
  } catch (error) {
    // Do not hide the error that stopped the run. The next run reports the leftover pause as drift.
    if (!isRecoveryError(error)) throw error;
  }
}

/** Returns an error message if the planner repeats a step that has just run, which suggests that something is reverting it. */
function repetition(step: BoshStep, attempts: readonly BoshAttempt[], round: number): string | undefined {
  if (round >= roundsMax) return `gave up after ${roundsMax} rounds: ${step.reason}`;
  const key = stepKey(step);
  // A step that changed nothing may be repeated; the planner limits how often.
  const same = attempts.filter((attempt) => stepKey(attempt.step) === key && !changedNothing(attempt));
  const earlier = same.at(-1);
  const { repeatsMax = 0 } = kindOf(step);
  if (earlier === undefined || same.length <= repeatsMax) return undefined;
  if (!earlier.isDone) return `${step.reason}; this step has already failed: ${earlier.message ?? ""}`;
  return `${step.reason}; this step has already run, so something else is reverting it`;
}

function stepKey(step: BoshStep): string {
  const { reason: _reason, ...rest } = step;
  return JSON.stringify(rest);
}
