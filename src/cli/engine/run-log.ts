// What a run tells and what its resources leave behind, for the history of the stack and, on demand, for a page.

import * as fs from "node:fs";
import * as path from "node:path";
import { systemClock } from "../../adapters/system-clock";
import { inputError } from "../../core/errors";
import type { DeploymentResult } from "../../engine/deployment";
import type { EngineEvent, Step } from "../../engine/events";
import { isDefaultProvider, parseUrn, stackType } from "../../engine/urn";
import type { RunOrder } from "../../provider/run-recorder";
import type { RunEntry } from "../../reports/run-record";
import { renderReport } from "../../reports/text/report";
import { reportOfUp, type UpAuthor } from "../../reports/text/up-report";
import type { UpResource, UpRun } from "../../reports/up-run";
import { RunFolder } from "../run-folder";
import { changedProperties } from "./display/diff";
import { shortType } from "./display/progress";
import { whoRuns } from "./run-history";

export class RunLog {
  private readonly clock = systemClock();
  private readonly startedAtMs = this.clock.nowMs();
  private readonly folder: RunFolder;
  private readonly resources: UpResource[] = [];
  private readonly messages: (UpRun["messages"][number] & { readonly isRepeated?: boolean })[] = [];

  /** `stack`: such as "prod of my-project". `isPreview`: what is said on the way is kept too. */
  constructor(
    private readonly stack: string,
    private readonly isPreview = false,
    order: Partial<RunOrder> = {},
  ) {
    this.folder = new RunFolder(order);
  }

  /** What the plugin is given, so that its resources leave their records. */
  get environment(): NodeJS.ProcessEnv {
    return this.folder.environment;
  }

  take(event: EngineEvent): void {
    switch (event.kind) {
      case "step-done":
      case "step-failed":
        this.takeStep(event.step, event.durationMs / 1000, event.kind === "step-done");
        return;
      case "message":
        this.takeMessage(event);
        return;
      default:
    }
  }

  /** A run that came to no end of its own. */
  takeFailure(error: unknown): void {
    const text = error instanceof Error ? error.message : String(error);
    this.messages.push({ atSeconds: this.seconds(), severity: "error", resource: "", text });
  }

  /** The run as far as it came. */
  read({ succeeded, isCancelled }: Pick<DeploymentResult, "succeeded" | "isCancelled">): UpRun {
    const records = this.folder.read();
    // These have said of themselves why they are unwell, and more.
    const speaking = new Set(records.flatMap(speakerOf));
    return {
      stack: this.stack,
      startedAtMs: this.startedAtMs,
      seconds: this.seconds(),
      hasSucceeded: succeeded,
      isCancelled,
      resources: this.resources,
      messages: this.messages
        .filter(({ isRepeated, resource }) => !isRepeated || !speaking.has(resource))
        .map(({ isRepeated: _, ...told }) => told),
      records,
    };
  }

  /** Leaves nothing behind. */
  close(): void {
    this.folder.remove();
  }

  private takeStep(step: Step, seconds: number, isDone: boolean): void {
    const { type, name } = parseUrn(step.urn);
    if (isDefaultProvider(step.urn) || type === stackType) return;
    const atSeconds = Math.max(0, this.seconds() - seconds);
    const told = { type: shortType(type), name, operation: step.op, isDone, atSeconds, seconds };
    this.resources.push({ ...told, changes: changedProperties(step) });
  }

  private takeMessage({ severity, urn, text, ephemeral, reasons }: Extract<EngineEvent, { kind: "message" }>): void {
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

/** The resource that a record is of, as its messages name it; none where it was cut off. */
function speakerOf(record: readonly RunEntry[]): readonly string[] {
  const began = record.findLast((entry) => entry.kind === "began");
  return began === undefined || record.at(-1)?.kind !== "ended" ? [] : [`${began.type} ${began.name}`];
}

/**
 * Writes a run as a page, readable by its owner alone: it shows commands and what nodes said. `author`: who ran it; left out: it was
 * this process, and it is over.
 */
export function writePage(
  file: string,
  run: UpRun,
  author: UpAuthor = { ...whoRuns(), command: "up", isOver: true },
): void {
  // Another file of that name may be readable by everyone.
  fs.rmSync(file, { force: true });
  fs.writeFileSync(file, renderReport([reportOfUp(run, author)]), { mode: 0o600, flag: "wx" });
}

/** @throws RecoveryError "input" when a page cannot be written there: asked before anything is changed. */
export function checkWritable(file: string): void {
  try {
    const found = fs.statSync(file, { throwIfNoEntry: false });
    if (found?.isDirectory() === true) throw new Error(`${file} is a directory`);
    fs.accessSync(found === undefined ? path.dirname(file) : file, fs.constants.W_OK);
  } catch (error) {
    throw inputError(`the report cannot be written: ${error instanceof Error ? error.message : String(error)}`, {
      hint: "name another file by --report; nothing was changed",
    });
  }
}
