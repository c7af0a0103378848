// Resurrection rules: what they mean for one instance group, and how declared rules differ from stored ones.
// Source: cloudfoundry/bosh hm lib/bosh/monitor/resurrection_manager.rb.
import {
  defaultMeltdownLimits,
  leftPauses,
  type ResurrectionConfig,
  type ResurrectionFilter,
  type ResurrectionRule,
  type ResurrectionState,
  renderRules,
} from "../resurrection";

export type ResurrectionDrift =
  | { readonly kind: "switch"; readonly isOn: boolean; readonly wantedOn: boolean }
  | { readonly kind: "config-missing"; readonly name: string; readonly rules: readonly ResurrectionRule[] }
  | {
      readonly kind: "config-differs";
      readonly name: string;
      /** Id to be replaced. */
      readonly latestId: string;
      readonly rules: readonly ResurrectionRule[];
    }
  | {
      /** A pause that a repair of ours set and could not take back: undone before anything else. */
      readonly kind: "pause-left";
      readonly name: string;
    };

/** What is declared about the resurrector. Configs of other names are left alone. */
export interface ResurrectionDeclaration {
  readonly isOn: boolean;
  /** The deployments whose left-over pauses are removed. Default: all. */
  readonly deployments?: readonly string[];
  readonly configs: readonly { readonly name: string; readonly rules: readonly ResurrectionRule[] }[];
}

/** May the resurrector act on this group? Rules that match are ANDed; without one it may. The global switch is apart. */
export function isGroupResurrected(
  configs: readonly Pick<ResurrectionConfig, "rules">[],
  deployment: string,
  group: string,
): boolean {
  return configs
    .flatMap(({ rules }) => rules)
    .filter((rule) => doesRuleApply(rule, deployment, group))
    .every(({ enabled }) => enabled);
}

function doesRuleApply(rule: ResurrectionRule, deployment: string, group: string): boolean {
  const isIncluded = rule.include === undefined || doesFilterMatch(rule.include, deployment, group);
  const hasExclusion = rule.exclude?.deployments !== undefined || rule.exclude?.instanceGroups !== undefined;
  const isExcluded = hasExclusion && rule.exclude !== undefined && doesFilterMatch(rule.exclude, deployment, group);
  return isIncluded && !isExcluded;
}

function doesFilterMatch(filter: ResurrectionFilter, deployment: string, group: string): boolean {
  return (
    (filter.deployments === undefined || filter.deployments.includes(deployment)) &&
    (filter.instanceGroups === undefined || filter.instanceGroups.includes(group))
  );
}

/** The differences, pauses left behind first, then the switch, then configs by name. */
export function diffResurrection(
  declared: ResurrectionDeclaration,
  observed: ResurrectionState,
): readonly ResurrectionDrift[] {
  const drifts: ResurrectionDrift[] = leftPauses(observed, declared.deployments).map((name) => ({
    kind: "pause-left",
    name,
  }));
  // A switch that cannot be read is not set: before 270.8 that would also undo the pauses of single instances.
  if (observed.isOn !== undefined && declared.isOn !== observed.isOn)
    drifts.push({ kind: "switch", isOn: observed.isOn, wantedOn: declared.isOn });
  for (const { name, rules } of [...declared.configs].sort((a, b) => (a.name < b.name ? -1 : 1))) {
    const stored = observed.configs.find((config) => config.name === name);
    if (stored === undefined) drifts.push({ kind: "config-missing", name, rules });
    else if (renderRules(stored.rules) !== renderRules(rules)) {
      drifts.push({ kind: "config-differs", name, latestId: stored.id, rules });
    }
  }
  return drifts;
}

/** Checks whether the resurrector may act on this group now. A switch that cannot be read counts as on. */
export function isResurrectionActive(observed: ResurrectionState, deployment: string, group: string): boolean {
  return observed.isOn !== false && isGroupResurrected(observed.configs, deployment, group);
}

/**
 * From how many VMs down at the same time on the resurrector stops helping this deployment, in one or two sentences: somebody has to
 * know that before the night. Source: cloudfoundry/bosh hm lib/bosh/monitor/plugins/resurrector_helper.rb.
 */
export function explainMeltdown(deployment: string, vms: number): string {
  const { minimumDownJobs, percentThreshold, timeThresholdSecs } = defaultMeltdownLimits;
  // Both limits are inclusive in the code, although the documentation says "greater".
  const vmsDown = Math.max(minimumDownJobs, Math.ceil(vms * percentThreshold - 1e-9));
  return vmsDown > vms
    ? `The resurrector never stands down for '${deployment}': it has ${vms} VMs, and the brake needs ${vmsDown} down. It recreates them all by itself, quorum or not.`
    : `The resurrector stands down for '${deployment}' once ${vmsDown} of its ${vms} VMs were down within ${timeThresholdSecs / 60} minutes; from then on they are recovered by hand (cck) only.`;
}
