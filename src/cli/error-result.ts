// Converts an error to the result document that `--json` prints.

import type { RecoveryError } from "../core/errors";
import { type RunResult, runResult } from "../reports/run-result";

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
