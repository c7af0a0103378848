// `quorate history` and `quorate show RUN`: display a stack's past runs, who started them and their results.

import { resolve } from "node:path";
import type { Command } from "commander";
import { acceptedField } from "../../core/consent/ids";
import { durationText } from "../../core/duration";
import { nextStepLine } from "../../core/finding-text";
import { quoteWord } from "../../core/quote";
import { tableLines } from "../../core/table";
import { findStack, missingStackError } from "../../engine/stack";
import { wholeDirector } from "../../reports/run-record";
import { summarizeStoredRun } from "../../reports/text/result-of-run";
import { acceptedInRun } from "../../reports/text/up/consents";
import { reportOfUp } from "../../reports/text/up/report";
import { stackEngine } from "../../stack/choose-engine";
import { findRun, listRuns } from "../../stack/run-history";
import {
  type CommandContext,
  commandName,
  type LocationOptions,
  locate,
  renderResult,
  runCommand,
  withLocation,
} from "../context";
import { writeData } from "../screen";
import { checkWritable, writeRunReport } from "./run-log";

interface HistoryOptions extends LocationOptions {
  readonly json?: boolean;
  readonly report?: string;
}

export function addHistoryCommands(program: Command, context: CommandContext): void {
  withLocation(program.command("history").description("list a stack's past runs with their user and result"))
    .option("-j, --json", "print the result as JSON")
    .addHelpText("after", "\nExample:\n  quorate history --stack prod")
    .action((options: HistoryOptions) => runCommand(context, async () => history(context, options)));
  withLocation(
    program
      .command("show")
      .argument("<run>", "the ID of a run, from `quorate history`")
      .description("show the findings, steps and result of a past run"),
  )
    .option("-j, --json", "print the full record as JSON")
    .option("--report <file>", "write the run as an HTML report (mode 0600)")
    .addHelpText("after", "\nExample:\n  quorate show 20261223T175501Z --stack prod")
    .action((run: string, options: HistoryOptions) => runCommand(context, async () => show(context, run, options)));
}

async function history(context: CommandContext, options: HistoryOptions): Promise<void> {
  const location = locate(context, options);
  const found = findStack(location);
  const runs = listRuns(found);
  if (runs.length === 0 && !(await stackEngine(location, found).exists())) throw missingStackError(found);
  if (options.json === true) {
    const rows = runs.map((kept) => {
      const { run, ...who } = kept;
      const { startedAtMs, seconds, hasSucceeded, isCancelled } = run;
      return {
        ...who,
        verdict: summarizeStoredRun(kept),
        startedAt: new Date(startedAtMs).toISOString(),
        seconds,
        hasSucceeded,
        isCancelled,
        ...acceptedField(acceptedInRun(run)),
      };
    });
    writeData(context.stdout, renderResult(rows));
    return;
  }
  if (runs.length === 0) {
    context.stdout.write("no runs recorded\n");
    return;
  }
  const rows = runs.map((kept) => {
    const ids = acceptedInRun(kept.run).map(({ id }) => id);
    const accepted = ids.length === 0 ? "" : ` Accepted: ${ids.join(", ")}.`;
    return [kept.id, kept.command, `${kept.user}@${kept.host}`, `${summarizeStoredRun(kept)}${accepted}`];
  });
  const stackFlag = options.stack === undefined ? "" : ` --stack ${quoteWord(options.stack)}`;
  const lines = tableLines([["RUN", "COMMAND", "USER", "RESULT"], ...rows]);
  writeData(
    context.stdout,
    `${lines.join("\n")}\n${nextStepLine(`${commandName()} show ${quoteWord(runs[0]?.id ?? "")}${stackFlag}`)}\n`,
  );
}

function show(context: CommandContext, id: string, options: HistoryOptions): void {
  const kept = findRun(findStack(locate(context, options)), id);
  if (options.report !== undefined) {
    const file = resolve(context.cwd, options.report);
    checkWritable(file);
    writeRunReport(file, kept.run, kept);
    context.stdout.write(`wrote ${options.report}\n`);
    return;
  }
  if (options.json === true) {
    writeData(context.stdout, renderResult({ ...kept, ...acceptedField(acceptedInRun(kept.run)) }));
    return;
  }
  const { title, summary, steps, actions, notes } = reportOfUp(kept.run, kept);
  const startedAt = new Date(kept.run.startedAtMs);
  const lines = [
    title,
    summary,
    `by ${kept.user}@${kept.host}, ${startedAt.toISOString()}, quorate ${kept.quorate}`,
    ...(steps.length === 0
      ? ["", kept.isOver ? "no steps were taken" : "no steps were recorded; the run is still in progress or was killed"]
      : ["", "Steps:"]),
    ...steps.map((step) => {
      const time = new Date(startedAt.getTime() + (step.atSeconds ?? 0) * 1000).toISOString().slice(11, 19);
      const took = step.seconds === undefined ? "" : ` (${durationText(step.seconds)})`;
      const why = step.outcome === "done" || step.message === "" ? "" : `: ${step.message}`;
      const command = step.where === wholeDirector ? `\n              ${step.command}` : "";
      const title = step.reason === undefined ? step.title : `${step.title}: ${step.reason}`;
      return `  ${time}  ${step.where}: ${title}: ${step.outcome}${took}${why}${command}`;
    }),
    ...(actions.length === 0 ? [] : ["", "Remaining actions:"]),
    ...actions.map(({ title: where, what, why, reason }) =>
      [
        `  ${where === "" ? "" : `${where}: `}${why}${reason === "" ? "" : ` (${reason})`}`,
        ...(what === "" ? [] : [`    ${nextStepLine(what)}`]),
      ].join("\n"),
    ),
    ...notes.flatMap((note) => ["", `${note.title}:`, ...note.lines.map((line) => `  ${line}`)]),
  ];
  writeData(context.stdout, `${lines.join("\n")}\n`);
}
