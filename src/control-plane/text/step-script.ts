// Renders the script that is sent to a node for one step. The script takes the node lock, runs the step's commands, and prints a final
// status line. That line contains a random string (`boundary`), so output from the commands cannot be mistaken for it.

import { renderPkiStep } from "../../certificates/text/step-command";
import { oneLine } from "../../core/printable";
import { renderTemplate, shellText } from "../../core/template";
import type { EtcdSaveSnapshotStep } from "../../etcd/steps/save-snapshot";
import { renderEtcdStep } from "../../etcd/text/step-command";
import { type RestoreRecord, restoreRecordFile } from "../../nodes/restore-record";
import { collectArchivedManifest } from "../../nodes/steps/collect-archived-manifest";
import { type AppliedStep, type CollectStep, type DeliverStep, subjectOf } from "../step";
import { renderStep } from "./step-command";

/** The operator who runs a step. Shown to other operators who find the node locked. */
export interface Operator {
  readonly user: string;
  /** The host that Quorate runs on. */
  readonly host: string;
}

/** Renders the script for one step. `boundary` must be random for every run. */
export function renderStepScript(step: AppliedStep, operator: Operator, boundary: string): string {
  return renderTemplate("core/parts/script", {
    ...lockVariables(`${step.kind} ${subjectOf(step)}`, operator, boundary),
    step: shellText(renderStep(step)),
    hasInput: false,
    isBackup: step.kind === "etcdSaveSnapshot",
  });
}

/** Renders the script that writes the record of a restore, or removes it. */
export function renderRecordScript(
  directory: string,
  record: RestoreRecord | undefined,
  operator: Operator,
  boundary: string,
): string {
  const variables = { directory, file: restoreRecordFile, json: record === undefined ? "" : JSON.stringify(record) };
  return renderTemplate("core/parts/script", {
    ...lockVariables("recording a restore", operator, boundary),
    step: shellText(renderTemplate("nodes/record-restore", variables)),
    hasInput: false,
    isBackup: false,
  });
}

/** Renders the commands with which a session takes the node's lock for a run, for at most `secondsMax`. They print a status line. */
export function renderLockCommands(operator: Operator, boundary: string, secondsMax: number): string {
  return renderTemplate("core/parts/hold-lock", { ...lockVariables("a repair", operator, boundary), secondsMax });
}

/** Renders the script for a step that prints data. The status line goes to standard error. */
export function renderCollectScript(step: CollectStep, boundary: string): string {
  return renderTemplate("core/parts/collect", { step: shellText(renderTransfer(step)), boundary });
}

/** Renders the script that prints a snapshot while `step` saves it. etcdctl writes to its target's name with `.part` appended. */
export function renderFollowScript({ path }: EtcdSaveSnapshotStep, boundary: string): string {
  const follow = renderTemplate("etcd/follow-snapshot", { path, growingPath: `${path}.part.part` });
  return renderTemplate("core/parts/collect", { step: shellText(follow), boundary });
}

/** Renders the script for a step that reads data from its standard input. */
export function renderDeliverScript(step: DeliverStep, operator: Operator, boundary: string): string {
  return renderTemplate("core/parts/script", {
    ...lockVariables(`${step.kind} ${subjectOf(step)}`, operator, boundary),
    step: shellText(renderTransfer(step)),
    hasInput: true,
    isBackup: false,
  });
}

function renderTransfer(step: CollectStep | DeliverStep): string {
  switch (step.kind) {
    case "copyAuthorities":
    case "deliverPki":
    case "writeFile":
      return renderStep(step);
    case "collectArchivedManifest":
      return renderTemplate(`nodes/steps/${step.kind}`, { ...step, ...collectArchivedManifest.variables() });
    case "collectPki":
      return renderPkiStep(step);
    default:
      return renderEtcdStep(step);
  }
}

function lockVariables(title: string, operator: Operator, boundary: string) {
  const lockField = (text: string) => oneLine(text).slice(0, 300);
  return { boundary, holder: lockField(operator.user), host: lockField(operator.host), title: lockField(title) };
}
