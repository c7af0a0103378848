// Writes a backup's files to the nodes under the stack's lock, and records that in the stack's history.

import { systemClock } from "../../adapters/system-clock";
import { applyFileSteps, type FileStep } from "../../backup/converge/restore-files";
import { renderPkiStep } from "../../certificates/text/step-command";
import { renderStepLine } from "../../control-plane/text/plan-text";
import { countText } from "../../core/count";
import type { StepOutcome } from "../../core/step";
import { takeLock } from "../../engine/lock";
import { eventEntry } from "../../provider/control-plane-record";
import { endEntry, openRecorder, openRun, runDirectoryVariable, stepTitle } from "../../provider/run-recorder";
import { saveRun } from "../engine/run-history";
import { RunLog } from "../engine/run-log";
import type { RestoreSession } from "./session";

/** @throws RecoveryError if a node does not get its files. */
export async function putFiles({ stack, site, nodes, print }: RestoreSession, steps: readonly FileStep[]) {
  const lock = takeLock(stack.backend, stack.project.name, stack.name);
  const log = new RunLog(`${stack.name} of ${stack.project.name}`);
  const [type = "", name = ""] = site.resource.split(" ");
  const began = { urn: site.resource, type, name, phase: "converge" } as const;
  const record = openRecorder(openRun(log.environment[runDirectoryVariable] ?? ""), began, systemClock(), site.mask);
  const save = (succeeded: boolean, isOver: boolean, id?: string): string =>
    saveRun(stack, "restore-files", log.read({ succeeded, isCancelled: false }), isOver, id);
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
  // Record the run before the first change, so that it is in the history even if the process is killed.
  const id = save(false, false);
  let succeeded = false;
  try {
    print(...lock.notes);
    await applyFileSteps(steps, nodes, { onStart, onEnd });
    succeeded = true;
  } finally {
    record.add(endEntry({ blockers: [], reasons: [], findings: [], plan: [] }));
    save(succeeded, true, id);
    log.close();
    lock.release();
  }
}
