// Passes BOSH steps through the gate (src/core/gate.ts). What works, and which fault calls for a step, is taken from the observation.
// Nothing here depends on the code that chooses remedies.

import { advice, configKey } from "../../core/advice";
import { Consents } from "../../core/consent";
import { dayOf } from "../../core/consent/scope";
import type { Disturbance } from "../../core/disturbance";
import { gate, type Hazard, type Situation, type Standing } from "../../core/gate";
import { quoteWord } from "../../core/quote";
import { attemptsOn } from "../attempt";
import type { BoshBlocker, DeploymentCase, DiagnosedCase } from "../bosh-plan";
import { type DiagnosedInstance, type FailingProcess, isEtcdFailing } from "../condition";
import { instanceName, isSameInstance } from "../deployment";
import { pauseHolder } from "../resurrection";
import { type BoshStep, changedInstances, harmOf, isDisruptiveBoshStep, kindOf } from "../step";
import { isDestructive } from "../steps/step-kind";
import { causeBlocker } from "./causes";
import { describeCondition, mustRun } from "./diagnosis";
import { voteHazard } from "./quorum";
import { trialHazards } from "./trial";

type GatedInstance = DeploymentCase & DiagnosedInstance;

export function consentsOf({ declaration, observation }: DeploymentCase): Consents {
  const { accept, deployment } = declaration;
  const { directorUuid, lastRepairId, quorums, lasting } = observation;
  const times = [...quorums.values()].flatMap((own) => (own.kind === "known" ? (own.timeSeconds ?? []) : []));
  const scope = { cluster: `${directorUuid} ${deployment}`, day: dayOf(...times), machines: `${lastRepairId}` };
  return new Consents(scope, { accept, mustRun: declaration.mustRun.map(instanceName), lasting });
}

/** Returns the instances whose steps must not run, by name, each with its blockers. The deployment's name stands for its own steps. */
export function gateBoshSteps(
  given: DiagnosedCase,
  steps: readonly BoshStep[],
  consents: Consents,
): ReadonlyMap<string, readonly BoshBlocker[]> {
  const byName = new Map(given.diagnoses.map((diagnosed) => [instanceName(diagnosed.instance), diagnosed]));
  const split = steps.flatMap(splitByInstance);
  const harms = worstHarms(split);
  const situation: Situation<BoshStep, BoshBlocker> = {
    disturbs: (step) => kindOf(step).disturbs(step),
    describe: (step) => kindOf(step).remedy?.order([step]) ?? kindOf(step).describe(step),
    assess: (disturbance, step) => {
      if (disturbance.kind === "settings") return assessResurrector(given, step, steps);
      const diagnosed = byName.get(disturbance.where);
      if (diagnosed === undefined) return { state: "unknown", reason: undefined, incarnation: "" };
      return assessInstance(given, diagnosed, disturbance, step, harms.get(disturbance.where) ?? 0);
    },
  };
  const held = new Map<string, readonly BoshBlocker[]>();
  for (const step of split) {
    const where = situation.disturbs(step)[0]?.where;
    if (where === undefined || held.has(where)) continue;
    const verdict = gate([step], situation, consents);
    // guard: bosh-gate
    if (verdict.steps.length > 0) held.set(where, verdict.blockers);
  }
  return held;
}

/** One held target must not hold the other targets of a cloud check. */
function splitByInstance(step: BoshStep): readonly BoshStep[] {
  return "targets" in step ? step.targets.map((target) => ({ ...step, targets: [target] })) : [step];
}

/** Returns the highest harm level of each instance's steps. */
function worstHarms(steps: readonly BoshStep[]): ReadonlyMap<string, number> {
  const ascending = steps.toSorted((a, b) => harmOf(a) - harmOf(b));
  return new Map(
    ascending.flatMap((step) => changedInstances(step).map((instance) => [instanceName(instance), harmOf(step)])),
  );
}

/** A pause needs a disruptive step. Any pause may be removed, except that of another running repair. */
function assessResurrector(
  { observation: { resurrection, isPauseOurs } }: DeploymentCase,
  step: BoshStep,
  steps: readonly BoshStep[],
): Standing<BoshBlocker> {
  const holder = isPauseOurs ? undefined : pauseHolder(resurrection, step.deployment);
  const isNeeded = step.kind === "pauseResurrection" ? steps.some(isDisruptiveBoshStep) : holder === undefined;
  return { state: "works", reason: isNeeded ? "fault" : undefined, incarnation: String(holder?.sinceMs ?? "") };
}

/** `level` is the highest harm level of the instance's steps. */
function assessInstance(
  given: DiagnosedCase,
  diagnosed: DiagnosedInstance,
  disturbance: Disturbance,
  step: BoshStep,
  level: number,
): Standing<BoshBlocker> {
  const state = diagnosed.condition.kind === "running" ? "works" : "unknown";
  // A consent to a reboot must not cover the deletion of the same VM.
  const incarnation = `${diagnosed.vmCid} ${level}`;
  if (disturbance.kind === "vote") {
    const hazard = voteHazard(given, diagnosed, incarnation, level);
    // A vote stops only with its VM or process, whose standing decides whether the step has a reason.
    return { state, incarnation, reason: "fault", hazards: hazard === undefined ? [] : [hazard] };
  }
  const own = { ...given, ...diagnosed };
  const hazards = [
    ...stopHazards(own),
    ...causeHazards(given, diagnosed, level),
    ...trialHazards(given, diagnosed, level),
  ];
  return { state, incarnation, reason: callsFor(own, disturbance, step) ? "fault" : undefined, hazards };
}

/** No consent deletes a VM that could not be created again, or takes etcd's turn. */
// guard: bosh-remedy-defeated-by-cause
function causeHazards(
  { declaration, causes }: DiagnosedCase,
  diagnosed: DiagnosedInstance,
  level: number,
): readonly Hazard<BoshBlocker>[] {
  return causes
    .filter(({ defeats = Number.POSITIVE_INFINITY, affects }) => level >= defeats && affects.includes(diagnosed))
    .map((cause) => {
      const { code, where, text, affects, explains } = cause;
      const refusal = causeBlocker(cause);
      const isOutage = code === "zone-down" ? explains.length > 1 : where === declaration.deployment;
      if (code === "etcd-not-running" || (isOutage && isDestructive(level))) return { refusal };
      const facts = { code, vms: affects.flatMap(({ vmCid }) => vmCid ?? []) };
      const summary = `repair one VM as a trial, although ${text}`;
      return { refusal, risk: { kind: "defeated-remedy", where, facts, summary } };
    });
}

/** Checks whether the instance has a fault that calls for this disturbance, and not for a smaller one. */
function callsFor(given: GatedInstance, { kind, subject }: Disturbance, step: BoshStep): boolean {
  const { declaration, observation, instance, condition } = given;
  const keepsVm = kind === "vm" && !isDestructive(harmOf(step));
  switch (condition.kind) {
    case "running":
    case "starting":
    case "errand":
    case "ignored":
    case "not-observed":
      return false;
    case "vm-missing":
      return true;
    case "disk-problem":
      return keepsVm;
    case "agent-unresponsive":
      return keepsVm || (kind === "vm" && triedSteps(given).some(isDisruptiveBoshStep));
    case "stopped-on-purpose":
    case "left-stopped": {
      const shouldRun = condition.kind === "left-stopped" || mustRun(declaration, instance);
      const listed = observation.instances?.find((other) => isSameInstance(other.instance, instance));
      return shouldRun && (kind === "data" || listed?.isDiskMounted === false);
    }
    case "process-failing":
      if (isEtcdFailing(condition)) return false;
      if (kind === "process") return condition.processes.some(({ name }) => name === subject);
      return kind === "data" || condition.processes.some((process) => isBeyondRestart(given, process));
  }
}

function isBeyondRestart(given: GatedInstance, { name, obstacle }: FailingProcess): boolean {
  return obstacle !== undefined || triedSteps(given).some((step) => "process" in step && step.process === name);
}

function triedSteps({ observation, instance }: GatedInstance): readonly BoshStep[] {
  return attemptsOn(observation.attempts, instance).map(({ step }) => step);
}

/** If a deploy or a similar task ran after the task that left the instance stopped, an operator may want it to stay stopped. */
function stopHazards({ declaration, instance, condition }: GatedInstance): readonly Hazard<BoshBlocker>[] {
  if (condition.kind !== "left-stopped" || condition.action.laterDeployId === undefined) return [];
  const { task, laterDeployId } = condition.action;
  const where = instanceName(instance);
  const refusal: BoshBlocker = {
    reason: "stop-unexplained",
    where,
    message: `${where} was ${describeCondition(condition)}; task ${laterDeployId} ran later and may have been meant to keep it stopped`,
    nextStep: advice`to keep it stopped, run \`bosh -d ${quoteWord(declaration.deployment)} stop --no-converge ${quoteWord(where)}\`; if it must always run, list it in ${configKey("mustRun")}`,
  };
  const summary = `start ${where}, although task ${laterDeployId} may have been meant to keep it stopped`;
  return [
    { refusal, risk: { kind: "unexplained-stop", where, facts: { taskIds: [task.id, laterDeployId] }, summary } },
  ];
}
