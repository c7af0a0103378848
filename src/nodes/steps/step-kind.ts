// What a kind of step on a node's files and services is beside what every kind of step is, and what several of them share.

import type { JsonObject } from "../../core/json";
import type { StepKind } from "../../core/step-kind";
import type { NodeWorld } from "../simulated-node";
import type { EffectResult } from "../world/node-world";

/** What every step has. */
export interface NodeStepBase {
  readonly node: string;
  /** Why, in the operator's words, one sentence. */
  readonly reason: string;
}

export interface ManifestStep<Kind extends string = string> extends NodeStepBase {
  /** Shown in the plan, but not run before an earlier stage of a version change has finished. */
  readonly isForecast?: true;
  readonly kind: Kind;
  readonly fileName: string;
  readonly manifestDirectory: string;
}

/** What a step sets going on its node beside its own change. A member of etcd may begin or end by it. */
export type NodeStepReach =
  | { readonly kind: "nothing" }
  /** The kubelet makes the containers of this Pod anew. */
  | { readonly kind: "pod-written"; readonly pod: JsonObject }
  /** The kubelet no longer runs what this file defines. */
  | { readonly kind: "file-removed"; readonly fileName: string }
  /** A service starts, and with it whatever it starts or ends itself. */
  | { readonly kind: "service-started"; readonly service: string };

/** All there is to say of one kind of step, beside its template in templates/nodes/steps. */
export interface NodeStepKind<Step extends NodeStepBase & { readonly kind: string }, Effect extends string>
  extends StepKind<Step, Effect> {
  /** What it is about on its node: a file, a service. With kind and node it tells two steps apart. */
  subject(step: Step): string;
  /** Asked before every step, so that no new kind counts as harmless to etcd unless it says so itself. */
  reach(step: Step): NodeStepReach;
  /** What one of its effects does to the simulated node. */
  act<W extends NodeWorld>(world: W, step: Step, effect: Effect): EffectResult<W>;
}

export function manifestPath({ manifestDirectory, fileName }: Pick<ManifestStep, "manifestDirectory" | "fileName">) {
  return `${manifestDirectory}/${fileName}`;
}

/** What the shell of a node says of a file that is not there. */
export function describeMissing(step: ManifestStep): string {
  return `${manifestPath(step)}: No such file or directory`;
}
