// Tries a disruptive remedy on one VM, the least important, and goes on with the others only if it has helped. Only the first step of a
// plan runs, so the order puts the trial first, and the hazards of the next plan end the run after a failed one.

import { advice, quorate } from "../../core/advice";
import type { Hazard } from "../../core/gate";
import { memoized } from "../../core/memoized";
import { attemptsOn } from "../attempt";
import type { BoshBlocker, DiagnosedCase } from "../bosh-plan";
import { type DiagnosedInstance, failingProcesses, instanceNeedsRepair } from "../condition";
import { compareInstances, instanceName, isSameInstance } from "../deployment";
import { changedInstances, harmOf } from "../step";
import { harm, isDestructive, isDisruptiveHarm } from "../steps/step-kind";
import { zoneCauseOf } from "./causes";
import { describeCondition } from "./diagnosis";
import type { InstanceRemedy } from "./disruptive-steps";
import { quorumGroupOf } from "./quorum-groups";

/** Sorts by harm, and then puts the instances first that the deployment can best do without. */
export function inTrialOrder(given: DiagnosedCase, treatments: readonly InstanceRemedy[]): readonly InstanceRemedy[] {
  const { declaration, observation, diagnoses } = given;
  const sizes = new Map<string, number>();
  for (const { instance } of diagnoses) sizes.set(instance.group, (sizes.get(instance.group) ?? 0) + 1);
  const withDisk = new Set(
    observation.instances?.filter(({ diskCids }) => diskCids.length > 0).map(({ instance }) => instance.group),
  );
  const weightsOf = ({ diagnosed: { instance }, remedy }: InstanceRemedy): readonly number[] => {
    const quorum = observation.quorums.get(instance.group);
    const isLeader = quorum?.kind === "known" && quorum.leader !== undefined && isSameInstance(quorum.leader, instance);
    const size = sizes.get(instance.group) ?? 0;
    const isMember = quorumGroupOf(declaration, instance) !== undefined;
    return [remedy.harm, isLeader, isMember, size === 1, withDisk.has(instance.group), -size].map(Number);
  };
  return treatments
    .map((treatment) => ({ treatment, weights: weightsOf(treatment) }))
    .sort(
      (a, b) =>
        a.weights.map((weight, index) => weight - (b.weights[index] ?? 0)).find((gap) => gap !== 0) ??
        compareInstances(a.treatment.diagnosed.instance, b.treatment.diagnosed.instance),
    )
    .map(({ treatment }) => treatment);
}

/** Splits the ordered remedies into the batches that may share a cloud check. A trial and a deletion are alone in theirs. */
// guard: bosh-trial-on-one-vm
export function inBatches(
  given: DiagnosedCase,
  treatments: readonly InstanceRemedy[],
): readonly (readonly InstanceRemedy[])[] {
  const { helped } = outcomesOf(given);
  const tried = new Set<string>();
  const batches = new Map<unknown, InstanceRemedy[]>();
  for (const treatment of treatments) {
    const { diagnosed, remedy } = treatment;
    const zone = zoneCauseOf(given.causes, diagnosed)?.where;
    const scope = `${remedy.harm} ${zone}`;
    const isTrial = !tried.has(scope) && (zone !== undefined || !helped.has(remedy.harm));
    tried.add(scope);
    const key = isTrial || isDestructive(remedy.harm) ? treatment : scope;
    if (batches.get(key)?.push(treatment) === undefined) batches.set(key, [treatment]);
  }
  return [...batches.values()];
}

/** Returns why a remedy of this harm level must not go on to the instance. */
export function trialHazards(
  given: DiagnosedCase,
  target: DiagnosedInstance,
  level: number,
): readonly Hazard<BoshBlocker>[] {
  // Creating a VM that the director has already deleted can lose nothing.
  if (!isDisruptiveHarm(level) || target.vmCid === undefined || given.observation.attempts.length === 0) return [];
  const { declaration, causes, diagnoses } = given;
  const where = declaration.deployment;
  const { helped, failed, uncreated } = outcomesOf(given);
  const zone = zoneCauseOf(causes, target);
  const isRelevant = (other: DiagnosedInstance): boolean => other !== target && zoneCauseOf(causes, other) === zone;
  const lost = isDestructive(level) ? uncreated.find(isRelevant) : undefined;
  // guard: bosh-second-deletion
  if (lost !== undefined) {
    const name = instanceName(lost.instance);
    const message = `deleting no further VM, because the VM of ${name} could not be created`;
    const nextStep = advice`fix that, or set it aside with \`bosh -d ${where} ignore ${name}\`; then run ${quorate("up")} again`;
    return [{ refusal: { reason: "trial-failed", where, message, nextStep } }];
  }
  if (helped.has(level) && zone === undefined && !isDestructive(level)) return [];
  const trial = failed.find(
    ({ diagnosed, levels }) =>
      isRelevant(diagnosed) &&
      isAlike(diagnosed, target) &&
      levels.some((own) => own === level || (isDestructive(level) && isDestructive(own))),
  )?.diagnosed;
  // guard: bosh-failed-trial
  if (trial === undefined) return [];
  // The zone's own refusal says why.
  if (zone !== undefined && trial.condition.kind === "agent-unresponsive") return [{}];
  const tried = instanceName(trial.instance);
  const waiting = diagnoses.filter(
    (other) => isAlike(trial, other) && !failed.some(({ diagnosed }) => diagnosed === other),
  );
  const message = `not repeating a repair on other VMs, because it did not help ${tried}: ${describeCondition(trial.condition)}`;
  const nextStep = `find out why, with \`bosh -d ${where} tasks --recent --all\` and the instance's logs`;
  const facts = { tried, vms: waiting.flatMap(({ vmCid }) => vmCid ?? []) };
  return [
    {
      refusal: { reason: "trial-failed", where, message, nextStep },
      risk: { kind: "failed-trial", where, facts, summary: `repair the next VM in the way that did not help ${tried}` },
    },
  ];
}

/** Checks whether the instance that was tried may have the same problem as the other. */
function isAlike(tried: DiagnosedInstance, other: DiagnosedInstance): boolean {
  if (!instanceNeedsRepair(other.condition)) return false;
  if (tried.isSilent === true) return true;
  if (tried.condition.kind !== "process-failing")
    return tried.condition.kind === other.condition.kind || !other.isSilent;
  const names = failingProcesses(other.condition).map(({ name }) => name);
  return tried.condition.processes.some(({ name }) => names.includes(name));
}

const outcomesOf = memoized(findOutcomes);

/** Returns the harm levels that have helped in this run, the instances that were not helped, and those that got no VM. */
function findOutcomes({ observation: { attempts }, diagnoses }: DiagnosedCase) {
  const named = new Set(attempts.flatMap(({ step }) => changedInstances(step)).map(instanceName));
  const tried = diagnoses
    .filter(({ instance }) => named.has(instanceName(instance)))
    .map((diagnosed) => ({
      diagnosed,
      levels: attemptsOn(attempts, diagnosed.instance).map(({ step }) => harmOf(step)),
    }));
  const isBack = ({ vmCid, isSilent, condition }: DiagnosedInstance, level: number): boolean =>
    level === harm.reboot || level === harm.create ? vmCid !== undefined && !isSilent : condition.kind === "running";
  return {
    // An instance that needed a further remedy has shown that the ladder of remedies works.
    helped: new Set(tried.flatMap(({ diagnosed, levels }) => levels.filter((level) => isBack(diagnosed, level)))),
    failed: tried.filter(({ diagnosed }) => instanceNeedsRepair(diagnosed.condition)),
    uncreated: tried
      .map(({ diagnosed }) => diagnosed)
      .filter(({ vmCid, condition }) => vmCid === undefined || condition.kind === "vm-missing"),
  };
}
