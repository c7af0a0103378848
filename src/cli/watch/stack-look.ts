// One look at a stack: a preview that changes nothing, and expects that nothing would be.

import { isRecoveryError } from "../../core/errors";
import type { RunResult } from "../../reports/run-result";
import { resultOfRun } from "../../reports/text/result-of-run";
import { type CommandContext, exitCodeOfError, type LocationOptions } from "../context";
import { resultOfError } from "../error-result";
import type { ProbeTimeoutOptions } from "../probe-timeout-option";
import { previewQuietly } from "../quiet-preview";

/** Looks. What keeps it from that is a look, too. @throws any error that is our own bug. */
export async function lookAtStack(
  context: CommandContext,
  options: LocationOptions & ProbeTimeoutOptions,
): Promise<RunResult> {
  const command = "preview";
  try {
    const { deployment, run } = await previewQuietly(context, options, { probeTimeoutSeconds: options.probeTimeout });
    return resultOfRun({ command, run, hasChanges: deployment.hasChanges, expectsNoChanges: true });
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return resultOfError(command, error, exitCodeOfError(error));
  }
}
