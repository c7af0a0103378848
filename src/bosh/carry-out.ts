// Types for running a BOSH repair step: what the step needs, and how it can end. The planner counts a repair as tried only if it ran.
// A step can therefore be retried if the director refused it, or if a cloud check skipped its instance.

import type { Clock } from "../core/clock";
import type { InstanceRef } from "./deployment";
import type { BoshClients, PauseHolder, TaskProgress } from "./director-access";
import type { BoshProblem } from "./problem";
import type { TaskOutcome } from "./task";

export interface StepAccess extends BoshClients {
  readonly clock: Clock;
  /** Identifies this run. A step that pauses the resurrector writes this value to the resurrection config. If undefined, it is omitted. */
  readonly holder?: Omit<PauseHolder, "sinceMs"> | undefined;
  readonly onProgress?: TaskProgress | undefined;
  /** Receives one-sentence status updates while the step runs. */
  readonly onNews?: ((text: string) => void) | undefined;
}

/** An instance that a step targeted but did not act on. The same repair can be tried on it again. */
export interface UntouchedInstance {
  readonly instance: InstanceRef;
  /** Why the director did nothing. */
  readonly why: string;
}

/** What a step waited for: the end of the task that held the deployment lock ("task"), or the expiry of the lock ("lapse"). */
export type LockWait = "task" | "lapse";

export type BoshStepOutcome =
  | {
      readonly kind: "done";
      /** An optional one-sentence note for the operator. */
      readonly note?: string;
      /** What a scan has found. */
      readonly problems?: readonly BoshProblem[];
      /** Instances that the step targeted but did not act on. */
      readonly untouched?: readonly UntouchedInstance[];
    }
  | { readonly kind: "failed"; readonly message: string; readonly untouched?: readonly UntouchedInstance[] }
  | {
      /** The step waited for a lock and did not run. The deployment may have changed since the step was planned. */
      readonly kind: "waited";
      readonly wait: LockWait;
      readonly message: string;
    }
  | {
      /** As far as is known, nothing was changed. */
      readonly kind: "refused";
      readonly message: string;
      /** True if any other step would be refused too. */
      readonly isForAll: boolean;
    };

/** The task could not start because the deployment was locked. */
export type Locked = Extract<TaskOutcome, { kind: "locked" }>;

/** The result that a step kind returns. A step never waits for a lock itself: it returns `Locked`, and converge/apply.ts waits. */
export type StepEnd = Exclude<BoshStepOutcome, { kind: "waited" }> | Locked;

export const done: StepEnd = { kind: "done" };

export function fromTask(outcome: Exclude<TaskOutcome, Locked>): Extract<StepEnd, { kind: "done" | "failed" }>;
export function fromTask(outcome: TaskOutcome): StepEnd;
export function fromTask(outcome: TaskOutcome): StepEnd {
  if (outcome.kind === "done") return done;
  return outcome.kind === "locked"
    ? outcome
    : { kind: "failed", message: `task ${outcome.task.id}: ${outcome.message}` };
}
