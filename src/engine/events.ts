// The events that a deployment emits while it runs. They are plain data; this file prints nothing.

import type { ProviderDiffResult } from "./provider";
import type { ResourceState } from "./resource-state";
import { isDefaultProvider } from "./urn";

export type StepOp = "same" | "create" | "update" | "delete" | "replace" | "delete-replaced" | "refresh";

export type DeploymentKind = "preview" | "up" | "refresh" | "destroy";

/** An operation that is applied to, or previewed for, one resource. */
export interface Step {
  readonly op: StepOp;
  readonly urn: string;
  /** Undefined when the resource is new. */
  readonly old: ResourceState | undefined;
  /** Undefined when the resource is deleted, and until a refresh has finished. */
  readonly new: ResourceState | undefined;
  /** The difference between `old` and `new`. For a refresh, it goes from the recorded state to the live state. */
  readonly diff: ProviderDiffResult;
}

export type Severity = "debug" | "info" | "warning" | "error";

export type EngineEvent =
  | { readonly kind: "step-started"; readonly step: Step }
  | { readonly kind: "step-done"; readonly step: Step; readonly durationMs: number }
  | { readonly kind: "step-failed"; readonly step: Step; readonly durationMs: number }
  | {
      readonly kind: "message";
      readonly severity: Severity;
      /** The resource that the message is about, or empty if it is about the whole run. */
      readonly urn: string;
      readonly text: string;
      /** True for a message that only shows progress and is not stored. */
      readonly ephemeral: boolean;
      /** Messages with the same non-zero id are chunks of one output stream. */
      readonly streamId: number;
      /** The provider's reasons why the resource is unhealthy. Set only if `text` is just a list of these reasons. */
      readonly reasons?: readonly string[];
    }
  | {
      readonly kind: "outputs";
      readonly urn: string;
      readonly old: ResourceState | undefined;
      readonly new: ResourceState;
    };

/** Receives the events of a run, in order. */
export type EventSink = (event: EngineEvent) => void;

/** Creates a message event. By default it is neither ephemeral nor part of a stream. */
export function message(
  severity: Severity,
  urn: string,
  text: string,
  more: { readonly ephemeral?: boolean; readonly streamId?: number; readonly reasons?: readonly string[] } = {},
): EngineEvent {
  return { kind: "message", severity, urn, text, ephemeral: false, streamId: 0, ...more };
}

/** Returns the operation to count for a step. In a refresh-only run, this is "delete", "update" or "same", depending on the drift. */
function countedOp({ op, new: now, diff }: Step, isRefresh: boolean): StepOp {
  if (!isRefresh || op !== "refresh") return op;
  if (now === undefined) return "delete";
  return diff.changes === "some" ? "update" : "same";
}

/** Counts the finished steps of a run. Default providers are not counted. */
export class StepTally {
  private readonly counts: Partial<Record<StepOp, number>> = {};
  private failedCount = 0;
  private readonly startedAt = Date.now();

  constructor(private readonly isRefresh: boolean) {}

  add(event: EngineEvent): void {
    if ((event.kind !== "step-done" && event.kind !== "step-failed") || isDefaultProvider(event.step.urn)) return;
    const op = countedOp(event.step, this.isRefresh);
    if (event.kind === "step-failed") this.failedCount += 1;
    else this.counts[op] = (this.counts[op] ?? 0) + 1;
  }

  read() {
    const { counts, failedCount } = this;
    const hasChanges = Object.keys(counts).some((op) => op !== "same" && op !== "refresh");
    return { counts, failedCount, hasChanges, durationMs: Date.now() - this.startedAt };
  }
}
