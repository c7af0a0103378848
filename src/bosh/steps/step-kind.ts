// The interface for a kind of BOSH repair step. Each kind has a module in this directory and is listed in index.ts. Its template
// shows the equivalent `bosh` commands; quorate itself calls the director's API.

import type { Disturbance } from "../../core/disturbance";
import type { StepKind } from "../../core/step-kind";
import type { StepAccess, StepEnd } from "../carry-out";
import { type InstanceRef, instanceName } from "../deployment";

export interface DeploymentStep<Kind extends string = string> {
  readonly kind: Kind;
  readonly deployment: string;
  /** One sentence that explains to the operator why the step is needed. */
  readonly reason: string;
}

export interface InstanceStep<Kind extends string> extends DeploymentStep<Kind> {
  readonly instance: InstanceRef;
}

/** Harm levels of remedies, from least to most disruptive. A remedy is one way to repair an instance, in one or more steps. */
export const harm = {
  none: 0,
  restartProcess: 1,
  start: 2,
  reattach: 3,
  reboot: 4,
  create: 5,
  recreate: 6,
  deleteVm: 7,
} as const;

/** Checks whether a step of this level can lose a VM's data and interrupt a quorum member. Starts and process restarts do not count. */
export function isDisruptiveHarm(harmDone: number): boolean {
  return harmDone >= harm.reattach;
}

/** Checks whether a step of this level destroys a VM, which may still be a voter or hold data. */
export function isDestructive(harmDone: number): boolean {
  return harmDone >= harm.recreate;
}

/** The instance's vote. It counts only if the instance's group forms a quorum. */
export function voteOf(instance: InstanceRef): Disturbance {
  return { kind: "vote", where: instanceName(instance), subject: instance.group };
}

/** For a step that reboots or deletes a VM, or detaches its disk. */
export function stopsVm(instance: InstanceRef): readonly Disturbance[] {
  return [{ kind: "vm", where: instanceName(instance), subject: "every job" }, voteOf(instance)];
}

/** For a step that starts an instance's jobs on the data of its persistent disk. */
export function startsJobs(instance: InstanceRef): Disturbance {
  return { kind: "data", where: instanceName(instance), subject: "every job" };
}

export interface RemedyKind<Step> {
  /** Returns the instances that the step changes, in the step's order. */
  instances(step: Step): readonly InstanceRef[];
  /** Returns the step's {@link harm} level. */
  harm(step: Step): number;
  /** Describes the step as a noun phrase, such as "a restart of kubelet". */
  noun(step: Step): string;
  /** Describes all steps of this kind in one remedy as an imperative, such as "restart kubelet, docker". */
  order(steps: readonly [Step, ...Step[]]): string;
  /** Describes when the next remedy is tried, such as "if it still fails". If omitted, a failure of this step stops the run. */
  escalationCondition?(step: Step): string;
}

export interface BoshStepKind<Step extends DeploymentStep> extends Omit<StepKind<Step>, "guide" | "variables"> {
  /** Returns extra template variables. The template also gets the step's fields, with `instance` as "group/uuid". */
  variables?(step: Step): object;
  /** Omitted for a step that changes no instance. */
  readonly remedy?: RemedyKind<Step>;
  /** Returns the expected duration in milliseconds. Omitted for short steps and for waits of unknown length. */
  estimateMs?(step: Step): number;
  /** Describes additional time that cannot be calculated yet, such as "97 s for each unresponsive VM ...". */
  estimateMore?(step: Step): string | undefined;
  /** Names a stage of the director's task. The stage's subtasks are independent: if one fails, the rest continue. Each failure is shown. */
  readonly partsStage?: string;
  /** How many times the step may be repeated in one run before that is an error. Default: 0. */
  readonly repeatsMax?: number;
  /** Runs the step once. May throw if the director or a node refuses or is unreachable. */
  carryOut(step: Step, access: StepAccess): Promise<StepEnd>;
}
