// The monit service manager. Parses both formats of `monit summary`: one line per service (monit 5.2.5, on BOSH stemcells) and a table
// (monit 5.33).

import { decodeText } from "../../core/probe-output";
import { quoteWord } from "../../core/quote";
import type { ServiceManager, ServiceReport } from "./service-manager";

export const monit: ServiceManager = {
  variables: (name) => ({
    pattern: `(^| )'?${name.toLowerCase().replaceAll(".", "[.]")}'?  *(running|ok)( |$)`,
  }),
  read(records, name) {
    const record = records.find(([key]) => key === "monit");
    if (record === undefined) throw new Error(`no status for the monit process ${name}`);
    const exitCode = Number(record[1]);
    const text = decodeText(record[2]);
    const summary = parseMonitSummary(text);
    if (exitCode !== 0 || summary === undefined) {
      const output = exitCode === 124 ? "monit timed out" : (text.trim().split("\n").at(-1) ?? "").trim();
      return { state: "unknown", detail: output || `monit exited with code ${exitCode}`, paused: false };
    }
    const status = monitStatusOf(summary, name);
    if (status === undefined) return { state: "missing", detail: "not listed by monit", paused: false };
    return { ...classifyMonitStatus(status), detail: status };
  },
  verify: (name) => ({ command: "/var/vcap/bosh/bin/monit summary", shows: `${name} running` }),
  advise: (name, isPaused) =>
    isPaused
      ? `ask the operator who stopped it, because a repair may be in progress; then run \`/var/vcap/bosh/bin/monit start ${quoteWord(name)}\``
      : `find out why it stopped (its logs are in /var/vcap/sys/log), then run \`/var/vcap/bosh/bin/monit restart ${quoteWord(name)}\``,
  // monit ignores `start` for a failed process if an earlier start is still pending, so use `restart`.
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
    // monit acts on a command immediately, but reports the result after its next cycle (`set daemon 10` on BOSH).
    startsAfterMs: 10_000,
  },
};

/** Maps each service name to monit's status text. */
export type MonitSummary = ReadonlyMap<string, string>;

// An ANSI color escape sequence.
const colorCode = new RegExp(`${String.fromCharCode(27)}\\[[0-9;]*m`, "g");

/** Parses `monit summary`, ignoring leading warnings and color codes. Returns undefined if the text is not a summary. */
export function parseMonitSummary(text: string): MonitSummary | undefined {
  const lines = text
    .replaceAll(colorCode, "")
    .split(/\r?\n/)
    .map((line) => line.trim());
  if (!lines.some((line) => /^(The Monit daemon|Monit) \S+ uptime: /.test(line))) return undefined;
  const table = lines.findIndex((line) => /^(\u2502 *)?Service Name\s/.test(line));
  return table < 0 ? parseLines(lines) : parseTable(lines.slice(table + 1));
}

/** Returns the status text of a service, or undefined if monit does not list it. */
export function monitStatusOf(summary: MonitSummary, name: string): string | undefined {
  // The 5.33 table truncates names longer than 31 characters and appends "...".
  const truncated = [...summary].find(([known]) => known.endsWith("...") && name.startsWith(known.slice(0, -3)));
  return summary.get(name) ?? truncated?.[1];
}

/** Maps monit's status text to a state. Source: monit src/monit.h and src/control.c (statusnames, actionnames), 5.2.5 and 5.33. */
export function classifyMonitStatus(status: string): Pick<ServiceReport, "state" | "paused"> {
  const state = stateOf(status.toLowerCase());
  return { state, paused: state === "not-monitored" };
}

function stateOf(status: string): ServiceReport["state"] {
  // The 5.33 table truncates the status after 26 characters: "Not monitored - start p...".
  const [current = "", pending = ""] = status.split(" - ");
  if (/^(re)?start/.test(pending)) return "starting";
  if (pending.startsWith("stop")) return "stopped";
  if (pending.startsWith("unmon")) return "not-monitored";
  // monit may list several problems. The first is the worst.
  const [worst = ""] = current.split(" | ");
  if (worst === "not monitored") return pending === "" ? "not-monitored" : "starting";
  if (worst === "initializing") return "starting";
  // monit reports an exceeded resource limit only for a running process.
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
