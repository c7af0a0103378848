// Turns the Pulumi CLI's events into the embedded engine's, so that results and counts mean the same under both.

import { stripVTControlCharacters } from "node:util";
import type * as Automation from "@pulumi/pulumi/automation";
import type { JsonObject } from "../../core/json";
import { forwardVerboseLine } from "../../core/verbose";
import { unsealed } from "../../engine/checkpoint-resource";
import { type EventSink, message, type Step, type StepOp } from "../../engine/events";
import { briefProgramError } from "../../engine/program-process";
import { noDiff, type PropertyDiff } from "../../engine/provider";
import type { ResourceState } from "../../engine/resource-state";
import { parseUrn, stackType } from "../../engine/urn";
import { readResource } from "../recorded-resources";

/** Unlisted operations are bookkeeping. Pulumi's "replace" is one of them: "create-replacement" does the work. */
const operations: Readonly<Record<string, StepOp>> = {
  same: "same",
  read: "same",
  "read-replacement": "same",
  create: "create",
  import: "create",
  update: "update",
  "create-replacement": "replace",
  "import-replacement": "replace",
  delete: "delete",
  "delete-replaced": "delete-replaced",
  refresh: "refresh",
};

const blinded = { ...unsealed, decrypt: () => '"[secret]"' };

function stateOf(state: Automation.StepEventStateMetadata | undefined): ResourceState | undefined {
  return state ? readResource(state as unknown as JsonObject, blinded) : undefined;
}

function stepOf(op: StepOp, metadata: Automation.StepEventMetadata): Step {
  const details = Object.entries(metadata.detailedDiff ?? {}).map(
    ([path, { diffKind, inputDiff }]): [string, PropertyDiff] => [path, { kind: diffKind, inputDiff }],
  );
  const diff = {
    ...noDiff,
    // When a refresh ends, the CLI's operation says what the refresh has found.
    changes: ["same", "refresh"].includes(metadata.op) ? "none" : "some",
    changedKeys: metadata.diffs ?? [],
    detailedDiff: details.length === 0 ? undefined : new Map(details),
  } as const;
  return { op, urn: metadata.urn, old: stateOf(metadata.old), new: stateOf(metadata.new), diff };
}

export class EventTranslator {
  /** True once the CLI has sent its summary, which follows all steps. */
  isComplete = false;
  hasReportedError = false;
  private readonly running = new Map<string, { readonly op: StepOp; readonly atMs: number }>();
  private readonly planned = new Set<string>();
  private readonly withErrors = new Set<string>();

  constructor(private readonly emit: EventSink) {}

  handle(event: Automation.EngineEvent): void {
    if (event.resourcePreEvent) this.start(event.resourcePreEvent.metadata);
    if (event.resOutputsEvent) this.end("step-done", event.resOutputsEvent.metadata);
    if (event.resOpFailedEvent) this.end("step-failed", event.resOpFailedEvent.metadata);
    if (event.diagnosticEvent) this.log(event.diagnosticEvent);
    if (event.policyEvent) {
      const { enforcementLevel, resourceUrn: urn = "", message: text } = event.policyEvent;
      this.log({ severity: enforcementLevel === "mandatory" ? "error" : "warning", urn, message: text, color: "" });
    }
    if (event.summaryEvent) this.isComplete = true;
  }

  /** Reports the resources that could not be planned. The CLI only logs an error for them. */
  failUnplanned(recorded: readonly string[]): void {
    for (const urn of this.withErrors) {
      if (urn === "" || this.planned.has(urn) || parseUrn(urn).type === stackType) continue;
      const op = recorded.includes(urn) ? "update" : "create";
      this.emit({
        kind: "step-failed",
        step: { op, urn, old: undefined, new: undefined, diff: noDiff },
        durationMs: 0,
      });
    }
  }

  private start(metadata: Automation.StepEventMetadata): void {
    const op = operations[metadata.op];
    const isSkippedCreate = metadata.op === "same" && metadata.new?.custom === true && !metadata.old?.id;
    if (op === undefined || isSkippedCreate) return;
    const step = stepOf(op, metadata);
    if (op !== "refresh") this.planned.add(step.urn);
    this.emit({ kind: "step-started", step });
    // The CLI reports the end of a component's step only if the component registers outputs.
    if ((step.new ?? step.old)?.custom !== true) this.emit({ kind: "step-done", step, durationMs: 0 });
    else this.running.set(step.urn, { op, atMs: Date.now() });
  }

  private end(kind: "step-done" | "step-failed", metadata: Automation.StepEventMetadata): void {
    const { urn, type } = metadata;
    const stack = type === stackType ? stateOf(metadata.new) : undefined;
    if (stack !== undefined) this.emit({ kind: "outputs", urn, old: stateOf(metadata.old), new: stack });
    const started = this.running.get(urn);
    if (started === undefined) return;
    this.running.delete(urn);
    if (kind === "step-failed") this.planned.add(urn);
    this.emit({ kind, step: stepOf(started.op, metadata), durationMs: Date.now() - started.atMs });
  }

  private log({ severity, urn = "", ephemeral = false, ...event }: Automation.DiagnosticEvent): void {
    const text = stripVTControlCharacters(event.message).trim();
    // Debug messages may contain secret values.
    if (String(severity) === "debug" || forwardVerboseLine(text) || /^(update|preview) failed$/.test(text)) return;
    if (severity === "error") {
      this.hasReportedError = true;
      this.withErrors.add(urn);
    }
    // The CLI's message for an unhealthy resource repeats the reasons that the plugin has already recorded for that resource.
    const isRepeated = /^(Refreshed resource is in an unhealthy state|\d+ errors? occurred)/.test(text);
    const more = { ephemeral, ...(isRepeated && { reasons: [text] }) };
    const shown = severity === "error" ? briefProgramError(text) : text;
    this.emit(message(severity === "info#err" ? "info" : severity, urn, shown, more));
  }
}
