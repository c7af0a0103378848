// Defines a finding: a fault or a note, as data. Every command uses this type. Code must branch on its fields, never on its text.

import { z } from "zod";
import type { Advice } from "./advice";
import { knownFields } from "./known-fields";
import { nextActionSchema } from "./next-action";

/** Advice is always text in JSON. Until it is written, it may be a value. */
export const adviceSchema: z.ZodType<Advice> = z.string();

export const findingSchema = z.object({
  kind: z
    .string()
    .optional()
    .describe("A stable name for the finding, such as pod-not-running. Absent in records from earlier releases."),
  severity: z.enum(["fault", "note"]).describe("A fault is a problem; a note is informational."),
  where: z.string().describe("The affected node, instance or cluster, such as cp-0 or etcd."),
  about: z
    .string()
    .optional()
    .describe("The affected component: host, runtime, kubelet, etcd, or the name of a static pod."),
  path: z.string().optional().describe("The affected file: its path, or its name in the manifest directory."),
  variant: z
    .string()
    .optional()
    .describe("Data that distinguishes findings of one kind and component, such as a member state or an alarm."),
  cause: z.string(),
  difference: z
    .enum(["fault", "edit", "working-change"])
    .optional()
    .describe(
      "For a manifest or file that differs from the declaration: whether something fails with it, the declaration was edited, or the node was changed and works.",
    ),
  ageSeconds: z.number().optional().describe("For a working change: the time since its file was last changed."),
  code: z
    .string()
    .optional()
    .describe("The stable code of the cause, for `quorate explain`. Absent if only a symptom is known."),
  explains: z
    .array(z.string())
    .readonly()
    .optional()
    .describe("The symptoms that this finding causes, one sentence each."),
  evidence: z.string().optional().describe("The node's own output about the problem, in full."),
  nextStep: adviceSchema.optional().describe("The next safe action. Absent if the plan already covers it."),
  nextActions: z
    .array(nextActionSchema)
    .readonly()
    .optional()
    .describe("The next step as data, if a command takes it."),
});

/** A finding read from a record or a result. Earlier releases did not write `kind`. */
export type StoredFinding = Readonly<z.infer<typeof findingSchema>>;

export type Finding = StoredFinding & { readonly kind: string };

/** The optional fields of a finding. */
export type FindingDetails = Omit<Finding, "kind" | "severity" | "where" | "cause">;

/** Returns a finding about something that is broken. Details that are undefined are left out. */
export function fault(kind: string, where: string, cause: string, details: FindingDetails = {}): Finding {
  return { kind, severity: "fault", where, cause, ...knownFields(details) };
}

/** Returns an informational finding. Details that are undefined are left out. */
export function note(kind: string, where: string, cause: string, details: FindingDetails = {}): Finding {
  return { ...fault(kind, where, cause, details), severity: "note" };
}

/** The code of a blocker or finding about nodes that were not observed because the BOSH director denies shell access to them. */
export const shellDeniedCode = "shell-not-permitted";

/** Checks whether any of the findings is a fault, and not only a note. */
export function hasFault(findings: readonly Finding[]): boolean {
  return findings.some(({ severity }) => severity === "fault");
}
