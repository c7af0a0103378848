// The interface that node steps add to the general StepKind, and helpers that several node steps share.

import type { StepKind } from "../../core/step-kind";
import type { NodeSection } from "../probe-sections";
import type { NodeWorld } from "../simulated-node";
import type { EffectResult } from "../world/node-world";

/** The fields that every node step has. */
export interface NodeStepBase {
  readonly node: string;
  /** One sentence that explains the step to the operator. */
  readonly reason: string;
  /** True if the step is only shown in the plan. It is planned again once the steps before it have run. */
  readonly isForecast?: true;
  /** True if the step makes a reader load a changed file. */
  readonly loadsFiles?: true;
}

export interface ManifestStep<Kind extends string = string> extends NodeStepBase {
  readonly kind: Kind;
  readonly fileName: string;
  readonly manifestDirectory: string;
}

/** The definition of one step kind. Its commands are in templates/nodes/steps. */
export interface NodeStepKind<Step extends NodeStepBase & { readonly kind: string }, Effect extends string>
  extends StepKind<Step, Effect> {
  /**
   * The sections of the probe that the decision for this step rests on. They must have been read on every node, or checked and found
   * unchanged, since the last step or wait. For a wait: the sections that show its condition.
   */
  readonly needs: readonly NodeSection[];
  /** Returns the step's target, such as a file or a service. The kind, the node and this value together identify a step. */
  subject(step: Step): string;
  /** Simulates the script's check that the node is still as observed. Returns the difference, if there is one. */
  findChange?(world: NodeWorld, step: Step): string | undefined;
  /** Applies one of the step's atomic changes (`effect`) to the simulated node. `world` is the state of the simulation. */
  act<W extends NodeWorld>(world: W, step: Step, effect: Effect): EffectResult<W>;
}

export function manifestPath({ manifestDirectory, fileName }: Pick<ManifestStep, "manifestDirectory" | "fileName">) {
  return `${manifestDirectory}/${fileName}`;
}

/** Returns the error that a node's shell prints for a missing file. */
export function describeMissing(step: ManifestStep): string {
  return `${manifestPath(step)}: No such file or directory`;
}
