// The end of a run's output.

import { tierOf, tiers } from "../tiers";
import { secondsOf } from "./durations";
import type { FileResult } from "./result-store";
import { describeFailures, describeSkips, lastLine } from "./results";

const slowestFiles = 10;

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0);
const testsOf = (results: readonly FileResult[]) => results.flatMap(({ tests }) => tests);
const section = (title: string, lines: readonly string[]) => (lines.length === 0 ? [] : ["", title, ...lines]);
const row = (name: string, results: readonly FileResult[]) =>
  `${sum(results.map(({ seconds }) => seconds))
    .toFixed(0)
    .padStart(7)} s  ${name}: ${lastLine(testsOf(results))}`;

/** Formats the results. `leftOut` has the files that were selected, but did not run. */
export function summarize(results: readonly FileResult[], leftOut: readonly string[]): readonly string[] {
  const core = results.flatMap((result) => (result.core === undefined ? [] : row(result.core, [result])));
  const others = results.filter((result) => result.core === undefined);
  const slowest = others.toSorted((a, b) => b.seconds - a.seconds).slice(0, slowestFiles);
  const byTier = tiers.flatMap(({ name }) => {
    const own = others.filter(({ file }) => tierOf(file) === name);
    const selected = own.length + leftOut.filter((file) => tierOf(file) === name).length;
    return selected === 0 ? [] : row(`${name}, ${own.length} of ${selected} files`, own);
  });
  const unselected = sum(results.map((result) => result.unselected));
  const minutes = Math.ceil(sum(leftOut.map(secondsOf)) / 60);
  return [
    ...section(
      "slowest files:",
      slowest.map((result) => row(result.file, [result])),
    ),
    ...section("core:", core),
    ...section("tiers (the sum of their files' durations):", byTier),
    "",
    ...describeSkips(testsOf(results)),
    ...(unselected === 0 ? [] : [`cases that the seed did not select: ${unselected} (--whole runs them)`]),
    ...(leftOut.length === 0 ? [] : [`files left out: ${leftOut.length} (about ${minutes} min)`]),
    ...describeFailures(testsOf(results)),
    lastLine(testsOf(results)),
  ];
}
