// Repairs for the problems that a cloud check finds: an unresponsive agent, a missing VM, or a disk that is not mounted correctly.

import type { InstanceCondition } from "../condition";
import { canChangeOneInstance } from "../director-version";
import {
  chooseResolution,
  createMissing,
  reattachDisk,
  reattachDiskAndReboot,
  rebootFirst,
  recreateFirst,
} from "../resolution";
import { type BoshStep, harmOf } from "../step";
import { harm } from "../steps/step-kind";
import { describeCondition } from "./diagnosis";
import {
  blocked,
  exhausted,
  type InstanceCase,
  listingOf,
  type Remedy,
  remedyOf,
  resolve,
  waitForInstance,
} from "./remedy-parts";

/** Reboots a VM whose agent is unresponsive. If that does not help, recreates it. */
export function repairAgent(given: InstanceCase): Remedy {
  const { name } = given;
  const tried = cloudCheckAttempts(given);
  if (tried.length === 0)
    return remedyOf([resolve(given, rebootFirst, `${name} is unresponsive and will be rebooted`)]);
  if (tried.length > 1) return exhausted(given, tried);
  return remedyOf([resolve(given, recreateFirst, `a reboot did not recover ${name}, so it will be recreated`)]);
}

function cloudCheckAttempts({ tried }: InstanceCase): InstanceCase["tried"] {
  return tried.filter(({ step }) => step.kind === "resolveProblems");
}

/** Creates a missing VM with a single-instance request if possible. Falls back to a cloud check. */
export function createVm(given: InstanceCase, isForgotten: boolean): Remedy {
  const { name, observation } = given;
  const tried = given.tried.filter(({ step }) => step.kind === "resolveProblems" || step.kind === "createVm");
  const isChecked = tried.some(({ step }) => step.kind === "resolveProblems" && harmOf(step) === harm.create);
  if (tried.length > 1 || isChecked) return exhausted(given, tried);
  // `createSteps` creates the VM with `bosh start`. Without a listing, the instance may be stopped on purpose, as a cloud check leaves it.
  const shouldRun = listingOf(given)?.desiredState === "started" || observation.unfinished?.has(name) === true;
  const mayStart = isForgotten && shouldRun && tried.length === 0;
  const reason = isForgotten ? `${name} has no VM` : `the VM of ${name} is missing from the IaaS`;
  return remedyOf(mayStart ? createSteps(given, reason) : [resolve(given, createMissing, reason)]);
}

/** Returns the steps that create a VM for an instance for which the director has no VM on record. */
export function createSteps(given: InstanceCase, reason: string): readonly BoshStep[] {
  const { declaration, observation, instance } = given;
  if (!canChangeOneInstance(observation.version)) return [resolve(given, createMissing, reason)];
  return [{ kind: "createVm", deployment: declaration.deployment, instance, reason }, waitForInstance(given, reason)];
}

/** Reattaches a persistent disk. Never chooses a resolution that discards it. */
export function repairDisk(
  given: InstanceCase,
  condition: Extract<InstanceCondition, { kind: "disk-problem" }>,
): Remedy {
  const { name } = given;
  const tried = given.tried.filter(
    ({ step }) =>
      "targets" in step &&
      step.targets.some(({ preferences }) => [reattachDisk, reattachDiskAndReboot].includes(preferences)),
  );
  const isFirst = tried.length === 0;
  const preferences = isFirst ? reattachDisk : reattachDiskAndReboot;
  const canReattach = condition.problems.every((problem) => chooseResolution(problem, preferences) !== undefined);
  // guard: bosh-disk-without-safe-resolution
  if (!canReattach || tried.length >= 2)
    return blocked(
      given,
      "disk-needs-a-decision",
      isFirst
        ? `cannot repair ${name}: ${describeCondition(condition)}`
        : `reattaching the disk of ${name} did not help: ${tried.at(-1)?.message ?? describeCondition(condition)}`,
      "inspect the disk in the IaaS, then run `bosh cck` and choose a resolution manually; any resolution other than reattaching the disk can lose data",
    );
  const reason = isFirst
    ? `the disk of ${name} is not mounted correctly`
    : `the disk of ${name} is still not mounted correctly, so it will be reattached with a reboot`;
  return remedyOf([resolve(given, preferences, reason)]);
}
