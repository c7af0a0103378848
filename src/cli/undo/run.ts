// Implements `quorate undo`: shows what would be restored, asks for confirmation, restores it and records the run in the history.

import type { Drift } from "../../control-plane/control-plane-plan";
import type { ConvergeResult } from "../../control-plane/converge/round";
import { plannedSteps } from "../../control-plane/plan/report/planned-steps";
import { findingsOf } from "../../control-plane/text/findings";
import { renderDrift, renderStepLine, renderWaitLine } from "../../control-plane/text/plan-text";
import type { Blocker } from "../../core/blocker";
import { acceptedField, unusedIdNotes } from "../../core/consent/ids";
import { countText } from "../../core/count";
import { nextStepLine, renderBlocker } from "../../core/finding-text";
import { quoteWord } from "../../core/quote";
import { isManifestDrift } from "../../nodes/drift";
import { isFileDrift } from "../../nodes/files/drift";
import { type RunResult, runResult } from "../../reports/run-result";
import { renderFindings } from "../../reports/text/finding-list";
import { renderAccepted } from "../../reports/text/result-text";
import { exitCodes } from "../../reports/text/verdict";
import { eventEntry } from "../../runs/record/control-plane";
import { repairOutcome } from "../../runs/record/outcome";
import { endEntry } from "../../runs/record/recorder";
import { reasonsOf, unresolvedOf } from "../../runs/state/control-plane-outputs";
import { chooseChanges, type RecordedChange } from "../../runs/undo/replaced-manifests";
import { applyRollback, planRollback, type Rollback } from "../../runs/undo/rollback";
import { stackEngine } from "../../stack/choose-engine";
import { findRun } from "../../stack/run-history";
import type { RecordedStack } from "../../stack/stack-engine";
import { type CommandContext, commandName, confirm, listenForInterrupts, locate, renderResult } from "../context";
import { type RecordedRun, withRecordedRun } from "../engine/recorded-run";
import { planWithConsent } from "../risk-prompt";
import type { UndoOptions } from "./options";

/** The result of an undo. `id` identifies the undo run in the history. */
interface UndoOutcome {
  readonly id: string;
  readonly accepted?: RunResult["accepted"];
  readonly failures: readonly string[];
  /** Set if nothing was restored because the nodes changed after the preview. */
  readonly blockers: readonly Blocker[];
}

/** Restores the manifests and files that a run replaced. Returns the exit code. */
export async function undo(context: CommandContext, id: string, options: UndoOptions): Promise<number> {
  const stack = await stackEngine(locate(context, options)).state();
  const replaced = chooseChanges(findRun(stack, id), options);
  const manifests = replaced.filter((change) => "pod" in change);
  const files = replaced
    .filter((change) => !("pod" in change))
    .map(({ node, path, archived }) => ({ node, path, archived }));
  const isText = options.json !== true;
  const print = (...lines: readonly string[]) => isText && context.stdout.write(`${lines.join("\n")}\n`);
  const notify = (note: string) => void context.stderr.write(`${note}\n`);
  const resources = [...new Set(replaced.map(({ resource }) => resource))];
  const printRefusals = (reasons: readonly Blocker[]): void => {
    for (const blocker of reasons) print(renderBlocker(blocker, "refused"));
  };
  const planAll = async (accept: readonly string[]) => {
    const changesOf = (resource: string) => replaced.filter((change) => change.resource === resource);
    const rollbacks = await Promise.all(
      resources.map((resource) => planRollback(stack, resource, changesOf(resource), notify, accept)),
    );
    const blockers = rollbacks.flatMap(({ plan }) => plan.blockers);
    printRefusals(blockers);
    return { rollbacks, blockers, accepted: rollbacks.flatMap(({ plan }) => plan.accepted ?? []) };
  };
  // Any blocker stops the whole undo, so ask only if consents can lift them all.
  const { planned } = await planWithConsent(context, options, planAll, (all) =>
    all.blockers.every(({ risks }) => risks !== undefined) ? all : { blockers: [] },
  );
  const { rollbacks, blockers, accepted } = planned;
  const findings = unusedIdNotes(options.accept ?? [], planned);
  if (findings.length > 0) print(...renderFindings(findings));
  const isNeeded = rollbacks.some(({ plan }) =>
    plan.drifts.some((drift) => isFileDrift(drift) || ("pod" in drift && isManifestDrift(drift))),
  );
  const noun = nounOf(rollbacks);
  const changes = rollbacks.flatMap(({ plan, secrets }) => secrets.mask(plan).drifts);
  const finish = (exitCode: number, verdict: string, outcome?: UndoOutcome): number => {
    const plan = rollbacks.flatMap((rollback) => plannedSteps(rollback.plan));
    const summary = { command: "undo", about: `${id} of ${stack.name}`, verdict, exitCode, blockers, plan, findings };
    const taken = acceptedField([...accepted, ...(outcome?.accepted ?? [])]);
    const details = { run: id, manifests, ...(files.length > 0 && { files }), changes, ...outcome };
    if (!isText) context.stdout.write(renderResult(runResult({ ...summary, ...taken, details })));
    return exitCode;
  };
  const refuse = (reasons: readonly Blocker[], outcome?: UndoOutcome): number => {
    print("nothing was changed");
    const isUnreachable = reasons.every(({ reason }) => reason === "node-unreachable");
    const exitCode = isUnreachable ? exitCodes.unreachable : exitCodes.blocked;
    return finish(exitCode, "The undo was refused; nothing was changed.", outcome);
  };
  const cwdOption = options.cwd === undefined ? "" : ` --cwd ${quoteWord(options.cwd)}`;
  const stackOptions = `--stack ${quoteWord(stack.name)}${cwdOption}`;
  const printChoices = (): void => {
    for (const line of describeChoices(
      replaced,
      `${commandName()} undo ${quoteWord(id)} --stack ${quoteWord(stack.name)}${cwdOption}`,
      options,
    ))
      print(line);
  };
  if (blockers.length > 0) {
    printChoices();
    return refuse(blockers);
  }
  if (!isNeeded) {
    print(`nothing to do: the nodes already have the ${noun}s from before run ${id}`);
    return finish(exitCodes.asWanted, "Nothing to restore.");
  }
  print(`${noun === "file" ? "Files" : "Manifests"} to restore from before run ${id} (current => archived):`);
  print(...changes.map((drift) => `  ${describeChange(drift)}`));
  print(...rollbacks.flatMap(({ plan }) => plan.steps.map((step, index) => `  ${index + 1}. ${renderStepLine(step)}`)));
  if (accepted.length > 0) print(...renderAccepted(accepted));
  print(
    `Undo does not change the declaration. If a restored ${noun} differs from the declaration, \`preview\` will report drift and \`up\` will write the declared ${noun} again.`,
  );
  printChoices();
  if (options.previewOnly === true) return finish(exitCodes.asWanted, `The ${noun}s would be restored.`);
  if (options.yes !== true && !(await confirm(context, `Do you want to restore these ${noun}s?`))) {
    notify("nothing was changed");
    return exitCodes.error;
  }
  const outcome = await restoreAll(context, stack, rollbacks, notify, print);
  printRefusals(outcome.blockers);
  if (outcome.blockers.length > 0) return refuse(outcome.blockers, outcome);
  if (outcome.failures.length > 0) {
    print(...describeFailure(outcome, stack.name, stackOptions));
    return finish(exitCodes.error, "The undo did not complete.", outcome);
  }
  print(...describeNext(outcome, rollbacks, stackOptions, stack.name));
  return finish(exitCodes.asWanted, `The previous ${noun}s were restored.`, outcome);
}

function nounOf(rollbacks: readonly Rollback[]): string {
  return rollbacks.some(({ files }) => files.length > 0) ? "file" : "manifest";
}

/** Lists the command for each file, if there are several. One of them is often the repair for which the run was started. */
function describeChoices(
  changes: readonly RecordedChange[],
  undoCommand: string,
  { node = [] }: UndoOptions,
): readonly string[] {
  const paths = [...new Set(changes.map(({ path }) => path))];
  if (paths.length < 2) return [];
  const command = [undoCommand, ...node.map((name) => `--node ${quoteWord(name)}`)].join(" ");
  return [
    `This undo covers ${paths.length} files, and brings back any fault that the run repaired in them. To undo only one:`,
    ...paths.map((path) => `  ${command} --file ${quoteWord(path)}`),
  ];
}

function describeChange(drift: Drift): string {
  if (drift.kind === "file-missing") return `${drift.node}: ${drift.path} comes back from the archive`;
  if (drift.kind === "file-stray") return `${drift.node}: ${drift.path} did not exist, and moves to the archive`;
  return renderDrift(isFileDrift(drift) ? { ...drift, notLoadedBy: [] } : drift);
}

async function restoreAll(
  context: CommandContext,
  stack: RecordedStack,
  rollbacks: readonly Rollback[],
  notify: (note: string) => void,
  print: (line: string) => void,
): Promise<UndoOutcome> {
  const { signal, stop } = listenForInterrupts(context);
  const run = async (recorded: RecordedRun): Promise<UndoOutcome> => {
    const failures: string[] = [];
    const refused: Blocker[] = [];
    let hasChanged = false;
    for (const rollback of rollbacks) {
      const { reasons, plan, applied } = await restoreControlPlane(
        rollback,
        recorded,
        notify,
        print,
        () => signal.aborted,
      );
      failures.push(...reasons);
      refused.push(...plan.blockers);
      hasChanged ||= applied.length > 0;
    }
    return { id: recorded.id, failures, blockers: hasChanged ? [] : refused, ...acceptedField(recorded.accepted()) };
  };
  const hasSucceeded = ({ failures }: UndoOutcome): boolean => failures.length === 0;
  return withRecordedRun(context, stack, { command: "undo", signal, run, hasSucceeded }).finally(stop);
}

/** Restores one control plane's manifests and files. `reasons` has one sentence for each remaining problem. */
async function restoreControlPlane(
  rollback: Rollback,
  run: RecordedRun,
  notify: (note: string) => void,
  print: (line: string) => void,
  isCancelled: () => boolean,
): Promise<ConvergeResult & { readonly reasons: readonly string[] }> {
  const { resource, controlPlane, secrets, mask } = rollback;
  const record = run.openRecord(resource, mask);
  const result = await applyRollback(rollback, notify, isCancelled, (event) => {
    record.add(eventEntry(event, controlPlane, secrets));
    if (event.kind === "step-started") print(renderStepLine(event.step));
    if (event.kind === "waiting" && event.waitedSeconds === 0) print(renderWaitLine(event.step));
  });
  const unfinished = result.plan.drifts
    .filter(isFileDrift)
    .map(({ node, path }) => `${node}: the undo of ${path} is not complete`);
  const stopped = result.plan.drifts
    .filter(({ kind }) => kind === "service-not-running")
    .map((drift) => renderDrift(drift));
  const outcome = repairOutcome(result, {
    reasons: [...reasonsOf(result.plan), ...stopped, ...unfinished],
    unresolved: unresolvedOf(result.plan),
  });
  const reasons = outcome.reasons.map(mask);
  const drifted = [...rollback.manifests, ...rollback.files].map(
    (change) =>
      `${change.node} ${"pod" in change ? change.pod : change.path}: restored to its previous version, which differs from the declaration`,
  );
  const { blockers } = result.plan;
  const plan = secrets.mask(result.plan);
  const entry = endEntry({ blockers, reasons: drifted, findings: findingsOf(plan), plan: plannedSteps(plan) });
  record.add(reasons.length > 0 ? { ...entry, ...outcome } : entry);
  return { ...result, reasons };
}

/** Describes a failed undo. A restored pod may fail to start: the run that is being undone often replaced a manifest that was broken. */
function describeFailure({ id, failures }: UndoOutcome, stack: string, stackOptions: string): readonly string[] {
  return [
    "some files were not restored, or their pods and services are not running:",
    ...failures.map((failure) => `  ${failure}`),
    nextStepLine(`${commandName()} show ${quoteWord(id)} --stack ${quoteWord(stack)}`),
    `to revert this undo: ${commandName()} undo ${quoteWord(id)} ${stackOptions}`,
  ];
}

/** Describes the next steps. The operator must choose between the restored manifests and the declaration. */
function describeNext(
  { id }: UndoOutcome,
  rollbacks: readonly Rollback[],
  stackOptions: string,
  stack: string,
): readonly string[] {
  const count = rollbacks.flatMap(({ manifests, files }) => [...manifests, ...files]).length;
  const noun = nounOf(rollbacks);
  const keep = `keep the restored ${noun}s:`;
  return [
    `restored ${countText(count, noun)}`,
    nextStepLine(`${commandName()} preview --stack ${quoteWord(stack)}`),
    `If the preview reports drift, the next \`up\` will overwrite the restored ${noun}s. Choose one:`,
    `  ${keep} ${commandName()} capture --update ${stackOptions}`,
    `  ${"revert this undo:".padEnd(keep.length)} ${commandName()} undo ${id} ${stackOptions}`,
  ];
}
