// Defines the preview, up, refresh and destroy commands. Each shows the plan, asks for confirmation and applies it.

import { resolve } from "node:path";
import { type Command, Option } from "commander";
import { openRisks } from "../../core/consent/ids";
import { inputError } from "../../core/errors";
import type { DeploymentKind } from "../../engine/events";
import { findStack, missingStackError, withPassphrase } from "../../engine/stack";
import { onlyRecords, type RunResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { stackEngine } from "../../stack/choose-engine";
import { forgetPendingRestore, pendingRestoreNote } from "../../stack/pending-restore";
import {
  type CommandContext,
  collect,
  confirm,
  listenForInterrupts,
  locate,
  renderResult,
  requireConsent,
  runCommand,
  withLocation,
} from "../context";
import { acceptOption } from "../options/accept";
import { parseCount } from "../options/count";
import { withDetailsOption } from "../options/details";
import { probeTimeoutOption } from "../options/probe-timeout";
import { asksForRisks } from "../risk-prompt";
import { writeData } from "../screen";
import { type DeploymentOutcome, type DeployOptions, preview, runAndRecord } from "./deploy";
import { checkWritable } from "./run-log";

const defaultParallel = 8;

const descriptions: Readonly<Record<DeploymentKind, string>> = {
  preview: "show drift and the repair plan without changing anything",
  up: "repair and update the nodes to match the declaration",
  refresh: "update the stack's state from the live nodes (read-only)",
  destroy: "remove all resources from the state; nodes are not changed",
};

const questions: Readonly<Record<Exclude<DeploymentKind, "preview">, string>> = {
  up: "Do you want to perform this update?",
  refresh: "Do you want to perform this refresh?",
  destroy: "This removes all resources from the stack's state; the nodes are not changed. Do you want to continue?",
};

const examples: Readonly<Record<DeploymentKind, string>> = {
  preview: "quorate preview --stack prod --expect-no-changes",
  up: "quorate up --stack prod --yes",
  refresh: "quorate refresh --stack prod --yes",
  destroy: "quorate destroy --stack prod",
};

function addDeployCommand(program: Command, context: CommandContext, action: DeploymentKind): void {
  const command = withDetailsOption(withLocation(program.command(action).description(descriptions[action])), context)
    .option("-j, --json", "print the result as JSON, without progress output")
    .option("--diff", "also show a property-level diff of each resource")
    .option("-p, --parallel <count>", "number of resource operations to run in parallel", parseCount, defaultParallel)
    .option("--expect-no-changes", `exit with code ${exitCodes.unexpectedChanges} if any change is planned or made`)
    .option("--no-continue-on-error", "do not start new operations after a failure")
    .addHelpText("after", `\nExample:\n  ${examples[action]}`);
  if (action === "preview" || action === "up")
    command
      .option(
        "-n, --node <name>",
        "repair only this node (repeatable); replacing its etcd member also runs steps on other members",
        collect,
        [],
      )
      .option("--repairs-only", "repair the faults, and leave edits and working changes as they are on the nodes")
      .addOption(acceptOption());
  command.option("-t, --target <resource>", "operate only on this resource, by name or URN (repeatable)", collect, []);
  if (action !== "destroy") command.addOption(probeTimeoutOption());
  if (action !== "refresh") {
    command.addOption(new Option("-r, --refresh [bool]", "refresh all resources first; false disables all refreshing"));
  }
  if (action !== "preview") {
    command
      .option("-y, --yes", "skip the confirmation prompt; required without a terminal")
      .option("-f, --skip-preview", "do not show a preview first")
      .option("--preview-only", "show the preview and exit");
  }
  if (action === "up")
    command.option("--report <file>", "also write an HTML report with the topology, timeline and steps (mode 0600)");
  command.action((options: DeployOptions) => runCommand(context, () => deploy(context, action, options)));
}

export function addDeployCommands(program: Command, context: CommandContext): void {
  for (const action of ["preview", "up", "refresh", "destroy"] as const) addDeployCommand(program, context, action);
}

/** Prints the JSON result, if requested, and returns the exit code. */
function conclude(
  context: CommandContext,
  options: DeployOptions,
  { result, pulumiFields }: DeploymentOutcome,
): number {
  if (options.json === true) writeData(context.stdout, renderResult({ ...result, ...pulumiFields() }));
  if (result.exitCode === exitCodes.unexpectedChanges) {
    const verb = result.command === "preview" ? "proposed" : "made";
    context.stderr.write(`error: no changes were expected for ${result.command} but changes were ${verb}\n`);
  }
  return result.exitCode;
}

/** Previews the action, asks for confirmation and applies it. Returns the exit code. */
async function deploy(given: CommandContext, action: DeploymentKind, options: DeployOptions): Promise<number> {
  const isPreviewOnly = action === "preview" || options.previewOnly === true;
  if (!isPreviewOnly) requireConsent(given, options, action);
  if (isPreviewOnly && options.report !== undefined)
    throw inputError("--report cannot be used with a preview: a report lists the changes that were made", {
      hint: "remove either --preview-only or --report",
    });
  if (options.report !== undefined) checkWritable(resolve(given.cwd, options.report));
  // Report a wrong directory or stack before prompting.
  const location = locate(given, options);
  const stack = findStack(location);
  const engine = stackEngine(location, stack);
  if (!(await engine.exists())) throw missingStackError(stack);
  // Ask for the passphrase only once. Do it now, because the progress line would overwrite a later prompt.
  const context = { ...given, env: await withPassphrase(location, stack) };
  context.stderr.write(pendingRestoreNote(stack));
  const { signal, stop } = listenForInterrupts(context);
  try {
    const kind = action === "preview" ? "up" : action;
    if (isPreviewOnly) return conclude(context, options, await preview(context, options, engine, kind, signal));
    let before: DeploymentOutcome | undefined;
    // --json prints a single document, the result of the update, so it skips the preview.
    if (options.skipPreview !== true && options.json !== true) {
      before = await preview(context, options, engine, kind, signal, true);
      if (!before.deployment.succeeded) return conclude(context, options, before);
      // Without changes there is nothing to confirm.
      if (options.yes !== true && (!before.deployment.hasChanges || isOnlyRefused(before.result)))
        return conclude(context, options, before);
      const needsConfirmation = options.yes !== true && (kind !== "up" || !onlyRecords(before.result));
      if (needsConfirmation && !(await confirm(context, questions[kind]))) {
        context.stderr.write(`${action} was not performed\n`);
        return exitCodes.error;
      }
    }
    const shown = await runAndRecord(context, options, engine, kind, signal, before);
    const isWholeUp = kind === "up" && [...(options.node ?? []), ...(options.target ?? [])].length === 0;
    if (isWholeUp && shown.result.exitCode === exitCodes.asWanted) forgetPendingRestore(stack);
    if (options.report !== undefined && options.json !== true) context.stdout.write(`wrote ${options.report}\n`);
    // A second run would overwrite the report of this one.
    const mayGoOn = kind === "up" && asksForRisks(context, options) && !signal.aborted && options.report === undefined;
    if (!mayGoOn || !hasNewRisks(shown, before)) return conclude(context, options, shown);
  } finally {
    await engine.close();
    stop();
  }
  context.stdout.write("\nThe update stopped at a risk that no preview has shown.\n");
  return deploy(context, action, { ...options, skipPreview: false });
}

function isOnlyRefused(result: RunResult): boolean {
  return (result.exitCode === exitCodes.blocked || result.exitCode === exitCodes.unreachable) && onlyRecords(result);
}

/** Checks whether the update stopped at a risk that its preview did not show. */
function hasNewRisks({ result }: DeploymentOutcome, before: DeploymentOutcome | undefined): boolean {
  const shown = before === undefined ? [] : openRisks(before.result).map(({ id }) => id);
  return openRisks(result).some(({ id }) => !shown.includes(id));
}
