// Runs a change that does not go through the engine, such as an undo, under the stack's lock, and records it in the stack's history.

import { systemClock } from "../../adapters/system-clock";
import type { AcceptedRisk } from "../../core/consent/risk";
import type { FoundStack } from "../../engine/stack";
import { acceptedInRun } from "../../reports/text/up/consents";
import { openRecorder, openRun, runDirectoryVariable } from "../../runs/record/recorder";
import { stackEngine } from "../../stack/choose-engine";
import { runSaver } from "../../stack/run-history";
import type { CommandContext } from "../context";
import { locate } from "../context";
import { RunLog } from "./run-log";

export interface RecordedRun {
  /** The run's ID in the history. */
  readonly id: string;
  /** Opens the record of a resource, given as its type and name. */
  openRecord(resource: string, mask: (text: string) => string): ReturnType<typeof openRecorder>;
  /** Returns the risks that have been accepted so far. */
  accepted(): readonly AcceptedRisk[];
  /** Saves what has been recorded so far. */
  save(): void;
}

interface RunRequest<Result> {
  readonly command: Parameters<typeof runSaver>[1];
  /** The risks that the command accepted before its first step. */
  readonly accepted?: readonly AcceptedRisk[] | undefined;
  readonly signal?: AbortSignal;
  readonly run: (run: RecordedRun) => Promise<Result>;
  /** Default: the run has succeeded unless it throws. */
  readonly hasSucceeded?: (result: Result) => boolean;
}

/** @throws RecoveryError "locked" if another command is changing the stack. */
export async function withRecordedRun<Result>(
  context: CommandContext,
  stack: FoundStack,
  { command, accepted, signal, run, hasSucceeded = () => true }: RunRequest<Result>,
): Promise<Result> {
  const location = locate(context, {});
  const lock = await stackEngine(location, stack).lock();
  for (const note of lock.notes) context.stderr.write(`${note}\n`);
  const log = new RunLog(`${stack.name} of ${stack.project.name}`, false, {}, accepted);
  let succeeded = false;
  const saveRun = runSaver(stack, command, location.warn);
  const save = (isOver: boolean): string | undefined =>
    saveRun(() => log.read({ succeeded, isCancelled: signal?.aborted === true }), isOver);
  const openRecord: RecordedRun["openRecord"] = (resource, mask) => {
    const [type = "", name = ""] = resource.split(" ");
    const began = { urn: resource, type, name, phase: "converge" } as const;
    return openRecorder(openRun(log.environment[runDirectoryVariable] ?? ""), began, systemClock(), mask);
  };
  try {
    // Saved before the first change, so that the run is in the history even if the process is killed.
    const id = save(false) ?? "unsaved";
    const acceptedSoFar = () => acceptedInRun(log.read({ succeeded, isCancelled: false }));
    const result = await run({ id, openRecord, accepted: acceptedSoFar, save: () => void save(false) });
    succeeded = hasSucceeded(result);
    return result;
  } catch (error) {
    log.recordFailure(error);
    throw error;
  } finally {
    save(true);
    log.close();
    await lock.release();
  }
}
