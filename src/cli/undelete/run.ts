// Implements `quorate undelete`: reads the cluster and a source, shows the plan, asks for confirmation and applies it.

import { scratchDirectory } from "../../adapters/private-directory";
import { systemClock } from "../../adapters/system-clock";
import { countText } from "../../core/count";
import { nextStepLine, renderBlocker } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { partialNotes } from "../../objects/plan/undelete-plan";
import {
  creationCount,
  plannedStep,
  renderUndeletePlan,
  safeLine,
  stepAction,
} from "../../objects/undelete/undelete-text";
import { runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { deletionFields, renderDeletions } from "../../runs/undelete/deletion-text";
import { findPlan, type SourcedPlan } from "../../runs/undelete/find-plan";
import type { UndeleteRequest } from "../../runs/undelete/request";
import type { Workspace } from "../../runs/undelete/workspace";
import { type CommandContext, commandName, confirm, renderResult } from "../context";
import type { UndeleteOptions } from "./options";
import { applyAndRecord, isUnfinished, type RecordedUndelete } from "./recorded-run";
import { readRequest } from "./request";
import { openTarget } from "./target";

/** Returns the exit code. */
export async function undelete(
  context: CommandContext,
  objects: readonly string[],
  options: UndeleteOptions,
): Promise<number> {
  const request = readRequest(context, objects, options, systemClock().nowMs());
  const notify = (note: string) => void context.stderr.write(`${note}\n`);
  const directory = scratchDirectory();
  const opened: { close(): unknown }[] = [];
  const own: Workspace["own"] = (open) => {
    opened.push(open);
    return open;
  };
  try {
    const workspace = { directory: directory.path, notify, own };
    return await previewAndApply(context, workspace, request, options);
  } finally {
    directory.remove();
    for (const open of opened.reverse()) await open.close();
  }
}

async function previewAndApply(
  context: CommandContext,
  workspace: Workspace,
  request: UndeleteRequest,
  options: UndeleteOptions,
): Promise<number> {
  const clock = systemClock();
  const startedAtMs = clock.nowMs();
  const target = await openTarget(context, workspace, request, options);
  const found = await findPlan(workspace, target, request);
  const { source, plan } = found;
  const print = (...lines: readonly string[]) => {
    if (options.json !== true && lines.length > 0) context.stdout.write(`${lines.join("\n")}\n`);
  };
  const finish = (exitCode: number, verdict: string, next: readonly string[], run?: RecordedUndelete): number => {
    print(verdict, ...next.map(nextStepLine));
    if (options.json !== true) return exitCode;
    const summary = { command: "undelete", about: target.about, verdict, exitCode };
    const seconds = (clock.nowMs() - startedAtMs) / 1000;
    context.stdout.write(renderResult(runResult({ ...summary, seconds, ...resultFields(found, run) })));
    return exitCode;
  };
  print(safeLine(`Source: ${source.description}`), ...source.warnings.map((text) => safeLine(`warning: ${text}`)));
  const isUndecided = plan.blockers.some(({ reason }) => reason === "undelete-several-deletions");
  print(...renderDeletions(isUndecided ? "Deletions:" : "Other deletions, which are not reverted:", source.others));
  const keepHistory = source.kind === "history" ? [keepHistoryStep(request.keepSnapshot)] : [];
  if (plan.blockers.length > 0) {
    print(...plan.blockers.map((blocker) => printable(renderBlocker(blocker, "refused"))));
    return finish(exitCodes.blocked, "The undelete was refused; nothing was changed.", keepHistory);
  }
  print(...renderUndeletePlan(plan));
  print(...source.doubts.map((text) => safeLine(`STALE OR PARTIAL: ${text}`)));
  const isPartial =
    source.doubts.length + plan.unmatched.length > 0 || plan.notes.some(({ code }) => partialNotes.includes(code));
  const caveat = isPartial ? ", but not exactly the state before the deletion; see above" : "";
  const usualCode = isPartial ? exitCodes.findings : exitCodes.asWanted;
  if (plan.steps.length === 0) {
    const isFound = plan.existing.length > 0;
    return finish(isFound ? usualCode : exitCodes.findings, "Nothing to bring back from this source.", [
      ...(isFound && !isPartial ? [] : [otherSources[source.kind], ...keepHistory]),
    ]);
  }
  const objects = countText(creationCount(plan.steps), "object");
  if (options.previewOnly === true) return finish(usualCode, `${objects} would come back${caveat}.`, keepHistory);
  const connection = await target.connect(request.keepSnapshot === undefined ? keepHistory : []);
  if (options.yes !== true && !(await confirm(context, "Do you want to bring back these objects?")))
    return finish(exitCodes.error, "Nothing was changed.", keepHistory);
  print("");
  const run = await applyAndRecord(context, target, connection, found, print);
  const created = creationCount(run.results.filter(({ outcome }) => outcome === "done").map(({ step }) => step));
  const show = target.recordIn
    ? [`${commandName()} show ${quoteWord(run.id ?? "")} --stack ${quoteWord(target.recordIn.stack.name)}`]
    : [];
  const unfinished = run.results.filter(isUnfinished).length;
  if (unfinished === 0) return finish(usualCode, `Brought back ${countText(created, "object")}${caveat}.`, show, run);
  if (!run.results.some(({ outcome }) => outcome === "failed")) {
    const cancelled = `Cancelled after bringing back ${created} of ${objects}.`;
    return finish(exitCodes.error, cancelled, ["run the same command again to finish", ...keepHistory], run);
  }
  const verdict = `Brought back ${created} of ${objects}; ${countText(unfinished, "step")} failed or did not run.`;
  const retry = "fix the cause and run the same command again, or leave an object out with --exclude";
  const fixes = new Set(run.results.flatMap(({ fix }) => (fix === undefined ? [] : [safeLine(fix)])));
  return finish(exitCodes.error, verdict, [...fixes, retry, ...keepHistory], run);
}

function keepHistoryStep(kept: string | undefined): string {
  if (kept !== undefined)
    return `to continue from the saved history, replace --keep-snapshot with --snapshot ${quoteWord(kept)}`;
  return "etcd forgets this history within 10 minutes; to keep it, run again now with --keep-snapshot FILE";
}

const otherSources = {
  history: "check the names; for an older deletion, try --store, --snapshot FILE, or as a last resort --from wal",
  backup: "check the names, or try --snapshot FILE, or as a last resort --from wal",
  snapshot: "check the names, or try an older snapshot or --store",
  wal: "check the names; an object that was last written before the log starts is only in a backup",
};

/** Returns the parts of the JSON result. They name objects, and never have their content. */
function resultFields({ source, plan }: SourcedPlan, run: RecordedUndelete | undefined) {
  const where = "cluster";
  const toRun = run?.results.filter(isUnfinished).map(({ step }) => step) ?? plan.steps;
  const steps = (run?.results ?? [])
    .filter(({ outcome }) => outcome !== "not-run")
    .map(({ step, outcome, message }) => ({
      where,
      title: stepAction(step),
      outcome: outcome === "failed" ? ("failed" as const) : ("done" as const),
      message: outcome === "exists" ? `skipped: ${message}` : message,
    }));
  const { blockers, existing, leftOut, notes, unmatched } = plan;
  const objects = (run?.results ?? plan.steps.map((step) => ({ step, outcome: "planned" })))
    .filter(({ step }) => step.kind === "create")
    .map(({ step, outcome }) => ({ ...step.object, outcome }));
  const { kind, description, warnings, doubts } = source;
  const fixes = [...new Set(run?.results.flatMap(({ fix }) => fix ?? []))];
  const about = {
    source: { kind, description, warnings, doubts },
    deletions: source.others.map(deletionFields),
    fixes,
  };
  return {
    blockers,
    plan: toRun.map((step) => plannedStep(step, where)),
    steps,
    details: { run: run?.id, ...about, objects, existing, leftOut, notes, unmatched },
  };
}
