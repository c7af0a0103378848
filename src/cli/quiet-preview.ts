// Runs a preview without printing or saving anything, for commands that present the result themselves.

import { convergenceError } from "../core/errors";
import { findingSentence } from "../core/finding-text";
import { findStack } from "../engine/stack";
import { lastPass, unusedInRun } from "../reports/text/up/consents";
import type { UpRun } from "../reports/up-run";
import type { RunRequest } from "../runs/record/recorder";
import { stackEngine } from "../stack/choose-engine";
import type { RunSummary } from "../stack/stack-engine";
import { type CommandContext, type LocationOptions, locate, typedLocation } from "./context";
import { RunLog } from "./engine/run-log";

/** Runs a preview. Returns the engine's result, the run's messages, and its records (the log that the plugin writes for each resource). */
export async function previewQuietly(
  context: CommandContext,
  options: LocationOptions,
  order: Partial<RunRequest> = {},
): Promise<{ readonly deployment: RunSummary; readonly run: UpRun }> {
  const location = locate(context, options);
  const stack = findStack(location);
  const { name, project } = stack;
  const log = new RunLog(`${name} of ${project.name}`, false, {
    ...order,
    isPreviewOnly: true,
    location: typedLocation(context, options),
  });
  try {
    const run = { kind: "preview", previewOf: "up", parallel: 16, refresh: undefined, continueOnError: true } as const;
    const deployment = await stackEngine(location, stack).run({ ...run, ...log.runOptions }, (event) =>
      log.handleEvent(event),
    );
    return { deployment, run: log.read(deployment) };
  } finally {
    log.close();
  }
}

/**
 * Runs a preview and returns the records of the stack's resources.
 * @throws RecoveryError with the preview's errors if it fails.
 */
export async function previewRecords(
  context: CommandContext,
  options: LocationOptions,
  order: Partial<RunRequest>,
): Promise<{ readonly hasChanges: boolean; readonly records: UpRun["records"] }> {
  const { deployment, run } = await previewQuietly(context, options, order);
  const errors = run.messages.filter(({ severity }) => severity === "error").map(({ text }) => text);
  if (!deployment.succeeded) throw convergenceError("could not create the plan", errors);
  if (order.accept !== undefined)
    for (const note of unusedInRun(run)) context.stderr.write(`warning: ${findingSentence(note)}\n`);
  return { hasChanges: deployment.hasChanges, records: run.records.map(lastPass) };
}
