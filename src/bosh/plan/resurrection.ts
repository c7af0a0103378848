// Compares the declared resurrection with what the director will do. The switch, the declared configs and leftover pauses are ours to
// correct. Any other config belongs to another operator: if it contradicts the declaration, the plan has a blocker.

import { type Section, valueIn } from "../../nodes/observation";
import type { BoshBlocker } from "../bosh-plan";
import type { InstancePlacement } from "../deployment";
import {
  defaultMeltdownLimits,
  isPauseName,
  leftoverPauses,
  pauseConfigName,
  type ResurrectionConfig,
  type ResurrectionRule,
  type ResurrectionState,
  renderRules,
} from "../resurrection";
import {
  type DisabledDeployment,
  overriddenBlocker,
  repairUnderWay,
  unreadableConfigBlocker,
  unreadDeploymentBlocker,
  unreadScopeBlocker,
  unreadSwitchBlocker,
} from "./resurrection-blockers";
import { groupsAllowedBy, judgeResurrection, mayDisable, possibleNames, watchedGroups } from "./resurrection-verdict";

export type ResurrectionDrift =
  | { readonly kind: "switch"; readonly isOn: boolean; readonly wantedOn: boolean }
  | { readonly kind: "config-missing"; readonly name: string; readonly rules: readonly ResurrectionRule[] }
  | {
      readonly kind: "config-differs";
      readonly name: string;
      /** The id of the version to replace. */
      readonly latestId: string;
      readonly rules: readonly ResurrectionRule[];
    }
  | {
      /** A repair wrote this config to pause the resurrector, but could not remove it later. It is removed before any other change. */
      readonly kind: "pause-left";
      readonly name: string;
    };

export interface ResurrectionDeclaration {
  readonly isOn: boolean;
  /** The deployments for which `isOn` must hold, and whose leftover pauses are removed. Default: all. */
  readonly deployments?: readonly string[];
  /** Their rules are the declared exceptions to `isOn`. */
  readonly configs: readonly { readonly name: string; readonly rules: readonly ResurrectionRule[] }[];
}

export interface ResurrectionObservation extends ResurrectionState {
  /** The instances of each declared deployment. If none is declared, the instances of each deployment that a rule may disable. */
  readonly affected: Section<ReadonlyMap<string, Section<readonly InstancePlacement[]>>>;
}

/** An undeclared config that disables resurrection where it is declared on. */
export interface ResurrectionOverride {
  readonly config: string;
  readonly disables: readonly DisabledDeployment[];
}

export interface ResurrectionPlan {
  /** What `up` corrects: leftover pauses first, then the global switch, then configs by name. */
  readonly drifts: readonly ResurrectionDrift[];
  readonly overrides: readonly ResurrectionOverride[];
  /** Why the declaration would still not be known to hold after the corrections. They hold back no correction. */
  readonly blockers: readonly BoshBlocker[];
}

export function planResurrection(
  declared: ResurrectionDeclaration,
  observed: ResurrectionObservation,
): ResurrectionPlan {
  const isOn = declared.isOn ? observed.isOn : isResurrectionOnFor(declared, observed);
  const drifts: ResurrectionDrift[] = leftoverPauses(observed, declared.deployments).map((name) => ({
    kind: "pause-left",
    name,
  }));
  // Do not set the global switch if it cannot be read. Directors before version 270.8 do not report it, and on those directors,
  // setting it also clears the pauses of single instances.
  if (isOn !== undefined && isOn !== declared.isOn) drifts.push({ kind: "switch", isOn, wantedOn: declared.isOn });
  for (const { name, rules } of declared.configs.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
    const stored = observed.configs.find((config) => config.name === name);
    if (stored === undefined) drifts.push({ kind: "config-missing", name, rules });
    else if (!isValidConfig(stored) || renderRules(stored.rules) !== renderRules(rules))
      drifts.push({ kind: "config-differs", name, latestId: stored.id, rules });
  }
  const others = declared.isOn ? judgeOtherConfigs(declared, observed) : { overrides: [], blockers: [] };
  const unread = isOn === undefined ? [unreadSwitchBlocker(observed.whySwitchUnread)] : [];
  return { drifts, overrides: others.overrides, blockers: [...others.blockers, ...unread] };
}

/** Checks whether the health monitor applies the whole config. */
export function isValidConfig({ skippedRules, unreadable }: ResurrectionConfig): boolean {
  return skippedRules === undefined && unreadable === undefined;
}

/**
 * Returns the switch, or false if undeclared configs disable all listed deployments. Turning the switch off would then only take
 * resurrection from the other deployments. A pause does not count, because it ends with its repair.
 */
export function isResurrectionOnFor(
  declared: Omit<ResurrectionDeclaration, "isOn">,
  observed: ResurrectionObservation,
): boolean | undefined {
  const { deployments = [] } = declared;
  const configs = otherConfigs(declared, observed).filter(({ name }) => !isPauseName(name));
  const isDisabled = (deployment: string): boolean => {
    const placements = valueIn(observed.affected)?.get(deployment);
    const real = placements?.kind === "seen" ? watchedGroups(placements.value) : [];
    // Without the real groups, the rules must disable every possible group.
    const all = real.length > 0 ? real : possibleNames([...configs, ...declared.configs], "instanceGroups");
    const wanted = groupsAllowedBy(declared.configs, deployment, all);
    return wanted.length > 0 && judgeResurrection({ isOn: true, configs }, deployment, wanted).isOff;
  };
  return deployments.length > 0 && deployments.every(isDisabled) ? false : observed.isOn;
}

/** Returns the configs that `up` neither writes nor removes. */
function otherConfigs(
  declared: Omit<ResurrectionDeclaration, "isOn">,
  observed: ResurrectionState,
): readonly ResurrectionConfig[] {
  const own = [...declared.configs.map(({ name }) => name), ...leftoverPauses(observed, declared.deployments)];
  return observed.configs.filter(({ name }) => !own.includes(name));
}

function judgeOtherConfigs(
  declared: ResurrectionDeclaration,
  observed: ResurrectionObservation,
): Omit<ResurrectionPlan, "drifts"> {
  const overrides: ResurrectionOverride[] = [];
  const blockers: BoshBlocker[] = [];
  for (const config of otherConfigs(declared, observed)) {
    const { name, heldBy, unreadable } = config;
    if (unreadable !== undefined) blockers.push(unreadableConfigBlocker(name, unreadable));
    const { disables, unread } = effectOf(config, declared, observed);
    blockers.push(...unread.map((reason) => unreadScopeBlocker(name, reason)));
    if (disables.length === 0) continue;
    overrides.push({ config: name, disables });
    const paused = disables.find(({ deployment }) => name === pauseConfigName(deployment));
    if (heldBy !== undefined && paused !== undefined) blockers.push(repairUnderWay(paused.deployment, heldBy));
    else blockers.push(overriddenBlocker(config, disables));
  }
  // No rule disables a misspelled name, so that name would look protected while the real deployment is not.
  for (const [deployment, placements] of valueIn(observed.affected) ?? [])
    if (placements.kind === "unknown") blockers.push(unreadDeploymentBlocker(deployment, placements.reason));
  return { overrides, blockers };
}

/** Returns what a config disables beyond the declared exceptions, and what could not be read to decide that. */
function effectOf(
  config: ResurrectionConfig,
  declared: ResurrectionDeclaration,
  { affected }: ResurrectionObservation,
): Pick<ResurrectionOverride, "disables"> & { readonly unread: readonly string[] } {
  if (affected.kind === "unknown") {
    const mayMatter = possibleNames([config], "deployments").some((name) => mayDisable([config], name));
    return { disables: [], unread: mayMatter ? [`could not list the deployments: ${affected.reason}`] : [] };
  }
  const disables: DisabledDeployment[] = [];
  for (const [deployment, section] of affected.value) {
    const groups =
      section.kind === "seen"
        ? watchedGroups(section.value)
        : possibleNames([config, ...declared.configs], "instanceGroups");
    const wanted = groupsAllowedBy(declared.configs, deployment, groups);
    const { isOff, disabledBy } = judgeResurrection({ isOn: true, configs: [config] }, deployment, wanted);
    const [disabled] = disabledBy;
    if (disabled === undefined) continue;
    if (isOff) disables.push({ deployment, groups: undefined });
    else if (section.kind === "seen") disables.push({ deployment, groups: disabled.groups });
  }
  return { disables, unread: [] };
}

/**
 * Describes the resurrector's meltdown limit for a deployment: the number of failed VMs at which it stops recreating them. Operators
 * should know this before an outage. Source: cloudfoundry/bosh hm lib/bosh/monitor/plugins/resurrector_helper.rb.
 */
export function explainMeltdown(deployment: string, vms: number): string {
  const { minimumDownJobs, percentThreshold, timeThresholdSecs } = defaultMeltdownLimits;
  // Both limits are inclusive in BOSH's source code, although its documentation says "greater".
  const vmsDown = Math.max(minimumDownJobs, Math.ceil(vms * percentThreshold - 1e-9));
  return vmsDown > vms
    ? `Resurrector meltdown limit for '${deployment}': ${vmsDown} VMs. The deployment has only ${vms}, so it cannot reach the limit: the resurrector would recreate any failed VM, without checking quorum.`
    : `Resurrector meltdown limit for '${deployment}': ${vmsDown} of ${vms} VMs. If that many go down within ${timeThresholdSecs / 60} minutes, the resurrector stops recreating them, and they must be recovered with a cloud check (\`bosh cck\`).`;
}
