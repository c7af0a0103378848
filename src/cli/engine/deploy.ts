// Runs a preview or a deployment with the stack's engine, prints its progress and its result, and records it in the history.

import { resolve } from "node:path";
import { type Advice, adviceText, doing, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { stepKey } from "../../core/planned-step";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import type { DeploymentKind } from "../../engine/events";
import { findStack } from "../../engine/stack";
import type { RunResult } from "../../reports/run-result";
import { resultOfRun } from "../../reports/text/result-of-run";
import { renderAnswer } from "../../reports/text/result-text";
import type { UpRun } from "../../reports/up-run";
import type { RunRequest } from "../../runs/record/recorder";
import { pendingRestoreNote } from "../../stack/pending-restore";
import { runSaver, saveIntervalMs } from "../../stack/run-history";
import type { RunOptions, RunSummary, StackEngine } from "../../stack/stack-engine";
import { type CommandContext, commandName, type LocationOptions, locate, screenOf, typedLocation } from "../context";
import type { AcceptOptions } from "../options/accept";
import type { ProbeTimeoutOptions } from "../options/probe-timeout";
import { planWithConsent } from "../risk-prompt";
import { writeControls } from "../screen";
import { repeatsNextStep, withoutPreviewed } from "./display/after-preview";
import { Details } from "./display/details";
import { Progress } from "./display/progress";
import { PulumiFields } from "./pulumi-fields";
import { RunLog, writeRunReport } from "./run-log";

export interface DeployOptions extends LocationOptions, ProbeTimeoutOptions, AcceptOptions {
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
  readonly repairsOnly?: boolean;
  readonly target?: readonly string[];
  /** Set by `quorate restore`. */
  readonly restore?: RunRequest["restore"];
  /** The risks that the command has accepted before the plan. The result and the history list them too. */
  readonly accepted?: RunResult["accepted"];
  /** Rewords a preview's result for a command other than `up`. */
  readonly adjustPreview?: (result: RunResult) => RunResult;
}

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

export interface DeploymentOutcome {
  /** The risk IDs of the run, from --accept and from the prompts. */
  readonly accept: AcceptOptions["accept"];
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
  const isOfUp = (run.previewOf ?? run.kind) === "up" && options.restore === undefined;
  const isLastOutput = isOfUp && run.keepsPlugin !== true;
  const usual = resultOfRun({
    command: run.kind,
    run: log.read(deployment),
    hasChanges,
    expectsNoChanges,
    forgets,
    repair: isPreview && isLastOutput ? upAdvice(context, options) : undefined,
    hasUnfinishedRestore: isLastOutput && pendingRestoreNote(findStack(location)) !== "",
  });
  const result = isPreview ? (options.adjustPreview?.(usual) ?? usual) : usual;
  rejectUnknownNodes(options.node ?? [], result);
  if (isText) {
    const lines = renderAnswer(
      result,
      { ...screenOf(context), ...(details && { isBrief: false }) },
      {
        body: isPreview ? result : withoutPreviewed(result, before),
        addition: details?.render(deployment, run.kind).map(printable),
        hasNextStep: isPreview
          ? isLastOutput || ((isOfUp || options.restore !== undefined) && endOfPreview(options, result, deployment))
          : isLastOutput && (options.yes === true || !repeatsNextStep(result, before)),
      },
    );
    writeControls(context.stdout, `\n${lines.join("\n")}\n`);
  }
  return {
    accept: options.accept,
    deployment,
    result,
    pulumiFields: () => fields?.read(findStack(location), deployment),
  };
}

/** A preview that an update may follow ends with a next step only if it has no plan, and the update is not certain to follow. */
function endOfPreview({ restore, yes }: DeployOptions, { plan, blockers }: RunResult, { succeeded }: RunSummary) {
  if (plan.length > 0) return restore !== undefined && blockers.length === 0 && "later";
  return restore === undefined && yes === true && succeeded ? "later" : true;
}

/** Advises the `up` that runs the previewed plan. */
function upAdvice(context: CommandContext, options: DeployOptions): Advice {
  const { stack, node = [], target = [], accept = [] } = options;
  const up = quorate(
    "up",
    ...(stack === undefined ? [] : ["--stack", stack]),
    ...node.flatMap((name) => ["--node", name]),
    ...target.flatMap((name) => ["--target", name]),
    ...accept.flatMap((id) => ["--accept", id]),
  );
  return doing({ kind: "up" }, `run ${adviceText(up, { location: typedLocation(context, options) })}`);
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

/**
 * Shows what a deployment would do. Previews are not recorded in the history. Set `keepsPlugin` if the deployment follows at once.
 * On a terminal, the preview of such an update asks about each risk, and then shows the plan that results.
 */
export async function preview(
  context: CommandContext,
  options: DeployOptions,
  engine: StackEngine,
  previewOf: Exclude<DeploymentKind, "preview">,
  signal: AbortSignal,
  keepsPlugin = false,
): Promise<DeploymentOutcome> {
  const { project, name } = findStack(locate(context, options));
  const order = {
    nodes: options.node ?? [],
    probeTimeoutSeconds: options.probeTimeout,
    repairsOnly: options.repairsOnly,
    isPreviewOnly: !keepsPlugin,
    location: typedLocation(context, options),
    restore: options.restore,
  };
  // The project's files may be edited while a prompt waits.
  const run = {
    kind: "preview",
    previewOf,
    signal,
    keepsPlugin,
    keepsProgram: keepsPlugin && options.yes === true,
  } as const;
  const showPlan = (accept: AcceptOptions["accept"]): Promise<DeploymentOutcome> => {
    const log = new RunLog(`${name} of ${project.name}`, true, { ...order, accept }, options.accepted);
    return runAndPrint(context, { ...options, accept }, engine, run, log).finally(() => log.close());
  };
  if (!keepsPlugin || previewOf !== "up") return showPlan(options.accept);
  const risksOf = ({ result }: DeploymentOutcome) => (signal.aborted ? { blockers: [] } : result);
  return (await planWithConsent(context, options, showPlan, risksOf)).planned;
}

/** Returns the limits of a run: its options, and the steps that the preview (`before`) showed. */
function orderOf(
  { node = [], yes, probeTimeout, repairsOnly }: Pick<DeployOptions, "node" | "yes" | "probeTimeout" | "repairsOnly">,
  before?: RunResult,
): Partial<RunRequest> {
  const shown = before && {
    shown: before.plan.map(stepKey),
    shownNodes: before.plan.filter(({ changesNode }) => changesNode === true).map(({ where }) => where),
  };
  return {
    nodes: node,
    isAgreed: yes !== true,
    ...knownFields({ probeTimeoutSeconds: probeTimeout, repairsOnly }),
    ...shown,
  };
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
  const order = {
    ...orderOf(options, before?.result),
    accept: before?.accept ?? options.accept,
    location: typedLocation(context, options),
    restore: options.restore,
  };
  const log = new RunLog(`${found.name} of ${found.project.name}`, false, order, options.accepted);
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
        context.stderr.write(
          `to restore the previous manifests: ${commandName()} undo ${quoteWord(id)} --stack ${quoteWord(found.name)}\n`,
        );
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
