// Converts an error to an exit code, and to the result document that `--json` prints.

import { isRecoveryError, type RecoveryError } from "../core/errors";
import { type RunResult, runResult } from "../reports/run-result";
import { exitCodes } from "../reports/text/verdict";

export function resultOfError(
  command: string,
  { code, message, problems, hint, risks }: RecoveryError,
  exitCode: number,
): RunResult {
  const error = {
    code,
    message,
    problems,
    ...(risks && { risks }),
    ...(hint === undefined ? {} : { hint: String(hint) }),
  };
  return runResult({ command, about: "", verdict: message, exitCode, error });
}

/** Returns the exit code for an error. Unreachable hosts have their own code, so that scheduled jobs can detect network outages. */
export function exitCodeOfError(error: unknown): number {
  if (!isRecoveryError(error)) return exitCodes.error;
  if (error.code === "blocked" && error.risks !== undefined) return exitCodes.blocked;
  return error.code === "host-unreachable" ? exitCodes.unreachable : exitCodes.error;
}
