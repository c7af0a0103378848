// What a command came to, whichever it is: the one document of `--json`, and all that a terminal is told.

import { z } from "zod";
import { findingSchema, shellDeniedCode } from "../core/finding";
import { plannedStepSchema } from "../core/planned-step";
import { oldFieldsOf, oldFieldsSchema } from "./old-fields";
import { outdatedSchema } from "./outdated";
import { healthSchema } from "./report";
import { blockerSchema, newestBackupSchema, skippedSchema } from "./run-record";

const partSchema = z.object({
  name: z.string(),
  health: healthSchema.describe("partial: a part of it does not run, or it is not as declared."),
  detail: z.string().describe("What of it does not run, in few words; empty when all is well."),
  isUnobserved: z
    .boolean()
    .optional()
    .describe("True: its agent was not asked, or no shell is permitted on it. That is not a fault."),
  certificatesEndSeconds: z
    .number()
    .optional()
    .describe("When the first of its certificates ends, Unix time; absent where none are declared."),
  certificatesDaysLeft: z
    .number()
    .optional()
    .describe("For how many whole days that one still holds, by the node's own clock; below 0: it has ended."),
});

const texts = z.array(z.string()).readonly();

export const runResultSchema = z.object({
  version: z.literal(1),
  command: z.string().describe("Such as preview, up or doctor."),
  about: z.string().describe('Such as "prod of site", the name of a drill, or the nodes that were looked at.'),
  verdict: z.string().describe("How things are now, in one sentence."),
  exitCode: z
    .number()
    .describe(
      "0: as wanted, 1: an error, 2: findings, 3: refused, 4: unreachable, 5: timed out or not observed, 7: changes where none were expected.",
    ),
  seconds: z.number().describe("How long it took."),
  nodes: z.array(partSchema).readonly().describe("Nodes, or the instances of a deployment, as they were seen last."),
  skipped: z
    .array(skippedSchema)
    .readonly()
    .optional()
    .describe("BOSH instances that an operator stopped or ignored. They are not judged, and are not among `nodes`."),
  clusters: z
    .array(partSchema)
    .readonly()
    .describe("What is more than its nodes: etcd; of a fleet, each of its clusters."),
  backup: newestBackupSchema
    .optional()
    .describe("The newest one, where a folder of backups is declared and has one; of several folders the oldest such."),
  findings: z
    .array(
      findingSchema.extend({ node: z.string().optional().describe("Deprecated: the same as `where`, in doctor.") }),
    )
    .readonly()
    .describe("What is not as it should be, causes before what follows from them."),
  blockers: z.array(blockerSchema).readonly().describe("What is refused, and why."),
  outdated: outdatedSchema,
  plan: z.array(plannedStepSchema).readonly().describe("What would be done next, in order."),
  steps: z
    .array(
      plannedStepSchema.pick({ where: true, title: true, command: true }).extend({
        outcome: z.enum(["done", "failed", "refused", "running"]),
        message: z.string(),
        seconds: z.number().optional(),
      }),
    )
    .readonly()
    .describe("What was done, in order."),
  resources: z
    .array(
      z.object({
        type: z.string(),
        name: z.string(),
        operation: z.string().describe('Such as "update"; "same" when nothing differs.'),
        isDone: z.boolean(),
        isTold: z.boolean().describe("True: nodes, findings and steps tell of it."),
        changes: texts.describe("Each property that differs; empty where it is told."),
      }),
    )
    .readonly(),
  messages: z
    .array(z.object({ severity: z.string(), resource: z.string(), text: z.string() }))
    .readonly()
    .describe("What programs, and resources without findings of their own, had to say."),
  error: z
    .object({ code: z.string(), message: z.string(), problems: texts, hint: z.string().optional() })
    .optional()
    .describe("Why the command came to no end; absent when it did."),
  details: z.record(z.string(), z.unknown()).optional().describe("What this command alone has to tell."),
  ...oldFieldsSchema.shape,
});

export type RunResult = Readonly<z.infer<typeof runResultSchema>>;
export type ResultPart = RunResult["nodes"][number];

const nothing = {
  seconds: 0,
  nodes: [],
  clusters: [],
  findings: [],
  blockers: [],
  plan: [],
  steps: [],
  resources: [],
  messages: [],
} as const;

/** A result in which what is not given is empty. */
export function runResult(
  result: Pick<RunResult, "command" | "about" | "verdict" | "exitCode"> & Partial<RunResult>,
): RunResult {
  const whole = { version: 1 as const, ...nothing, ...result };
  return { ...whole, ...oldFieldsOf(whole) };
}

/** Is it about a node of which nothing is known, rather than about an act? */
export function isAbsence({ reason }: RunResult["blockers"][number]): boolean {
  return reason === "node-unreachable";
}

/** Is it about nodes that were not observed because the director allows no shell? */
export function isDenial({ reason }: RunResult["blockers"][number]): boolean {
  return reason === shellDeniedCode;
}
