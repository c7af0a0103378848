// monit, as `monit summary` tells of its processes in its two forms: one line a service (5.2.5, on BOSH stemcells) and a table
// (5.33).

import { decodeText } from "../../core/probe-output";
import type { ServiceManager, ServiceReport } from "./service-manager";

export const monit: ServiceManager = {
  variables: (name) => ({
    pattern: `(^| )'?${name.toLowerCase().replaceAll(".", "[.]")}'?  *(running|ok)( |$)`,
  }),
  read(records, name) {
    const record = records.find(([key]) => key === "monit");
    if (record === undefined) throw new Error(`it does not tell of the monit process ${name}`);
    const exitCode = Number(record[1]);
    const text = decodeText(record[2]);
    const summary = parseMonitSummary(text);
    if (exitCode !== 0 || summary === undefined) {
      const words = exitCode === 124 ? "monit timed out" : (text.trim().split("\n").at(-1) ?? "").trim();
      return { state: "unknown", detail: words || `monit ended with ${exitCode}`, paused: false };
    }
    const status = monitStatusOf(summary, name);
    if (status === undefined) return { state: "missing", detail: "monit does not know it", paused: false };
    return { ...judgeMonitStatus(status), detail: status };
  },
  verify: (name) => ({ command: "/var/vcap/bosh/bin/monit summary", shows: `${name} running` }),
  // `start` of a failed process is ignored while its start is pending.
  restartsFailed: true,
  runsServers: true,
  simulated: {
    words: {
      running: "running",
      stopped: "not monitored",
      failed: "Execution failed",
      starting: "initializing",
      "not-monitored": "not monitored",
    },
    missing: (name) => `There is no service named "${name}"`,
    stopped: "not-monitored",
    // It acts on an order at once and tells of it after its next cycle (`set daemon 10` on BOSH).
    startsAfterMs: 10_000,
  },
};

/** Name of a service -> monit's own words for its state. */
export type MonitSummary = ReadonlyMap<string, string>;

// ESC, then the numbers of a colour, as a terminal gets it.
const colour = new RegExp(`${String.fromCharCode(27)}\\[[0-9;]*m`, "g");

/** Parses `monit summary`, warnings in front of it and colours included; undefined when it is none. */
export function parseMonitSummary(text: string): MonitSummary | undefined {
  const lines = text
    .replaceAll(colour, "")
    .split(/\r?\n/)
    .map((line) => line.trim());
  if (!lines.some((line) => /^(The Monit daemon|Monit) \S+ uptime: /.test(line))) return undefined;
  const table = lines.findIndex((line) => /^(\u2502 *)?Service Name\s/.test(line));
  return table < 0 ? parseLines(lines) : parseTable(lines.slice(table + 1));
}

/** The words for one service; undefined when monit does not know it. */
export function monitStatusOf(summary: MonitSummary, name: string): string | undefined {
  // 5.33's table cuts a name of more than 31 characters and puts dots at its end.
  const cut = [...summary].find(([known]) => known.endsWith("...") && name.startsWith(known.slice(0, -3)));
  return summary.get(name) ?? cut?.[1];
}

/** What monit's words mean. Source: monit src/monit.h and src/control.c (statusnames, actionnames), 5.2.5 and 5.33. */
export function judgeMonitStatus(status: string): Pick<ServiceReport, "state" | "paused"> {
  const state = stateOf(status.toLowerCase());
  return { state, paused: state === "not-monitored" };
}

function stateOf(status: string): ServiceReport["state"] {
  // 5.33's table cuts the words after 26 characters: "Not monitored - start p...".
  const [words = "", pending = ""] = status.split(" - ");
  if (/^(re)?start/.test(pending)) return "starting";
  if (pending.startsWith("stop")) return "stopped";
  if (pending.startsWith("unmon")) return "not-monitored";
  // Several things may be wrong at once; the first is the worst.
  const [worst = ""] = words.split(" | ");
  if (worst === "not monitored") return pending === "" ? "not-monitored" : "starting";
  if (worst === "initializing") return "starting";
  // A limit that is passed is told of a process that runs.
  if (/^(running|ok|accessible|status ok|resource limit .*)$/.test(worst)) return "running";
  const failures = /^(does not exist|execution failed|not running|connection failed|pid failed|timeout|status failed)$/;
  return failures.test(worst) ? "failed" : "unknown";
}

const serviceLine =
  /^(?:Process|System|File|Directory|Filesystem|Remote Host|Fifo|Program|Network) '([^']*)'\s+(\S.*)$/i;

function parseLines(lines: readonly string[]): MonitSummary {
  const found = lines.flatMap((line) => {
    const [, name, status] = serviceLine.exec(line) ?? [];
    return name === undefined || status === undefined ? [] : [[name, status] as const];
  });
  return new Map(found);
}

function parseTable(rows: readonly string[]): MonitSummary {
  const found = rows.flatMap((row) => {
    const cells = row.replace(/^\u2502|\u2502$/g, "").trim();
    const [name, status, type] = cells.split(/\s*\u2502\s*|\s{2,}/);
    return name === undefined || status === undefined || type === undefined ? [] : [[name, status] as const];
  });
  return new Map(found);
}
