// Runs preview, up, refresh and destroy: shows the plan, asks for confirmation, applies it and records the run in the history.

import { resolve } from "node:path";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { stepKey } from "../../core/planned-step";
import { printable } from "../../core/printable";
import type { DeploymentKind } from "../../engine/events";
import { findStack, missingStackError, withPassphrase } from "../../engine/stack";
import type { RunResult } from "../../reports/run-result";
import { resultOfRun } from "../../reports/text/result-of-run";
import { renderResultBody, renderVerdict } from "../../reports/text/result-text";
import { exitCodes } from "../../reports/text/verdict";
import type { UpRun } from "../../reports/up-run";
import type { RunRequest } from "../../runs/record/recorder";
import { stackEngine } from "../../stack/choose-engine";
import { forgetPendingRestore, pendingRestoreNote } from "../../stack/pending-restore";
import { runSaver, saveIntervalMs } from "../../stack/run-history";
import type { RunOptions, RunSummary, StackEngine } from "../../stack/stack-engine";
import {
  type CommandContext,
  commandName,
  confirm,
  type LocationOptions,
  listenForInterrupts,
  locate,
  renderResult,
  requireConsent,
  screenOf,
} from "../context";
import type { ProbeTimeoutOptions } from "../options/probe-timeout";
import { writeControls, writeData } from "../screen";
import { withoutPreviewed } from "./display/after-preview";
import { Details } from "./display/details";
import { Progress } from "./display/progress";
import { PulumiFields } from "./pulumi-fields";
import { checkWritable, RunLog, writeRunReport } from "./run-log";

export interface DeployOptions extends LocationOptions, ProbeTimeoutOptions {
  readonly json?: boolean;
  readonly diff?: boolean;
  readonly yes?: boolean;
  readonly skipPreview?: boolean;
  readonly previewOnly?: boolean;
  readonly parallel: number;
  readonly expectNoChanges?: boolean;
  readonly refresh?: boolean | string;
  readonly continueOnError: boolean;
  readonly report?: string;
  readonly node?: readonly string[];
  readonly target?: readonly string[];
  /** Set by `quorate restore`. */
  readonly restore?: RunRequest["restore"];
  /** Rewords a preview's result for a command other than `up`. */
  readonly adjustPreview?: (result: RunResult) => RunResult;
}

const questions: Readonly<Record<Exclude<DeploymentKind, "preview">, string>> = {
  up: "Do you want to perform this update?",
  refresh: "Do you want to perform this refresh?",
  destroy: "This removes all resources from the stack's state; the nodes are not changed. Do you want to continue?",
};

const headings: Readonly<Record<Exclude<DeploymentKind, "preview">, { preview: string; apply: string }>> = {
  up: { preview: "Previewing update", apply: "Updating" },
  refresh: { preview: "Previewing refresh", apply: "Refreshing" },
  destroy: { preview: "Previewing destroy", apply: "Destroying" },
};

function parseRefresh(value: boolean | string | undefined): boolean | undefined {
  if (value === undefined || typeof value === "boolean") return value;
  if (value === "true" || value === "false") return value === "true";
  throw inputError(`invalid --refresh value ${JSON.stringify(value)}: must be true or false`);
}

interface DeploymentOutcome {
  readonly deployment: RunSummary;
  readonly result: RunResult;
  /** Returns what `--json` prints in addition to the result. */
  readonly pulumiFields: () => Partial<RunResult> | undefined;
}

/** Runs the deployment, printing its progress and then its result. */
async function runAndPrint(
  context: CommandContext,
  options: DeployOptions,
  engine: StackEngine,
  run: Pick<RunOptions, "kind" | "previewOf" | "signal" | "keepsPlugin" | "keepsProgram">,
  log: RunLog,
  before?: RunResult,
): Promise<DeploymentOutcome> {
  const location = locate(context, options);
  const { name } = findStack(location);
  const isPreview = run.kind === "preview";
  const isText = options.json !== true;
  const details = options.diff === true ? new Details() : undefined;
  const fields = isText ? undefined : new PulumiFields();
  const title = run.kind === "preview" ? headings[run.previewOf ?? "up"].preview : headings[run.kind].apply;
  const heading = `${title} (${name})`;
  if (isText) context.stdout.write(`${heading}\n`);
  const progress = isText ? new Progress(context.stdout, heading, isPreview) : undefined;
  let deployment: RunSummary;
  try {
    deployment = await engine.run(
      {
        ...run,
        ...log.runOptions,
        env: { ...context.env, ...log.environment },
        isNodeLimited: (options.node ?? []).length > 0,
        parallel: options.parallel,
        refresh: parseRefresh(options.refresh),
        continueOnError: options.continueOnError,
        targets: options.target ?? [],
      },
      (event) => {
        log.handleEvent(event);
        details?.handleEvent(event);
        fields?.handleEvent(event);
        progress?.handleEvent(event);
      },
    );
  } catch (error) {
    log.recordFailure(error);
    throw error;
  } finally {
    progress?.finish();
  }
  const { hasChanges } = deployment;
  const expectsNoChanges = options.expectNoChanges === true;
  const forgets = run.kind === "destroy" || run.previewOf === "destroy";
  const usual = resultOfRun({ command: run.kind, run: log.read(deployment), hasChanges, expectsNoChanges, forgets });
  const result = isPreview ? (options.adjustPreview?.(usual) ?? usual) : usual;
  rejectUnknownNodes(options.node ?? [], result);
  if (isText) {
    const screen = screenOf(context);
    const diff = details === undefined ? [] : details.render(deployment, run.kind).map(printable);
    const lines = [
      "",
      ...renderResultBody(isPreview ? result : withoutPreviewed(result, before), screen),
      ...diff,
      ...renderVerdict(result, screen),
    ];
    writeControls(context.stdout, `${lines.join("\n")}\n`);
  }
  return { deployment, result, pulumiFields: () => fields?.read(findStack(location), deployment) };
}

/** Rejects unknown --node names. Otherwise the run would repair nothing and not say why. @throws RecoveryError "input" */
function rejectUnknownNodes(requested: readonly string[], { nodes }: RunResult): void {
  const names = nodes.map(({ name }) => name);
  const unknown = requested.filter((name) => !names.includes(name));
  if (names.length === 0 || unknown.length === 0) return;
  throw inputError(`node ${unknown.join(", ")} not found in this stack; nothing was done`, {
    hint: `use one of: ${names.join(", ")}`,
  });
}

/** Shows what a deployment would do. Previews are not recorded in the history. Set `keepsPlugin` if the deployment follows at once. */
export async function preview(
  context: CommandContext,
  options: DeployOptions,
  engine: StackEngine,
  previewOf: Exclude<DeploymentKind, "preview">,
  signal: AbortSignal,
  keepsPlugin = false,
): Promise<DeploymentOutcome> {
  const { project, name } = findStack(locate(context, options));
  const log = new RunLog(`${name} of ${project.name}`, true, {
    nodes: options.node ?? [],
    probeTimeoutSeconds: options.probeTimeout,
    isPreviewOnly: !keepsPlugin,
    restore: options.restore,
  });
  // The project's files may be edited while a prompt waits.
  const kept = { keepsPlugin, keepsProgram: keepsPlugin && options.yes === true };
  try {
    return await runAndPrint(context, options, engine, { kind: "preview", previewOf, signal, ...kept }, log);
  } finally {
    log.close();
  }
}

/** Returns the limits of a run: the selected nodes, the probe timeout, and the steps that the preview (`before`) showed. */
function orderOf(
  { node = [], yes, probeTimeout }: Pick<DeployOptions, "node" | "yes" | "probeTimeout">,
  before?: RunResult,
): Partial<RunRequest> {
  const shown = before && {
    shown: before.plan.map(stepKey),
    shownNodes: before.plan.filter(({ changesNode }) => changesNode === true).map(({ where }) => where),
  };
  return { nodes: node, isAgreed: yes !== true, ...knownFields({ probeTimeoutSeconds: probeTimeout }), ...shown };
}

/** Runs a deployment that may make changes, and records it in the stack's history even if it fails. */
export async function runAndRecord(
  context: CommandContext,
  options: DeployOptions,
  engine: StackEngine,
  kind: Exclude<DeploymentKind, "preview">,
  signal: AbortSignal,
  before?: DeploymentOutcome,
): Promise<DeploymentOutcome> {
  const location = locate(context, options);
  const found = findStack(location);
  const order = { ...orderOf(options, before?.result), restore: options.restore };
  const log = new RunLog(`${found.name} of ${found.project.name}`, false, order);
  const command =
    options.restore === undefined ? kind : options.restore.files === undefined ? "restore" : "restore-files";
  try {
    let end = { succeeded: false, isCancelled: false };
    const saveRun = runSaver(found, command, location.warn);
    const save = (): void => void saveRun(() => log.read(end), false);
    // Record the run before the first change, so that it is in the history even if the process is killed.
    save();
    const saveTimer = setInterval(save, saveIntervalMs).unref();
    try {
      const shown = await runAndPrint(context, options, engine, { kind, signal }, log, before?.result);
      end = shown.deployment;
      return shown;
    } finally {
      clearInterval(saveTimer);
      const run = log.read(end);
      const id = saveRun(() => run, true);
      if (id !== undefined && !end.succeeded && options.json !== true && command === kind && hasReplaced(run))
        context.stderr.write(`to restore the previous manifests: ${commandName()} undo ${id} --stack ${found.name}\n`);
      if (options.report !== undefined) writeRunReport(resolve(context.cwd, options.report), run);
    }
  } finally {
    log.close();
  }
}

/** Checks whether the run replaced a manifest that `undo` could restore. */
function hasReplaced({ records }: UpRun): boolean {
  return records.flat().some((entry) => entry.kind === "step-ended" && entry.replaced !== undefined);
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
export async function deploy(given: CommandContext, action: DeploymentKind, options: DeployOptions): Promise<number> {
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
      if (options.yes !== true && !before.deployment.hasChanges) return conclude(context, options, before);
      if (options.yes !== true && !(await confirm(context, questions[kind]))) {
        context.stderr.write(`${action} was not performed\n`);
        return exitCodes.error;
      }
    }
    const shown = await runAndRecord(context, options, engine, kind, signal, before);
    const isWholeUp = kind === "up" && [...(options.node ?? []), ...(options.target ?? [])].length === 0;
    if (isWholeUp && shown.result.exitCode === exitCodes.asWanted) forgetPendingRestore(stack);
    if (options.report !== undefined && options.json !== true) context.stdout.write(`wrote ${options.report}\n`);
    return conclude(context, options, shown);
  } finally {
    await engine.close();
    stop();
  }
}
