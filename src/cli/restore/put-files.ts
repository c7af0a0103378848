// Writes a backup's files to the nodes under the stack's lock, and records that in the stack's history.

import { applyFileSteps, type FileStep } from "../../backup/converge/restore-files";
import { renderPkiStep } from "../../certificates/text/step-command";
import { renderStepLine } from "../../control-plane/text/plan-text";
import { countText } from "../../core/count";
import type { StepOutcome } from "../../core/step";
import { eventEntry } from "../../provider/control-plane-record";
import { endEntry, stepTitle } from "../../provider/run-recorder";
import { type RecordedRun, withRecordedRun } from "../engine/recorded-run";
import type { RestoreSession } from "./session";

/** @throws RecoveryError if a node does not get its files. */
export function putFiles(session: RestoreSession, steps: readonly FileStep[]): Promise<void> {
  const run = (recorded: RecordedRun): Promise<void> => applySteps(session, steps, recorded);
  return withRecordedRun(session.context, session.stack, { command: "restore-files", run });
}

async function applySteps({ site, nodes, print }: RestoreSession, steps: readonly FileStep[], run: RecordedRun) {
  const record = run.openRecord(site.resource, site.mask);
  run.save();
  const onStart = (step: FileStep): void => {
    if (step.kind !== "deliverPki") {
      print(renderStepLine(step));
      record.add(eventEntry({ kind: "step-started", step }, site.controlPlane, site.secrets));
      return;
    }
    const { node: where, paths, reason } = step;
    const action = `write ${countText(paths.length, "file")} from the backup`;
    print(`${where}: ${action}`);
    record.add({ kind: "step-started", ...stepTitle(action, reason), where, command: renderPkiStep(step) });
  };
  const onEnd = (outcome: StepOutcome): void => {
    if (outcome.kind === "done") record.add({ kind: "step-ended", outcome: "done", message: "" });
    else record.add({ kind: "step-ended", outcome: "failed", message: outcome.message });
  };
  try {
    await applyFileSteps(steps, nodes, { onStart, onEnd });
  } finally {
    record.add(endEntry({ blockers: [], reasons: [], findings: [], plan: [] }));
  }
}
