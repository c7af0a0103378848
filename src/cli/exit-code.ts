// The exit code of a command that has thrown an error.

import { isRecoveryError } from "../core/errors";
import { exitCodes } from "../reports/text/verdict";

/** Returns the exit code for an error. Unreachable hosts have their own code, so that scheduled jobs can detect network outages. */
export function exitCodeOfError(error: unknown): number {
  if (!isRecoveryError(error)) return exitCodes.error;
  if (error.code === "blocked" && error.risks !== undefined) return exitCodes.blocked;
  return error.code === "host-unreachable" ? exitCodes.unreachable : exitCodes.error;
}
