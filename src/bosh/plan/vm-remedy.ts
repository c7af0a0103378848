// Remedies for what cloud check can see: a silent agent, a missing VM, a disk out of place.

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

/** A silent agent: rebooted first, recreated when that did not help and the zone is not dark. */
export function mendAgent(given: InstanceCase): Remedy {
  const { name, zone } = given;
  const tried = answered(given);
  if (tried.length === 0) return remedyOf([resolve(given, rebootFirst, `${name} does not answer: it is rebooted`)]);
  const neighbours = given
    .others()
    .filter((other) => other.zone === zone && zone !== undefined && other.vmCid !== undefined);
  const isZoneSilent = neighbours.length > 0 && neighbours.every(({ condition }) => isSilent(condition));
  if (isZoneSilent) {
    // Recreating would delete VMs of hosts that are down and find no host for new ones.
    return blocked(
      given,
      "zone-down",
      `${name} is not recreated: a reboot did not bring it back and every VM of zone ${zone ?? ""} is silent, so its hosts look down`,
      "bring the zone's hosts back, then run up again",
    );
  }
  if (tried.length > 1) return exhausted(given, tried);
  return remedyOf([resolve(given, recreateFirst, `a reboot did not bring ${name} back: it is recreated`)]);
}

function answered({ tried }: InstanceCase): InstanceCase["tried"] {
  return tried.filter(({ step }) => step.kind === "resolveProblems");
}

function isSilent({ kind }: InstanceCondition): boolean {
  return kind === "agent-unresponsive" || kind === "vm-missing" || kind === "not-observed";
}

/** A missing VM: created by a request for this instance alone if there is one, else or after that by a cloud check. */
export function createVm(given: InstanceCase, isForgotten: boolean): Remedy {
  const { name, observation } = given;
  const tried = given.tried.filter(({ step }) => step.kind === "resolveProblems" || step.kind === "createVm");
  if (tried.length > 1) return exhausted(given, tried);
  // A start would also start an instance that is stopped on purpose. A cloud check keeps it stopped.
  const shouldRun = listingOf(given)?.desiredState === "started" || observation.unfinished?.has(name) === true;
  const mayStart = isForgotten && shouldRun && tried.length === 0;
  const reason = isForgotten ? `${name} has no VM` : `the VM of ${name} is gone from the IaaS`;
  const steps = mayStart ? createSteps(given, reason) : [resolve(given, recreateFirst, reason)];
  // The same answer as for a silent VM does less here, where none is left to lose.
  return remedyOf(steps, harm.create);
}

/** Creates the VM of an instance that the director has none for. */
export function createSteps(given: InstanceCase, reason: string): readonly BoshStep[] {
  const { declaration, observation, instance } = given;
  if (!canChangeOneInstance(observation.version)) return [resolve(given, recreateFirst, reason)];
  return [{ kind: "createVm", deployment: declaration.deployment, instance, reason }, waitForInstance(given, reason)];
}

/** A disk: put back where it belongs, never given up. */
export function mendDisk(given: InstanceCase, condition: Extract<InstanceCondition, { kind: "disk-problem" }>): Remedy {
  const { name } = given;
  const tried = answered(given);
  const isFirst = tried.length === 0;
  const preferences = isFirst ? reattachDisk : reattachDiskAndReboot;
  const isMendable = condition.problems.every((problem) => chooseResolution(problem, preferences) !== undefined);
  if (isMendable && tried.length < 2) {
    const reason = isFirst
      ? `the disk of ${name} is not mounted where it belongs`
      : `the disk of ${name} is still not mounted where it belongs: it is reattached with a reboot`;
    return remedyOf([resolve(given, preferences, reason)]);
  }
  const said = tried.at(-1)?.message;
  return blocked(
    given,
    "disk-needs-a-decision",
    isFirst
      ? `${name} is not touched: ${describeCondition(condition)}`
      : `the disk of ${name} was reattached in vain: ${said ?? describeCondition(condition)}`,
    "no answer to this is without loss: look at the disk in the IaaS, then answer `bosh cck` by hand",
  );
}
