// Applies the planned step for one resource and records the result. Source: pulumi/pulumi pkg/resource/deploy/step.go.

import { randomUUID } from "node:crypto";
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
  /** The new state of the resource. It has no outputs if the step failed. */
  readonly state: ResourceState;
}

/** Marks an output as secret if the input of the same name is secret or `additionalSecretOutputs` lists it. */
function markSecrets({ inputs, outputs, additionalSecretOutputs }: ResourceState): PropertyMap {
  return mapValues(outputs, (value, name) =>
    additionalSecretOutputs.includes(name) || inputs[name] instanceof SecretValue ? asSecret(value) : value,
  );
}

function withOutcome(state: ResourceState, outcome: ProviderOutcome, now: string): ResourceState {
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

/** Checks whether the old and new state of a resource differ in a field that must be written to the state file immediately. */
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

/** Creates or updates a resource. The state file records a pending operation while the change runs. */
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
  const concluded = isUpdate && !draft.custom ? draft : withOutcome(draft, outcome, now);
  // After a partial update, keep the old inputs so that the next diff shows the change again.
  const isPartial = isUpdate && outcome.unhealthy !== undefined;
  const keptInputs = isPartial ? { inputs: old.inputs, declaredInputs: concluded.inputs } : {};
  const state = isUpdate ? { ...concluded, ...keptInputs } : { ...concluded, id: outcome.id, created: now };
  if (step.op === "replace" && old !== undefined) context.snapshot.markForDeletion(old);
  context.snapshot.finish(operation, isUpdate ? old : undefined, state);
  if (outcome.unhealthy === undefined) return { succeeded: true, state };
  const reasons = outcome.unhealthy;
  context.emit(message("error", step.urn, reasons.join("\n") || "the resource is unhealthy", { reasons }));
  return { succeeded: false, state: { ...state, outputs: {} } };
}

/** Converts a planned step to the `Step` that is included in events. */
function shownStep(step: PlannedStep, state: ResourceState): Step {
  return { op: step.op, urn: step.urn, old: step.old, new: state, diff: step.op === "same" ? noDiff : step.diff };
}

/** Applies one planned step. A failure is emitted as an event and returned in the result. */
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
