// The stored form of one run: the Pulumi engine's events for each resource, and the run records (the logs that the resources write).

import { z } from "zod";
import { acceptedSchema, runEntrySchema } from "./run-record";

const upResourceSchema = z.object({
  type: z.string(),
  name: z.string(),
  operation: z.string().describe('Such as "update"; "same" when nothing differed.'),
  isDone: z.boolean(),
  atSeconds: z.number(),
  seconds: z.number(),
  changes: z.array(z.string()).readonly().default([]).describe("Each property that differs, as `path: old => new`."),
});

export const upRunSchema = z.object({
  stack: z.string().describe("The stack and its project."),
  startedAtMs: z.number().describe("Start time. All times in this object use the wall clock."),
  seconds: z.number(),
  hasSucceeded: z.boolean(),
  isCancelled: z.boolean(),
  resources: z.array(upResourceSchema).readonly(),
  messages: z
    .array(
      z.object({
        atSeconds: z.number(),
        severity: z.string(),
        resource: z.string().default("").describe("The resource's type and name. Empty for a message about the run."),
        text: z.string(),
      }),
    )
    .readonly()
    .describe("Warnings and errors."),
  accepted: acceptedSchema.describe(
    "The risks that the command accepted before its plan. The records list the others.",
  ),
  records: z
    .array(z.array(runEntrySchema).readonly())
    .readonly()
    .describe("The run record of each resource that writes one, with its entries in order."),
});

export type UpResource = Readonly<z.infer<typeof upResourceSchema>>;
export type UpRun = Readonly<z.infer<typeof upRunSchema>>;
