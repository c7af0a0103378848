// The interface through which commands reach a stack. The embedded engine and the Pulumi CLI implement it; choose-engine.ts selects one.

import type { PathPart } from "../core/property-path";
import type { DeploymentOptions, DeploymentResult } from "../engine/deployment-options";
import type { EventSink } from "../engine/events";
import type { ResourceState } from "../engine/resource-state";
import type { FoundStack, StackLocation } from "../engine/stack";
import type { PlainConfig } from "../engine/stack-config";

export type EngineName = "embedded" | "pulumi";

/** A stack's recorded state. After a refresh, its inputs hold live values. */
export interface RecordedStack extends FoundStack {
  readonly checkpoint: { readonly resources: readonly ResourceState[] };
}

export interface Declaration {
  /** The resources with the inputs that the program declares now, and with their recorded outputs. */
  readonly resources: readonly ResourceState[];
  /** Why the program was run without its other providers. An update would fail with this error. */
  readonly obstacle?: Error;
}

export interface RunOptions
  extends Omit<DeploymentOptions, keyof StackLocation | "plugins" | "previewReads" | "isInputsOnly"> {
  /** Additional environment variables for the program and the plugins. */
  readonly env: NodeJS.ProcessEnv;
  /** True for a preview that an update may follow at once. The caller must then close the engine. */
  readonly keepsPlugin?: boolean;
  /** True if that run may use the declaration that this preview has read. */
  readonly keepsProgram?: boolean;
  /** True if only some nodes may be changed. */
  readonly isNodeLimited?: boolean;
  /** Called before a preview starts again with another engine. */
  readonly onRestart?: () => void;
}

export type RunSummary = Omit<DeploymentResult, "reads" | "program">;

export interface StackLock {
  /** One sentence for each abandoned lock that was taken over. */
  readonly notes: readonly string[];
  release(): void | Promise<void>;
}

/** A config key and a path inside its value. */
export interface ConfigPlace {
  readonly key: string;
  readonly path: readonly PathPart[];
}

/** Each method throws a RecoveryError if the operation cannot start. */
export interface StackEngine {
  /** Runs the program without contacting a node. */
  declaration(): Promise<Declaration>;
  state(): Promise<RecordedStack>;
  /** Excludes updates during a change that does not go through `run`. */
  lock(): Promise<StackLock>;
  /** Runs a preview, update, refresh or destroy. */
  run(options: RunOptions, sink: EventSink): Promise<RunSummary>;
  /** Removes the stack's locks, and returns a sentence for each. */
  cancel(): Promise<readonly string[]>;
  exists(): Promise<boolean>;
  /** Returns the names of all stacks of the project. */
  list(): Promise<readonly string[]>;
  /** `sibling` is an existing stack whose passphrase the new stack must have. */
  create(sibling?: string): Promise<void>;
  /** Returns true if the last state is kept as a .bak file. */
  remove(): Promise<boolean>;
  /** Returns the state as JSON. Secrets stay encrypted. */
  exportState(): Promise<string>;
  importState(text: string): Promise<void>;
  /** Returns the configuration with its secrets decrypted. */
  config(): Promise<PlainConfig>;
  setSecret(place: ConfigPlace, value: string): Promise<void>;
  /** Stops the plugin that a preview has kept. */
  close(): Promise<void>;
}
