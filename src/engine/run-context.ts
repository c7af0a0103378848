// The context that the engine's modules share during one preview, up, refresh or destroy.

import type { LimitFunction } from "p-limit";
import type { EventSink } from "./events";
import type { PreviewReads } from "./preview-reads";
import type { Project } from "./project";
import type { ProviderRegistry } from "./provider-registry";
import type { ResourceState } from "./resource-state";
import type { SnapshotStore } from "./snapshot-store";
import type { PlainConfig } from "./stack-config";

/** The organization of every stack in a file:// backend. */
export const organization = "organization";

export interface RunContext {
  readonly project: Project;
  readonly stack: string;
  readonly config: PlainConfig;
  /** True when nothing may be changed. */
  readonly preview: boolean;
  /** True in a preview that only collects the declared inputs: no provider is asked to preview a change. */
  readonly isInputsOnly: boolean;
  /** The maximum number of resources processed in parallel. */
  readonly parallel: number;
  readonly registry: ProviderRegistry;
  readonly snapshot: SnapshotStore;
  readonly reads: PreviewReads;
  readonly emit: EventSink;
  /** Checks whether a resource may be read, changed or deleted. False for resources excluded by --target. */
  readonly isTarget: (urn: string) => boolean;
  /** Runs a function as soon as fewer than `parallel` others are running. */
  readonly limit: LimitFunction;
  /** The resources from before this run, by URN, without those that are pending deletion. Changes only when a refresh finishes. */
  olds: ReadonlyMap<string, ResourceState>;
  /** For each refreshed resource, by URN: the state that was passed to its last read. Changes together with `olds`. */
  readBy: ReadonlyMap<string, ResourceState>;
}

/** Returns the state of a registered resource from before this run, which may be under one of its aliases. */
export function oldStateOf({ olds, snapshot }: RunContext, urn: string): ResourceState | undefined {
  return olds.get(snapshot.baseUrnOf(urn));
}

/** Indexes resources by URN, leaving out resources that are pending deletion. */
export function indexOlds(resources: readonly ResourceState[]): ReadonlyMap<string, ResourceState> {
  return new Map(resources.filter((state) => !state.delete).map((state) => [state.urn, state]));
}
