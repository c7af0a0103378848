// Decides whether the director will recreate the lost VMs of a deployment. Everything that judges resurrection asks here.
// Source: cloudfoundry/bosh hm lib/bosh/monitor/resurrection_manager.rb; director api/controllers/deployments_controller.rb.

import type { InstancePlacement } from "../deployment";
import type {
  FilterNames,
  ResurrectionConfig,
  ResurrectionFilter,
  ResurrectionRule,
  ResurrectionVerdict,
} from "../resurrection";

type NamedRules = Pick<ResurrectionConfig, "name" | "rules" | "unreadable">;

/** A group is resurrected if the switch is on and no matching rule is disabled. An enabled rule overrides nothing. */
export function judgeResurrection(
  { isOn, configs }: { readonly isOn: boolean | undefined; readonly configs: readonly NamedRules[] },
  deployment: string,
  groups: readonly string[],
): ResurrectionVerdict {
  const disabledBy = configs
    .map(({ name, rules }) => ({
      config: name,
      groups: groups.filter((group) => rules.some((rule) => disables(rule, deployment, group))).sort(),
    }))
    .filter((disabled) => disabled.groups.length > 0);
  const unreadable = configs.flatMap(({ name, unreadable: reason }) =>
    reason === undefined ? [] : [{ config: name, reason }],
  );
  const areAllDisabled = groups.every((group) => disabledBy.some((disabled) => disabled.groups.includes(group)));
  // One config that the monitor cannot load keeps it from loading the others.
  const isOff = isOn === false || (areAllDisabled && unreadable.length === 0);
  return { isOff, isSwitchOn: isOn, disabledBy, unreadable };
}

/** Returns the groups that no config disables. */
export function groupsAllowedBy(
  configs: readonly NamedRules[],
  deployment: string,
  groups: readonly string[],
): readonly string[] {
  const { disabledBy } = judgeResurrection({ isOn: true, configs }, deployment, groups);
  return groups.filter((group) => !disabledBy.some((disabled) => disabled.groups.includes(group)));
}

/** Returns the sorted groups that the resurrector watches. An errand expects no VM. */
export function watchedGroups(placements: readonly InstancePlacement[]): readonly string[] {
  return [...new Set(placements.filter(({ expectsVm }) => expectsVm).map(({ instance }) => instance.group))].sort();
}

/** Stands for every name that no rule mentions. No deployment or group has a line break in its name. */
const otherName = "\n";

/** Returns one name for each case that the rules tell apart, to judge them when the real names are not known. */
export function possibleNames(configs: readonly NamedRules[], key: keyof ResurrectionFilter): readonly string[] {
  const filters = configs.flatMap(({ rules }) => rules).flatMap(({ include, exclude }) => [include, exclude]);
  return [...new Set(filters.flatMap((filter) => filter?.[key] ?? [])), otherName];
}

/** Checks whether a rule could disable some group of the deployment, whichever groups it has. */
export function mayDisable(configs: readonly NamedRules[], deployment: string): boolean {
  const groups = possibleNames(configs, "instanceGroups");
  return groupsAllowedBy(configs, deployment, groups).length < groups.length;
}

function disables(
  { enabled, include = {}, exclude = {} }: ResurrectionRule,
  deployment: string,
  group: string,
): boolean {
  const matches = ({ deployments, instanceGroups }: ResurrectionFilter): boolean =>
    (!isSet(deployments) || deployments.includes(deployment)) &&
    (!isSet(instanceGroups) || instanceGroups.includes(group));
  const hasExclusion = isSet(exclude.deployments) || isSet(exclude.instanceGroups);
  return !enabled && matches(include) && !(hasExclusion && matches(exclude));
}

/** An empty list is the same as no list. */
function isSet(names: FilterNames | undefined): names is FilterNames {
  return names !== undefined && names.length > 0;
}
