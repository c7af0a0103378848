// `npm run bench -- [NAME...] [--runs N] [--profile] [--json]`: measures the figures in docs/performance.md. Exits with 1 if a target is
// missed, a benchmark fails, or a benchmark named on the command line could not run.

import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, cpus, release, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { Argument, Command } from "commander";
import { parseCount } from "../src/cli/options/count";
import { tableLines } from "../src/core/table";
import { type BenchReport, type BenchResult, figureRows, hasFailed } from "./figure";
import { type Bench, measure, quorate } from "./measure";
import { backup } from "./targets/backup";
import { database } from "./targets/database";
import { drift } from "./targets/drift";
import { files } from "./targets/files";
import { fleet } from "./targets/fleet";
import { foundation } from "./targets/foundation";
import { inventory } from "./targets/inventory";
import { kubespray } from "./targets/kubespray";
import { listing } from "./targets/listing";
import { distantMember, largeMember, member } from "./targets/member";
import { nodeCpu } from "./targets/node-cpu";
import { outagesOfNode } from "./targets/outages";
import { planning } from "./targets/planning";
import { pod } from "./targets/pod";
import { preview } from "./targets/preview";
import { quorum } from "./targets/quorum";
import { rehearsal } from "./targets/rehearsal";
import { snapshotTransfer } from "./targets/snapshot-transfer";

const benchmarks = {
  member,
  "member-large": largeMember,
  "member-distant": distantMember,
  quorum,
  outages: outagesOfNode,
  kubespray,
  "snapshot-transfer": snapshotTransfer,
  pod,
  "node-cpu": nodeCpu,
  database,
  backup,
  listing,
  drift,
  preview,
  files,
  planning,
  inventory,
  rehearsal,
  fleet,
  foundation,
};

/** Benchmarks that are sensitive to noise run this many times as often as the others. */
const repeats: Readonly<Record<string, number>> = {
  member: 5,
  "member-distant": 5,
  database: 3,
  drift: 3,
  listing: 3,
  preview: 5,
  files: 9,
  planning: 3,
  rehearsal: 2,
  foundation: 2,
};

interface Options {
  readonly runs: number;
  readonly profile?: true;
  readonly json?: true;
}

async function runOne(
  name: string,
  benchmark: (bench: Bench) => Promise<void>,
  options: Options,
): Promise<BenchResult> {
  const settings = { runs: options.runs * (repeats[name] ?? 1), profiles: options.profile === true };
  const result: BenchResult = { name, figures: [], curves: [], tables: [], versions: {}, skipped: [] };
  const directory = mkdtempSync(join(tmpdir(), "quorate-bench-"));
  const cleanups: (() => unknown)[] = [() => rmSync(directory, { recursive: true, force: true })];
  try {
    await benchmark({ ...result, ...settings, directory, defer: (cleanup) => cleanups.unshift(cleanup) });
  } catch (error) {
    result.error = error instanceof Error ? error.message : String(error);
  }
  for (const cleanup of cleanups) await cleanup();
  return result;
}

function render({ figures, tables, skipped, error }: BenchResult): string {
  const lines = [
    ...(figures.length === 0 ? [] : tableLines(figureRows(figures))),
    ...tables.flatMap(({ title, rows }) => ["", title, ...tableLines(rows)]),
    ...skipped.map((reason) => `skipped: ${reason}`),
    ...(error === undefined ? [] : [`error: ${error}`]),
  ];
  return `${lines.join("\n")}\n`;
}

async function main(names: readonly string[], options: Options): Promise<void> {
  const { json } = options;
  const screen = json ? process.stderr : process.stdout;
  // Run quorate once, so that it rebuilds dist/. With QUORATE_BUILT set, later commands skip the check for changed sources, as an
  // installed package does.
  await measure([...quorate, "--version"]);
  process.env.QUORATE_BUILT = join(__dirname, "..");
  const all: BenchResult[] = [];
  for (const [name, benchmark] of Object.entries(benchmarks)) {
    if (names.length > 0 && !names.includes(name)) continue;
    screen.write(`== ${name}\n`);
    const startedMs = performance.now();
    const result = await runOne(name, benchmark, options);
    screen.write(`${render(result)}(${Math.round((performance.now() - startedMs) / 1000)} s)\n\n`);
    all.push(result);
  }
  const machine = `${availableParallelism()} cores of ${cpus()[0]?.model}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release().split("-")[0]}, Node.js ${process.versions.node}`;
  const report: BenchReport = { date: new Date().toISOString().slice(0, 10), machine, benchmarks: all };
  if (json) process.stdout.write(`${JSON.stringify(report)}\n`);
  const wasSkipped = ({ name, figures }: BenchResult) => names.includes(name) && figures.length === 0;
  const failed = all.filter((result) => hasFailed(result) || wasSkipped(result)).map(({ name }) => name);
  screen.write(
    failed.length === 0
      ? "No measured target was missed.\n"
      : `Missed a target or did not finish: ${failed.join(", ")}.\n`,
  );
  process.exitCode = failed.length === 0 ? 0 : 1;
}

void new Command("npm run bench --")
  .addArgument(new Argument("[name...]", "benchmarks to run (default: all)").choices(Object.keys(benchmarks)))
  .option(
    "--runs <count>",
    "number of runs for each side of a comparison; short benchmarks run more often",
    parseCount,
    1,
  )
  .option("--profile", "also print CPU profiles")
  .option("--json", "print the figures for `npm run bench:page`; the tables go to stderr")
  .action(main)
  .parseAsync();
