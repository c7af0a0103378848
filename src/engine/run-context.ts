// What all parts of one run share.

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
  /** How many resources are worked on at the same time. */
  readonly parallel: number;
  readonly registry: ProviderRegistry;
  readonly snapshot: SnapshotStore;
  readonly reads: PreviewReads;
  readonly emit: EventSink;
  /** May it be read, changed or deleted? False for what the operator has left out. */
  readonly isTarget: (urn: string) => boolean;
  /** Runs a function as soon as fewer than `parallel` others run. */
  readonly limit: LimitFunction;
  /** Live resources as last refreshed, by URN. Changes only when a refresh has ended. */
  olds: ReadonlyMap<string, ResourceState>;
  /** By which state each live resource was read, by URN; empty where no refresh was made. Changes as `olds` does. */
  readBy: ReadonlyMap<string, ResourceState>;
}

/** Live resources by URN: those that are not waiting for their deletion. */
export function indexOlds(resources: readonly ResourceState[]): ReadonlyMap<string, ResourceState> {
  return new Map(resources.filter((state) => !state.delete).map((state) => [state.urn, state]));
}
