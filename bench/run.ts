// `npm run bench -- [NAME...] [--runs N] [--json]`: each target of docs/performance.md with its ratio and spread. Ends with 1 when one is
// missed by more than its spread, or one that was named could not be measured.

import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, cpus, release, tmpdir, totalmem } from "node:os";
import { join } from "node:path";
import { Argument, Command } from "commander";
import { parseCount } from "../src/cli/count-option";
import { tableLines } from "../src/core/table";
import { type BenchReport, type Findings, figureRows, hasFailed } from "./figure";
import { type Bench, measure, quorate } from "./measure";
import { database } from "./targets/database";
import { drift } from "./targets/drift";
import { fleet } from "./targets/fleet";
import { foundation } from "./targets/foundation";
import { inventory } from "./targets/inventory";
import { member } from "./targets/member";
import { pod } from "./targets/pod";
import { preview } from "./targets/preview";
import { quorum } from "./targets/quorum";
import { rehearsal } from "./targets/rehearsal";

const benchmarks = { drift, member, quorum, pod, preview, inventory, rehearsal, fleet, foundation, database };

async function runOne(name: string, benchmark: (bench: Bench) => Promise<void>, runs: number): Promise<Findings> {
  const found: Findings = { name, figures: [], curves: [], tables: [], versions: {}, skipped: [] };
  const folder = mkdtempSync(join(tmpdir(), "quorate-bench-"));
  const ends: (() => unknown)[] = [() => rmSync(folder, { recursive: true, force: true })];
  try {
    await benchmark({ ...found, runs, folder, defer: (end) => ends.unshift(end) });
  } catch (error) {
    found.error = error instanceof Error ? error.message : String(error);
  }
  for (const end of ends) await end();
  return found;
}

function render({ figures, tables, skipped, error }: Findings): string {
  const lines = [
    ...(figures.length === 0 ? [] : tableLines(figureRows(figures))),
    ...tables.flatMap(({ title, rows }) => ["", title, ...tableLines(rows)]),
    ...skipped.map((why) => `skipped: ${why}`),
    ...(error === undefined ? [] : [`error: ${error}`]),
  ];
  return `${lines.join("\n")}\n\n`;
}

async function main(
  names: readonly string[],
  { runs, json }: { readonly runs: number; readonly json?: true },
): Promise<void> {
  const screen = json ? process.stderr : process.stdout;
  // Builds what has changed. From then on commands start as those of an installed package do, which has no sources to look through.
  await measure([...quorate, "--version"]);
  process.env.QUORATE_BUILT = join(__dirname, "..");
  const all: Findings[] = [];
  for (const [name, benchmark] of Object.entries(benchmarks)) {
    if (names.length > 0 && !names.includes(name)) continue;
    screen.write(`== ${name}\n`);
    const found = await runOne(name, benchmark, runs);
    screen.write(render(found));
    all.push(found);
  }
  const machine = `${availableParallelism()} cores of ${cpus()[0]?.model}, ${Math.round(totalmem() / 2 ** 30)} GiB, Linux ${release().split("-")[0]}, Node.js ${process.versions.node}`;
  const report: BenchReport = { date: new Date().toISOString().slice(0, 10), machine, benchmarks: all };
  if (json) process.stdout.write(`${JSON.stringify(report)}\n`);
  const isLeftOut = ({ name, figures }: Findings) => names.includes(name) && figures.length === 0;
  const failed = all.filter((found) => hasFailed(found) || isLeftOut(found)).map(({ name }) => name);
  screen.write(
    failed.length === 0
      ? "No target that was measured is missed.\n"
      : `Missed, or not brought to an end: ${failed.join(", ")}.\n`,
  );
  process.exitCode = failed.length === 0 ? 0 : 1;
}

void new Command("npm run bench --")
  .addArgument(new Argument("[name...]", "default: all").choices(Object.keys(benchmarks)))
  .option("--runs <count>", "of each side", parseCount, 3)
  .option("--json", "print the figures for `npm run bench:page`; the tables go to stderr")
  .action(main)
  .parseAsync();
