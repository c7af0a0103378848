// The systemd service manager. Parses the output of `systemctl show`.

import { knownFields } from "../../core/known-fields";
import { lastError } from "../../core/last-error";
import { decodeText } from "../../core/probe-output";
import { quoteWord } from "../../core/quote";
import type { ServiceManager, ServiceReport } from "./service-manager";

export const systemd: ServiceManager = {
  variables: () => ({}),
  read(records, unit) {
    const record = records.find(([key, name]) => key === "unit" && decodeText(name) === unit);
    if (record === undefined) throw new Error(`no status for the unit ${unit}`);
    return parseUnit(Number(record[2]), decodeText(record[3]), decodeText(record[4] ?? ""));
  },
  verify: (unit) => ({ command: `systemctl is-active ${quoteWord(unit)}`, shows: "active" }),
  advise: (unit, isPaused) =>
    isPaused
      ? `ask the operator who masked it, because a repair may be in progress; then run \`systemctl unmask --runtime ${quoteWord(unit)}\` and start the service`
      : `find out why it stopped (journalctl -u ${unit}), then start it`,
  restartsFailed: false,
  runsServers: false,
  simulated: {
    words: {
      running: "active (running)",
      stopped: "inactive (dead)",
      failed: "failed (failed), exit-code, exit code 203",
      starting: "activating (auto-restart), exit-code, exit code 1",
      "not-monitored": "inactive (dead)",
    },
    missing: (unit) => `Unit ${unit} could not be found.`,
    stopped: "stopped",
    mask: { words: ", masked, masked-runtime", refuse: (unit) => `Unit ${unit} is masked.` },
  },
};

/** Parses the `systemctl show` output for one unit. */
export function parseUnit(exitCode: number, text: string, journal = ""): ServiceReport {
  const properties = new Map(
    text.split("\n").flatMap((line) => {
      const at = line.indexOf("=");
      return at < 1 ? [] : [[line.slice(0, at), line.slice(at + 1).trim()] as const];
    }),
  );
  const read = (key: string) => properties.get(key) ?? "";
  if (exitCode !== 0 || read("ActiveState") === "") {
    const output = exitCode === 124 ? "systemctl timed out" : text.trim().slice(0, 300);
    return { state: "unknown", detail: output || `systemctl exited with code ${exitCode}`, paused: false };
  }
  const state = unitState(read("LoadState"), read("ActiveState"));
  const details = [`${read("ActiveState")} (${read("SubState")})`];
  if (read("LoadState") !== "loaded") details.push(read("LoadState"));
  if (read("UnitFileState").startsWith("masked") && read("UnitFileState") !== read("LoadState")) {
    details.push(read("UnitFileState"));
  }
  if (!["", "success"].includes(read("Result"))) details.push(`${read("Result")}, exit code ${read("ExecMainStatus")}`);
  return {
    state,
    detail: details.join(", "),
    paused: read("UnitFileState") === "masked-runtime",
    ...knownFields({
      isMasked: read("UnitFileState") === "masked" || undefined,
      atBoot: bootState(read("UnitFileState"), read("PulledInAtBoot")),
      startedAtSeconds: state === "running" ? parseTimestamp(read("ActiveEnterTimestamp")) : undefined,
      restarts: currentRestarts(read("ActiveState"), read("NRestarts")),
      lastWords: lastError(journal.split("\n"))?.trim(),
    }),
  };
}

/** systemd keeps the count of a stopped unit until its next start. It says nothing about whether that start will fail. */
export function currentRestarts(activeState: string, count: string): number | undefined {
  return activeState !== "inactive" && /^[1-9][0-9]{0,8}$/.test(count) ? Number(count) : undefined;
}

/** Static, indirect, generated and alias units cannot be enabled. `pulledIn` is the probe's answer to whether another unit starts it. */
export function bootState(unitFileState: string, pulledIn: string): ServiceReport["atBoot"] {
  if (!["disabled", "enabled-runtime"].includes(unitFileState) || pulledIn === "yes") return undefined;
  return pulledIn === "no" ? "disabled" : "unknown";
}

const states: Readonly<Record<string, ServiceReport["state"]>> = {
  active: "running",
  reloading: "running",
  activating: "starting",
  failed: "failed",
  inactive: "stopped",
  deactivating: "stopped",
};

function unitState(loadState: string, activeState: string): ServiceReport["state"] {
  const state = states[activeState] ?? "unknown";
  return state === "stopped" && loadState === "not-found" ? "missing" : state;
}

// Parses `Sat 2026-11-21 10:04:57 UTC`. The probe runs systemctl with TZ=UTC.
export function parseTimestamp(text: string): number | undefined {
  const match = /(\d{4}-\d{2}-\d{2}) (\d{2}:\d{2}:\d{2}) UTC$/.exec(text);
  const ms = match === null ? Number.NaN : Date.parse(`${match[1]}T${match[2]}Z`);
  return Number.isNaN(ms) ? undefined : ms / 1000;
}
