// Defines the YAML scenario format: the cluster's layout (`topology`), the timed faults, the declaration and the expected outcome.
// Rehearsals, drills and tests share this format, and a failing random run is saved in it.

import { z } from "zod";
import { inputError } from "../core/errors";
import { limitError, limits } from "../core/limits";
import { plainMessages } from "../core/mistake";
import { parseUserYaml } from "../core/user-yaml";
import { etcdRunnerNames } from "../etcd/runners";
import { etcdFaultSchemas } from "../etcd/simulated/etcd-fault";

const scenarioVersion = 1;

const duration = z
  .string()
  .regex(/^([0-9]+h)?([0-9]+m)?([0-9]+s)?$/, "must be a duration such as 90s, 3m or 1h30m")
  .refine((text) => text !== "", "must be a duration such as 90s, 3m or 1h30m");
const timeOfDay = z.string().regex(/^([01][0-9]|2[0-3]):[0-5][0-9](:[0-5][0-9])?$/, "must be a time such as 10:25");

/** A point in a scenario: a duration since its start, or a time of day if the scenario sets `startsAt`. */
export const scenarioTimeSchema = z
  .union([duration, timeOfDay])
  .describe("Time since the start, such as 3m, or a time of day, such as 10:25.");

/** A standalone etcd cluster, for rehearsing the etcd planner. */
const etcdTopologySchema = z.strictObject({
  kind: z.literal("etcd"),
  runner: z.enum(etcdRunnerNames).default("static-pod"),
  members: z.number().int().min(1).max(9).default(3).describe("Number of members, on nodes named cp-0, cp-1, ..."),
  joining: z
    .number()
    .int()
    .min(0)
    .max(8)
    .default(0)
    .describe("Number of additional declared nodes that are not members yet."),
  version: z
    .string()
    .regex(/^3\.[3-6]\.[0-9]+$/, "must be an etcd version from 3.3 to 3.6, such as 3.5.21")
    .default("3.5.21"),
});

/** A kubeadm control plane with stacked etcd, built from a directory of manifests. */
export const kubeadmTopologySchema = z.strictObject({
  kind: z.literal("kubeadm"),
  nodes: z.number().int().min(1).max(7).default(3).describe("Number of nodes, named cp-0, cp-1, ..."),
  declaresEtcd: z
    .boolean()
    .default(false)
    .describe("If true, the etcd cluster is also declared, so that broken members are replaced."),
});

const topologySchema = z.discriminatedUnion("kind", [etcdTopologySchema, kubeadmTopologySchema]);

const scenarioFaultSchema = z.discriminatedUnion("kind", [...etcdFaultSchemas]);

const timedFaultSchema = z.strictObject({
  at: scenarioTimeSchema,
  fault: scenarioFaultSchema,
  given: z
    .boolean()
    .default(false)
    .describe(
      "If true, nothing in the simulation causes the fault. It is copied from the scenario's source, such as an incident log.",
    ),
});

const declarationSchema = z.strictObject({
  repairSeveral: z.boolean().default(false).describe("If true, the operator accepts each risk `several-down`."),
  restore: z
    .strictObject({
      name: z.string(),
      source: z.discriminatedUnion("kind", [
        z.strictObject({ kind: z.literal("survivor"), node: z.string() }),
        z
          .strictObject({ kind: z.literal("backup"), node: z.string().optional() })
          .describe("The newest stored backup."),
      ]),
    })
    .optional(),
  backupAge: duration.optional().describe("Age of a backup that is stored off the nodes when the scenario starts."),
});

const endSchema = z.discriminatedUnion("kind", [
  z.strictObject({ kind: z.literal("restored") }),
  z.strictObject({
    kind: z.literal("refused"),
    reasons: z.array(z.string()).min(1).describe("Reason codes of the blockers, sorted."),
  }),
]);

/** The fields common to all scenarios. Other formats, such as drills, extend them. */
export const scenarioSchema = z.strictObject({
  version: z.literal(scenarioVersion),
  name: z
    .string()
    .regex(/^[a-z0-9][a-z0-9-]*$/, "must be lower-case letters, digits and '-'")
    .max(80),
  title: z.string().min(1).describe("A one-sentence summary."),
  source: z.string().optional().describe("Origin of the scenario, such as an incident or a failing run."),
  seed: z.string().default("scenario").describe("Seed for all randomness in the scenario."),
  startsAt: timeOfDay.optional(),
  topology: topologySchema,
  declaration: declarationSchema.prefault({}),
  faults: z.array(timedFaultSchema).default([]),
  end: endSchema.optional().describe("Expected outcome. Default: derived from the simulated state."),
});

export type Scenario = Readonly<z.infer<typeof scenarioSchema>>;

interface Timed {
  readonly at?: string | undefined;
  readonly plus?: string | undefined;
}

interface TimedScenario {
  readonly name?: string;
  readonly startsAt?: string | undefined;
  readonly faults?: readonly Timed[];
  readonly operator?: readonly Timed[];
  readonly byHand?: readonly Timed[];
  readonly log?: readonly Timed[];
}

/** Parses a scenario from YAML. @throws RecoveryError "input" listing every problem with its path. */
export function parseScenario(text: string, source: string): Scenario;
/** Parses a scenario in an extended format. */
export function parseScenario<T extends TimedScenario>(text: string, source: string, schema: z.ZodType<T>): T;
export function parseScenario(
  text: string,
  source: string,
  schema: z.ZodType<TimedScenario> = scenarioSchema,
): TimedScenario {
  const parsed = schema.safeParse(parseScenarioYaml(text, source), plainMessages);
  if (!parsed.success)
    throw inputError(`invalid scenario ${source}`, {
      problems: parsed.error.issues.map((issue) => `${issue.path.join(".") || "the file"}: ${issue.message}`),
    });
  const hasTimesOfDay = parsed.data.faults?.some(({ at }) => at?.includes(":")) === true;
  if (hasTimesOfDay && parsed.data.startsAt === undefined)
    throw inputError(`invalid scenario ${source}`, {
      problems: ["startsAt: must be set when faults use times of day"],
    });
  checkSimulatedTime(parsed.data, source);
  return parsed.data;
}

const proseKeys = /^(title|assumptions|advice|says|because|given)$/;

/** Returns a scenario file as unchecked data. @throws RecoveryError "input" if it is not YAML. */
export function parseScenarioYaml(text: string, source: string): unknown {
  return parseUserYaml(source, text, { proseKeys });
}

/** Enforces the limit on simulated time. A fault or an action may wait for the previous one, so the delays (`plus`) add up. */
function checkSimulatedTime(scenario: TimedScenario, source: string): void {
  const check = (path: string, seconds: number) => {
    if (seconds > limits.simulatedSeconds.max) throw limitError(`${source}: ${path}`, limits.simulatedSeconds);
  };
  const { faults = [], operator = [], byHand = [], log = [], startsAt } = scenario;
  let latest = 0;
  let delays = 0;
  for (const [list, entries] of Object.entries({ faults, operator, byHand, log })) {
    for (const [index, { at = "0s", plus }] of entries.entries()) {
      latest = Math.max(latest, secondsUntil(at, startsAt));
      delays += secondsUntil(plus ?? "0s", undefined);
      check(`${list}.${index}.${plus === undefined ? "at" : "plus"}`, latest + delays);
    }
  }
}

/** Returns the seconds from the scenario's start to `moment`. A time of day earlier than the start means the next day. */
export function secondsUntil(moment: string, startsAt: string | undefined): number {
  if (!moment.includes(":")) return durationSeconds(moment);
  const seconds = clockSeconds(moment) - clockSeconds(startsAt ?? "00:00");
  return seconds < 0 ? seconds + 86_400 : seconds;
}

export function durationSeconds(text: string): number {
  const [, hours = "0", minutes = "0", seconds = "0"] = /^(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?$/.exec(text) ?? [];
  return Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
}

function clockSeconds(text: string): number {
  const [hours = "0", minutes = "0", seconds = "0"] = text.split(":");
  return Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds);
}
