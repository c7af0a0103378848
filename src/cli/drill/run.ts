// Runs `quorate drill` after its arguments are parsed.

import * as fs from "node:fs";
import { renderBoshStep } from "../../bosh/text/step-command";
import { renderStep } from "../../control-plane/text/step-command";
import { inputError } from "../../core/errors";
import { fault } from "../../core/finding";
import { tableLines } from "../../core/table";
import { fittedLines } from "../../core/wrapped-text";
import type { DrillResult } from "../../reports/drill";
import { type RunResult, runResult } from "../../reports/run-result";
import { reportOfDrill } from "../../reports/text/drill-report";
import { describeComparison, describeDrill, valueText } from "../../reports/text/drill-text";
import { renderReport } from "../../reports/text/html";
import { exitCodes } from "../../reports/text/verdict";
import { type DrillOptions, findDrills, listDrills, openDrills, playDrill } from "../../simulator/drill";
import { currentRunAuthor } from "../../stack/run-history";
import { type CommandContext, type Output, renderResult, screenOf } from "../context";
import { checkWritable } from "../file-errors";
import { serveDrillDirector } from "./director";
import { playInteractively } from "./interactive";
import type { DrillCommandOptions } from "./options";

/** Runs the named drills and sets the exit code. @throws RecoveryError "input" for an unknown drill. */
export async function drill(name: string, options: DrillCommandOptions, context: CommandContext): Promise<void> {
  const { stdout } = context;
  if (name === "list") return list(options.json === true, stdout);
  // Handle this before the drill lookup: the simulated director has its own list of scenarios, and some are not timed drills.
  if (options.serveDirector !== undefined)
    return serveDrillDirector(name, options.serveDirector, options.speed, options.seed);
  const files = findDrills(name);
  const played: DrillOptions = {
    isScripted: options.interactive !== true,
    parameters: options.set,
    seed: options.seed,
    renderStep,
    renderBoshStep,
  };
  if (options.interactive === true && (files.length !== 1 || options.compare !== undefined || options.json === true))
    throw inputError(
      `--interactive runs a single drill with text output; selected: ${files.map((file) => file.name).join(", ")}`,
      {
        hint: "specify one drill, without --compare or --json",
      },
    );
  checkWritable(options.report);
  const results = [];
  for (const file of files) {
    for (const session of openDrills(file, played, options.compare)) {
      results.push(options.interactive === true ? await playInteractively(session, context) : await playDrill(session));
    }
  }
  if (options.report !== undefined)
    fs.writeFileSync(
      options.report,
      renderReport(results.map(reportOfDrill), { ...currentRunAuthor(), atMs: Date.now() }),
    );
  const metObjectives = results.every(({ isRecovered, figures }) => isRecovered && figures.every(({ isMet }) => isMet));
  const exitCode = metObjectives ? exitCodes.asWanted : exitCodes.findings;
  if (options.json === true) stdout.write(renderResult(resultOfDrills(results, exitCode)));
  else {
    const text = options.compare === undefined ? results.map(describeDrill).join("\n") : describePairs(results);
    stdout.write(fittedLines(text.split("\n"), screenOf(context).width).join("\n"));
  }
  if (options.report !== undefined && options.json !== true) stdout.write(`\nwrote ${options.report}\n`);
  context.exit(exitCode);
}

function resultOfDrills(drills: readonly DrillResult[], exitCode: number): RunResult {
  const findings = drills.flatMap(({ name: where, figures }) =>
    figures
      .filter(({ isMet }) => !isMet)
      .map((figure) => {
        const cause = `${figure.name}: ${valueText(figure, figure.value)}, objective ${valueText(figure, figure.objective)}`;
        return fault("objective-missed", where, cause);
      }),
  );
  return runResult({
    command: "drill",
    about: drills.map(({ name }) => name).join(", "),
    verdict: exitCode === exitCodes.asWanted ? "All objectives were met." : "At least one objective was missed.",
    exitCode,
    findings,
    details: { drills },
  });
}

function describePairs(results: Parameters<typeof describeComparison>[0]): string {
  const names = [...new Set(results.map(({ name }) => name))];
  return names.map((name) => describeComparison(results.filter((result) => result.name === name))).join("\n");
}

function list(isJson: boolean, stdout: Output): void {
  const drills = listDrills();
  if (isJson) stdout.write(renderResult({ drills: drills.map(({ name, title, kind }) => ({ name, title, kind })) }));
  else stdout.write(`${tableLines(drills.map(({ name, title }) => [name, title])).join("\n")}\n`);
}
