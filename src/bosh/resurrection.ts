// The resurrector's settings: one global switch, and named rule files ("resurrection configs") that the director stores as YAML.
// Also defines the "pause": a config that disables the resurrector for one deployment. A repair writes it before its disruptive steps.
// The pause names its holder, which is the quorate run that wrote it.

import { stringify as stringifyYaml } from "yaml";
import { z } from "zod";
import { inputError, isRecoveryError } from "../core/errors";
import { plainMessages } from "../core/mistake";
import { parseYamlText } from "../core/yaml-text";
import type { DirectorConfig, IsHolderAlive, PauseHolder } from "./director-access";

const names = z
  .array(z.string().min(1, "must not be empty"))
  .min(1, "must list at least one name, or be omitted")
  .readonly();
const filterSchema = z
  .strictObject({
    deployments: names.optional().describe("Deployments to match. Default: all."),
    instanceGroups: names.optional().describe("Instance groups to match. Default: all."),
  })
  .refine((filter) => Object.keys(filter).length > 0, "must contain deployments, instanceGroups or both")
  .meta({
    id: "ResurrectionFilter",
    description: "Selects the instances for a rule. If both lists are given, both must match.",
  });

export type ResurrectionFilter = Readonly<z.infer<typeof filterSchema>>;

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

export type ResurrectionRule = Readonly<z.infer<typeof resurrectionRuleSchema>>;

export interface ResurrectionConfig {
  readonly name: string;
  /** The director's id of this version, a decimal string. */
  readonly id: string;
  readonly rules: readonly ResurrectionRule[];
  /** The run that wrote this config. Only set if the config is a pause and that run may still be running. */
  readonly heldBy?: PauseHolder;
}

/** The settings that decide whether the resurrector acts. */
export interface ResurrectionState {
  /** The global switch (`bosh update-resurrection`); undefined if the director does not report it. */
  readonly isOn: boolean | undefined;
  /** Why `isOn` is undefined, as a sentence. */
  readonly unread?: readonly string[];
  /** Sorted by name. */
  readonly configs: readonly ResurrectionConfig[];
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
    .filter(({ name, heldBy }) => name.startsWith(pausePrefix) && heldBy === undefined)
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

/** Parses a stored config. Returns nothing for an invalid one, which the health monitor also ignores. */
export function readConfig(
  { name, id, content }: DirectorConfig,
  isHolderAlive: IsHolderAlive = () => false,
): readonly ResurrectionConfig[] {
  try {
    const holder = parsePauseHolder(content);
    const held = holder !== undefined && isHolderAlive(holder) ? { heldBy: holder } : {};
    return [{ name, id, rules: parseRules(name, content), ...held }];
  } catch (error) {
    if (isRecoveryError(error) && error.code === "input") return [];
    throw error;
  }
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
  const filter = (value: ResurrectionFilter): object => ({
    ...(value.deployments === undefined ? {} : { deployments: [...value.deployments].sort() }),
    ...(value.instanceGroups === undefined ? {} : { instance_groups: [...value.instanceGroups].sort() }),
  });
  return stringifyYaml({
    rules: rules.map((rule) => ({
      enabled: rule.enabled,
      ...(rule.include === undefined ? {} : { include: filter(rule.include) }),
      ...(rule.exclude === undefined ? {} : { exclude: filter(rule.exclude) }),
    })),
  });
}

const storedFilterSchema = z
  .object({ deployments: z.array(z.string()).optional(), instance_groups: z.array(z.string()).optional() })
  .nullish();
const contentSchema = z
  .object({
    rules: z
      .array(z.object({ enabled: z.boolean(), include: storedFilterSchema, exclude: storedFilterSchema }))
      .nullish(),
  })
  .nullish();

/**
 * Parses stored rules.
 * @throws RecoveryError `input` if the text is not a valid resurrection config. The director stores any text without validating it,
 * and the health monitor ignores an invalid config.
 */
export function parseRules(name: string, content: string): readonly ResurrectionRule[] {
  let value: unknown;
  try {
    value = parseYamlText(content);
  } catch {
    throw badConfigError(name, "it is not valid YAML");
  }
  const parsed = contentSchema.safeParse(value, plainMessages);
  if (!parsed.success) throw badConfigError(name, parsed.error.issues[0]?.message ?? "it contains no rules");
  return (parsed.data?.rules ?? []).map((rule) => ({
    enabled: rule.enabled,
    include: toFilter(rule.include),
    exclude: toFilter(rule.exclude),
  }));
}

function toFilter(filter: z.infer<typeof storedFilterSchema>): ResurrectionFilter | undefined {
  if (filter === undefined || filter === null) return undefined;
  return { deployments: filter.deployments, instanceGroups: filter.instance_groups };
}

function badConfigError(name: string, why: string): Error {
  return inputError(`invalid resurrection config '${name}' on the director: ${why}`, {
    hint: `fix it, or remove it with \`bosh delete-config --type=resurrection --name=${name}\`; until then the health monitor ignores it`,
  });
}
