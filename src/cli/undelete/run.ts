// Implements `quorate undelete`: reads the cluster and a source, shows the plan, asks for confirmation and applies it.

import { scratchDirectory } from "../../adapters/private-directory";
import { systemClock } from "../../adapters/system-clock";
import { realEtcdOf } from "../../backup/store/live-snapshot";
import { countText } from "../../core/count";
import { nextStepLine, renderBlocker } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { findStack } from "../../engine/stack";
import {
  creationCount,
  plannedStep,
  renderUndeletePlan,
  safeLine,
  stepAction,
} from "../../objects/undelete/undelete-text";
import { openNodes } from "../../provider/open-nodes";
import { runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { findSite } from "../backup/site";
import { type CommandContext, commandName, confirm, locate, renderResult, requireConsent } from "../context";
import type { DeclaredControlPlane } from "../declared-control-planes";
import { connectApi, readCluster, type Workspace } from "./cluster";
import { findPlan, type SourcedPlan } from "./find-plan";
import type { UndeleteOptions } from "./options";
import { applyAndRecord, isUnfinished, type RecordedUndelete } from "./recorded-run";
import { readRequest, type UndeleteRequest } from "./request";

/** Returns the exit code. */
export async function undelete(
  context: CommandContext,
  objects: readonly string[],
  options: UndeleteOptions,
): Promise<number> {
  const request = readRequest(context, objects, options, systemClock().nowMs());
  const site = await findSite(context, options);
  const { controlPlane } = site;
  if (options.previewOnly !== true) requireConsent(context, options, "undelete");
  realEtcdOf(controlPlane);
  const notify = (note: string) => void context.stderr.write(`${note}\n`);
  const { nodes } = await openNodes(controlPlane, notify);
  const directory = scratchDirectory();
  const opened: { close(): unknown }[] = [nodes];
  const own: Workspace["own"] = (open) => {
    opened.push(open);
    return open;
  };
  try {
    const workspace = { controlPlane, nodes, directory: directory.path, notify, own };
    return await previewAndApply(context, workspace, site, request, options);
  } finally {
    directory.remove();
    for (const open of opened.reverse()) await open.close();
  }
}

async function previewAndApply(
  context: CommandContext,
  workspace: Workspace,
  site: DeclaredControlPlane,
  request: UndeleteRequest,
  options: UndeleteOptions,
): Promise<number> {
  const clock = systemClock();
  const startedAtMs = clock.nowMs();
  const stack = findStack(locate(context, options));
  const cluster = await readCluster(workspace, request);
  const found = await findPlan(workspace, cluster, request, site, context.env);
  const { source, plan } = found;
  const print = (...lines: readonly string[]) => {
    if (options.json !== true && lines.length > 0) context.stdout.write(`${lines.join("\n")}\n`);
  };
  const finish = (exitCode: number, verdict: string, next: readonly string[], run?: RecordedUndelete): number => {
    print(verdict, ...next.map(nextStepLine));
    if (options.json !== true) return exitCode;
    const summary = { command: "undelete", about: `${stack.name} of ${stack.project.name}`, verdict, exitCode };
    const seconds = (clock.nowMs() - startedAtMs) / 1000;
    context.stdout.write(renderResult(runResult({ ...summary, seconds, ...resultFields(found, run) })));
    return exitCode;
  };
  print(safeLine(`Source: ${source.description}`), ...source.warnings.map((text) => safeLine(`warning: ${text}`)));
  const keepHistory = source.kind === "history" ? [keepHistoryStep(request.keepSnapshot)] : [];
  if (plan.blockers.length > 0) {
    print(...plan.blockers.map((blocker) => printable(renderBlocker(blocker, "refused"))));
    return finish(exitCodes.blocked, "The undelete was refused; nothing was changed.", keepHistory);
  }
  print(...renderUndeletePlan(plan));
  const isPartial = plan.unmatched.length > 0 || plan.notes.some(({ code }) => code === "still-terminating");
  const usualCode = isPartial ? exitCodes.findings : exitCodes.asWanted;
  if (plan.steps.length === 0) {
    const isFound = plan.existing.length > 0;
    return finish(isFound ? usualCode : exitCodes.findings, "Nothing to bring back from this source.", [
      ...(isFound && !isPartial ? [] : [otherSources[source.kind], ...keepHistory]),
    ]);
  }
  const objects = countText(creationCount(plan.steps), "object");
  if (options.previewOnly === true) return finish(usualCode, `${objects} would come back.`, keepHistory);
  const connection = await connectApi(
    workspace,
    cluster,
    request.kubeconfigs,
    request.keepSnapshot === undefined ? keepHistory : [],
  );
  if (options.yes !== true && !(await confirm(context, "Do you want to bring back these objects?")))
    return finish(exitCodes.error, "Nothing was changed.", keepHistory);
  print("");
  const run = await applyAndRecord(context, stack, site, connection, found, print);
  const created = creationCount(run.results.filter(({ outcome }) => outcome === "done").map(({ step }) => step));
  const show = `${commandName()} show ${run.id} --stack ${stack.name}`;
  const unfinished = run.results.filter(isUnfinished).length;
  if (unfinished === 0) return finish(usualCode, `Brought back ${countText(created, "object")}.`, [show], run);
  if (!run.results.some(({ outcome }) => outcome === "failed")) {
    const cancelled = `Cancelled after bringing back ${created} of ${objects}.`;
    return finish(exitCodes.error, cancelled, ["run the same command again to finish", ...keepHistory], run);
  }
  const verdict = `Brought back ${created} of ${objects}; ${countText(unfinished, "step")} failed or did not run.`;
  const retry = "fix the cause and run the same command again, or leave an object out with --exclude";
  return finish(exitCodes.error, verdict, [retry, ...keepHistory], run);
}

function keepHistoryStep(kept: string | undefined): string {
  if (kept !== undefined)
    return `to continue from the saved history, replace --keep-snapshot with --snapshot ${quoteWord(kept)}`;
  return "etcd forgets this history within 10 minutes; to keep it, run again now with --keep-snapshot FILE";
}

const otherSources = {
  history: "check the names; for an older deletion, try --from backup, --snapshot FILE, or as a last resort --from wal",
  backup:
    "check the names, or try --at with a time before the deletion, another backup, or as a last resort --from wal",
  snapshot: "check the names, or try another source with --from",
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
  const { kind, description, warnings } = source;
  return {
    blockers,
    plan: toRun.map((step) => plannedStep(step, where)),
    steps,
    details: { run: run?.id, source: { kind, description, warnings }, objects, existing, leftOut, notes, unmatched },
  };
}
