// Runs `quorate rehearse` after its arguments are parsed.

import * as fs from "node:fs";
import * as path from "node:path";
import { setImmediate } from "node:timers/promises";
import { stringify } from "yaml";
import { kindOf } from "../../bosh/step";
import { renderBoshStep } from "../../bosh/text/step-command";
import { guideStep, isNodeInTitle } from "../../control-plane/step";
import { renderStep } from "../../control-plane/text/step-command";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { withNextStep } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { quoteWord } from "../../core/quote";
import { fittedLines } from "../../core/wrapped-text";
import type { RehearsalSummary } from "../../reports/rehearsal";
import { runResult } from "../../reports/run-result";
import { renderReport } from "../../reports/text/html";
import { reportOfRehearsal } from "../../reports/text/rehearsal-report";
import { exitCodes } from "../../reports/text/verdict";
import { withWorkers } from "../../runs/rehearsal-workers";
import { findDrills } from "../../simulator/drill";
import { exploreDirectorEpisodes } from "../../simulator/episode/director/play";
import { exploreEpisodes } from "../../simulator/episode/explore";
import { describeDirectorEpisodes, describeEpisode, describeEpisodes } from "../../simulator/episode/summary";
import { describeDirectorExploration, exploreDirectors } from "../../simulator/rehearsal/director/exploration";
import { describeExploration, explore } from "../../simulator/rehearsal/explore";
import type { NodeRehearsal } from "../../simulator/rehearsal/node-rehearsal";
import { rehearseDrill, type ShowSteps } from "../../simulator/rehearsal/rehearse-drill";
import { summariseFailure } from "../../simulator/rehearsal/summary";
import { currentRunAuthor } from "../../stack/run-history";
import { type CommandContext, renderResult, screenOf } from "../context";
import { previewRecords } from "../quiet-preview";
import { writeControls } from "../screen";
import type { RehearseOptions } from "./options";

/**
 * Rehearses a scenario file, a drill file or a named drill, prints the results and returns the exit code.
 * @throws RecoveryError "input" if `name` is none of these.
 */
export async function rehearseScenario(
  context: CommandContext,
  name: string,
  options: RehearseOptions,
): Promise<number> {
  const summaries = [];
  const showsProgress = process.stderr.isTTY && options.json !== true;
  const sample =
    options.cases === undefined ? {} : { sample: { casesMax: options.cases, seed: options.seed ?? "quorate" } };
  // If `name` is an existing file, with any extension, use that file and not a drill of the same name.
  for (const file of findDrills(isFile(name) ? path.resolve(name) : name)) {
    const onCase = (played: number, total: number) => {
      if (showsProgress) writeControls(process.stderr, `\r${printable(file.name)}: scenario ${played + 1} of ${total}`);
    };
    try {
      const job = { kind: "drill", file, options: sample } as const;
      summaries.push(await withWorkers(job, (team) => rehearseDrill(file, showSteps, { onCase, ...sample, ...team })));
    } finally {
      if (showsProgress) writeControls(process.stderr, "\r\u001b[K");
    }
  }
  return show(context, summaries, options);
}

function isFile(name: string): boolean {
  return fs.statSync(name, { throwIfNoEntry: false })?.isFile() === true;
}

const showSteps: ShowSteps = {
  node: (step) => ({ title: guideStep(step).title, command: renderStep(step), isNodeInTitle: isNodeInTitle(step) }),
  bosh: (step) => ({ title: kindOf(step).describe(step), command: renderBoshStep(step), isNodeInTitle: true }),
};

/** Runs a preview that observes the stack's nodes and rehearses the plan of each control plane. */
export async function rehearseStack(context: CommandContext, options: RehearseOptions): Promise<number> {
  const showsProgress = process.stderr.isTTY && options.json !== true;
  if (showsProgress) writeControls(process.stderr, "\robserving the nodes and simulating the plan on a copy");
  const { records } = await previewRecords(context, options, { rehearse: true, accept: options.accept }).finally(() => {
    if (showsProgress) writeControls(process.stderr, "\r\u001b[K");
  });
  const summaries = records
    .flat()
    .filter((entry) => entry.kind === "rehearsal")
    .map((entry) => entry.summary);
  if (summaries.length === 0)
    throw inputError("nothing to rehearse: the stack declares no control plane", {
      hint: advice`run ${quorate("preview")} to see what the stack declares`,
    });
  return show(context, summaries, options);
}

function show(context: CommandContext, summaries: readonly RehearsalSummary[], options: RehearseOptions): number {
  if (options.report !== undefined)
    fs.writeFileSync(
      options.report,
      renderReport(summaries.map(reportOfRehearsal), { ...currentRunAuthor(), atMs: Date.now() }),
    );
  const isProved = summaries.every(({ kind }) => kind === "proved" || kind === "nothing-planned");
  const lines = summaries.flatMap(({ name, title, words }) => [`${name}: ${title}`, ...words]);
  const about = summaries.map(({ name }) => name).join(", ");
  return printResult(context, options, lines, { about, isProved, details: { rehearsals: summaries } });
}

/**
 * Tests random clusters and faults, and returns the exit code. --runs starts three kinds of test: rehearsals, BOSH deployments and
 * episodes. In an episode, a simulated operator does what Quorate advises each time it refuses to repair. --episodes without --runs
 * starts only episodes.
 */
export async function exploreRuns(context: CommandContext, options: RehearseOptions): Promise<number> {
  const { seed = "quorate", runs = 0, episodes: episodeCount = runs } = options;
  const progress = (what: string) => async (run: number) => {
    if (process.stderr.isTTY && options.json !== true) writeControls(process.stderr, `\r${what} ${run + 1}\u001b[K`);
    // The simulator never waits for I/O, so Node.js would not handle ^C before the last run has ended.
    await setImmediate();
  };
  const rehearsals = await explore({ seed, runs, onRun: progress("run") });
  const deployments = await exploreDirectors({ seed, runs, onRun: progress("deployment") });
  const episodes = await exploreEpisodes({ seed, runs: episodeCount, onRun: progress("episode") });
  const ofBosh = await exploreDirectorEpisodes({ seed, runs: episodeCount, onRun: progress("BOSH episode") });
  const failed = [
    ...rehearsals.failures.map(({ scenario }) => scenario),
    ...deployments.failures.map(({ scenario }) => scenario),
    ...[...episodes.failures, ...ofBosh.failures].map(({ episode }) => episode),
  ];
  if (options.save !== undefined) saveFailures(failed, options.save);
  const coverage = rehearsals.coverage.plus(episodes.coverage);
  const details = {
    seed,
    runs,
    cases: rehearsals.cases,
    plans: rehearsals.plans,
    verdicts: Object.fromEntries(coverage.verdicts),
    steps: Object.fromEntries(coverage.steps),
    refusals: Object.fromEntries(coverage.reasons),
    neverReached: coverage.neverReached(),
    failures: rehearsals.failures.map(({ scenario, rehearsal }) => ({ scenario, ...figuresOf(rehearsal) })),
    deployments: {
      ...deployments,
      failures: deployments.failures.map(({ scenario, rehearsal }) => ({
        scenario,
        failures: rehearsal.failures.map(summariseFailure),
      })),
    },
    episodes: {
      runs: episodes.runs,
      healthy: episodes.healthy,
      withoutData: episodes.withoutData,
      failures: episodes.failures.map(({ episode, played }) => ({ episode, sequence: describeEpisode(played) })),
    },
    boshEpisodes: {
      runs: ofBosh.runs,
      failures: ofBosh.failures.map(({ episode, played }) => ({ episode, sequence: describeEpisode(played) })),
    },
  };
  const counts = [
    ...(runs > 0 ? [`--runs ${runs}`] : []),
    ...(episodeCount === runs ? [] : [`--episodes ${episodeCount}`]),
  ];
  const replayCommand = `quorate rehearse ${counts.join(" ")} --seed ${quoteWord(seed)}`;
  const lines = [
    ...(runs > 0 ? describeExploration(rehearsals) : [`seed ${seed}`]),
    ...describeDirectorExploration(deployments),
    ...describeEpisodes(episodes),
    ...describeDirectorEpisodes(ofBosh),
    ...coverage.describe(),
    failed.length === 0
      ? "no safety rule was violated"
      : withNextStep(
          `${failed.length} ${failed.length === 1 ? "run" : "runs"} violated a safety rule`,
          `run \`${replayCommand}\` to reproduce`,
          "; ",
        ),
  ];
  const about = runs > 0 ? `${runs} random runs` : `${episodeCount} random episodes`;
  return printResult(context, options, lines, { about, isProved: failed.length === 0, details });
}

function figuresOf(rehearsal: NodeRehearsal) {
  return {
    moments: rehearsal.moments.length,
    // Alias of `moments`, kept for compatibility with the first release.
    prefixes: rehearsal.moments.length,
    cases: rehearsal.cases,
    plans: rehearsal.plans,
    ends: Object.fromEntries(rehearsal.ends),
    ...(rehearsal.lostRevisions === undefined ? {} : { lostRevisions: rehearsal.lostRevisions }),
    failures: rehearsal.failures.map(summariseFailure),
  };
}

function saveFailures(failed: readonly { readonly name: string }[], directory: string): void {
  fs.mkdirSync(directory, { recursive: true });
  for (const scenario of failed) fs.writeFileSync(path.join(directory, `${scenario.name}.yaml`), stringify(scenario));
}

/** Prints the result as text or JSON, and returns the exit code. */
function printResult(
  context: CommandContext,
  options: RehearseOptions,
  lines: readonly string[],
  { about, isProved, details }: { about: string; isProved: boolean; details: Readonly<Record<string, unknown>> },
): number {
  const exitCode = isProved ? exitCodes.asWanted : exitCodes.findings;
  const verdict = isProved ? "Rehearsal passed." : "Rehearsal failed or is incomplete.";
  const result = () => renderResult(runResult({ command: "rehearse", about, verdict, exitCode, details }));
  const text = () => `${fittedLines([...lines, "", verdict], screenOf(context).width).join("\n")}\n`;
  context.stdout.write(options.json === true ? result() : text());
  return exitCode;
}
