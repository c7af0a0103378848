// How the core reaches nodes, at the level of meaning. Adapters render and parse; the simulator does neither.

import type { LocalFile, StepOutcome, TransferOutcome } from "../core/step";
import type { NodeObservation } from "../nodes/observation";
import type { AppliedStep, CollectStep, DeliverStep } from "./step";

export interface LookWish {
  /** Look for causes too: it takes a node about as long again. */
  readonly withClues?: boolean;
  /** Overrides the declaration's `probeTimeoutSeconds`. */
  readonly timeoutSeconds?: number;
}

export interface NodeAccess {
  /** Probes one node, read-only. Never throws for a node in trouble: unreachable is an observation. */
  observe(node: string, wish?: LookWish): Promise<NodeObservation>;
  /** Applies one step and reports what came of it. Never throws for a node in trouble. */
  apply(step: AppliedStep): Promise<StepOutcome>;
  /**
   * Carries what a step prints into a local file, byte for byte and of any length. The file, mode 0600, is there under its
   * name only when it is whole and on the disk; otherwise what was there before still is. Does not wait for the node's lock.
   * Never throws for a node in trouble or a local disk that is full.
   */
  collect(step: CollectStep, into: LocalFile): Promise<TransferOutcome>;
  /** Carries a local file to a step's standard input, byte for byte and of any length. Never throws for a node in trouble. */
  deliver(step: DeliverStep, from: LocalFile): Promise<TransferOutcome>;
  /** Ends connections. Safe to call twice. */
  close(): Promise<void>;
}
