// Applies the steps of an undelete under the stack's lock, and records them in the stack's history. The record has no object's content.

import { systemClock } from "../../adapters/system-clock";
import { takeLock } from "../../engine/lock";
import type { FoundStack } from "../../engine/stack";
import type { ApiClient } from "../../nodes/api-client";
import { applyUndelete, type StepResult } from "../../objects/undelete/apply";
import { plannedStep, renderStepResult, safeLine, stepAction, stepReason } from "../../objects/undelete/undelete-text";
import { endEntry, openRecorder, openRun, runDirectoryVariable, stepTitle } from "../../provider/run-recorder";
import { type CommandContext, listenForInterrupts } from "../context";
import type { DeclaredControlPlane } from "../declared-control-planes";
import { saveRun } from "../engine/run-history";
import { RunLog } from "../engine/run-log";
import type { SourcedPlan } from "./find-plan";

export interface RecordedUndelete {
  /** The run's ID in the history. */
  readonly id: string;
  readonly results: readonly StepResult[];
}

export function isUnfinished({ outcome }: StepResult): boolean {
  return outcome === "failed" || outcome === "not-run";
}

export async function applyAndRecord(
  context: CommandContext,
  stack: FoundStack,
  { resource, mask }: DeclaredControlPlane,
  { node, api }: { readonly node: string; readonly api: ApiClient },
  { source, plan }: SourcedPlan,
  print: (line: string) => void,
): Promise<RecordedUndelete> {
  const lock = takeLock(stack.backend, stack.project.name, stack.name);
  for (const note of lock.notes) context.stderr.write(`${note}\n`);
  const log = new RunLog(`${stack.name} of ${stack.project.name}`);
  const { signal, stop } = listenForInterrupts(context);
  let succeeded = false;
  let id: string | undefined;
  const read = () => log.read({ succeeded, isCancelled: signal.aborted });
  try {
    const [type = "", name = ""] = resource.split(" ");
    const began = { urn: resource, type, name, phase: "converge" } as const;
    const clock = systemClock();
    const record = openRecorder(openRun(log.environment[runDirectoryVariable] ?? ""), began, clock, mask);
    record.add({ kind: "said", text: `source: ${source.description}` });
    // Record the run before the first change, so that it is in the history even if the process is killed.
    id = saveRun(stack, "undelete", read(), false);
    const results = await applyUndelete(api, plan.steps, {
      clock,
      isCancelled: () => signal.aborted,
      onStart: (step) =>
        record.add({
          kind: "step-started",
          ...stepTitle(stepAction(step), stepReason(step)),
          where: node,
          command: "",
        }),
      onEnd: (result) => {
        const outcome = result.outcome === "failed" ? "failed" : "done";
        const message = safeLine(result.outcome === "exists" ? `skipped: ${result.message}` : result.message);
        record.add({ kind: "step-ended", outcome, message });
        print(renderStepResult(result));
      },
    });
    const unfinished = results.filter(isUnfinished);
    const failures = unfinished.filter(({ outcome }) => outcome === "failed").map(renderStepResult);
    const rest = unfinished.map(({ step }) => plannedStep(step, node));
    record.add({ ...endEntry({ blockers: [], reasons: [], findings: [], plan: rest }), failures });
    succeeded = unfinished.length === 0;
    return { id, results };
  } catch (error) {
    log.recordFailure(error);
    throw error;
  } finally {
    try {
      if (id !== undefined) saveRun(stack, "undelete", read(), true, id);
    } finally {
      log.close();
      stop();
      lock.release();
    }
  }
}
