// Turns the Pulumi CLI's events into the embedded engine's, so that results and counts mean the same under both.

import { stripVTControlCharacters } from "node:util";
import type * as Automation from "@pulumi/pulumi/automation";
import { withNextStep } from "../../core/finding-text";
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

/** Checks whether a message says nothing but the reasons. Before 3.280, the CLI counts them and puts a bullet before each. */
function isListOf(reasons: readonly string[], text: string): boolean {
  const rest = reasons.reduce((left, reason) => left.replace(reason.trim(), ""), text);
  return /^(\d+ errors? occurred:)?[\s*]*$/.test(rest);
}

export class EventTranslator {
  /** True once the CLI has sent its summary, which follows all steps. */
  isComplete = false;
  hasReportedError = false;
  private readonly running = new Map<string, { readonly op: StepOp; readonly atMs: number }>();
  private readonly planned = new Set<string>();
  private readonly withErrors = new Set<string>();
  /** The last error of each running step. Only the failure event that follows tells whether the error is a list of reasons. */
  private readonly heldErrors = new Map<string, string>();

  constructor(private readonly emit: EventSink) {}

  handle(event: Automation.EngineEvent): void {
    if (event.resourcePreEvent) this.start(event.resourcePreEvent.metadata);
    if (event.resOutputsEvent) this.end("step-done", event.resOutputsEvent.metadata);
    if (event.resOpFailedEvent) this.fail(event.resOpFailedEvent);
    if (event.diagnosticEvent) this.log(event.diagnosticEvent);
    if (event.policyEvent) this.violation(event.policyEvent);
    if (event.summaryEvent) this.isComplete = true;
  }

  /** Emits the errors of steps that have not ended. Call it when the CLI has exited. */
  flush(): void {
    for (const urn of this.heldErrors.keys()) this.release(urn);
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

  private fail({ metadata, awaited }: Automation.ResOpFailedEvent): void {
    // The CLI logs no error for such a step.
    if (awaited === true) {
      const text = withNextStep("the provider is still waiting for this resource", "run `up` again later");
      this.log({ severity: "error", urn: metadata.urn, message: text, color: "" });
    }
    this.end("step-failed", metadata);
  }

  private violation(event: Automation.PolicyEvent & { readonly exceptions?: readonly unknown[] }): void {
    const { enforcementLevel, resourceUrn: urn = "", message: text, exceptions } = event;
    // An exempted violation keeps its level, but does not stop the run.
    if (exceptions?.length) this.log({ severity: "info", urn, message: `exempted from a policy: ${text}`, color: "" });
    else this.log({ severity: enforcementLevel === "mandatory" ? "error" : "warning", urn, message: text, color: "" });
  }

  private release(urn: string, reasons: readonly string[] = []): void {
    const text = this.heldErrors.get(urn);
    if (text === undefined) return;
    this.heldErrors.delete(urn);
    this.emit(message("error", urn, briefProgramError(text), isListOf(reasons, text) ? { reasons } : {}));
  }

  private end(kind: "step-done" | "step-failed", metadata: Automation.StepEventMetadata): void {
    const { urn, type } = metadata;
    this.release(urn, metadata.new?.initErrors ?? []);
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
    this.release(urn);
    if (severity === "error") {
      this.hasReportedError = true;
      this.withErrors.add(urn);
      if (this.running.has(urn) && !ephemeral) return void this.heldErrors.set(urn, text);
    }
    // This warning repeats the reasons that the plugin has already recorded. The refresh before an update has no event with them.
    const isRepeated = text.startsWith("Refreshed resource is in an unhealthy state");
    const more = { ephemeral, ...(isRepeated && { reasons: [text] }) };
    const shown = severity === "error" ? briefProgramError(text) : text;
    this.emit(message(severity === "info#err" ? "info" : severity, urn, shown, more));
  }
}
