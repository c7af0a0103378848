// Supports the parameter names that Cloud Foundry drills had in Quorate's first release. Scripts and scenario files still use these names.

import { inputError } from "../../../core/errors";
import type { TranslatedParameters } from "../kinds";

/** Old parameters that the model still honors. They are absent unless the user sets them. */
export interface OldFoundationParameters {
  /** The longest wait for an agent after a reboot, in seconds. */
  readonly agentWait?: number;
  /** The number and the percentage of lost VMs at which the resurrector stops. */
  readonly meltdownVms?: number;
  readonly meltdownPercent?: number;
  /** The seconds that VMs take to boot once their host has power again. If absent, the VMs stay off. */
  readonly vmBoot?: number;
}

const honoured = ["agentWait", "meltdownVms", "meltdownPercent"];
const translated = ["vmRecreate", "routePrune", "vmsStartWithHost", "vmBoot"];
/** These parameters described behavior that is no longer modeled. */
const withoutEffect = ["presenceRenewal", "evacuation", "repStart", "mailInterval", "blobstoreCopyAge"];
const oldNames = [...honoured, ...translated, ...withoutEffect];

// The first release's defaults.
const routeLifeSeconds = 120;
const vmBootSeconds = 60;

/** Translates old parameter names to the current ones. @throws RecoveryError "input" for an invalid value. */
export function translateOldParameters(given: Readonly<Record<string, number>>): TranslatedParameters {
  const entries = Object.entries(given);
  const problems = entries.filter(([name]) => oldNames.includes(name)).flatMap(([name, value]) => check(name, value));
  if (problems.length > 0) throw inputError("invalid parameters", { problems });
  const current = Object.fromEntries(entries.filter(([name]) => !oldNames.includes(name)));
  const extra = Object.fromEntries(entries.filter(([name]) => honoured.includes(name)));
  const { vmRecreate, routePrune, vmsStartWithHost = 0, vmBoot = vmBootSeconds } = given;
  if (vmRecreate !== undefined) current.vmCreate = vmRecreate;
  // `staleRoute` includes the pruning interval.
  if (routePrune !== undefined) current.staleRoute = (given.staleRoute ?? routeLifeSeconds) + routePrune;
  if (vmsStartWithHost !== 0) extra.vmBoot = vmBoot;
  // The first release allowed 0 (empty cells). The parameter table accepts only values above 0, so pass 0 to the model directly.
  if (given.cellsAllocated === 0) {
    delete current.cellsAllocated;
    extra.cellsAllocated = 0;
  }
  const notes = withoutEffect
    .filter((name) => given[name] !== undefined)
    .map((name) => `The parameter ${name} has no effect: this version does not model it.`);
  return { current, extra, notes };
}

function check(name: string, value: number): readonly string[] {
  const allowsZero = name === "vmsStartWithHost";
  if (!Number.isFinite(value) || value < 0 || (value === 0 && !allowsZero))
    return [`${name}: must be a number above 0${allowsZero ? ", or 0" : ""}, not ${value}`];
  return name === "meltdownPercent" && value > 100 ? [`${name}: must be at most 100, not ${value}`] : [];
}
