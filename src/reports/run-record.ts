// The record that a resource writes during a run. It contains the observations, each step with its command and outcome, and the blockers.
// The record of a preview also contains the runbook and the result of the rehearsal (a simulation of the plan with injected faults).
// Each entry is written immediately as one line of JSON, so an interrupted run still has a record up to that point.
// Secrets are masked before anything is written.

import { z } from "zod";
import { changedFileSchema } from "../core/changed-file";
import { acceptedRiskSchema, namedRiskSchema } from "../core/consent/risk";
import { adviceSchema, findingSchema, type StoredFinding } from "../core/finding";
import { parsedJson } from "../core/json";
import { nextActionSchema } from "../core/next-action";
import { plannedStepSchema } from "../core/planned-step";
import { outdatedSchema } from "./outdated";
import { rehearsalSummarySchema } from "./rehearsal";
import { healthSchema, placeSchema } from "./report";

export const blockerSchema = z.object({
  reason: z.string().describe("The stable code of the blocker."),
  where: z.string(),
  message: z.string(),
  nextStep: adviceSchema.describe("The next safe step."),
  nextActions: z
    .array(nextActionSchema)
    .readonly()
    .optional()
    .describe("`nextStep` as data, best option first. Use a later action only if the earlier ones are not possible."),
  risks: z
    .array(namedRiskSchema)
    .readonly()
    .optional()
    .describe("The risks to accept in order to lift the refusal. Absent if no consent lifts it."),
});

export const acceptedSchema = z.array(acceptedRiskSchema).readonly().optional();

export const deferredRisksSchema = z
  .array(namedRiskSchema)
  .readonly()
  .optional()
  .describe("The risks that deferred BOSH repairs need a consent for. Absent if there is none.");

const at = { atMs: z.number().describe("Time on the target's clock: the wall clock, or a simulated world's clock.") };

/** A manifest that a step replaced. `quorate undo` restores it. */
const replacedSchema = z.object({
  node: z.string(),
  path: z.string(),
  archived: z.string().describe("The path of the archived manifest on the node."),
  writtenAtSeconds: z.number().describe("When the new manifest was written, on the node's clock."),
});

export const newestBackupSchema = z.object({
  folder: z.string(),
  takenAtSeconds: z.number().describe("Unix time."),
  ageSeconds: z.number(),
});
export type NewestBackup = Readonly<z.infer<typeof newestBackupSchema>>;

/** Compares the newest backup of each control plane, and returns the oldest of them. A restore from that one would lose the most data. */
export function oldestBackup(all: readonly { readonly backup?: NewestBackup | undefined }[]): NewestBackup | undefined {
  return all.flatMap(({ backup }) => backup ?? []).sort((a, b) => b.ageSeconds - a.ageSeconds)[0];
}

export const serviceSchema = z.object({
  health: healthSchema.describe("up: a request has succeeded. unknown: nothing proves or disproves that it serves."),
  summary: z.string().describe("One sentence."),
});

/** The `where` of a step or finding that concerns the whole BOSH director. */
export const wholeDirector = "director";

export const skippedSchema = z.object({
  name: z.string(),
  state: z.enum(["stopped", "ignored"]),
  detail: z.string(),
});

/** The name of the item that represents the connection to a node. It is marked down when the node is unreachable. */
export const connectionItem = "connection";

/** Checks whether a failure only repeats the outcome of a step. The `evidence` of such a failure is the step's message. */
export function isStepFailure({ kind }: StoredFinding): boolean {
  return kind === "step-failed";
}

export const runEntrySchema = z.discriminatedUnion("kind", [
  z.object({
    kind: z.literal("began"),
    ...at,
    wallMs: z.number(),
    type: z.string(),
    name: z.string(),
    accept: z.array(z.string()).readonly().optional().describe("The risk IDs of the declaration and of the command."),
    accepted: acceptedSchema.describe("Set by a resource that records only its accepted risks. No entries follow."),
    phase: z
      .enum(["read", "preview", "deferred", "converge"])
      .describe("`deferred` is a preview that compared nothing, because an input was unknown. No entries follow it."),
  }),
  z.object({
    kind: z.literal("seen"),
    ...at,
    of: z.enum(["nodes", "instances"]).default("nodes").describe("Whether the places are nodes or instance groups."),
    places: z.array(placeSchema).readonly(),
    accepted: acceptedSchema.describe("The risks that the plan for this observation has accepted."),
    isSimulated: z.boolean().optional().describe("True if the nodes belong to a simulated world."),
    instances: z.record(z.string(), z.string()).optional().describe("Node name -> the node's BOSH instance."),
    certificateEnds: z
      .record(z.string(), z.number())
      .optional()
      .describe("Node name -> the earliest expiry of the node's certificates, in Unix seconds."),
    certificateDays: z
      .record(z.string(), z.number())
      .optional()
      .describe("Node name -> full days until that expiry, on the node's clock."),
    backup: newestBackupSchema.optional(),
    service: serviceSchema.optional(),
    hashes: z
      .enum(["compared", "not-compared", "not-requested"])
      .optional()
      .describe("Whether the data hashes of the etcd voters were compared. Absent if etcd is not declared."),
    leftToEtcd: z
      .array(z.string())
      .readonly()
      .optional()
      .describe("Instances on which only etcd is failing. The plan of their control plane repairs etcd."),
    failingComponents: z
      .record(z.string(), z.array(z.string()).readonly())
      .optional()
      .describe(
        "Instance -> the components whose process the director reports as failing. The names match the `about` field of findings.",
      ),
    unobserved: z
      .array(z.string())
      .readonly()
      .optional()
      .describe("Instances whose agents were not queried, or nodes on which shell access is denied."),
    skipped: z.array(skippedSchema).readonly().optional().describe("Instances that an operator stopped or ignored."),
    /** The health of the etcd cluster as a whole. */
    whole: z
      .object({ name: z.string(), health: healthSchema, why: z.string(), headline: z.string().optional() })
      .optional(),
  }),
  z.object({
    kind: z.literal("step-started"),
    ...at,
    title: z.string(),
    parts: z
      .object({ action: z.string(), reason: z.string() })
      .optional()
      .describe("The two parts of the title. Absent in records of earlier releases."),
    where: z.string(),
    command: z.string(),
  }),
  z.object({
    kind: z.literal("step-ended"),
    ...at,
    outcome: z.enum(["done", "failed", "refused"]),
    message: z.string(),
    replaced: replacedSchema.optional(),
    changedFile: changedFileSchema.optional(),
    otherFiles: z.array(changedFileSchema).readonly().optional().describe("Set if the step changed several files."),
    changed: z.array(z.string()).readonly().optional().describe("The BOSH instances that the step changed."),
  }),
  z.object({
    kind: z.literal("said"),
    ...at,
    text: z.string(),
    wait: z
      .object({ target: z.string().optional(), reason: z.string() })
      .optional()
      .describe("Set if the text reports a wait: what is awaited, and why."),
  }),
  /** The next two entries belong to a preview: the runbook (the plan as a document to follow by hand) and the rehearsal's result. */
  z.object({ kind: z.literal("runbook"), ...at, text: z.string() }),
  z.object({ kind: z.literal("rehearsal"), ...at, summary: rehearsalSummarySchema }),
  z.object({
    kind: z.literal("ended"),
    ...at,
    failures: z.array(z.string()).readonly(),
    failureFindings: z
      .array(findingSchema)
      .readonly()
      .optional()
      .describe("`failures` as data. Absent in records of earlier releases."),
    blockers: z.array(blockerSchema).readonly(),
    /** How the resource differs from the declaration, one sentence per reason. */
    reasons: z.array(z.string()).readonly(),
    unresolved: z
      .array(findingSchema)
      .readonly()
      .optional()
      .describe(
        "`reasons` as data, without the blockers. `where` is empty if the `cause` text already says where the problem is.",
      ),
    findings: z.array(findingSchema).readonly().default([]),
    deferredRisks: deferredRisksSchema,
    outdated: outdatedSchema,
    /** The steps that would run next. */
    plan: z.array(plannedStepSchema).readonly().default([]),
  }),
]);

export type RunEntry = Readonly<z.infer<typeof runEntrySchema>>;
export type EndEntry = Extract<RunEntry, { kind: "ended" }>;
/** A node or instance group, with its items. */
export type RunPlace = Extract<RunEntry, { kind: "seen" }>["places"][number];

/** Parses a run record. A truncated last line is ignored. */
export function parseRunRecord(text: string): readonly RunEntry[] {
  return text.split("\n").flatMap((line) => {
    const { data } = runEntrySchema.safeParse(parsedJson(line));
    return data === undefined ? [] : [data];
  });
}
