// Plans the step for a resource that the Pulumi program registered. It checks the inputs, diffs them, and chooses the operation: `same`,
// `create`, `update` or `replace`. Changes nothing. Source: pulumi/pulumi pkg/resource/deploy/step_generator.go.

import { randomBytes } from "node:crypto";
import { inputError } from "../core/errors";
import { cliOnlyError } from "./errors";
import { message, type Step } from "./events";
import { resetPaths } from "./property-path";
import { changedNames, type PropertyMap, valuesEqual } from "./property-value";
import { type CheckFailure, type DiffCall, noDiff, type ProviderDiffResult } from "./provider";
import { applyReplaceOnChanges } from "./replace-on-changes";
import { diffCallOf, type ResourceState } from "./resource-state";
import { oldStateOf, type RunContext } from "./run-context";
import { isProviderType, parseReference } from "./urn";

/** The step planned for one registration. */
export interface PlannedStep extends Step {
  readonly op: "same" | "create" | "update" | "replace";
  readonly new: ResourceState;
}

/** Aborts the planning of a resource with invalid inputs. The errors have already been reported, so the caller must not repeat them. */
export class ReportedError extends Error {}

function reportFailures(context: RunContext, draft: ResourceState, failures: readonly CheckFailure[]): void {
  const name = draft.urn.slice(draft.urn.lastIndexOf("::") + 2);
  for (const { property, reason } of failures) {
    const place = property === "" ? " has a problem" : `: property ${property} has a problem`;
    context.emit(message("error", draft.urn, `${draft.type} resource '${name}'${place}: ${reason}`));
  }
}

async function checkInputs(
  context: RunContext,
  draft: ResourceState,
  inputs: PropertyMap,
  old: ResourceState | undefined,
): Promise<PropertyMap> {
  const call = { urn: draft.urn, oldInputs: old?.inputs, newInputs: inputs, randomSeed: randomBytes(32) };
  const answer = isProviderType(draft.type)
    ? await context.registry.check(call)
    : await (await context.registry.find(draft.provider)).check(call);
  if (answer.failures.length > 0) {
    reportFailures(context, draft, answer.failures);
    throw new ReportedError(`${draft.urn} has invalid inputs`);
  }
  return answer.inputs;
}

/** Compares the inputs directly if the provider's diff result is "unknown". */
function completeDiff(answer: ProviderDiffResult, call: DiffCall): ProviderDiffResult {
  if (answer.changes !== "unknown") return answer;
  const wanted = resetPaths(call.newInputs, call.oldInputs, call.ignoreChanges);
  const changedKeys = changedNames(call.oldInputs, wanted);
  return { ...answer, changes: changedKeys.length > 0 ? "some" : "none", changedKeys };
}

/** Asks the resource's provider for a diff between the recorded state and the desired state. */
export async function diffResource(context: RunContext, old: ResourceState, wanted: ResourceState) {
  const call = diffCallOf(old, wanted);
  if (isProviderType(wanted.type)) return context.registry.diff(call);
  return completeDiff(await (await context.registry.find(wanted.provider)).diff(call), call);
}

/** Checks whether a change of provider requires replacing the resource. */
async function changesProvider(context: RunContext, old: ResourceState, draft: ResourceState): Promise<boolean> {
  if (old.provider === draft.provider) return false;
  const recorded = context.olds.get(parseReference(old.provider).urn);
  const { urn, id } = parseReference(draft.provider);
  const current = context.snapshot.current().resources.find((state) => state.urn === urn && !state.delete);
  const provider = await context.registry.find(draft.provider);
  const diff = await provider.diffConfig({
    urn,
    id,
    oldInputs: recorded?.inputs ?? {},
    oldOutputs: recorded?.outputs ?? {},
    newInputs: current?.inputs ?? {},
    ignoreChanges: [],
  });
  return diff.replaceKeys.length > 0;
}

async function diffStates(context: RunContext, old: ResourceState, draft: ResourceState): Promise<ProviderDiffResult> {
  if (!draft.custom) {
    return valuesEqual(old.inputs, draft.inputs) ? noDiff : { ...noDiff, changes: "some" };
  }
  if (!isProviderType(draft.type) && (await changesProvider(context, old, draft))) {
    return { ...noDiff, changes: "some", replaceKeys: ["provider"] };
  }
  const diff = await diffResource(context, old, draft);
  return applyReplaceOnChanges(diff, draft.replaceOnChanges, old.initErrors.length > 0);
}

function decide(old: ResourceState, draft: ResourceState, diff: ProviderDiffResult): PlannedStep["op"] {
  if (diff.changes !== "some") return old.initErrors.length > 0 ? "update" : "same";
  if (diff.replaceKeys.length === 0) return "update";
  if (diff.deleteBeforeReplace) {
    throw cliOnlyError(`${draft.urn} must be deleted before it is replaced`);
  }
  if (isProviderType(draft.type)) {
    throw cliOnlyError(`provider ${draft.urn} must be replaced`);
  }
  if (old.protect && draft.protect) {
    throw inputError(`${draft.urn} is protected and cannot be replaced`, {
      hint: "to allow the replacement, remove `protect` from the resource in the program",
    });
  }
  return "replace";
}

/**
 * Plans one registration. `wanted` is the registered state, including the options inherited from the parent.
 *
 * @throws if the inputs are invalid (each failure has already been reported) or the provider call fails.
 */
export async function planStep(context: RunContext, wanted: ResourceState): Promise<PlannedStep> {
  const { urn, custom, inputs: declared } = wanted;
  const old = oldStateOf(context, urn);
  if (old === undefined) {
    const inputs = custom ? await checkInputs(context, wanted, declared, old) : declared;
    return { op: "create", urn, old, new: { ...wanted, inputs }, diff: noDiff };
  }
  if (old.custom !== custom) throw cliOnlyError(`${urn} changes between a component and a custom resource`);
  const { aliases, importID, hideDiff, created, modified, refreshBeforeUpdate, rest } = old;
  const draft = { ...wanted, aliases, importID, hideDiff, created, modified, refreshBeforeUpdate, rest };
  const reset = resetPaths(declared, old.inputs, wanted.ignoreChanges);
  const state = { ...draft, inputs: custom ? await checkInputs(context, draft, reset, old) : reset };
  const diff = await diffStates(context, old, state);
  const op = decide(old, state, diff);
  if (op !== "replace") return { op, urn, old, new: state, diff };
  // Check the declared inputs again without the old ones. The replacement must not inherit defaults from the old resource.
  const fresh = await checkInputs(context, draft, declared, undefined);
  return { op, urn, old, new: { ...draft, inputs: fresh }, diff };
}
