// Simulates repairs of random clusters of any size and kind. Each run injects a random subset of the fault kinds. A failing run is shrunk
// to a minimal scenario.

import { countText } from "../../core/count";
import { createPrng } from "../../core/prng";
import type { Scenario } from "../scenario";
import { Coverage } from "./coverage";
import { drawScenario, runName, situations } from "./draw-scenario";
import { type InjectedFaultKind, injectedFaultKinds } from "./injected-faults";
import { type NodeRehearsal, rehearse } from "./node-rehearsal";
import { setUpScenario } from "./scenario-subject";
import type { PartsUnderTest } from "./subject";
import { describePlayedCase } from "./summary";

export interface ExploredRun {
  readonly scenario: Scenario;
  readonly rehearsal: NodeRehearsal;
  /** The kinds of injected faults that were enabled. */
  readonly kinds: readonly InjectedFaultKind[];
}

export interface Exploration {
  readonly seed: string;
  readonly runs: number;
  readonly cases: number;
  readonly plans: number;
  /** The minimal scenario of each failing run, with its rehearsal results. */
  readonly failures: readonly ExploredRun[];
  readonly coverage: Coverage;
}

export interface ExploreOptions {
  readonly seed: string;
  readonly runs: number;
  /** The maximum number of cases per run. Default: 40. */
  readonly casesMax?: number;
  readonly onRun?: (run: number) => Promise<void>;
  /** Replacements for testing. Default: the real implementations. */
  readonly parts?: PartsUnderTest;
  /** Stops the exploration after the first run for which it returns true. Also disables shrinking. */
  readonly until?: (rehearsal: NodeRehearsal) => boolean;
}

/** Runs a random exploration. The same seed gives the same runs. */
export async function explore(options: ExploreOptions): Promise<Exploration> {
  const failures: ExploredRun[] = [];
  const coverage = new Coverage();
  let cases = 0;
  let plans = 0;
  const firstTurn = createPrng(options.seed)
    .fork("first turn")
    .integer(0, situations.length - 1);
  for (let run = 0; run < options.runs; run += 1) {
    const prng = createPrng(options.seed).fork(`run ${run}`);
    const name = runName("run", run, options.seed);
    const scenario = drawScenario(prng.fork("scenario"), name, options.seed, firstTurn + run);
    const kinds = injectedFaultKinds.filter((kind) => prng.fork(`switch ${kind}`).chance(1, 2));
    const limits = { casesMax: options.casesMax ?? 40, parts: options.parts ?? {} };
    const rehearsal = await rehearseScenario(scenario, kinds, limits);
    cases += rehearsal.cases;
    plans += rehearsal.plans;
    coverage.add(rehearsal);
    const found = { scenario, rehearsal, kinds };
    if (rehearsal.failures.length > 0) failures.push(options.until === undefined ? await shrink(found, limits) : found);
    await options.onRun?.(run);
    if (options.until?.(rehearsal) === true) break;
  }
  return { seed: options.seed, runs: options.runs, cases, plans, failures, coverage };
}

interface Limits {
  readonly casesMax: number;
  readonly parts: PartsUnderTest;
}

function rehearseScenario(
  scenario: Scenario,
  kinds: readonly InjectedFaultKind[],
  { casesMax, parts }: Limits,
): Promise<NodeRehearsal> {
  const { subject, world } = setUpScenario(scenario);
  return rehearse({ ...subject, ...parts }, world, {
    kinds,
    failuresMax: 1,
    sample: { casesMax, seed: scenario.name },
  });
}

/** Shrinks a failing run: removes faults, nodes and the `repairSeveral` setting one at a time, as long as the run still fails. */
async function shrink(run: ExploredRun, limits: Limits): Promise<ExploredRun> {
  let smallest = run;
  for (let isSmaller = true; isSmaller;) {
    isSmaller = false;
    for (const scenario of smallerThan(smallest.scenario)) {
      const rehearsal = await rehearseScenario(scenario, smallest.kinds, { ...limits, casesMax: limits.casesMax * 25 });
      if (rehearsal.failures.length === 0) continue;
      smallest = { ...smallest, scenario, rehearsal };
      isSmaller = true;
      break;
    }
  }
  return smallest;
}

function smallerThan(scenario: Scenario): readonly Scenario[] {
  const withoutFault = scenario.faults.map((_, index) => ({
    ...scenario,
    faults: scenario.faults.filter((_fault, position) => position !== index),
  }));
  const { topology, declaration } = scenario;
  const isUsed = (index: number) =>
    JSON.stringify([scenario.faults, declaration.restore ?? ""]).includes(`"cp-${index}"`);
  const last = topology.kind === "etcd" ? topology.members + topology.joining - 1 : 0;
  const fewer: Scenario[] = [];
  if (topology.kind === "etcd" && topology.joining > 0 && !isUsed(last))
    fewer.push({ ...scenario, topology: { ...topology, joining: topology.joining - 1 } });
  if (topology.kind === "etcd" && topology.joining === 0 && topology.members > 3 && !isUsed(last))
    fewer.push({ ...scenario, topology: { ...topology, members: topology.members - 1 } });
  const plainer = declaration.repairSeveral
    ? [{ ...scenario, declaration: { ...declaration, repairSeveral: false } }]
    : [];
  return [...withoutFault, ...fewer, ...plainer];
}

/** Returns the totals, and the first failing case of each run that failed. */
export function describeExploration({ seed, runs, cases, plans, failures }: Exploration): readonly string[] {
  return [
    `seed ${seed}: ${countText(runs, "run")}, ${countText(cases, "failure scenario")}, ${plans} plans`,
    ...failures.flatMap(({ scenario, rehearsal }) => [
      `FAILED: ${scenario.name}: ${describeScenario(scenario)}`,
      ...rehearsal.failures.slice(0, 1).flatMap((failure) => describePlayedCase(failure).map((line) => `  ${line}`)),
    ]),
  ];
}

function describeScenario({ topology, faults, declaration }: Scenario): string {
  const faultList = faults.map(({ fault }) => `${fault.kind} ${fault.node}`).join(", ") || "no fault";
  const cluster =
    topology.kind === "etcd"
      ? `${topology.members}+${topology.joining} ${topology.runner} ${topology.version}`
      : topology.kind;
  return `${cluster}; ${faultList}; ${declaration.repairSeveral ? "repairSeveral; " : ""}${declaration.restore === undefined ? "no restore" : "restore"}`;
}
