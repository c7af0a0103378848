// Does what was planned for one resource, and records it. Source: pulumi/pulumi pkg/resource/deploy/step.go.

import { randomUUID } from "node:crypto";
import { countText } from "../core/count";
import { mapValues } from "../core/json";
import { unknownSentinel } from "../wire/signatures";
import { message, type Step } from "./events";
import type { PlannedStep } from "./plan-step";
import { asSecret, type PropertyMap, SecretValue, valuesEqual } from "./property-value";
import { noDiff, type ProviderOutcome } from "./provider";
import { diffCallOf, type PendingOperation, type ResourceState } from "./resource-state";
import type { RunContext } from "./run-context";
import { isProviderType } from "./urn";

export interface StepResult {
  readonly succeeded: boolean;
  /** The resource as it is now recorded; without outputs when it failed. */
  readonly state: ResourceState;
}

/** What is not healthy, in the words of the Pulumi CLI. */
function describeReasons(reasons: readonly string[]): string {
  return `${countText(reasons.length, "error")} occurred:\n${reasons.map((reason) => `\t* ${reason}`).join("\n")}`;
}

/** Outputs whose input is secret, or that the program asks to be secret, are secret. */
function markSecrets({ inputs, outputs, additionalSecretOutputs }: ResourceState): PropertyMap {
  return mapValues(outputs, (value, name) =>
    additionalSecretOutputs.includes(name) || inputs[name] instanceof SecretValue ? asSecret(value) : value,
  );
}

function concludes(state: ResourceState, outcome: ProviderOutcome, now: string): ResourceState {
  const next: ResourceState = {
    ...state,
    outputs: outcome.outputs,
    initErrors: outcome.unhealthy ?? [],
    refreshBeforeUpdate: outcome.refreshBeforeUpdate ?? false,
    modified: now,
  };
  return { ...next, outputs: markSecrets(next) };
}

async function create(context: RunContext, state: ResourceState): Promise<ProviderOutcome> {
  const { preview } = context;
  const { urn, inputs } = state;
  if (!state.custom) return { id: "", outputs: {} };
  if (isProviderType(state.type)) {
    const id = preview ? unknownSentinel : randomUUID();
    await context.registry.configure({ urn, id, inputs });
    return { id, outputs: inputs };
  }
  if (context.isInputsOnly) return { id: "", outputs: inputs };
  const provider = await context.registry.find(state.provider);
  const timeoutSeconds = state.customTimeouts?.create ?? 0;
  const outcome = await provider.create({ urn, inputs, timeoutSeconds, preview });
  if (!preview && outcome.id === "") throw new Error("the provider did not return an id from create");
  return outcome;
}

async function update(context: RunContext, old: ResourceState, state: ResourceState): Promise<ProviderOutcome> {
  if (!state.custom) return { id: old.id, outputs: {} };
  if (isProviderType(state.type)) {
    await context.registry.configure({ ...state, id: old.id });
    return { id: old.id, outputs: state.inputs };
  }
  if (context.isInputsOnly) return { id: old.id, outputs: { ...old.outputs, ...state.inputs } };
  const provider = await context.registry.find(state.provider);
  const timeoutSeconds = state.customTimeouts?.update ?? 0;
  return provider.update({ ...diffCallOf(old, state), timeoutSeconds, preview: context.preview });
}

/** Has anything changed that has to be in the state file at once? */
function differsInState(old: ResourceState, state: ResourceState): boolean {
  const sorted = (urns: readonly string[]) => [...urns].sort().join(" ");
  const plain = ["provider", "parent", "protect", "retainOnDelete"] as const;
  return (
    plain.some((name) => old[name] !== state[name]) ||
    sorted(old.dependencies) !== sorted(state.dependencies) ||
    !valuesEqual(old.inputs, state.inputs) ||
    !valuesEqual(old.outputs, state.outputs)
  );
}

async function applySame(context: RunContext, old: ResourceState, planned: ResourceState): Promise<ResourceState> {
  const kept: ResourceState = { ...planned, id: old.id, outputs: old.outputs };
  const state: ResourceState = { ...kept, outputs: markSecrets(kept) };
  if (isProviderType(state.type)) await context.registry.keep({ ...state, inputs: old.inputs });
  context.snapshot.keep(old, state, differsInState(old, state));
  return state;
}

/** Runs a change around which the state file shows a pending operation. */
async function applyChange(context: RunContext, step: PlannedStep): Promise<StepResult> {
  const { old } = step;
  const isUpdate = step.op === "update" && old !== undefined;
  const draft = isUpdate ? { ...step.new, id: old.id } : step.new;
  const operation: PendingOperation = { resource: draft, type: isUpdate ? "updating" : "creating" };
  context.snapshot.begin(operation);
  let outcome: ProviderOutcome;
  try {
    outcome = isUpdate ? await update(context, old, draft) : await create(context, draft);
  } catch (error) {
    context.snapshot.abandon(operation);
    context.emit(message("error", step.urn, error instanceof Error ? error.message : String(error)));
    return { succeeded: false, state: { ...draft, outputs: {} } };
  }
  const now = new Date().toISOString();
  const concluded = isUpdate && !draft.custom ? draft : concludes(draft, outcome, now);
  // When the change stopped half-way the old inputs stay recorded, so that the next diff shows the new ones again.
  const isHalf = isUpdate && outcome.unhealthy !== undefined;
  const halfway = isHalf ? { inputs: old.inputs, declaredInputs: concluded.inputs } : {};
  const state = isUpdate ? { ...concluded, ...halfway } : { ...concluded, id: outcome.id, created: now };
  if (step.op === "replace" && old !== undefined) context.snapshot.markForDeletion(old);
  context.snapshot.finish(operation, isUpdate ? old : undefined, state);
  if (outcome.unhealthy === undefined) return { succeeded: true, state };
  const reasons = outcome.unhealthy;
  context.emit(message("error", step.urn, describeReasons(reasons), { reasons }));
  return { succeeded: false, state: { ...state, outputs: {} } };
}

/** What is shown while a planned step runs: a replacement is the creation of another resource. */
function shownStep(step: PlannedStep, state: ResourceState): Step {
  return { op: step.op, urn: step.urn, old: step.old, new: state, diff: step.op === "same" ? noDiff : step.diff };
}

/** Does one planned step; a failure is reported and is part of the result. */
export async function applyStep(context: RunContext, step: PlannedStep): Promise<StepResult> {
  const startedAt = Date.now();
  context.emit({ kind: "step-started", step: shownStep(step, step.new) });
  const result =
    step.op === "same" && step.old !== undefined
      ? { succeeded: true, state: await applySame(context, step.old, step.new) }
      : await applyChange(context, step);
  const durationMs = Date.now() - startedAt;
  const kind = result.succeeded ? "step-done" : "step-failed";
  context.emit({ kind, step: shownStep(step, result.state), durationMs });
  return result;
}
