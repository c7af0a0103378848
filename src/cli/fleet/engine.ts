// Runs a fleet's stacks, with the same engines, locks and history as `quorate preview` and `quorate up`.

import { withSmallHeap } from "../../engine/child-process";
import { findProject, withPassphrase } from "../../engine/stack";
import { type Cluster, clusterVariable } from "../../fleet/declaration";
import type { RunResult } from "../../reports/run-result";
import { stackEngine, stackNames } from "../../stack/choose-engine";
import type { EngineName, RecordedStack, StackEngine } from "../../stack/stack-engine";
import type { Output } from "../context";
import { type CommandContext, locate } from "../context";
import { preview, runAndRecord } from "../engine/deploy";

export interface Previewed {
  readonly result: RunResult;
  /** Applies the previewed plan and writes progress to `output`. Undefined if there are no changes or the preview failed. */
  readonly up?: ((output: Output) => Promise<RunResult>) | undefined;
}

/** Each method throws a RecoveryError if the operation cannot start. */
export interface FleetEngine {
  listStacks(): Promise<readonly string[]>;
  /** `sibling` is an existing stack of the fleet. The new stack must use the same passphrase. */
  createStack(name: string, sibling: string | undefined): Promise<void>;
  readStack(name: string): Promise<RecordedStack>;
  preview(cluster: Cluster, accept?: readonly string[]): Promise<Previewed>;
}

interface EngineOptions {
  readonly engine: EngineName | undefined;
  readonly yes: boolean;
  readonly expectNoChanges: boolean;
  readonly signal: AbortSignal;
}

export async function fleetEngine(
  given: CommandContext,
  clusters: readonly Cluster[],
  { signal, engine, ...settings }: EngineOptions,
): Promise<FleetEngine> {
  let location = { ...locate(given, {}), engine };
  const project = findProject(location);
  // Prompt now, because the progress line would overwrite a later prompt.
  const isNew = location.askPassphrase !== undefined && (await stackNames(location)).length === 0;
  for (const { name } of clusters)
    location = { ...location, env: await withPassphrase(location, { ...project, name }, isNew) };
  const engineOf = (stack: string, env = location.env): StackEngine => stackEngine({ ...location, stack, env });
  // The first stack that this run has created. Stacks are created in turn, so that the others can share its key.
  let first: Promise<string | undefined> = Promise.resolve(undefined);
  return {
    listStacks: () => stackNames(location),
    createStack: (name, sibling) => {
      const earlier = first;
      const created = earlier.then((other) => engineOf(name).create(sibling ?? other));
      first = created.then(
        async () => (await earlier) ?? name,
        () => earlier,
      );
      return created;
    },
    readStack: (name) => engineOf(name).state(),
    preview: async (cluster, accept) => {
      const env = { ...location.env, [clusterVariable]: JSON.stringify(cluster) };
      const chosen = engineOf(cluster.name, env);
      const options = { ...settings, accept, stack: cluster.name, parallel: 8, continueOnError: true };
      const shown = await preview(
        { ...given, env: withSmallHeap(env, 1) },
        { ...options, json: true },
        chosen,
        "up",
        signal,
      );
      const up = async (output: Output): Promise<RunResult> => {
        const context = { ...given, env, stdout: output, stderr: output };
        return (await runAndRecord(context, options, chosen, "up", signal, shown)).result;
      };
      return { result: shown.result, up: shown.deployment.succeeded && shown.deployment.hasChanges ? up : undefined };
    },
  };
}
