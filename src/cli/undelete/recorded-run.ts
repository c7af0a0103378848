// Applies the steps of an undelete under the stack's lock, and records them in the stack's history. The record has no object's content.

import { systemClock } from "../../adapters/system-clock";
import { applyUndelete, type StepResult } from "../../objects/undelete/apply";
import { plannedStep, renderStepResult, safeLine, stepAction, stepReason } from "../../objects/undelete/undelete-text";
import { endEntry, stepTitle } from "../../runs/record/recorder";
import type { SourcedPlan } from "../../runs/undelete/find-plan";
import type { Connection, Target } from "../../runs/undelete/workspace";
import { type CommandContext, listenForInterrupts } from "../context";
import { type RecordedRun, withRecordedRun } from "../engine/recorded-run";

export interface RecordedUndelete {
  /** The run's ID in the history. Undefined without a project. */
  readonly id?: string;
  readonly results: readonly StepResult[];
}

export function isUnfinished({ outcome }: StepResult): boolean {
  return outcome === "failed" || outcome === "not-run";
}

export async function applyAndRecord(
  context: CommandContext,
  { recordIn }: Target,
  { node, api }: Connection,
  { source, plan }: SourcedPlan,
  print: (line: string) => void,
): Promise<RecordedUndelete> {
  const { signal, stop } = listenForInterrupts(context);
  const control = { clock: systemClock(), isCancelled: () => signal.aborted };
  if (recordIn === undefined) {
    const onEnd = (result: StepResult) => print(renderStepResult(result));
    return { results: await applyUndelete(api, plan.steps, { ...control, onStart: () => {}, onEnd }).finally(stop) };
  }
  const { stack, site } = recordIn;
  const run = async ({ id, openRecord, save }: RecordedRun): Promise<RecordedUndelete> => {
    const record = openRecord(site.resource, site.mask);
    record.add({ kind: "said", text: `source: ${source.description}` });
    for (const doubt of source.doubts) record.add({ kind: "said", text: safeLine(`stale: ${doubt}`) });
    save();
    const results = await applyUndelete(api, plan.steps, {
      ...control,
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
    return { id, results };
  };
  const hasSucceeded = ({ results }: RecordedUndelete): boolean => !results.some(isUnfinished);
  return withRecordedRun(context, stack, { command: "undelete", signal, run, hasSucceeded }).finally(stop);
}
