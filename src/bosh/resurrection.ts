// The resurrector's settings: one global switch, and named rule files ("resurrection configs") that the director stores as YAML.
// Also defines the "pause": a config that disables the resurrector for one deployment. A repair writes it before its disruptive steps.
// The pause names its holder, which is the quorate run that wrote it.

import { stringify as stringifyYaml } from "yaml";
import { z } from "zod";
import { quoteWord } from "../core/quote";
import type { PauseHolder } from "./director-access";

const names = z
  .array(z.string().min(1, "must not be empty"))
  .min(1, "must list at least one name, or be omitted")
  .readonly();
const filterSchema = z
  .strictObject({
    deployments: names.optional().describe("Deployments to match. Default: all."),
    instanceGroups: names.optional().describe("Instance groups to match. Default: all."),
  })
  .refine(
    (filter) => (filter.deployments ?? filter.instanceGroups) !== undefined,
    "must contain deployments, instanceGroups or both",
  )
  .meta({
    id: "ResurrectionFilter",
    description: "Selects the instances for a rule. If both lists are given, both must match.",
  });

export const resurrectionRuleSchema = z
  .strictObject({
    enabled: z.boolean().describe("Whether the resurrector may recreate the matching instances."),
    include: filterSchema.optional().describe("Instances that the rule applies to. Default: all."),
    exclude: filterSchema.optional().describe("Instances that the rule does not apply to. Default: none."),
  })
  .meta({
    id: "ResurrectionRule",
    description:
      "A resurrection rule. If several rules match an instance, it is resurrected only if all of them are enabled.",
  });

/** A stored config may have one string in place of a list. The health monitor then matches every name that the string contains. */
export type FilterNames = readonly string[] | string;

export interface ResurrectionFilter {
  readonly deployments?: FilterNames | undefined;
  readonly instanceGroups?: FilterNames | undefined;
}

export interface ResurrectionRule {
  readonly enabled: boolean;
  readonly include?: ResurrectionFilter | undefined;
  readonly exclude?: ResurrectionFilter | undefined;
}

export interface ResurrectionConfig {
  readonly name: string;
  /** The director's id of this version, a decimal string. */
  readonly id: string;
  /** The rules that the health monitor applies. */
  readonly rules: readonly ResurrectionRule[];
  /** The number of invalid rules. The health monitor skips them. */
  readonly skippedRules?: number;
  /** Why the effect of this config is unknown. It then has no rules. */
  readonly unreadable?: string;
  /** The run that wrote this config. Only set if the config is a pause and that run may still be running. */
  readonly heldBy?: PauseHolder;
}

/** The settings that decide whether the resurrector acts. */
export interface ResurrectionState {
  /** The global switch (`bosh update-resurrection`); undefined if the director does not report it. */
  readonly isOn: boolean | undefined;
  /** Why `isOn` is undefined. */
  readonly whySwitchUnread?: string;
  /** Sorted by name. */
  readonly configs: readonly ResurrectionConfig[];
}

/** Whether the director recreates the lost VMs of some instance groups, and which settings decide it. */
export interface ResurrectionVerdict {
  /** True if it is certain that none of the groups is resurrected. */
  readonly isOff: boolean;
  /** The global switch; undefined if the director does not report it. */
  readonly isSwitchOn: boolean | undefined;
  /** The configs that disable resurrection, each with its sorted groups. */
  readonly disabledBy: readonly { readonly config: string; readonly groups: readonly string[] }[];
  /** The configs whose effect is unknown. */
  readonly unreadable: readonly { readonly config: string; readonly reason: string }[];
}

/**
 * The health monitor's default limits for a meltdown. In a meltdown, so many VMs are down that the resurrector stops recreating them.
 * Source: cloudfoundry/bosh jobs/health_monitor/spec, hm.resurrector.
 */
export const defaultMeltdownLimits = {
  /** A meltdown needs at least this many VMs down... */
  minimumDownJobs: 5,
  /** ...and at least this fraction of the deployment (0 to 1)... */
  percentThreshold: 0.2,
  /** ...with all alerts raised within this many seconds. */
  timeThresholdSecs: 600,
};

const pausePrefix = "quorate-pause-";

/** Name of the config that pauses resurrection for one deployment while it is repaired. */
export function pauseConfigName(deployment: string): string {
  return `${pausePrefix}${deployment}`;
}

export function isPauseName(name: string): boolean {
  return name.startsWith(pausePrefix);
}

export function pauseRules(deployment: string): readonly ResurrectionRule[] {
  return [{ enabled: false, include: { deployments: [deployment], instanceGroups: undefined }, exclude: undefined }];
}

/**
 * Returns the sorted names of the pauses whose holder is no longer running. If `deployments` is not empty, only the pauses of those
 * deployments are returned.
 */
export function leftoverPauses(
  observed: Pick<ResurrectionState, "configs">,
  deployments: readonly string[] = [],
): readonly string[] {
  const own = deployments.map(pauseConfigName);
  return observed.configs
    .filter(({ name, heldBy }) => isPauseName(name) && heldBy === undefined)
    .map(({ name }) => name)
    .filter((name) => own.length === 0 || own.includes(name))
    .sort();
}

/** Returns the run that holds the pause of this deployment, if it may still be running. */
export function pauseHolder(observed: Pick<ResurrectionState, "configs">, deployment: string): PauseHolder | undefined {
  return observed.configs.find(({ name }) => name === pauseConfigName(deployment))?.heldBy;
}

/** Renders a pause config. The holder is recorded in a YAML comment, which the health monitor ignores. */
export function renderPause(deployment: string, holder: PauseHolder | undefined): string {
  const rules = renderRules(pauseRules(deployment));
  if (holder === undefined) return rules;
  return `# quorate: pid ${holder.pid} since ${new Date(holder.sinceMs).toISOString()} on ${holder.host}\n${rules}`;
}

/** Returns the holder recorded in a stored pause, if any. */
export function parsePauseHolder(content: string): PauseHolder | undefined {
  const match = /^# quorate: pid (\d+) since (\S+) on (\S+)$/m.exec(content);
  const [pid, since, host] = [match?.[1], match?.[2], match?.[3]];
  const sinceMs = since === undefined ? Number.NaN : Date.parse(since);
  if (pid === undefined || host === undefined || Number.isNaN(sinceMs)) return undefined;
  return { host, pid: Number(pid), sinceMs };
}

/** Renders rules as the YAML that the director stores. Key order is fixed and lists are sorted, so equal rules give equal text. */
export function renderRules(rules: readonly ResurrectionRule[]): string {
  const sorted = (list: FilterNames): FilterNames => (typeof list === "string" ? list : list.toSorted());
  const filter = (value: ResurrectionFilter): object => ({
    ...(value.deployments === undefined ? {} : { deployments: sorted(value.deployments) }),
    ...(value.instanceGroups === undefined ? {} : { instance_groups: sorted(value.instanceGroups) }),
  });
  const stored = rules.map((rule) => ({
    enabled: rule.enabled,
    ...(rule.include === undefined ? {} : { include: filter(rule.include) }),
    ...(rule.exclude === undefined ? {} : { exclude: filter(rule.exclude) }),
  }));
  // The health monitor reads YAML 1.1, in which an unquoted name such as `no` is a boolean.
  return stringifyYaml({ rules: stored }, { compat: "yaml-1.1" });
}

/** Returns the command that removes a config. */
export function deleteConfigCommand(name: string): string {
  return `bosh delete-config --type=resurrection --name=${quoteWord(name)}`;
}

/** Returns the command that prints a config. */
export function showConfigCommand(name: string): string {
  return `bosh config --type=resurrection --name=${quoteWord(name)}`;
}
