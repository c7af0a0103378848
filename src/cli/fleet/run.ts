// Implements `quorate fleet`. Clusters are checked in parallel and, by default, repaired one at a time.

import { setMaxListeners } from "node:events";
import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import pLimit from "p-limit";
import { softConcurrencyLimit } from "../../adapters/soft-limit";
import { advice, quorate } from "../../core/advice";
import { openRisks } from "../../core/consent/ids";
import { countText } from "../../core/count";
import { blockedError, inputError, invariantError, isRecoveryError } from "../../core/errors";
import { objectAt } from "../../core/json";
import { type Project, readProject } from "../../engine/project";
import { type Cluster, fleetFileName, machinesIn } from "../../fleet/declaration";
import { type ClusterOutcome, canContinueFleet, fleetResult, hasNewChanges, isCleanResult } from "../../fleet/outcome";
import { readFleet } from "../../fleet/read-fleet";
import { type RunResult, runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { type CommandContext, confirm, listenForInterrupts, renderResult, requireConsent, screenOf } from "../context";
import { diagnose } from "../doctor";
import { controlPlanesOf, nodesOfStack } from "../doctor/nodes";
import { resultOfError } from "../error-result";
import { exitCodeOfError } from "../exit-code";
import { toFileInputError } from "../file-errors";
import type { AcceptOptions } from "../options/accept";
import { asksForRisks, planWithConsent } from "../risk-prompt";
import { writeControls, writeData } from "../screen";
import { WaitingIndicator } from "../waiting-indicator";
import { prefixed, renderCluster, renderFleet } from "./display";
import type { FleetEngine, Previewed } from "./engine";
import { fleetEngine } from "./engine";
import { lockFleet, requireStacksUnlocked } from "./locks";

export type FleetAction = "init" | "doctor" | "preview" | "up";

export interface FleetOptions extends AcceptOptions {
  readonly cwd?: string;
  readonly engine?: "embedded" | "pulumi";
  readonly parallel: number;
  readonly json?: boolean;
  readonly expectNoChanges?: boolean;
  readonly yes?: boolean;
  readonly atOnce?: number;
  readonly continueOnError?: boolean;
}

type CheckedCluster = ClusterOutcome & Previewed;

/**
 * Normally two previews run at a time, and each uses two processes. More parallel previews help only while some are waiting for slow
 * nodes. So a preview that has run for `patienceMs` no longer counts toward the limit of two.
 */
const previewsAtOnce = { usual: 2, patienceMs: 3000 };

/** Runs the command and returns its exit code. */
export async function runFleet(
  given: CommandContext,
  action: FleetAction,
  names: readonly string[],
  options: FleetOptions,
): Promise<number> {
  const context = { ...given, cwd: resolve(given.cwd, options.cwd ?? ".") };
  const project = readProject(context.cwd);
  const all = readClusters(project, names);
  const clusters = all.filter(({ name }) => names.length === 0 || names.includes(name));
  // Clusters may share node names and files, and so the ID of a risk.
  // guard: fleet-accept-one-cluster
  if (options.accept !== undefined && clusters.length > 1)
    throw inputError("--accept applies to one cluster", { hint: "name that cluster as the only argument" });
  if (action === "up") requireConsent(context, options, "fleet up");
  const lock = action === "up" ? lockFleet(context, project) : undefined;
  const { signal, stop } = listenForInterrupts(context);
  // Every running cluster adds an abort listener.
  setMaxListeners(0, signal);
  try {
    const settings = { signal, yes: options.yes === true, expectNoChanges: options.expectNoChanges === true };
    const engine = await fleetEngine(context, clusters, { ...settings, engine: options.engine });
    const run = new FleetRun(context, action, project, options, signal);
    const checked = await run.check(engine, clusters, all);
    return action === "up" ? await run.repair(await run.askForRisks(engine, clusters, checked)) : run.report(checked);
  } finally {
    stop();
    lock?.release();
  }
}

class FleetRun {
  private readonly startedAt = Date.now();

  constructor(
    private readonly context: CommandContext,
    private readonly action: FleetAction,
    private readonly project: Project,
    private readonly options: FleetOptions,
    private readonly signal: AbortSignal,
  ) {}

  /** Checks the selected `clusters`. `all` is every cluster in the fleet. */
  async check(
    engine: FleetEngine,
    clusters: readonly Cluster[],
    all: readonly Cluster[],
  ): Promise<readonly CheckedCluster[]> {
    const { context, action, options } = this;
    const stacks = new Set(await engine.listStacks());
    const sibling = all.find(({ name }) => stacks.has(name))?.name;
    const checkCluster = async (cluster: Cluster): Promise<Previewed> => {
      const { name } = cluster;
      if (this.signal.aborted) throw inputError("skipped because the run was cancelled");
      if (action === "init") {
        if (!stacks.has(name)) await engine.createStack(name, sibling);
        const verdict = stacks.has(name) ? "Stack already exists." : "Stack created.";
        return { result: runResult({ command: action, about: name, verdict, exitCode: exitCodes.asWanted }) };
      }
      if (!stacks.has(name))
        throw inputError("no stack found for this cluster", {
          hint: advice`set PULUMI_BACKEND_URL to the backend that stores its state, or run ${quorate("fleet", "init")} if the cluster is new`,
        });
      if (action === "doctor") return { result: await examine(engine, cluster) };
      return this.preview(engine, cluster, options.accept);
    };
    const most = options.parallel;
    const limit = softConcurrencyLimit({ ...previewsAtOnce, most, ...(action === "doctor" && { usual: most }) });
    const sign = new WaitingIndicator(context.stderr);
    const checkWithProgress = async (cluster: Cluster, index: number): Promise<CheckedCluster> => {
      const pending = checkCluster(cluster).catch((error: unknown) => ({ result: this.failed(error) }));
      return {
        name: cluster.name,
        ...(await sign.during(`${cluster.name} (${index + 1} of ${clusters.length})`, pending)),
      };
    };
    return Promise.all(clusters.map((cluster, index) => limit(() => checkWithProgress(cluster, index))));
  }

  private async preview(engine: FleetEngine, cluster: Cluster, accept?: readonly string[]): Promise<Previewed> {
    const preview = () => engine.preview(cluster, accept);
    const shown = await preview();
    if (shown.result.exitCode === exitCodes.error) return { result: shown.result };
    return this.action === "up" && this.options.yes !== true ? withRecheck(shown, preview) : shown;
  }

  /** Asks about the risks of one cluster after another, and returns the plans that result. */
  async askForRisks(engine: FleetEngine, clusters: readonly Cluster[], checked: readonly CheckedCluster[]) {
    const { context, options } = this;
    if (!asksForRisks(context, options)) return checked;
    const plans = [...checked];
    for (const [index, cluster] of clusters.entries()) {
      let first = checked[index];
      if (first === undefined || this.signal.aborted) break;
      const showPlan = async (accept: readonly string[]): Promise<CheckedCluster> => {
        const plan = first ?? { name: cluster.name, ...(await this.preview(engine, cluster, accept)) };
        first = undefined;
        if (openRisks(plan.result).length > 0)
          writeControls(context.stdout, renderCluster(plan, screenOf(context)).join("\n"));
        return plan;
      };
      plans[index] = (await planWithConsent(context, options, showPlan, ({ result }) => result)).planned;
    }
    return plans;
  }

  async repair(checked: readonly CheckedCluster[]): Promise<number> {
    const { context, options, signal } = this;
    const due = checked.filter(({ up }) => up !== undefined);
    if (due.length === 0) return this.report(checked);
    const { atOnce = 1 } = options;
    if (options.json !== true) this.report(checked);
    const question = `Do you want to update ${countText(due.length, "cluster")}, ${atOnce} at a time?`;
    if (signal.aborted || (options.yes !== true && !(await confirm(context, question))))
      throw inputError("fleet up was not performed");
    let failedIn: string | undefined;
    const noteFailure = (name: string, result: RunResult) => {
      if (!canContinueFleet(result) && options.continueOnError !== true) failedIn ??= name;
    };
    const skipped: string[] = [];
    const underRepair = new Set<string>();
    const repairOne = async ({ name, result: shown, up }: CheckedCluster): Promise<ClusterOutcome> => {
      if (up === undefined) {
        // A failed preview has no `up`.
        if (shown.blockers.length > 0) noteFailure(name, shown);
        return { name, result: shown };
      }
      if (signal.aborted || failedIn !== undefined) {
        skipped.push(name);
        const exitCode = signal.aborted ? exitCodes.error : exitCodes.findings;
        return { name, result: { ...shown, verdict: `Skipped. ${shown.verdict}`, exitCode } };
      }
      const start = async () => {
        const others = checked.map((cluster) => cluster.name).filter((other) => !underRepair.has(other));
        requireStacksUnlocked(context, this.project, others);
        underRepair.add(name);
        return up(prefixed(name, options.json === true ? undefined : context.stdout));
      };
      const result = await start().catch((error: unknown) => this.failed(error));
      underRepair.delete(name);
      noteFailure(name, result);
      return { name, result };
    };
    const limit = pLimit(atOnce);
    const outcomes = await Promise.all(checked.map((cluster) => limit(repairOne, cluster)));
    const why = signal.aborted
      ? "the run was cancelled"
      : `${failedIn} failed: fix it or revert the change to the declaration; if only that cluster is affected, list the other clusters as arguments`;
    return this.report(
      outcomes,
      skipped.length === 0 ? [] : [`${countText(skipped.length, "cluster")} skipped because ${why}`],
    );
  }

  /** Prints the results and returns the exit code. */
  report(outcomes: readonly CheckedCluster[], remarks: readonly string[] = []): number {
    const { context } = this;
    const due = outcomes.filter(({ up }) => up !== undefined).length;
    const notes = [...(due === 0 ? [] : [`\`up\` would change ${countText(due, "cluster")}`]), ...remarks];
    const result = {
      ...fleetResult(`fleet ${this.action}`, this.project.name, outcomes, notes),
      seconds: (Date.now() - this.startedAt) / 1000,
    };
    if (this.action === "init" && result.exitCode === 0)
      result.verdict = "Every cluster has a stack; no nodes were contacted.";
    if (this.options.json === true) writeData(context.stdout, renderResult(result));
    else writeControls(context.stdout, renderFleet(outcomes, result, screenOf(context)));
    return result.exitCode;
  }

  /** Turns any error, even a bug, into a failed result for one cluster. A thrown error could interrupt repairs in other clusters. */
  private failed(thrown: unknown): RunResult {
    const error = toFileInputError(thrown) ?? thrown;
    const known = isRecoveryError(error) ? error : invariantError(`this is a bug in quorate: ${error}`);
    return resultOfError(this.action, known, exitCodeOfError(known));
  }
}

/**
 * Runs doctor on the nodes in the stack's state. Runs a preview instead in two cases: the state has no nodes (for example, in a Cloud
 * Foundry stack), or fleet.yaml lists a node that is not in the state.
 */
async function examine(engine: FleetEngine, cluster: Cluster): Promise<RunResult> {
  const stack = await engine.readStack(cluster.name);
  const folder = stack.project.programDirectory;
  const recorded = controlPlanesOf(stack).flatMap(({ nodes }) => machinesIn(nodes, folder));
  const isRecorded = machinesIn(objectAt(cluster.settings, "nodes"), folder).every((machine) =>
    recorded.includes(machine),
  );
  if (recorded.length > 0 && isRecorded) return (await diagnose(nodesOfStack(stack, []))).result;
  const { result } = await engine.preview(cluster);
  return isCleanResult(result) ? result : { ...result, exitCode: result.exitCode || exitCodes.findings };
}

/**
 * Previews the cluster again just before its `up`, because hours may have passed since the operator confirmed the plan.
 * Refuses to continue if a resource of any type has new changes.
 */
function withRecheck(shown: Previewed, preview: () => Promise<Previewed>): Previewed {
  const up: Previewed["up"] = async (output) => {
    const now = await preview();
    if (hasNewChanges(shown.result, now.result))
      throw blockedError("the plan has changed since you confirmed it; nothing was applied", [], {
        hint: advice`run ${quorate("fleet", "up")} again`,
      });
    return now.up?.(output) ?? now.result;
  };
  return { ...shown, up: shown.up && up };
}

/** Returns all clusters in file order. @throws RecoveryError "input" if any of `names` is not in the file. */
function readClusters({ programDirectory }: Project, names: readonly string[]): readonly Cluster[] {
  const file = join(programDirectory, fleetFileName);
  if (!existsSync(file))
    throw inputError(`${file} not found`, {
      hint: "create it and list your stacks, for example `clusters: { seoul: {}, busan: {} }` (see docs/how-to/fleet.md)",
    });
  const all = readFleet(file);
  const unknown = names.filter((name) => !all.some((cluster) => cluster.name === name));
  if (unknown.length > 0)
    throw inputError(`cluster ${unknown.join(", ")} not found in ${file}`, {
      hint: `use one of: ${all.map(({ name }) => name).join(", ")}`,
    });
  return all;
}
