// Repairs for the problems that a cloud check finds: an unresponsive agent, a missing VM, or a disk that is not mounted correctly.

import { advice, quorate } from "../../core/advice";
import type { InstanceCondition } from "../condition";
import { canChangeOneInstance } from "../director-version";
import { chooseResolution, reattachDisk, reattachDiskAndReboot, rebootFirst, recreateFirst } from "../resolution";
import type { BoshStep } from "../step";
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

/** Reboots a VM whose agent is unresponsive. If that does not help, recreates it, unless its entire zone is down. */
export function repairAgent(given: InstanceCase): Remedy {
  const { name, zone } = given;
  const tried = cloudCheckAttempts(given);
  if (tried.length === 0)
    return remedyOf([resolve(given, rebootFirst, `${name} is unresponsive and will be rebooted`)]);
  const neighbours = given
    .others()
    .filter((other) => other.zone === zone && zone !== undefined && other.vmCid !== undefined);
  const isZoneSilent = neighbours.length > 0 && neighbours.every(({ condition }) => isSilent(condition));
  if (isZoneSilent) {
    // Recreating would delete the VMs on hosts that are down, and then find no host for the new VMs.
    return blocked(
      given,
      "zone-down",
      `not recreating ${name}: a reboot did not recover it and every VM in zone ${zone ?? ""} is unresponsive, so the zone's hosts are probably down`,
      advice`bring the zone's hosts back online, then run ${quorate("up")} again`,
    );
  }
  if (tried.length > 1) return exhausted(given, tried);
  return remedyOf([resolve(given, recreateFirst, `a reboot did not recover ${name}, so it will be recreated`)]);
}

function cloudCheckAttempts({ tried }: InstanceCase): InstanceCase["tried"] {
  return tried.filter(({ step }) => step.kind === "resolveProblems");
}

function isSilent({ kind }: InstanceCondition): boolean {
  return kind === "agent-unresponsive" || kind === "vm-missing" || kind === "not-observed";
}

/** Creates a missing VM with a single-instance request if possible. Falls back to a cloud check. */
export function createVm(given: InstanceCase, isForgotten: boolean): Remedy {
  const { name, observation } = given;
  const tried = given.tried.filter(({ step }) => step.kind === "resolveProblems" || step.kind === "createVm");
  if (tried.length > 1) return exhausted(given, tried);
  // `createSteps` creates the VM with `bosh start`, which would also start an instance that is stopped on purpose.
  // A cloud check keeps such an instance stopped.
  const shouldRun = listingOf(given)?.desiredState === "started" || observation.unfinished?.has(name) === true;
  const mayStart = isForgotten && shouldRun && tried.length === 0;
  const reason = isForgotten ? `${name} has no VM` : `the VM of ${name} is missing from the IaaS`;
  const steps = mayStart ? createSteps(given, reason) : [resolve(given, recreateFirst, reason)];
  // Use `harm.create` even if the cloud check's resolution is `recreate_vm`. The VM is already gone, so nothing can be lost.
  return remedyOf(steps, harm.create);
}

/** Returns the steps that create a VM for an instance for which the director has no VM on record. */
export function createSteps(given: InstanceCase, reason: string): readonly BoshStep[] {
  const { declaration, observation, instance } = given;
  if (!canChangeOneInstance(observation.version)) return [resolve(given, recreateFirst, reason)];
  return [{ kind: "createVm", deployment: declaration.deployment, instance, reason }, waitForInstance(given, reason)];
}

/** Reattaches a persistent disk. Never chooses a resolution that discards it. */
export function repairDisk(
  given: InstanceCase,
  condition: Extract<InstanceCondition, { kind: "disk-problem" }>,
): Remedy {
  const { name } = given;
  const tried = cloudCheckAttempts(given);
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
