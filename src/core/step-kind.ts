// The interface of a step kind. Each kind has one module and one template. All code that displays, rehearses or runs a step goes
// through that module, so adding a kind needs no other changes.

import type { Disturbance } from "./disturbance";

/** Instructions for running a step by hand: the expected output, how to verify the result, and when to stop. */
export interface StepGuidance {
  /** A one-line description of the step. */
  readonly title: string;
  /** The etcd member that the title names, if it names one. */
  readonly namedMember?: string;
  /** A sentence that describes the output on success. */
  readonly expected: string;
  /** A command that verifies the step, and its expected output. */
  readonly verification: { readonly command: string; readonly shows: string };
  /** A sentence that says when to stop. */
  readonly stop: string;
}

/** The definition of a step kind, apart from its template. */
export interface StepKind<Step extends { readonly kind: string }, Effect extends string = string> {
  readonly kind: Step["kind"];
  /** The atomic changes, in order. A crash can occur between any two. Empty if the step only waits. */
  readonly effects: readonly Effect[];
  /** Returns what the step disturbs. It is required, so that a new kind is never assumed to be harmless. */
  disturbs(step: Step): readonly Disturbance[];
  /** Returns the step's line in the plan. The reason is stored in the step itself. */
  describe(step: Step): string;
  /** Returns the template variables specific to this kind. The caller adds the variables that several kinds share. */
  variables(step: Step): object;
  guide(step: Step): StepGuidance;
}

/** The expected output of commands that print nothing on success. */
export const noOutputExpected = "Nothing.";

/** The stop condition for an atomic step. */
export const stopOnError =
  "Stop if a command fails; the commands after it did not run. Generate a new plan with `quorate runbook`.";
