// Reads the live state of the resources in the stack state. The result becomes the base state, which the run plans its changes against.
// Source: pulumi/pulumi pkg/resource/deploy/deployment_executor.go (refresh, rebuildBaseState).

import { mapValues } from "../core/json";
import { message, type Step } from "./events";
import { diffResource, type PlannedStep } from "./plan-step";
import { valuesEqual } from "./property-value";
import { type DiffKind, noDiff, type ProviderDiffResult } from "./provider";
import { declaredOf, lacksRefreshMark, type ResourceState } from "./resource-state";
import { indexOlds, type RunContext } from "./run-context";
import { isComponentOrProvider, isProviderType } from "./urn";

/** Swaps additions and deletions. The provider's diff goes from the live state to the recorded state, but a refresh shows the reverse. */
function invert(diff: ProviderDiffResult): ProviderDiffResult {
  if (diff.detailedDiff === undefined) return diff;
  const opposite = (kind: DiffKind) =>
    kind.replace(/^add|^delete/, (verb) => (verb === "add" ? "delete" : "add")) as DiffKind;
  const details = [...diff.detailedDiff].map(
    ([path, { kind, inputDiff }]) => [path, { kind: opposite(kind), inputDiff }] as const,
  );
  return { ...diff, detailedDiff: new Map(details) };
}

/** Returns the live state of a resource (undefined if it no longer exists) and its diff from the recorded state. */
async function readLive(context: RunContext, old: ResourceState, isDiffShown: boolean) {
  if (!old.custom || isProviderType(old.type)) return { state: old, diff: noDiff };
  const provider = await context.registry.find(old.provider);
  const declared = declaredOf(old);
  const outcome = await context.reads.read(old, declared, () => provider.read({ ...old, inputs: declared }));
  if (outcome.unhealthy !== undefined) {
    const reasons = outcome.unhealthy;
    const list = reasons.map((reason) => `\n* ${reason}`).join("");
    context.emit(message("warning", old.urn, `Refreshed resource is in an unhealthy state:${list}`, { reasons }));
  }
  if (outcome.id === "") return { state: undefined, diff: noDiff };
  const inputs = outcome.inputs ?? declared;
  const isChanged = !valuesEqual(inputs, old.inputs) || !valuesEqual(outcome.outputs, old.outputs);
  const state: ResourceState = {
    ...old,
    id: outcome.id,
    inputs,
    declaredInputs: valuesEqual(inputs, declared) ? undefined : declared,
    outputs: outcome.outputs,
    initErrors: outcome.unhealthy ?? [],
    refreshBeforeUpdate: outcome.refreshBeforeUpdate ?? false,
    modified: isChanged ? new Date().toISOString() : old.modified,
  };
  // The diff of a refresh is only displayed. Skip the diff call to quorate's own plugin if there is nothing to display.
  const mayDiffer = isChanged || outcome.unhealthy !== undefined;
  if (!(mayDiffer && isDiffShown) && provider.isOurs === true) return { state, diff: noDiff };
  return { state, diff: invert(await diffResource(context, state, old)) };
}

/** Refreshes one resource. Returns the finished step, or undefined if the read failed. */
async function refreshOne(context: RunContext, old: ResourceState, isDiffShown: boolean): Promise<Step | undefined> {
  const startedAt = Date.now();
  const step: Step = { op: "refresh", urn: old.urn, old, new: undefined, diff: noDiff };
  context.emit({ kind: "step-started", step });
  try {
    const { state, diff } = await readLive(context, old, isDiffShown);
    const done: Step = { ...step, new: state, diff };
    context.emit({ kind: "step-done", step: done, durationMs: Date.now() - startedAt });
    return done;
  } catch (error) {
    context.emit(message("error", old.urn, error instanceof Error ? error.message : String(error)));
    context.emit({ kind: "step-failed", step, durationMs: Date.now() - startedAt });
    return undefined;
  }
}

/** Removes references to resources that no longer exist. */
function repairReferences(states: readonly ResourceState[]): readonly ResourceState[] {
  const present = new Set<string>();
  return states.map((state) => {
    present.add(state.urn);
    const keep = (urns: readonly string[]) => urns.filter((urn) => present.has(urn));
    const kept = Object.entries(mapValues(state.propertyDependencies, keep)).filter(([, urns]) => urns.length > 0);
    return { ...state, dependencies: keep(state.dependencies), propertyDependencies: Object.fromEntries(kept) };
  });
}

/**
 * Refreshes all resources, or only the ones with `refreshBeforeUpdate`. Starts their providers immediately, but reads nothing unless
 * `mayRead` resolves to true. `isDiffShown` is true for the `refresh` command, which counts the resources that have changed.
 *
 * @returns false if a read failed. The base state is then unchanged.
 */
export async function refresh(
  context: RunContext,
  only: "all" | "asking",
  mayRead: Promise<boolean>,
  isDiffShown: boolean,
): Promise<boolean> {
  const base = context.snapshot.baseResources();
  const chosen = base.filter(
    (state) =>
      (only === "all" || state.refreshBeforeUpdate || lacksRefreshMark(state)) &&
      (isComponentOrProvider(state) || context.isTarget(state.urn)),
  );
  for (const state of chosen) await context.registry.ensure(state.provider, base);
  if (!(await mayRead)) return false;
  if (chosen.length === 0) return true;
  const steps = await Promise.all(chosen.map((state) => context.limit(() => refreshOne(context, state, isDiffShown))));
  if (steps.includes(undefined)) return false;
  const stepOf = new Map(steps.map((step) => [step?.old, step]));
  const gone = new Map<string, string>();
  const live = base.flatMap((state) => {
    const step = stepOf.get(state);
    if (step === undefined) return [state];
    if (step.new === undefined) gone.set(state.urn, state.parent);
    return step.new ?? [];
  });
  const repaired = repairReferences(live.map((state) => reparent(state, gone)));
  context.readBy = indexOlds(chosen);
  takeAsBase(context, repaired);
  return true;
}

function takeAsBase(context: RunContext, resources: readonly ResourceState[]): void {
  context.snapshot.rebase(resources);
  context.olds = indexOlds(resources);
}

/**
 * Reads a resource again, using the inputs that the program now declares. This happens only if the planned step is "same" (no change)
 * and the refresh used different inputs.
 * A read with the wrong inputs can both report false drift and miss real drift. The refresh can use the wrong inputs in two cases: the
 * declaration and the node have both changed in the same way, or the Pulumi CLI has recorded the live inputs as the declared inputs.
 *
 * @returns true if the base state was updated, so the step must be planned again.
 */
export async function rereadWithDeclaredInputs(
  context: RunContext,
  { op, old, new: declared }: PlannedStep,
): Promise<boolean> {
  const readBy = old && context.readBy.get(old.urn);
  if (op !== "same" || old === undefined || readBy === undefined || valuesEqual(declaredOf(readBy), declared.inputs))
    return false;
  const wanted = { ...old, inputs: declared.inputs, declaredInputs: undefined };
  const { state } = await readLive(context, wanted, false);
  if (state === undefined) return false;
  context.readBy = new Map(context.readBy).set(old.urn, wanted);
  takeAsBase(
    context,
    context.snapshot.baseResources().map((resource) => (resource === old ? state : resource)),
  );
  return true;
}

/** If a resource's parent no longer exists, makes its nearest existing ancestor the parent. */
function reparent(state: ResourceState, gone: ReadonlyMap<string, string>): ResourceState {
  let { parent } = state;
  for (let next = gone.get(parent); next !== undefined; next = gone.get(parent)) parent = next;
  return parent === state.parent ? state : { ...state, parent };
}
