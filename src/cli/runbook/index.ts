// `quorate runbook`: prints a stack's plan as a document that an engineer can follow by hand.

import * as fs from "node:fs";
import * as path from "node:path";
import type { Command } from "commander";
import { renderDirectorRunbook } from "../../bosh/text/runbook";
import { acceptedField } from "../../core/consent/ids";
import { countText } from "../../core/count";
import { inputError } from "../../core/errors";
import { type RunResult, runResult } from "../../reports/run-result";
import { mergePlans } from "../../reports/text/result-of-run";
import { acceptedInRun, unusedInRun } from "../../reports/text/up/consents";
import { exitCodes } from "../../reports/text/verdict";
import type { UpRun } from "../../reports/up-run";
import { type CommandContext, type LocationOptions, renderResult, runCommand, withLocation } from "../context";
import { type AcceptOptions, acceptOption } from "../options/accept";
import { previewRecords } from "../quiet-preview";
import { writeData } from "../screen";

interface RunbookOptions extends LocationOptions, AcceptOptions {
  readonly output?: string;
  readonly showSecrets?: boolean;
  readonly json?: boolean;
}

export function register(program: Command, context: CommandContext): void {
  const command = program
    .command("runbook")
    .description("print the steps that `up` would take as a runbook to follow by hand; read-only");
  withLocation(command)
    .option("-o, --output <file>", "write the runbook to this file (mode 0600) instead of stdout")
    .option("-j, --json", "print the result as JSON, with both the text and the plan's steps")
    .option("--show-secrets", "also print commands that contain secret values")
    .addOption(acceptOption())
    .addHelpText("after", "\nExample:\n  quorate runbook --stack prod > tonight.md")
    .action((options: RunbookOptions) => runCommand(context, () => printRunbook(context, options)));
}

async function printRunbook(context: CommandContext, options: RunbookOptions): Promise<void> {
  const order = { showSecrets: options.showSecrets === true, accept: options.accept };
  const { hasChanges, records } = await previewRecords(context, options, order);
  const written = records
    .flat()
    .filter((entry) => entry.kind === "runbook")
    .map((entry) => entry.text);
  // Each control-plane resource renders its own runbook. The BOSH director's steps run first, and are short enough to print as a list.
  const atDirector = records.filter(([began]) => began?.kind === "began" && began.type.startsWith("Bosh"));
  const texts = [...directorRunbook(atDirector), ...written];
  const text = texts.length === 0 ? withoutSteps(hasChanges) : texts.join("\n\n");
  if (options.json === true) context.stdout.write(renderResult(resultOf(records, text)));
  else if (options.output === undefined) writeData(context.stdout, text);
  else writePrivately(path.resolve(context.cwd, options.output), text);
}

function resultOf(records: UpRun["records"], text: string): RunResult {
  const entries = records.flat();
  const ends = entries.filter((entry) => entry.kind === "ended");
  const plan = mergePlans(ends.flatMap((end) => end.plan));
  const verdict =
    plan.length === 0 ? "There are no manual steps." : `${countText(plan.length, "step")} to follow by hand.`;
  const about = entries.filter((entry) => entry.kind === "began").map((entry) => entry.name);
  return runResult({
    command: "runbook",
    about: [...new Set(about)].join(", "),
    verdict,
    exitCode: exitCodes.asWanted,
    plan,
    blockers: ends.flatMap((end) => end.blockers),
    findings: [...ends.flatMap((end) => end.findings), ...unusedInRun({ records })],
    ...acceptedField(acceptedInRun({ records })),
    details: { text },
  });
}

/** Returns the runbook of the BOSH resources, or nothing if they have no steps and no blockers. */
function directorRunbook(records: UpRun["records"]): readonly string[] {
  const ends = records.flat().filter((entry) => entry.kind === "ended");
  const plan = mergePlans(ends.flatMap((end) => end.plan));
  const blockers = ends.flatMap((end) => end.blockers);
  return plan.length + blockers.length === 0 ? [] : [renderDirectorRunbook(plan, blockers, acceptedInRun({ records }))];
}

// Some changes, such as a backup that is due, have no runbook.
function withoutSteps(hasChanges: boolean): string {
  return hasChanges
    ? "# Runbook\n\nThere are no manual steps. Run `quorate preview` to see the differences and `quorate up` to repair them.\n"
    : "# Runbook\n\nEverything is in sync. There is nothing to do.\n";
}

// Sets the mode explicitly, because an existing file may be world-readable.
function writePrivately(file: string, text: string): void {
  try {
    const handle = fs.openSync(file, "w", 0o600);
    try {
      if (fs.fstatSync(handle).isFile()) fs.fchmodSync(handle, 0o600);
      fs.writeFileSync(handle, text);
    } finally {
      fs.closeSync(handle);
    }
  } catch (error) {
    throw inputError(`could not write the runbook: ${error instanceof Error ? error.message : String(error)}`, {
      hint: "specify another file with --output",
    });
  }
}
