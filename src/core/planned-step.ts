// A step of a plan as it is shown, recorded and recognised again in a later plan.

import { z } from "zod";

export const plannedStepSchema = z.object({
  kind: z.string().describe("The stable code of what is done, such as writeManifest."),
  where: z.string(),
  subject: z.string().describe("What it is done to there: a pod, a service, a member."),
  digest: z
    .string()
    .describe("Of what it writes and of the differences that it removes: another one when those have changed."),
  changesNode: z.boolean().optional().describe("False: the node is waited for, or helps another one."),
  title: z.string(),
  reason: z.string(),
  command: z.string().optional().describe("What a person would type for the same, where it is short."),
});
export type PlannedStep = Readonly<z.infer<typeof plannedStepSchema>>;

/** By what a step is known again in a later plan: its words may name a revision or a time. */
export function stepKey({ kind, where, subject, digest }: Omit<PlannedStep, "title" | "reason">): string {
  return `${kind} ${where} ${subject} ${digest}`;
}

/** A step as it is shown. */
export function stepText({ where, title }: Pick<PlannedStep, "where" | "title">): string {
  return `${where}: ${title}`;
}
