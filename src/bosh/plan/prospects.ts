// What an up may do to each instance before it ends, found by planning on as if every remedy had failed. It is shown before
// anybody agrees; whatever else turns out to be needed waits for the next up.

import type { BoshAttempt } from "../attempt";
import type { BoshBlocker, BoshDeploymentDeclaration, BoshObservation, BoshPlan, Prospect } from "../bosh-plan";
import type { DiagnosedInstance } from "../condition";
import { instanceName, isSameInstance } from "../deployment";
import { changedInstances, remedyNoun } from "../step";
import { harm } from "../steps/step-kind";
import { chooseRemedy } from "./remedy";
import type { DeploymentCase, RemedySteps } from "./remedy-parts";

/** The prospects of every instance that a plan is for, now or later; whom it refuses to touch has none. */
export function foresee(
  declaration: BoshDeploymentDeclaration,
  observation: BoshObservation,
  { diagnoses, blockers, putOff }: Pick<BoshPlan, "diagnoses" | "blockers" | "putOff">,
): readonly Prospect[] {
  const refused = new Set([...blockers, ...putOff].map(({ where }) => where));
  return diagnoses
    .filter(({ instance }) => !refused.has(instanceName(instance)))
    .flatMap((diagnosed) => foreseeOne({ declaration, observation }, diagnosed) ?? []);
}

function foreseeOne({ declaration, observation }: DeploymentCase, diagnosed: DiagnosedInstance): Prospect | undefined {
  const { instance, condition } = diagnosed;
  const isSwept =
    condition.kind === "not-observed" && declaration.isMassRecovery && observation.instances === undefined;
  if (!isSwept && (condition.kind === "not-observed" || condition.kind === "starting")) {
    // What it needs shows only later: then nothing is taken away that may still hold or do something.
    return { instance, remedies: [], harmMax: harm.create };
  }
  const supposed: DiagnosedInstance = isSwept ? { ...diagnosed, condition: { kind: "agent-unresponsive" } } : diagnosed;
  const remedies: RemedySteps[] = [];
  let attempts = observation.attempts;
  for (;;) {
    // Nobody else: what others stand in the way of now may be possible when they are mended.
    const remedy = chooseRemedy({ declaration, observation: { ...observation, attempts } }, supposed, () => []);
    const last = remedies.at(-1);
    if (remedy.kind !== "steps" || remedy.harm <= (last?.harm ?? harm.none)) {
      if (last === undefined) return undefined;
      const suspected = isSwept ? { isSuspected: true } : {};
      return { instance, remedies: remedies.map(({ steps }) => steps), harmMax: last.harm, ...suspected };
    }
    remedies.push(remedy);
    attempts = [...attempts, ...inVain(remedy)];
  }
}

/** As if it had been tried and did not help; of the ways to fail, the one behind which there is another remedy. */
function inVain({ steps }: RemedySteps): readonly BoshAttempt[] {
  return steps.map((step) => ({
    step,
    isDone: step.kind === "deleteVm",
    message: step.kind === "recreateInstance" ? "Stopping services errored" : undefined,
  }));
}

/** Why a remedy has to wait for another up: it does more harm than what was shown. Undefined: it may be. */
export function notAgreed(
  { agreed }: Pick<BoshObservation, "agreed">,
  { instance }: DiagnosedInstance,
  { steps, harm: harmDone }: RemedySteps,
): BoshBlocker | undefined {
  const step = steps.find((one) => changedInstances(one).length > 0);
  if (agreed === undefined || step === undefined) return undefined;
  const prospect = agreed.find((one) => isSameInstance(one.instance, instance));
  const isShown = (vmCid: string) =>
    prospect?.remedies.flat().some((shown) => shown.kind === "deleteVm" && shown.vmCid === vmCid) === true;
  const isAgreed = harmDone <= (prospect?.harmMax ?? harm.none) && (step.kind !== "deleteVm" || isShown(step.vmCid));
  if (isAgreed) return undefined;
  return {
    reason: "not-agreed",
    where: instanceName(instance),
    message: `${instanceName(instance)} needs ${remedyNoun(step)} by now, which was not shown before this up was agreed to: ${step.reason}`,
    nextStep: "run up again: it shows the step first, and takes it once you agree",
  };
}
