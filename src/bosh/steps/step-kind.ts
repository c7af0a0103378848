// What is known of one kind of step of a BOSH repair: a module a kind beside this file, listed in index.ts. Its template has the
// `bosh` commands that an engineer would type; quorate itself talks to the director, and does the same.

import type { StepKind } from "../../core/step-kind";
import type { StepAccess, StepEnd } from "../carry-out";
import type { InstanceRef } from "../deployment";

export interface DeploymentStep<Kind extends string = string> {
  readonly kind: Kind;
  readonly deployment: string;
  /** Why, in the operator's words, one sentence. */
  readonly reason: string;
}

export interface InstanceStep<Kind extends string> extends DeploymentStep<Kind> {
  readonly instance: InstanceRef;
}

/** How much harm may be done to an instance, least first. */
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

/** May so much harm take away what is on the VM, and its vote for a while? Less is a look, a start or a restarted process. */
export function isSurgery(harmDone: number): boolean {
  return harmDone >= harm.reattach;
}

/** Does so much harm take away what may still vote or hold data? */
export function isDestructive(harmDone: number): boolean {
  return harmDone >= harm.recreate;
}

export interface RemedyKind<Step> {
  /** Whom it changes, sorted as given. */
  instances(step: Step): readonly InstanceRef[];
  /** One of {@link harm}. */
  harm(step: Step): number;
  /** It in a few words, as what is needed or was tried: "a restart of kubelet". */
  noun(step: Step): string;
  /** What is done by all steps of the kind in one remedy: "restart kubelet, docker". */
  order(steps: readonly [Step, ...Step[]]): string;
  /** When the next remedy is taken: "if it still fails". Left out: there is none, so that a failure ends the run. */
  ifVain?(step: Step): string;
}

export interface BoshStepKind<Step extends DeploymentStep> extends Omit<StepKind<Step>, "guide" | "variables"> {
  /** What its template gets beside the step's own fields, of which an instance is given by its name. */
  variables?(step: Step): object;
  /** Left out: it changes no instance. */
  readonly remedy?: RemedyKind<Step>;
  /** Expected duration, milliseconds. Left out: nothing worth telling; a wait ends when what it waits for is there. */
  estimateMs?(step: Step): number;
  /** What comes on top and cannot be counted yet: "97 s for each VM that ...". */
  estimateMore?(step: Step): string | undefined;
  /** The stage of its task whose parts go on when one of them fails, which is news of its own then. */
  readonly partsStage?: string;
  /** What it means that it is asked for again right after it was done; undefined: nothing. Left out: something undoes it. */
  ifRepeated?(step: Step): string | undefined;
  /** How often it may be taken again in one run before that counts as a repetition. Default: 0. */
  readonly repeatsMax?: number;
  /** Does it, once. A director or node that refuses, or cannot be reached, may throw. */
  carryOut(step: Step, access: StepAccess): Promise<StepEnd>;
}
