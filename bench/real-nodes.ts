// Helpers for benchmarks on real hosts. The hosts come from the labs (local test clusters) of the test suite, which need root and Debian.

import { ok } from "node:assert/strict";
import { join } from "node:path";
import { quoteWord } from "../src/core/quote";
import { findStack, openStack } from "../src/engine/stack";
import { parseUrn } from "../src/engine/urn";
import { recordedControlPlane } from "../src/stack/recorded-control-plane";
import { findRun, runIds } from "../src/stack/run-history";
import { ansibleTools } from "../test/real/ansible/ansible";
import type { LabHost, Site } from "../test/real/lab/lab";
import type { Project } from "../test/real/lab/project";
import type { LabSkipped } from "../test/real/lab/requirements";
import { numberText, type Table } from "./figure";
import { type Bench, findProgram, measure, quorate } from "./measure";

/** Returns the lab, which is closed when the benchmark ends. If the lab is unavailable, records the reason and returns undefined. */
export function useLab<Lab extends Site>(bench: Bench, lab: Lab | LabSkipped): Lab | undefined {
  if ("reason" in lab) return void bench.skipped.push(lab.reason);
  bench.defer(() => lab.close());
  return lab;
}

export async function findAnsible(bench: Bench) {
  const tools = await ansibleTools();
  if (tools.kind === "missing") return void bench.skipped.push(tools.reason);
  findProgram(bench, "ansible-core", [tools.playbook, "--version"]);
  return tools;
}

export function hostOf({ hosts }: Site, index: number): LabHost {
  const host = hosts[index];
  ok(host, `the lab has no host ${index}`);
  return host;
}

type ProjectPlace = Pick<Project, "folder" | "environment" | "stack">;

/** Returns the working directory and environment for a project's commands. */
export function commandOptionsOf({ folder, environment, stack }: ProjectPlace) {
  return { cwd: folder, env: { ...environment, PULUMI_STACK: stack } };
}

/**
 * Runs `quorate up --yes --json`, which must succeed. Returns its duration, peak memory and history entries. With `showsPreview`, it
 * runs without `--json`, so it first prints a preview.
 */
export async function up(project: ProjectPlace, { samplesMemory = false, showsPreview = false } = {}) {
  const startedAtMs = Date.now();
  const { seconds, megabytes } = await measure([...quorate, "up", "--yes", ...(showsPreview ? [] : ["--json"])], {
    ...commandOptionsOf(project),
    samplesMemory,
  });
  const stack = findStack({ ...commandOptionsOf(project), stack: project.stack });
  const [newest] = runIds(stack);
  ok(newest, "run not found in the history");
  const { run } = findRun(stack, newest);
  return { seconds, megabytes, startedAtMs, entries: run.records.flat().sort((a, b) => a.atMs - b.atMs) };
}

export type Repair = Awaited<ReturnType<typeof up>>;

/** Returns the seconds from the start of a repair's first step to the exit of the command. */
export function secondsFromFirstStep({ seconds, startedAtMs, entries }: Repair): number {
  const firstMs = entries.find(({ kind }) => kind === "step-started")?.atMs ?? Number.NaN;
  return seconds - (firstMs - startedAtMs) / 1000;
}

/**
 * Times a shell script, both with its ssh logins (`seconds`) and from its first command on. The script can call `on HOST COMMAND` (ssh) and `copy FROM TO` (scp). These functions share one
 * connection per host, as quorate does.
 */
export async function timeScript(bench: Bench, lab: Site, script: string) {
  const options = ["-F", lab.sshConfig, "-o", `ControlPath=${join(bench.directory, "%n")}`].map(quoteWord).join(" ");
  const hosts = lab.hosts.map(({ name }) => name).join(" ");
  const input = `set -eu
on() { ssh -n ${options} "$@"; }
copy() { scp -q ${options} "$@"; }
trap 'for host in ${hosts}; do on -O exit $host; done' EXIT
for host in ${hosts}; do on -MNf $host >/dev/null 2>&1 & done; wait
echo "$EPOCHREALTIME"
${script}`;
  const { seconds, stdout } = await measure(["timeout", "900", "bash"], { input, cwd: bench.directory });
  // The locale may use a decimal comma.
  return { seconds, secondsFromFirstCommand: Date.now() / 1000 - Number.parseFloat(stdout.replace(",", ".")) };
}

/** Breaks down the last repair by step: the time of each step, and of the observations before it. */
export function stepTable(title: string, repairs: readonly Repair[]): Table {
  const { seconds = 0, startedAtMs = 0, entries = [] } = repairs.at(-1) ?? {};
  const between = (fromMs: number, toMs: number) => numberText((toMs - fromMs) / 1000);
  const observationsIn = (fromMs: number, toMs: number) => [
    String(entries.filter(({ kind, atMs }) => kind === "seen" && atMs > fromMs && atMs <= toMs).length),
    between(fromMs, toMs),
  ];
  let sinceMs = entries[0]?.atMs ?? 0;
  const rows = [["Start the engine and plugin", "", "", between(startedAtMs, sinceMs)]];
  for (const [index, entry] of entries.entries()) {
    if (entry.kind !== "step-started") continue;
    const endMs = entries.slice(index).find(({ kind }) => kind === "step-ended")?.atMs ?? Number.NaN;
    const step = `${entry.where}: ${entry.title.replace(/ [0-9a-f-]{12,}|: .*/g, "")}`;
    rows.push([step, ...observationsIn(sinceMs, entry.atMs), between(entry.atMs, endMs)]);
    sinceMs = endMs;
  }
  rows.push(["Wait until everything is running", ...observationsIn(sinceMs, startedAtMs + 1000 * seconds), ""]);
  return {
    title,
    isProfile: true,
    rows: [["step", "observations before the step", "seconds observing and waiting", "seconds in the step"], ...rows],
  };
}

/** Returns the control plane recorded in a project's state. */
export async function controlPlaneOf(project: Project) {
  const stack = await openStack({ ...commandOptionsOf(project), stack: project.stack });
  const [recorded] = stack.checkpoint.resources.flatMap(
    ({ urn }) => recordedControlPlane(stack, `ControlPlane ${parseUrn(urn).name}`) ?? [],
  );
  ok(recorded, "the stack has no control plane");
  return recorded.controlPlane;
}
