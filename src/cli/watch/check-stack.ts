// Checks a stack once by running a preview that expects no changes.

import { isRecoveryError } from "../../core/errors";
import { resultOfRun } from "../../reports/text/result-of-run";
import type { HashedCheck } from "../../watch/hash-schedule";
import type { CommandContext, LocationOptions } from "../context";
import { resultOfError } from "../error-result";
import { exitCodeOfError } from "../exit-code";
import type { ProbeTimeoutOptions } from "../options/probe-timeout";
import { previewQuietly } from "../quiet-preview";

/** Runs one check. Expected errors become the check's result; only bugs are thrown. */
export async function checkStack(
  context: CommandContext,
  options: LocationOptions & ProbeTimeoutOptions,
  skipsHashes: boolean,
): Promise<HashedCheck> {
  const command = "preview";
  try {
    const order = { probeTimeoutSeconds: options.probeTimeout, skipsHashes };
    const { deployment, run } = await previewQuietly(context, options, order);
    const result = resultOfRun({ command, run, hasChanges: deployment.hasChanges, expectsNoChanges: true });
    const hashes = run.records.flatMap((record) => record.findLast((entry) => entry.kind === "seen")?.hashes ?? []);
    return { result, hashes };
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return { result: resultOfError(command, error, exitCodeOfError(error)), hashes: [] };
  }
}
