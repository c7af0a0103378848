// The second half of `quorate restore`: previews and applies the restore with the engine, as `up` does, and checks that it took place.

import { resolve } from "node:path";
import { releaseCopy } from "../../backup/snapshot/expiry";
import { isRefusedByPreview } from "../../control-plane/plan/restore/command";
import { joinAdvice } from "../../core/advice";
import { countText } from "../../core/count";
import { blockedError } from "../../core/errors";
import { nextStepLine } from "../../core/finding-text";
import { quoteWord } from "../../core/quote";
import { idsRestoredUnder } from "../../etcd/cluster-id";
import type { EtcdRestore } from "../../etcd/declaration";
import { describeProtection } from "../../etcd/local-copy";
import { type RunResult, runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import type { FileComparison } from "../../runs/restore/files";
import {
  keepLastWrites,
  keepReplacedData,
  placeReplacedData,
  type ReplacedData,
  requireCopy,
  requireShownData,
} from "../../runs/restore/replaced-data";
import { stackEngine } from "../../stack/choose-engine";
import { forgetPendingRestore } from "../../stack/pending-restore";
import { recordedControlPlane } from "../../stack/recorded-control-plane";
import { commandName, confirm, listenForInterrupts, locate } from "../context";
import { type DeployOptions, preview, runAndRecord } from "../engine/deploy";
import { resultOfError } from "../error-result";
import type { CommandSession, ObservedCommandSession } from "./session";

export async function restoreEtcd(
  session: ObservedCommandSession,
  restore: EtcdRestore,
  isResumed: boolean,
  currentFile: string | undefined,
): Promise<RunResult> {
  const { print } = session;
  const place = await placeReplacedData(session, restore);
  const protection = describeProtection(place.recipients);
  if (currentFile !== undefined) print(`The current data will be saved in ${place.file}; ${protection}.`, "");
  return runPlan(session, { restore }, async (update, signal, shown) => {
    // A consent by ID may have come from the prompt, so only the preview shows that this is a rollback.
    if (restore.source.kind === "snapshot" && isRollBackById(shown)) requireCopy(session, currentFile);
    if (session.options.rollBack === true && session.options.yes !== true) await requireShownData(session);
    let isKept = await keepReplacedData(session, restore, place, currentFile);
    if (isKept) print(`The data from before the restore is saved in ${place.file}`);
    const result = await update();
    const isRestored = await isRecorded(session, restore);
    if (isRestored) forgetPendingRestore(session.stack);
    if (isRestored && (isKept || isResumed) && restore.source.kind === "snapshot") {
      const kept = signal.aborted ? undefined : await keepLastWrites(session, restore, place);
      isKept ||= kept?.isKept === true;
      if (isKept && kept?.isComplete !== true)
        print(`warning: ${place.file} may lack the last writes before the restore; they are in the nodes' archives`);
      if (isKept) releaseCopy(place.file, Date.now());
    }
    const replacedData = isKept ? place : undefined;
    print(
      ...(!isRestored && signal.aborted
        ? [cancelledLine(session)]
        : closingLines(session, isRestored, result, replacedData)),
    );
    const details = { isRestored, replacedData: replacedData?.file };
    if (isRestored || result.exitCode !== exitCodes.asWanted) return { ...result, details };
    return { ...result, details, verdict: keptOwnData, exitCode: exitCodes.blocked };
  });
}

export function restoreFiles(session: CommandSession, { declared }: FileComparison): Promise<RunResult> {
  return runPlan(session, { files: declared }, (update) => update());
}

/** Starts the members that an unfinished restore has stopped. It is a plan of `up --repairs-only`. */
export function restartOldCluster(session: CommandSession): Promise<RunResult> {
  return runPlan(session, {}, (update) => update());
}

type Request = Omit<NonNullable<DeployOptions["restore"]>, "controlPlane">;

/** Shows the plan, and calls `perform` once it is confirmed. */
async function runPlan(
  session: CommandSession,
  request: Request,
  perform: (update: () => Promise<RunResult>, signal: AbortSignal, shown: RunResult) => Promise<RunResult>,
): Promise<RunResult> {
  const { context, options, site, print } = session;
  const isRepair = (request.restore ?? request.files) === undefined && options.goBack === true;
  const deployOptions: DeployOptions = {
    ...options,
    parallel: 1,
    continueOnError: false,
    refresh: true,
    // A name could also match another provider's resource.
    target: [site.urn],
    restore: {
      controlPlane: site.resource.slice(site.resource.indexOf(" ") + 1),
      nodeOptions: options.derived?.nodeOptions,
      ...request,
    },
    repairsOnly: isRepair,
    adjustPreview: (result) => (isRepair ? result : asRestorePreview(session, withoutLostFileErrors(result))),
  };
  const { signal, stop } = listenForInterrupts(context);
  const engine = stackEngine(locate(context, options));
  try {
    const before = await preview(context, deployOptions, engine, "up", signal, true);
    const { blockers, plan } = before.result;
    const hints = hintsFor(session, before.result);
    print(...hints.map(nextStepLine));
    if (isRefusedByPreview(plan, blockers, options.filesOnly !== true && !isRepair)) {
      if (options.previewOnly !== true) print("The restore was refused; this run changed nothing.");
      return asRefusal(before.result, hints);
    }
    if (blockers.length > 0) print("The refusals above do not hold up the restore. Their faults remain after it.");
    if (!before.deployment.succeeded || options.previewOnly === true) return before.result;
    if (options.yes !== true && !(await confirm(context, "Do you want to perform this restore?")))
      return declined(session);
    const update = async () => (await runAndRecord(context, deployOptions, engine, "up", signal, before)).result;
    return await perform(update, signal, before.result);
  } finally {
    await engine.close();
    stop();
  }
}

/** Returns the options that get past the planner's blockers. */
function hintsFor({ options, site }: CommandSession, { blockers, findings }: RunResult): readonly string[] {
  const has = (code: string): boolean => blockers.some(({ reason }) => reason === code);
  const isFile = (options.snapshot ?? options.dataDir) !== undefined;
  const hints: string[] = [];
  const states = findings.filter(({ kind }) => kind === "etcd-member").map(({ variant = "" }) => variant);
  const mayLackFiles = states.some((state) => !["empty", "damaged", "isolated", "unknown"].includes(state));
  if (
    options.survivor === undefined &&
    !isFile &&
    options.rollBack !== true &&
    mayLackFiles &&
    has("etcd-restore-source")
  )
    hints.push("if the members only lack files, run the same command with --files-only");
  if (
    isFile &&
    options.filesFrom === undefined &&
    site.controlPlane.backupPolicy !== undefined &&
    has("etcd-certificates")
  )
    hints.push("if a node has lost its certificates, add --files-from latest to take them from the newest backup");
  return hints;
}

/** Adds the `error` field, which every refusal of this command has. */
function asRefusal(result: RunResult, hints: readonly string[]): RunResult {
  const problems = result.blockers.map(({ message }) => message);
  const hint = joinAdvice([...hints, ...result.blockers.slice(0, 1).map(({ nextStep }) => nextStep)], "; ");
  const error = blockedError(problems[0] ?? result.verdict, problems, { hint });
  return { ...result, error: resultOfError("restore", error, result.exitCode).error };
}

/** Drops the kubelet's error about its configuration if the plan writes the node's files. */
function withoutLostFileErrors(result: RunResult): RunResult {
  const getsFiles = (node: string) => result.plan.some(({ kind, where }) => kind === "deliverPki" && where === node);
  const findings = result.findings.filter(
    ({ kind, where }) => kind !== "kubelet-configuration-broken" || !getsFiles(where),
  );
  return { ...result, findings };
}

function asRestorePreview({ options, etcd }: CommandSession, result: RunResult): RunResult {
  // The planner counts the members that a rollback replaces as down, although they may be healthy.
  const findings = result.findings.filter(({ kind }) => kind !== "etcd-member");
  const { service: _service, ...rest } = result;
  const shown =
    options.rollBack === true || isRollBackById(result) ? { ...rest, nodes: [], clusters: [], findings } : result;
  if (result.exitCode !== exitCodes.asWanted || options.filesOnly === true) return shown;
  const joins = Object.keys(etcd.members).length > 1 ? "; any missing member then joins, one at a time" : "";
  const endsWithRestarts = result.plan.at(-1)?.kind.startsWith("restart") === true;
  const restarts = endsWithRestarts
    ? " The restarts at its end run last, and skip whatever has restarted by itself."
    : "";
  const steps = countText(result.plan.length, "step");
  return { ...shown, verdict: `The restore would start with ${steps}${joins}.${restarts}` };
}

function isRollBackById({ accepted = [] }: RunResult): boolean {
  return accepted.some(({ kind, by }) => kind === "discard-data" && by === "accept");
}

function cancelledLine({ retry }: CommandSession): string {
  return nextStepLine(`${retry} to finish the restore; until then, etcd and the API servers may stay down`);
}

const keptOwnData = "Nothing was restored: the cluster has a quorum with its own data.";

function declined({ context, stack }: CommandSession): RunResult {
  context.stderr.write("restore was not performed\n");
  return runResult({ command: "restore", about: stack.name, verdict: "Not confirmed.", exitCode: exitCodes.error });
}

/** Checks whether the stack's state records the restored cluster, which it does once that cluster has a quorum. */
async function isRecorded({ context, options, site, etcd }: CommandSession, { name }: EtcdRestore): Promise<boolean> {
  const recorded = recordedControlPlane(await stackEngine(locate(context, options)).state(), site.resource)?.history();
  return idsRestoredUnder(etcd, name).some((id) => id === recorded?.lastClusterId);
}

function closingLines(
  { context, stack, site, retry, options }: CommandSession,
  isRestored: boolean,
  { exitCode, blockers }: RunResult,
  replacedData: ReplacedData | undefined,
): readonly string[] {
  const isHealthy = exitCode === exitCodes.asWanted;
  // Its own advice is to look first.
  if (blockers.some(({ reason }) => reason === "run-overtaken")) return [];
  if (!isRestored) return [isHealthy ? keptOwnData : nextStepLine(`fix the error above, then ${retry}`)];
  const command = (subCommand: string): string => `${commandName(context.env)} ${subCommand} ${target}`;
  const cwd = options.cwd === undefined ? "" : ` --cwd ${quoteWord(options.cwd)}`;
  const target = options.derived?.nodeOptions ?? `--stack ${quoteWord(stack.name)}${cwd}`;
  const lines = ["etcd was restored."];
  if (replacedData !== undefined) {
    const { file, recipients, hasKey } = replacedData;
    const given = hasKey ? context.env.QUORATE_AGE_IDENTITY_FILE : undefined;
    const key =
      recipients === undefined
        ? ""
        : ` --identity ${given ? quoteWord(resolve(context.cwd, options.cwd ?? ".", given)) : "KEY_FILE"}`;
    lines.push(
      `to return to the data from before the restore: ${command(`restore --roll-back --snapshot ${quoteWord(file)}${key}`)}`,
      `that file stays on this machine; ${describeProtection(recipients)}`,
    );
  }
  if (!isHealthy) {
    const rest = command(options.derived === undefined ? "up" : "restore --finish");
    return [...lines, nextStepLine(`fix the error above, then finish the repair with \`${rest}\``)];
  }
  return site.controlPlane.backupPolicy === undefined ? lines : [...lines, nextStepLine(command("backup create"))];
}
