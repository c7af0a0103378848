// Predicts how far `up` may escalate on each instance, by planning as if every remedy (repair) had failed. The operator sees this
// prediction before approving the run. A step that is more disruptive than predicted must wait for the next `up`.

import { advice, quorate } from "../../core/advice";
import type { BoshAttempt } from "../attempt";
import type {
  BoshBlocker,
  BoshDeploymentDeclaration,
  BoshObservation,
  BoshPlan,
  DeploymentCase,
  EscalationPath,
} from "../bosh-plan";
import {
  type DiagnosedInstance,
  etcdProcess,
  failingProcesses,
  type InstanceCondition,
  isEtcdFailing,
} from "../condition";
import { instanceName, isSameInstance } from "../deployment";
import { changedInstances, remedyNoun } from "../step";
import { harm } from "../steps/step-kind";
import { ownCauses } from "./causes";
import { consentsOf, gateBoshSteps } from "./gate";
import { chooseRemedy } from "./remedy";
import type { RemedySteps } from "./remedy-parts";

/** Returns the escalation path of every instance that the plan may repair, now or later. Blocked instances have none. */
export function forecastEscalations(
  declaration: BoshDeploymentDeclaration,
  observation: BoshObservation,
  { diagnoses, blockers }: Pick<BoshPlan, "diagnoses" | "blockers">,
): readonly EscalationPath[] {
  const refused = new Set(blockers.map(({ where }) => where));
  return diagnoses
    .filter(({ instance }) => !refused.has(instanceName(instance)))
    .flatMap((diagnosed) => forecastInstance({ declaration, observation }, diagnosed) ?? []);
}

function forecastInstance(
  { declaration, observation }: DeploymentCase,
  diagnosed: DiagnosedInstance,
): EscalationPath | undefined {
  const { instance, condition } = diagnosed;
  const isSwept =
    condition.kind === "not-observed" && declaration.isMassRecovery && observation.instances === undefined;
  if (!isSwept && (condition.kind === "not-observed" || condition.kind === "starting")) {
    // The remedy for this instance is not known yet, so allow only non-destructive remedies.
    return { instance, remedies: [], harmMax: harm.create };
  }
  const supposed: DiagnosedInstance = {
    ...diagnosed,
    condition: isSwept ? { kind: "agent-unresponsive" } : afterEtcd(condition),
  };
  const remedies: RemedySteps[] = [];
  let attempts = observation.attempts;
  for (;;) {
    // Ignore the other instances. They may block this remedy now, but it may become possible once they are repaired.
    const given = { declaration, observation: { ...observation, attempts } };
    const remedy = chooseRemedy(given, supposed);
    const last = remedies.at(-1);
    if (remedy.kind !== "steps" || remedy.harm <= (last?.harm ?? harm.none) || !passesGate(given, supposed, remedy)) {
      if (last === undefined) return undefined;
      const suspected = isSwept ? { isSuspected: true } : {};
      return { instance, remedies: remedies.map(({ steps }) => steps), harmMax: last.harm, ...suspected };
    }
    remedies.push(remedy);
    attempts = [...attempts, ...failedAttempts(remedy)];
  }
}

/** Returns the condition that remains once etcd runs. */
function afterEtcd(condition: InstanceCondition): InstanceCondition {
  if (!isEtcdFailing(condition)) return condition;
  const processes = failingProcesses(condition).filter(({ name }) => name !== etcdProcess);
  return processes.length === 0 ? { kind: "running" } : { kind: "process-failing", processes };
}

/** Leaves out the votes and the shared causes, which change as other instances are repaired. The gate sees them when the remedy is planned. */
function passesGate(given: DeploymentCase, diagnosed: DiagnosedInstance, { steps }: RemedySteps): boolean {
  const declaration = { ...given.declaration, quorumGroups: [] };
  const alone = { ...given, declaration, diagnoses: [diagnosed], causes: ownCauses(diagnosed) };
  return gateBoshSteps(alone, steps, consentsOf(given)).size === 0;
}

/** Returns made-up attempts in which the remedy did not help. Each has the result that makes the planner choose a further remedy. */
function failedAttempts({ steps }: RemedySteps): readonly BoshAttempt[] {
  return steps.map((step) => ({
    step,
    isDone: step.kind === "deleteVm",
    message: step.kind === "recreateInstance" ? "Stopping services errored" : undefined,
  }));
}

/** Returns a blocker if a remedy is more harmful than what the operator approved. */
// guard: bosh-unapproved-escalation
export function notApprovedBlocker(
  { agreed }: Pick<BoshObservation, "agreed">,
  { instance }: DiagnosedInstance,
  { steps, harm: harmDone }: RemedySteps,
): BoshBlocker | undefined {
  const step = steps.find((candidate) => changedInstances(candidate).length > 0);
  if (agreed === undefined || step === undefined) return undefined;
  const prospect = agreed.find((candidate) => isSameInstance(candidate.instance, instance));
  const isShown = (vmCid: string) =>
    prospect?.remedies.flat().some((shown) => shown.kind === "deleteVm" && shown.vmCid === vmCid) === true;
  const isAgreed = harmDone <= (prospect?.harmMax ?? harm.none) && (step.kind !== "deleteVm" || isShown(step.vmCid));
  if (isAgreed) return undefined;
  return {
    reason: "not-agreed",
    where: instanceName(instance),
    message: `${instanceName(instance)} now needs ${remedyNoun(step)}, which was not in the approved plan: ${step.reason}`,
    nextStep: advice`run ${quorate("up")} again to review and approve this step`,
  };
}
