// The result of any command. `--json` prints this document, and the terminal output is rendered from it.

import { z } from "zod";
import { namedRiskSchema } from "../core/consent/risk";
import { findingSchema, shellDeniedCode } from "../core/finding";
import { isInconclusiveCode } from "../core/inconclusive-codes";
import { nextStepSchema } from "../core/next-step";
import { plannedStepSchema } from "../core/planned-step";
import { oldFieldsOf, oldFieldsSchema } from "./old-fields";
import { outdatedSchema } from "./outdated";
import { healthSchema } from "./report";
import {
  acceptedSchema,
  blockerSchema,
  deferredRisksSchema,
  newestBackupSchema,
  serviceSchema,
  skippedSchema,
} from "./run-record";

const partSchema = z.object({
  name: z.string(),
  health: healthSchema.describe("partial: a component is not running, or the node differs from the declaration."),
  detail: z.string().describe("A short description of the problem. Empty if there is none."),
  headline: z.string().optional().describe("For the etcd cluster: `detail` without its reasons."),
  isUnobserved: z
    .boolean()
    .optional()
    .describe("True if the agent was not queried, or shell access is denied. This is not a fault."),
  certificatesEndSeconds: z
    .number()
    .optional()
    .describe("The earliest expiry of the node's certificates, in Unix seconds. Absent if they were not observed."),
  certificatesDaysLeft: z
    .number()
    .optional()
    .describe("Full days until that expiry, on the node's clock. Negative if the certificate has expired."),
});

const texts = z.array(z.string()).readonly();

export const runResultSchema = z.object({
  version: z.literal(1),
  command: z.string().describe("Such as preview, up or doctor."),
  about: z
    .string()
    .describe("The subject: a stack and its project, the name of a drill, or the nodes that were checked."),
  verdict: z.string().describe("The current state, in one sentence."),
  exitCode: z
    .number()
    .describe(
      "0: success, 1: error, 2: findings, 3: refused, 4: unreachable, 5: timed out or not observed, 7: unexpected changes.",
    ),
  seconds: z.number().describe("How long the command took."),
  service: serviceSchema
    .optional()
    .describe(
      "Whether the cluster serves, at the last observation. Absent unless one Kubernetes control plane was observed.",
    ),
  nodes: z
    .array(partSchema)
    .readonly()
    .describe("The nodes, or the instances of a deployment, at the last observation."),
  skipped: z
    .array(skippedSchema)
    .readonly()
    .optional()
    .describe(
      "BOSH instances that an operator stopped or ignored. They are not checked, and are not listed in `nodes`.",
    ),
  clusters: z
    .array(partSchema)
    .readonly()
    .describe("The health of the etcd cluster or, for a fleet, of each cluster in it."),
  backup: newestBackupSchema
    .optional()
    .describe(
      "The newest backup in the declared backup directory, if any. With several directories, the oldest of their newest backups.",
    ),
  findings: z
    .array(
      findingSchema.extend({ node: z.string().optional().describe("Deprecated: the same as `where`, in doctor.") }),
    )
    .readonly()
    .describe("The problems found. Causes are listed before their symptoms."),
  blockers: z.array(blockerSchema).readonly().describe("What was refused, and why."),
  deferredRisks: deferredRisksSchema,
  accepted: acceptedSchema.describe("Every risk that was accepted during the run. Absent if there is none."),
  next: nextStepSchema
    .optional()
    .describe("For doctor, preview and up: the one step to take first. Absent if none is needed or known."),
  outdated: outdatedSchema,
  plan: z.array(plannedStepSchema).readonly().describe("The steps that would run next, in order."),
  steps: z
    .array(
      plannedStepSchema.pick({ where: true, title: true, command: true }).extend({
        outcome: z.enum(["done", "failed", "refused", "running"]),
        message: z.string(),
        seconds: z.number().optional(),
      }),
    )
    .readonly()
    .describe("The steps that ran, in order."),
  resources: z
    .array(
      z.object({
        type: z.string(),
        name: z.string(),
        operation: z.string().describe('Such as "update"; "same" when nothing differs.'),
        isDone: z.boolean(),
        isTold: z.boolean().describe("True if `nodes`, `findings` and `steps` cover this resource."),
        changes: texts.describe("Each property that differs. Empty if `isTold` is true."),
      }),
    )
    .readonly(),
  messages: z
    .array(z.object({ severity: z.string(), resource: z.string(), text: z.string() }))
    .readonly()
    .describe("Messages from programs, and from resources that have no findings."),
  error: z
    .object({
      code: z.string(),
      message: z.string(),
      problems: texts,
      hint: z.string().optional(),
      risks: z
        .array(namedRiskSchema)
        .readonly()
        .optional()
        .describe("The risks to accept, if a consent lifts the refusal."),
    })
    .optional()
    .describe("Why the command could not finish. Absent if it finished."),
  details: z.record(z.string(), z.unknown()).optional().describe("Data specific to this command."),
  ...oldFieldsSchema.shape,
});

export type RunResult = Readonly<z.infer<typeof runResultSchema>>;
export type ResultPart = RunResult["nodes"][number];

const emptyFields = {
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

/** Creates a result. Omitted fields are empty. */
export function runResult(
  result: Pick<RunResult, "command" | "about" | "verdict" | "exitCode"> & Partial<RunResult>,
): RunResult {
  const complete = { version: 1 as const, ...emptyFields, ...result };
  return { ...complete, ...oldFieldsOf(complete) };
}

/** Checks whether a blocker reports an unreachable node rather than a refused action. */
export function isUnreachableBlocker({ reason }: RunResult["blockers"][number]): boolean {
  return reason === "node-unreachable";
}

/** Checks whether a blocker reports nodes that were not observed because the BOSH director denies shell access. */
export function isShellDeniedBlocker({ reason }: RunResult["blockers"][number]): boolean {
  return reason === shellDeniedCode;
}

/** Checks whether a blocker means that its node could not be fully observed, so that the node may be healthy. */
export function hidesNode(blocker: RunResult["blockers"][number]): boolean {
  return isUnreachableBlocker(blocker) || isInconclusiveCode(blocker.reason) || blocker.reason === "etcd-access-denied";
}

/** Checks whether an operation on a resource changes it. */
export function isChange(operation: string): boolean {
  return !["same", "refresh", "read"].includes(operation);
}

/** Checks whether an update would only write the state: it has no step, no accepted risk and no change to another resource. */
export function onlyRecords({
  plan,
  accepted,
  resources,
}: Pick<RunResult, "plan" | "accepted" | "resources">): boolean {
  const changesOthers = resources.some(
    ({ isTold, operation }) => isChange(operation) && (!isTold || operation === "delete"),
  );
  return plan.length === 0 && accepted === undefined && !changesOthers;
}
