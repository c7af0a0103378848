// Previews a stack for a command that has a word of its own for what is seen: nothing is shown on the way, and nothing is kept.

import { convergenceError } from "../core/errors";
import { type DeploymentResult, runDeployment } from "../engine/deployment";
import { findStack } from "../engine/stack";
import type { RunOrder } from "../provider/run-recorder";
import type { RunEntry } from "../reports/run-record";
import type { UpRun } from "../reports/up-run";
import { type CommandContext, type LocationOptions, locate } from "./context";
import { RunLog } from "./engine/run-log";

/** What the engine came to, and what it and the resources had to tell. */
export async function previewQuietly(
  context: CommandContext,
  options: LocationOptions,
  order: Partial<RunOrder> = {},
): Promise<{ readonly deployment: DeploymentResult; readonly run: UpRun }> {
  const location = locate(context, options);
  const { name, project } = findStack(location);
  const log = new RunLog(`${name} of ${project.name}`, false, order);
  try {
    const env = { ...location.env, ...log.environment };
    const run = { kind: "preview", previewOf: "up", parallel: 16, refresh: undefined, continueOnError: true } as const;
    const deployment = await runDeployment({ ...run, ...location, env }, (event) => log.take(event));
    return { deployment, run: log.read(deployment) };
  } finally {
    log.close();
  }
}

/**
 * What the resources of a stack have recorded of a preview.
 * @throws RecoveryError when the preview fails, with its errors.
 */
export async function previewRecords(
  context: CommandContext,
  options: LocationOptions,
  order: Partial<RunOrder>,
): Promise<{ readonly hasChanges: boolean; readonly records: UpRun["records"] }> {
  const { deployment, run } = await previewQuietly(context, options, order);
  const errors = run.messages.flatMap(({ severity, text }) => (severity === "error" ? text : []));
  if (!deployment.succeeded) throw convergenceError("the plan could not be made", errors);
  return { hasChanges: deployment.hasChanges, records: run.records.map(lastLook) };
}

/** A resource that is read and then planned has told all of it twice. */
function lastLook(record: readonly RunEntry[]): readonly RunEntry[] {
  return record.slice(record.findLastIndex(({ kind }) => kind === "began"));
}
