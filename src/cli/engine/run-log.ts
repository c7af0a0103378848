// Collects what happens in a run, for the stack's history and the HTML report. It combines the engine's events with the records that
// the plugin writes. A record is the log of one resource: its observations, its steps and its result.

import * as fs from "node:fs";
import * as path from "node:path";
import { systemClock } from "../../adapters/system-clock";
import { acceptedField } from "../../core/consent/ids";
import { inputError } from "../../core/errors";
import type { DeploymentResult } from "../../engine/deployment-options";
import type { EngineEvent, Step } from "../../engine/events";
import { isDefaultProvider, parseUrn, stackType } from "../../engine/urn";
import type { RunEntry } from "../../reports/run-record";
import { renderReport } from "../../reports/text/html";
import { reportOfUp, type UpAuthor } from "../../reports/text/up/report";
import type { UpResource, UpRun } from "../../reports/up-run";
import type { RunRequest } from "../../runs/record/recorder";
import { RunDirectory } from "../../stack/run-directory";
import { currentRunAuthor } from "../../stack/run-history";
import type { RunOptions } from "../../stack/stack-engine";
import { changedProperties } from "./display/diff";
import { shortType } from "./display/progress";

export class RunLog {
  private readonly clock = systemClock();
  private readonly startedAtMs = this.clock.nowMs();
  private readonly folder: RunDirectory;
  private readonly resources: UpResource[] = [];
  private readonly messages: (UpRun["messages"][number] & { readonly isRepeated?: boolean })[] = [];

  /** `stack` is a label such as "prod of my-project". A preview also keeps info messages. */
  constructor(
    private readonly stack: string,
    private readonly isPreview = false,
    order: Partial<RunRequest> = {},
    private readonly accepted: UpRun["accepted"] = [],
  ) {
    this.folder = new RunDirectory(order);
  }

  /** The environment variables that make the plugin write its resources' records. */
  get environment(): NodeJS.ProcessEnv {
    return this.folder.environment;
  }

  /** The options that connect a run to this log. */
  get runOptions(): Pick<RunOptions, "env" | "onRestart"> {
    return { env: this.environment, onRestart: () => this.folder.clear() };
  }

  handleEvent(event: EngineEvent): void {
    switch (event.kind) {
      case "step-done":
      case "step-failed":
        this.handleStep(event.step, event.durationMs / 1000, event.kind === "step-done");
        return;
      case "message":
        this.handleMessage(event);
        return;
      default:
    }
  }

  /** Records an error that aborted the run. */
  recordFailure(error: unknown): void {
    const text = error instanceof Error ? error.message : String(error);
    this.messages.push({ atSeconds: this.seconds(), severity: "error", resource: "", text });
  }

  /** Returns everything recorded so far. */
  read({ succeeded, isCancelled }: Pick<DeploymentResult, "succeeded" | "isCancelled">): UpRun {
    const records = this.folder.read();
    // A complete record describes its resource's problems in more detail than the engine does. Drop the engine's messages that repeat them.
    const recorded = new Set(records.flatMap(resourceOfRecord));
    return {
      stack: this.stack,
      startedAtMs: this.startedAtMs,
      seconds: this.seconds(),
      hasSucceeded: succeeded,
      isCancelled,
      resources: this.resources,
      messages: this.messages
        .filter(({ isRepeated, resource }) => !isRepeated || !recorded.has(resource))
        .map(({ isRepeated: _, ...message }) => message),
      ...acceptedField(this.accepted),
      records,
    };
  }

  /** Removes the temporary run directory. */
  close(): void {
    this.folder.remove();
  }

  private handleStep(step: Step, seconds: number, isDone: boolean): void {
    const { type, name } = parseUrn(step.urn);
    if (isDefaultProvider(step.urn) || type === stackType) return;
    const atSeconds = Math.max(0, this.seconds() - seconds);
    const resource = { type: shortType(type), name, operation: step.op, isDone, atSeconds, seconds };
    this.resources.push({ ...resource, changes: changedProperties(step) });
  }

  private handleMessage({ severity, urn, text, ephemeral, reasons }: Extract<EngineEvent, { kind: "message" }>): void {
    const isKept = severity === "warning" || severity === "error" || (severity === "info" && this.isPreview);
    if (!isKept || ephemeral || text.trim() === "") return;
    const { type, name } = urn === "" ? { type: stackType, name: "" } : parseUrn(urn);
    const resource = type === stackType ? "" : `${shortType(type)} ${name}`;
    const isRepeated = reasons !== undefined;
    this.messages.push({ atSeconds: this.seconds(), severity, resource, text: text.trim(), isRepeated });
  }

  private seconds(): number {
    return (this.clock.nowMs() - this.startedAtMs) / 1000;
  }
}

/** Returns the type and name of the resource that wrote the record. Returns an empty list if the record is incomplete. */
function resourceOfRecord(record: readonly RunEntry[]): readonly string[] {
  const began = record.findLast((entry) => entry.kind === "began");
  const last = record.findLast((entry) => entry.kind !== "began" || entry.phase !== "deferred");
  return began === undefined || last?.kind !== "ended" ? [] : [`${began.type} ${began.name}`];
}

/**
 * Writes a run's HTML report. Only the owner can read it, because it contains commands and node output.
 * Without `author`, the report describes a finished `up` by the current user on this machine.
 */
export function writeRunReport(
  file: string,
  run: UpRun,
  author: UpAuthor = { ...currentRunAuthor(), command: "up", isOver: true },
): void {
  // An existing file might be world-readable, and overwriting it would keep its mode.
  fs.rmSync(file, { force: true });
  fs.writeFileSync(file, renderReport([reportOfUp(run, author)]), { mode: 0o600, flag: "wx" });
}

/** Checks the report path before any change is made. @throws RecoveryError "input" if it is not writable. */
export function checkWritable(file: string): void {
  try {
    const found = fs.statSync(file, { throwIfNoEntry: false });
    if (found?.isDirectory() === true) throw new Error(`${file} is a directory`);
    fs.accessSync(found === undefined ? path.dirname(file) : file, fs.constants.W_OK);
  } catch (error) {
    throw inputError(`cannot write the report: ${error instanceof Error ? error.message : String(error)}`, {
      hint: "pass another path to --report; nothing was changed",
    });
  }
}
