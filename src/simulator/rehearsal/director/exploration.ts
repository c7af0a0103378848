// Rehearses random BOSH deployments: PKS clusters with faults, on directors of any supported version. Each run is a drill file, so
// `quorate rehearse FILE` replays a failing run.

import type { z } from "zod";
import type { BoshStep } from "../../../bosh/step";
import { countText } from "../../../core/count";
import { createPrng, type Prng } from "../../../core/prng";
import { pksDrillSchema } from "../../drill/pks-drill";
import { runName } from "../draw-scenario";
import { pksSubject } from "../rehearse-drill";
import { describePlayedCase, type Rehearsal } from "../summary";
import { rehearseDirector } from "./rehearsal";
import type { DirectorSubject } from "./round";

type PksDrill = z.infer<typeof pksDrillSchema>;
type Fault = z.input<typeof pksDrillSchema>["faults"][number]["fault"];

/** The situations to test. Each run takes the next one in this list as its main situation, and adds others at random. */
const situations = [
  "failed-deploy",
  "director-restart",
  "old-director",
  "team-admin",
  "lock-held",
  "stale-problem",
] as const;
type Situation = (typeof situations)[number];

const oldVersions = ["268.2.0", "270.3.0", "270.4.0", "270.7.0"] as const;
const casesMax = 8;

export interface DirectorExploration {
  readonly runs: number;
  readonly cases: number;
  /** How many runs had each situation. */
  readonly situations: Readonly<Record<string, number>>;
  readonly failures: readonly { readonly scenario: PksDrill; readonly rehearsal: Rehearsal<BoshStep> }[];
}

/** Rehearses half as many deployments as `options.runs`, rounded up. The same seed gives the same runs. */
export async function exploreDirectors(options: {
  readonly seed: string;
  readonly runs: number;
  readonly onRun?: (run: number) => Promise<void>;
  /** Replacements for testing. Default: the real implementations. */
  readonly parts?: Pick<DirectorSubject, "planner" | "wrapDirector">;
}): Promise<DirectorExploration> {
  const { seed } = options;
  const runs = Math.ceil(options.runs / 2);
  const counts: Record<string, number> = {};
  const failures: DirectorExploration["failures"][number][] = [];
  let cases = 0;
  for (let run = 0; run < runs; run += 1) {
    const prng = createPrng(seed).fork(`deployment ${run}`);
    const main = situations[run % situations.length] ?? "failed-deploy";
    // An old director cannot change a single instance, which would mask "failed-deploy" and "director-restart". So "old-director" is not
    // added to a run that has one of these as its main situation.
    const mayAdd = (situation: Situation) => situation !== "old-director" || situations.indexOf(main) > 1;
    const drawn = situations.filter((situation) => situation === main || (mayAdd(situation) && prng.chance(1, 4)));
    const scenario = drawDrill(prng, runName("deployment", run, seed), main, drawn);
    const rehearsal = await rehearseDirector(
      { ...pksSubject(scenario), ...options.parts },
      {
        failuresMax: 1,
        sample: { casesMax, seed: scenario.name },
        ...(drawn.includes("director-restart") ? { kinds: ["restart"] } : {}),
      },
    );
    cases += rehearsal.cases;
    for (const situation of drawn) counts[situation] = (counts[situation] ?? 0) + 1;
    if (rehearsal.failures.length > 0) failures.push({ scenario, rehearsal });
    await options.onRun?.(run);
  }
  return { runs, cases, situations: counts, failures };
}

function drawDrill(prng: Prng, name: string, main: Situation, drawn: readonly Situation[]): PksDrill {
  const masters = prng.pick([3, 3, 5]);
  const workers = prng.integer(1, 3);
  const master = `master/${prng.integer(1, masters - 1)}`;
  const worker = `worker/${prng.integer(0, workers - 1)}`;
  const [first = worker, second = master] = prng.shuffle([master, worker]);
  const isDeployFailed = drawn.includes("failed-deploy");
  const faults: { readonly at: string; readonly fault: Fault }[] = [];
  // The other faults are injected after the deploy has finished.
  const at = isDeployFailed ? "90m" : "1m";
  if (isDeployFailed) {
    const failsAt = main === "failed-deploy" ? "create-vm" : prng.pick(["create-vm", "pre-start"] as const);
    faults.push({ at: "0s", fault: { kind: "deploy-fails", instance: first, failsAt } });
  } else if (main === "director-restart") {
    faults.push({ at, fault: { kind: "process-failed", instance: first, process: "fluentd", stuck: true } });
  } else faults.push({ at, fault: drawInstanceFault(prng, first) });
  if (isDeployFailed || prng.chance(1, 3)) faults.push({ at, fault: drawInstanceFault(prng, second) });
  if (drawn.includes("stale-problem")) faults.push({ at, fault: { kind: "stale-problem" } });
  if (drawn.includes("lock-held")) faults.push({ at, fault: { kind: "errand-runs", seconds: prng.integer(120, 900) } });
  return pksDrillSchema.parse({
    version: 1,
    name,
    title: `A random PKS cluster with: ${drawn.join(", ")}.`,
    seed: name,
    topology: {
      kind: "pks",
      masters,
      workers,
      // The resurrector would repair the failed deploy before the run starts.
      resurrector: !isDeployFailed && prng.chance(1, 3),
      ...(drawn.includes("old-director") ? { director: prng.pick(oldVersions) } : {}),
      ...(drawn.includes("team-admin") ? { client: "team-admin" } : {}),
    },
    faults,
    objective: { rto: {}, rpoWrites: 0 },
  });
}

function drawInstanceFault(prng: Prng, instance: string): Fault {
  return prng.pick<Fault>([
    { kind: "vm-lost", instance },
    { kind: "vm-deleted", instance },
    { kind: "agent-hung", instance },
    { kind: "job-directory-lost", instance, job: "fluentd" },
    { kind: "process-failed", instance, process: "fluentd", stuck: false },
    { kind: "process-failed", instance, process: "fluentd", stuck: true },
  ]);
}

/** Returns the counts, and the first failing case of each run that failed. */
export function describeDirectorExploration(exploration: DirectorExploration): readonly string[] {
  const { runs, cases, failures } = exploration;
  if (runs === 0) return [];
  const counts = Object.entries(exploration.situations).map(([situation, count]) => `${situation} ${count}`);
  return [
    `BOSH deployments: ${countText(runs, "run")}, ${countText(cases, "failure scenario")}; ${counts.sort().join(", ")}`,
    ...failures.flatMap(({ scenario, rehearsal }) => [
      `FAILED: ${scenario.name}: ${scenario.title}`,
      ...rehearsal.failures.slice(0, 1).flatMap((failure) => describePlayedCase(failure).map((line) => `  ${line}`)),
    ]),
  ];
}
