// Errors for unsupported features and damaged state. Each includes the user's next step.

import { RecoveryError, stateError } from "../core/errors";

class CliOnlyError extends RecoveryError {}

/** Creates the error for a feature that requires the Pulumi CLI. `what` is a clause that describes the feature. */
export function cliOnlyError(what: string, options: { readonly hint?: string } = {}): RecoveryError {
  return new CliOnlyError({ code: "unsupported", message: what, retriable: false, ...options });
}

export function isCliOnly(error: unknown): error is RecoveryError {
  return error instanceof CliOnlyError;
}

/** Creates the error for a damaged state file. `what` is a clause that describes the damage. */
export function damagedStateError(what: string): RecoveryError {
  return stateError(`the state file is damaged: ${what}; restore it from the .bak file next to it`);
}
