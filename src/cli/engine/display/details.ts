// Formats a run's changes to each resource, property by property, like the Pulumi CLI.

import { unreachable } from "../../../core/errors";
import type { DeploymentKind, EngineEvent, Step, StepOp } from "../../../engine/events";
import type { ResourceState } from "../../../engine/resource-state";
import { isDefaultProvider, parseUrn, stackType } from "../../../engine/urn";
import type { RunSummary } from "../../../stack/stack-engine";
import { diffValues, renderProperties, renderStepDiff } from "./diff";
import { operations } from "./operations";
import { keyed, renderValue } from "./values";

/** The order of operations in the summary. */
const countedOps: readonly StepOp[] = ["create", "update", "replace", "delete", "same"];

/** Collects a run's events. */
export class Details {
  private readonly steps: Step[] = [];
  private stack: { readonly old: ResourceState | undefined; readonly new: ResourceState } | undefined;

  handleEvent(event: EngineEvent): void {
    switch (event.kind) {
      case "step-done":
        if (!isDefaultProvider(event.step.urn)) this.steps.push(event.step);
        return;
      case "outputs":
        if (parseUrn(event.urn).type === stackType) this.stack = event;
        return;
      case "step-started":
      case "step-failed":
      case "message":
        return;
      default:
        unreachable(event);
    }
  }

  /** Returns the lines for the changes, outputs and resource counts. */
  render(result: RunSummary, kind: DeploymentKind): readonly string[] {
    const changes = this.renderChanges();
    return [
      ...(changes.length === 0 ? [] : ["Changes:", ...changes, ""]),
      ...this.renderOutputs(),
      ...this.renderCounts(result, kind),
    ];
  }

  private renderChanges(): readonly string[] {
    return this.steps.flatMap((step) => {
      const body = this.renderBody(step);
      if (body.length === 0 && (step.op === "same" || step.op === "refresh")) return [];
      const { type, name } = parseUrn(step.urn);
      const what = step.op === "refresh" && step.new === undefined ? "refresh: no longer exists" : step.op;
      return [`${operations[step.op].sign.padEnd(2)}${type} ${name} (${what})`, ...body];
    });
  }

  private renderOutputs(): readonly string[] {
    if (this.stack === undefined) return [];
    const tree = diffValues(this.stack.old?.outputs ?? {}, this.stack.new.outputs);
    const changed = new Set(tree?.kind === "branch" ? [...tree.children.keys()].map(String) : []);
    const names = Object.keys(this.stack.new.outputs).sort();
    if (names.length === 0) return [];
    const width = Math.max(...names.map((name) => name.length));
    const lines = names.flatMap((name) => {
      const changeSign = this.stack?.old?.outputs[name] === undefined ? "+ " : "~ ";
      const sign = changed.has(name) ? changeSign : "  ";
      return keyed(`  ${sign}${name.padEnd(width)}`, renderValue(this.stack?.new.outputs[name], 4, " "));
    });
    return ["Outputs:", ...lines, ""];
  }

  private renderCounts(result: RunSummary, kind: DeploymentKind): readonly string[] {
    const isPreview = kind === "preview";
    const lines = countedOps.flatMap((op) => {
      const count = result.counts[op] ?? 0;
      if (count === 0) return [];
      if (op === "same") return [`    ${count} unchanged`];
      const { sign, done } = operations[op];
      return [`    ${sign} ${count} ${isPreview ? `to ${op}` : done}`];
    });
    const failed = result.failedCount > 0 ? [`    ${result.failedCount} errored`] : [];
    return lines.length + failed.length === 0 ? [] : ["Resources:", ...lines, ...failed, ""];
  }

  private renderBody(step: Step): readonly string[] {
    if (step.op === "same") return [];
    if (step.op === "create") return renderProperties(step.new?.inputs ?? {}, 6);
    return renderStepDiff(step, 4);
  }
}
