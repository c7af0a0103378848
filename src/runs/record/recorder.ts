// Records a run for the CLI command that started it, separately from the engine log. Each resource gets one record: a file with its
// observations and steps, its runbook and the result of its rehearsal (the simulation of its plan).
// The CLI creates a private directory, writes the run options to it and passes its path in an environment variable. After the run, the
// CLI reads the records from that directory (src/stack/run-directory.ts).

import { createHash } from "node:crypto";
import { appendFileSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { systemClock } from "../../adapters/system-clock";
import type { Blocker } from "../../core/blocker";
import type { Clock } from "../../core/clock";
import { inputError } from "../../core/errors";
import type { Finding } from "../../core/finding";
import type { JsonValue } from "../../core/json";
import type { PlannedStep } from "../../core/planned-step";
import { probeTimeoutSchema } from "../../core/probe-timeout";
import { etcdRestoreSchema } from "../../etcd/declaration";
import { filesOnlySchema } from "../../etcd/restore-files";
import type { RunEntry } from "../../reports/run-record";
import { maskEntry } from "./secrets";

/** The environment variable that contains the path of the run directory. If it is unset, nothing is recorded. */
export const runDirectoryVariable = "QUORATE_RUN_FOLDER";

/** The file with the run options. Every other file in the directory is the record of one resource, with one entry per line. */
export const runRequestFile = "order.json";

const runOrderSchema = z.object({
  rehearse: z.boolean().default(false).describe("Rehearse every plan, even if the declaration does not request it."),
  showSecrets: z.boolean().default(false).describe("Include secret values in the record."),
  nodes: z.array(z.string()).readonly().default([]).describe("Change only these nodes. Empty means all nodes."),
  accept: z
    .array(z.string())
    .readonly()
    .optional()
    .describe("The risk IDs of this run. They are not stored in the stack's state."),
  probeTimeoutSeconds: probeTimeoutSchema.optional(),
  repairsOnly: z.boolean().optional().describe("Leave edits and working changes as they are."),
  skipsHashes: z
    .boolean()
    .optional()
    .describe("A preview leaves out etcd's data hashes unless its plan depends on them."),
  location: z
    .object({ stack: z.string().optional(), cwd: z.string().optional() })
    .optional()
    .describe("The command's `--stack` and `--cwd`, which the commands in its advice repeat."),
  isHistoryOnly: z.boolean().optional().describe("No command prints this record: the run is a plain `pulumi up`."),
  isPreviewOnly: z.boolean().optional().describe("No update follows over the same connections."),
  shown: z.array(z.string()).readonly().optional().describe("The `stepKey` of each step that the preview showed."),
  shownNodes: z.array(z.string()).readonly().default([]).describe("The nodes that the steps in `shown` change."),
  digestKey: z.string().default("").describe("A key unique to this command, shared by its preview and its update."),
  restore: z
    .object({
      controlPlane: z.string(),
      restore: etcdRestoreSchema.optional(),
      files: filesOnlySchema.optional(),
      nodeOptions: z.string().optional(),
    })
    .optional()
    .describe(
      "Replaces `etcd.restore` of the named ControlPlane for this run, or asks for files alone. It is not stored in the stack's state.",
    ),
  isAgreed: z.boolean().default(false).describe("The operator confirmed the previewed steps, and no others."),
});

/** The options that a command sets for a run. Default: a record without secrets. */
export type RunRequest = Readonly<z.infer<typeof runOrderSchema>>;

/** An entry without its timestamp. */
export type NewEntry<Entry extends RunEntry = RunEntry> = Entry extends RunEntry ? Omit<Entry, "atMs"> : never;

/** The run directory and the options that were read from it. */
export interface RequestedRun {
  readonly folder: string;
  readonly order: RunRequest;
}

export interface RunRecorder {
  readonly order: RunRequest;
  /** Returns a text as the record would have it. */
  mask(text: string): string;
  /** Appends an entry with the current time. Ignores undefined. */
  add(entry: NewEntry | undefined): void;
}

/** Starts the record of a resource. `mask` removes the resource's secrets from a string. */
export function openRecorder(
  { folder, order }: RequestedRun,
  resource: { readonly urn: string } & Omit<Extract<NewEntry, { kind: "began" }>, "kind" | "wallMs">,
  clock: Pick<Clock, "nowMs">,
  mask: (text: string) => string,
): RunRecorder {
  const { urn, ...began } = resource;
  const file = join(folder, `${began.type}-${createHash("sha256").update(urn).digest("hex").slice(0, 16)}.jsonl`);
  let isBroken = false;
  const add = (entry: NewEntry | undefined): void => {
    if (entry === undefined || isBroken) return;
    const timed = { ...entry, atMs: clock.nowMs() };
    try {
      // Mask each string before serializing: JSON would escape a quote in a secret, and the mask would no longer match.
      const line = JSON.stringify(order.showSecrets ? timed : maskEntry(timed as JsonValue, mask));
      appendFileSync(file, `${line}\n`, { mode: 0o600 });
    } catch {
      // A full disk on the operator's machine stops the recording, but never the repair.
      isBroken = true;
    }
  };
  add({ kind: "began", ...began, wallMs: systemClock().nowMs() });
  return { order, mask, add };
}

/** Returns the title of a step in a record, both as one string and in parts. */
export function stepTitle(action: string, reason: string) {
  return { title: `${action}: ${reason}`, parts: { action, reason } };
}

/** Returns the entry with the final state after an observation or a repair. */
export function endEntry(end: {
  readonly blockers: readonly Blocker[];
  readonly reasons: readonly string[];
  readonly unresolved?: readonly Finding[];
  readonly findings: readonly Finding[];
  readonly plan: readonly PlannedStep[];
}) {
  return { kind: "ended", failures: [], ...end } satisfies NewEntry<Extract<RunEntry, { kind: "ended" }>>;
}

/**
 * Reads the run options once for the entire run. A restriction such as `--node` then still applies if the options file is deleted later.
 * @throws RecoveryError `input` if the file cannot be read. Nothing is changed then, because the requested limits are unknown.
 */
export function openRun(folder: string): RequestedRun {
  const file = join(folder, runRequestFile);
  try {
    return { folder, order: runOrderSchema.parse(JSON.parse(readFileSync(file, "utf8"))) };
  } catch (error) {
    throw inputError(`could not read the run options from ${file}: ${error instanceof Error ? error.message : error}`, {
      hint: `run the command again; if ${runDirectoryVariable} is set in this shell, unset it first`,
    });
  }
}

/** Returns the run that an environment requests, if any. @throws the same errors as {@link openRun}. */
export function runOf(env: NodeJS.ProcessEnv): RequestedRun | undefined {
  const folder = env[runDirectoryVariable];
  return folder ? openRun(folder) : undefined;
}
