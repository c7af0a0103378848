// What a fleet needs of whatever runs its stacks.

import { type Cluster, clusterVariable } from "../../fleet/declaration";
import type { RunResult } from "../../reports/run-result";
import type { Output } from "../context";
import type { RecordedStack } from "../doctor-nodes";

export interface Previewed {
  readonly result: RunResult;
  /** Does what was shown, and tells `output` of it; undefined where there is nothing to do, or the preview has failed. */
  readonly up?: ((output: Output) => Promise<RunResult>) | undefined;
}

/** Each method throws a RecoveryError where it cannot begin. */
export interface FleetEngine {
  listStacks(): Promise<readonly string[]>;
  /** `sibling`: a stack of the fleet that is there, whose passphrase the new one has to have. */
  createStack(name: string, sibling: string | undefined): Promise<void>;
  readStack(name: string): Promise<RecordedStack>;
  preview(cluster: Cluster): Promise<Previewed>;
}

export interface EngineOptions {
  readonly yes: boolean;
  readonly expectNoChanges: boolean;
  readonly signal: AbortSignal;
}

export function environmentOf(cluster: Cluster): Readonly<Record<string, string>> {
  return { [clusterVariable]: JSON.stringify(cluster) };
}
