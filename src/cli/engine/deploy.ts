// Runs a deployment for preview, up, refresh and destroy: shows what would be done, asks, does it, and keeps it in the history.

import { resolve } from "node:path";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { stepKey } from "../../core/planned-step";
import { printable } from "../../core/printable";
import { type DeploymentOptions, type DeploymentResult, runDeployment } from "../../engine/deployment";
import type { DeploymentKind } from "../../engine/events";
import { findStack, passphraseFor, requireState } from "../../engine/stack";
import type { RunOrder } from "../../provider/run-recorder";
import type { RunResult } from "../../reports/run-result";
import { resultOfRun } from "../../reports/text/result-of-run";
import { renderResultBody, renderVerdict } from "../../reports/text/result-text";
import { exitCodes } from "../../reports/text/verdict";
import type { UpRun } from "../../reports/up-run";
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
import type { ProbeTimeoutOptions } from "../probe-timeout-option";
import { writeControls, writeData } from "../screen";
import { Details } from "./display/details";
import { Progress } from "./display/progress";
import { PulumiFields } from "./pulumi-fields";
import { keepRun } from "./run-history";
import { checkWritable, RunLog, writePage } from "./run-log";

const keepEveryMs = 1000;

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
}

const questions: Readonly<Record<Exclude<DeploymentKind, "preview">, string>> = {
  up: "Do you want to perform this up?",
  refresh: "Do you want to record this?",
  destroy: "This forgets what is recorded of the stack's resources; the nodes stay as they are. Do you want that?",
};

const headings: Readonly<Record<DeploymentKind, string>> = {
  preview: "Previewing update",
  up: "Updating",
  refresh: "Refreshing",
  destroy: "Destroying",
};

function parseRefresh(value: boolean | string | undefined): boolean | undefined {
  if (value === undefined || typeof value === "boolean") return value;
  if (value === "true" || value === "false") return value === "true";
  throw inputError(`--refresh takes true or false, not ${JSON.stringify(value)}`);
}

interface Shown {
  readonly deployment: DeploymentResult;
  readonly result: RunResult;
  /** Returns what `--json` prints in addition to the result. */
  readonly pulumiFields: () => Partial<RunResult> | undefined;
}

/** Runs it, tells on the way what happens, and at its end how things are. */
async function runShown(
  context: CommandContext,
  options: DeployOptions,
  run: Pick<DeploymentOptions, "kind" | "previewOf" | "signal" | "previewReads">,
  log: RunLog,
): Promise<Shown> {
  const plain = locate(context, options);
  const location = { ...plain, env: { ...plain.env, ...log.environment } };
  const { project, name } = findStack(location);
  const isPreview = run.kind === "preview";
  const isText = options.json !== true;
  const details = options.diff === true ? new Details() : undefined;
  const fields = isText ? undefined : new PulumiFields();
  const heading = `${headings[run.kind]} ${name} of ${project.name}`;
  if (isText) context.stdout.write(`${heading}\n`);
  const progress = isText ? new Progress(context.stdout, heading, isPreview) : undefined;
  let deployment: DeploymentResult;
  try {
    deployment = await runDeployment(
      {
        ...run,
        ...location,
        parallel: options.parallel,
        refresh: parseRefresh(options.refresh),
        continueOnError: options.continueOnError,
        targets: options.target ?? [],
      },
      (event) => {
        log.take(event);
        details?.take(event);
        fields?.take(event);
        progress?.take(event);
      },
    );
  } catch (error) {
    log.takeFailure(error);
    throw error;
  } finally {
    progress?.finish();
  }
  const { hasChanges } = deployment;
  const expectsNoChanges = options.expectNoChanges === true;
  const forgets = run.kind === "destroy" || run.previewOf === "destroy";
  const result = resultOfRun({ command: run.kind, run: log.read(deployment), hasChanges, expectsNoChanges, forgets });
  refuseUnknown(options.node ?? [], result);
  if (isText) {
    const screen = screenOf(context);
    const whole = details === undefined ? [] : details.render(deployment, run.kind).map(printable);
    const lines = [
      "",
      ...renderResultBody(isPreview ? result : { ...result, plan: [] }, screen),
      ...whole,
      ...renderVerdict(result, screen),
    ];
    writeControls(context.stdout, `${lines.join("\n")}\n`);
  }
  return { deployment, result, pulumiFields: () => fields?.read(findStack(location), deployment) };
}

/** A name that no node has limits a repair to nothing. @throws RecoveryError "input" */
function refuseUnknown(asked: readonly string[], { nodes }: RunResult): void {
  const names = nodes.map(({ name }) => name);
  const unknown = asked.filter((name) => !names.includes(name));
  if (names.length === 0 || unknown.length === 0) return;
  throw inputError(`this stack has no node ${unknown.join(", ")}, so that nothing was done`, {
    hint: `there are: ${names.join(", ")}`,
  });
}

/** Shows what it would do; nothing of it is kept. */
export async function preview(
  context: CommandContext,
  options: DeployOptions,
  previewOf: Exclude<DeploymentKind, "preview">,
  signal: AbortSignal,
): Promise<Shown> {
  const { project, name } = findStack(locate(context, options));
  const log = new RunLog(`${name} of ${project.name}`, true, {
    nodes: options.node ?? [],
    probeTimeoutSeconds: options.probeTimeout,
  });
  try {
    return await runShown(context, options, { kind: "preview", previewOf, signal }, log);
  } finally {
    log.close();
  }
}

/** What binds a run to the preview that was shown before it. */
export function orderOf(
  { node = [], yes, probeTimeout }: Pick<DeployOptions, "node" | "yes" | "probeTimeout">,
  before?: RunResult,
): Partial<RunOrder> {
  const shown = before && {
    shown: before.plan.map(stepKey),
    shownNodes: before.plan.filter(({ changesNode }) => changesNode === true).map(({ where }) => where),
  };
  return { nodes: node, isAgreed: yes !== true, ...knownFields({ probeTimeoutSeconds: probeTimeout }), ...shown };
}

/** Runs what may change something, and keeps the run in the history of the stack, however it ends. */
export async function runKept(
  context: CommandContext,
  options: DeployOptions,
  kind: Exclude<DeploymentKind, "preview">,
  signal: AbortSignal,
  before?: Shown,
): Promise<Shown> {
  const found = findStack(locate(context, options));
  const log = new RunLog(`${found.name} of ${found.project.name}`, false, orderOf(options, before?.result));
  try {
    let end = { succeeded: false, isCancelled: false };
    // Written before anything is changed: a run that is killed is in the history too.
    const id = keepRun(found, kind, log.read(end), false);
    // What a run did that is killed has to be in the history too.
    const keeping = setInterval(() => keepRun(found, kind, log.read(end), false, id), keepEveryMs).unref();
    try {
      const shown = await runShown(context, options, { kind, signal, previewReads: before?.deployment.reads }, log);
      end = shown.deployment;
      return shown;
    } finally {
      clearInterval(keeping);
      const run = log.read(end);
      keepRun(found, kind, run, true, id);
      if (!end.succeeded && options.json !== true && hasReplaced(run))
        context.stderr.write(
          `to go back to what was there before: ${commandName()} undo ${id} --stack ${found.name}\n`,
        );
      if (options.report !== undefined) writePage(resolve(context.cwd, options.report), run);
    }
  } finally {
    log.close();
  }
}

/** Did it replace a manifest, so that there is one to go back to? */
function hasReplaced({ records }: UpRun): boolean {
  return records.flat().some((entry) => entry.kind === "step-ended" && entry.replaced !== undefined);
}

/** What the run came to, for other programs; its exit code. */
function conclude(context: CommandContext, options: DeployOptions, { result, pulumiFields }: Shown): number {
  if (options.json === true) writeData(context.stdout, renderResult({ ...result, ...pulumiFields() }));
  if (result.exitCode === exitCodes.unexpectedChanges) {
    const verb = result.command === "preview" ? "proposed" : "made";
    context.stderr.write(`error: no changes were expected for ${result.command} but changes were ${verb}\n`);
  }
  return result.exitCode;
}

/** Shows what would be done, asks, does it. */
export async function deploy(given: CommandContext, action: DeploymentKind, options: DeployOptions): Promise<number> {
  const isPreviewOnly = action === "preview" || options.previewOnly === true;
  if (!isPreviewOnly) requireConsent(given, options, action);
  if (isPreviewOnly && options.report !== undefined)
    throw inputError("--report shows what was done, and a preview does nothing", {
      hint: "leave --preview-only out, or --report",
    });
  if (options.report !== undefined) checkWritable(resolve(given.cwd, options.report));
  // A wrong folder or stack is told before anything is asked.
  requireState(findStack(locate(given, options)));
  // Asked for once, and before a line of progress is drawn over the question.
  const passphrase = await passphraseFor(locate(given, options));
  const context = { ...given, env: { ...given.env, PULUMI_CONFIG_PASSPHRASE: passphrase } };
  const { signal, stop } = listenForInterrupts(context);
  try {
    const kind = action === "preview" ? "up" : action;
    if (isPreviewOnly) return conclude(context, options, await preview(context, options, kind, signal));
    let before: Shown | undefined;
    // JSON is one document, and it is the one of what was done.
    if (options.skipPreview !== true && options.json !== true) {
      before = await preview(context, options, kind, signal);
      if (!before.deployment.succeeded) return conclude(context, options, before);
      // Nobody is asked about nothing.
      if (options.yes !== true && !before.deployment.hasChanges) return conclude(context, options, before);
      if (options.yes !== true && !(await confirm(context, questions[kind]))) {
        context.stderr.write(`${action} was not performed\n`);
        return exitCodes.error;
      }
    }
    const shown = await runKept(context, options, kind, signal, before);
    if (options.report !== undefined && options.json !== true) context.stdout.write(`wrote ${options.report}\n`);
    return conclude(context, options, shown);
  } finally {
    stop();
  }
}
