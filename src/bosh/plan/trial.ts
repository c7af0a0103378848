// Tries a disruptive remedy on one VM, the least important, and goes on with the others only if it has helped. Only the first step of a
// plan runs, so the order puts the trial first, and the hazards of the next plan end the run after a failed one.

import { advice, quorate } from "../../core/advice";
import type { Consents } from "../../core/consent";
import type { Risk } from "../../core/consent/risk";
import type { Hazard } from "../../core/gate";
import { memoized } from "../../core/memoized";
import { quoteWord } from "../../core/quote";
import { attemptsOn, isRejectedReboot } from "../attempt";
import type { BoshBlocker, DiagnosedCase } from "../bosh-plan";
import { type DiagnosedInstance, failingProcesses, instanceNeedsRepair } from "../condition";
import { compareInstances, instanceName, isSameInstance } from "../deployment";
import { changedInstances, harmOf } from "../step";
import { harm, isDestructive, isDisruptiveHarm } from "../steps/step-kind";
import { causeBlocker, zoneCauseOf } from "./causes";
import { describeCondition } from "./diagnosis";
import { quorumGroupOf } from "./quorum-groups";
import type { InstanceRemedy } from "./remedy-parts";

/** Sorts by harm, and then puts the instances first that the deployment can best do without. An accepted failed trial comes last. */
export function inTrialOrder(
  { declaration, observation, diagnoses }: DiagnosedCase,
  treatments: readonly InstanceRemedy[],
  consents: Consents,
): readonly InstanceRemedy[] {
  const sizes = new Map<string, number>();
  for (const { instance } of diagnoses) sizes.set(instance.group, (sizes.get(instance.group) ?? 0) + 1);
  const withDisk = new Set(
    observation.instances?.filter(({ diskCids }) => diskCids.length > 0).map(({ instance }) => instance.group),
  );
  const weightsOf = ({ diagnosed, remedy }: InstanceRemedy): readonly number[] => {
    const { instance } = diagnosed;
    const quorum = observation.quorums.get(instance.group);
    const isLeader = quorum?.kind === "known" && quorum.leader !== undefined && isSameInstance(quorum.leader, instance);
    const size = sizes.get(instance.group) ?? 0;
    const isMember = quorumGroupOf(declaration, instance) !== undefined;
    const hasFailed =
      declaration.accept !== undefined && !isWithoutVm(diagnosed) && consents.accepts(failedTrial(diagnosed));
    return [hasFailed, remedy.harm, isLeader, isMember, size === 1, withDisk.has(instance.group), -size].map(Number);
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
export function inBatches(
  given: DiagnosedCase,
  treatments: readonly InstanceRemedy[],
): readonly (readonly InstanceRemedy[])[] {
  const tried = new Set<string>();
  const batches = new Map<unknown, InstanceRemedy[]>();
  for (const treatment of treatments) {
    const { diagnosed, remedy } = treatment;
    const scope = `${remedy.harm} ${zoneCauseOf(given.causes, diagnosed)?.where}`;
    let key: unknown = scope;
    // guard: bosh-trial-on-one-vm
    if (isDestructive(remedy.harm) || !(tried.has(scope) || isProven(given, diagnosed, remedy.harm))) key = treatment;
    tried.add(scope);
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
  if (!isDisruptiveHarm(level) || target.vmCid === undefined) return [];
  const where = given.declaration.deployment;
  const zone = zoneCauseOf(given.causes, target);
  const others = triedInstances(given).filter(
    ({ diagnosed }) => diagnosed !== target && zoneCauseOf(given.causes, diagnosed) === zone,
  );
  const lost = others.find(({ diagnosed }) => isWithoutVm(diagnosed))?.diagnosed;
  // guard: bosh-second-deletion
  if (lost !== undefined && isDestructive(level)) {
    const message = `deleting no further VM, because the VM of ${instanceName(lost.instance)} could not be created`;
    const nextStep = advice`fix the error in \`bosh -d ${quoteWord(where)} tasks --recent --all\`, then run ${quorate("up")} again`;
    return [{ refusal: { reason: "trial-failed", where, message, nextStep } }];
  }
  // A new VM is known to bring lost files back.
  const hasOwnCause = failingProcesses(target.condition).some(({ obstacle }) => obstacle !== undefined);
  if (hasOwnCause || (!isDestructive(level) && isProven(given, target, level))) return [];
  const failed = others.filter(
    ({ diagnosed, levels }) =>
      !isHelped(diagnosed) && levels.some((own) => own === level || (isDestructive(level) && isDestructive(own))),
  );
  const [first] = failed;
  // The hosts have taken the first reboot, so that VM may be damaged. A VM that is off has nothing to lose by a second trial.
  const isOff = given.observation.probes?.get(instanceName(target.instance)) === false;
  if (level === harm.reboot && isOff && failed.length === 1 && first?.isRejected === false) return [];
  if (zone !== undefined && failed.some(({ isRejected }) => isRejected)) return [{ refusal: causeBlocker(zone) }];
  return failedTrialHazards(where, failed);
}

// guard: bosh-failed-trial
function failedTrialHazards(where: string, failed: readonly Tried[]): readonly Hazard<BoshBlocker>[] {
  return failed.map(({ diagnosed }) => ({
    refusal: {
      reason: "trial-failed",
      where,
      message: `not repeating a repair on other VMs, because it did not help ${instanceName(diagnosed.instance)}: ${describeCondition(diagnosed.condition)}`,
      nextStep: `find out why, with \`bosh -d ${quoteWord(where)} tasks --recent --all\` and the instance's logs`,
    },
    risk: failedTrial(diagnosed),
  }));
}

function failedTrial({ instance, vmCid }: DiagnosedInstance): Risk {
  const where = instanceName(instance);
  return {
    kind: "failed-trial",
    where,
    facts: { vmCid },
    summary: `try the repair that did not help ${where} on the next VM`,
  };
}

/**
 * Checks whether a remedy has helped another instance. An agent that is back without its jobs is enough only for a target that is off:
 * those jobs may need the VMs that are still off, but the reboot may also have ended them.
 */
function isProven(given: DiagnosedCase, target: DiagnosedInstance, level: number): boolean {
  if (zoneCauseOf(given.causes, target) !== undefined) return false;
  const back = triedInstances(given).filter(
    ({ diagnosed: { vmCid, isSilent }, levels }) => levels.includes(level) && vmCid !== undefined && !isSilent,
  );
  if (back.some(({ diagnosed }) => isHelped(diagnosed))) return true;
  const answers = given.observation.probes?.get(instanceName(target.instance));
  const isOff =
    target.condition.kind === "vm-missing" || (answers === undefined ? zonesOff(given).has(target.zone) : !answers);
  return back.length > 0 && isOff;
}

function isWithoutVm({ condition, vmCid }: DiagnosedInstance): boolean {
  return condition.kind === "vm-missing" || (vmCid === undefined && instanceNeedsRepair(condition));
}

function isHelped({ condition, isSilent }: DiagnosedInstance): boolean {
  return !isSilent && !instanceNeedsRepair(condition) && condition.kind !== "starting";
}

/** Returns the zones in which no agent responded before this run, and whose probed VMs are all off. A large zone is only sampled. */
const zonesOff = memoized((given: DiagnosedCase): ReadonlySet<string | undefined> => {
  const rebooted = triedInstances(given).filter(({ levels }) => levels.includes(harm.reboot));
  const responding = given.diagnoses.filter(
    (own) => own.vmCid !== undefined && !own.isSilent && !rebooted.some(({ diagnosed }) => diagnosed === own),
  );
  const isOff = (zone: string | undefined): boolean => {
    const answers = given.diagnoses
      .filter((own) => own.zone === zone)
      .map(({ instance }) => given.observation.probes?.get(instanceName(instance)));
    return answers.includes(false) && !answers.includes(true) && !responding.some((own) => own.zone === zone);
  };
  return new Set(rebooted.map(({ diagnosed }) => diagnosed.zone).filter(isOff));
});

interface Tried {
  readonly diagnosed: DiagnosedInstance;
  /** The harm levels of the steps that were carried out. */
  readonly levels: readonly number[];
  readonly isRejected: boolean;
}

const triedInstances = memoized(({ observation: { attempts }, diagnoses }: DiagnosedCase): readonly Tried[] => {
  const named = new Set(attempts.flatMap(({ step }) => changedInstances(step)).map(instanceName));
  return diagnoses
    .filter(({ instance }) => named.has(instanceName(instance)))
    .map((diagnosed) => {
      const own = attemptsOn(attempts, diagnosed.instance);
      return { diagnosed, levels: own.map(({ step }) => harmOf(step)), isRejected: own.some(isRejectedReboot) };
    });
});
