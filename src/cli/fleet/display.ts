// Formats a fleet's results: details for the clusters that need attention, then a table with one row per cluster.

import { errorText } from "../../core/finding-text";
import { printable } from "../../core/printable";
import { tableLines } from "../../core/table";
import { type ClusterOutcome, isCleanResult } from "../../fleet/outcome";
import type { RunResult } from "../../reports/run-result";
import type { Screen } from "../../reports/text/layout";
import { renderResultBody, renderVerdict } from "../../reports/text/result-text";
import { exitCodes } from "../../reports/text/verdict";
import type { Output } from "../context";
import type { Previewed } from "./engine";

export function renderFleet(
  outcomes: readonly (ClusterOutcome & Previewed)[],
  summary: RunResult,
  screen: Screen,
): string {
  const sections = outcomes
    .filter(({ result, up }) => up !== undefined || !isCleanResult(result) || result.findings.length > 0)
    .flatMap((outcome) => renderCluster(outcome, screen));
  const rows = outcomes.map(({ name, result }) => {
    const { nodes, verdict } = result;
    const upCount = nodes.filter(({ health }) => health === "up").length;
    // After an error, the list of nodes may come from an older declaration, because the current one may not have been read.
    const isUnknown = nodes.length === 0 || (result.exitCode === exitCodes.error && upCount === nodes.length);
    const nodesUp = isUnknown ? "-" : `${upCount}/${nodes.length}`;
    const isDown = nodes.length > 0 && nodes.every(({ health }) => health === "down");
    const problemMark = isDown ? "!!" : " !";
    return [isCleanResult(result) ? "ok" : problemMark, name, nodesUp, printable(verdict).replaceAll("\n", " ")];
  });
  const table = tableLines([["", "CLUSTER", "NODES", "STATUS"], ...rows]);
  return `${[...sections, ...table, "", ...renderVerdict(summary, screen)].join("\n")}\n`;
}

export function renderCluster({ name, result }: ClusterOutcome, screen: Screen): readonly string[] {
  return [`== ${name}`, ...(result.error ? errorLines(result.error) : renderResultBody(result, screen))];
}

function errorLines(error: NonNullable<RunResult["error"]>): readonly string[] {
  const lines = `error: ${errorText(error)}`.split("\n");
  return [...lines.map((line) => printable(`  ${line}`)), ""];
}

/** Returns an output that prefixes each line with the cluster's name. Discards everything if `output` is undefined. */
export function prefixed(name: string, output: Output | undefined): Output {
  return { write: (text) => output?.write(text.replace(/^(?=.)/gm, `${name} | `)) };
}
