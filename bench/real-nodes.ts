// What the benchmarks on real hosts share. The labs are those of the tests, and need what they need: root and Debian.

import { ok } from "node:assert/strict";
import { join } from "node:path";
import { findRun, runIds } from "../src/cli/engine/run-history";
import { recordedControlPlane } from "../src/cli/recorded-control-plane";
import { renderProbe } from "../src/control-plane/probe/script";
import { quoteWord } from "../src/core/quote";
import { findStack, openStack } from "../src/engine/stack";
import { parseUrn } from "../src/engine/urn";
import { ansibleTools } from "../test/real/ansible/ansible";
import type { LabHost, Site } from "../test/real/lab/lab";
import type { Project } from "../test/real/lab/project";
import type { LabSkipped } from "../test/real/lab/requirements";
import { numberText, type Table } from "./figure";
import { type Bench, findProgram, measure, quorate, secondsOfCommand } from "./measure";

/** The lab, which is closed with the benchmark; undefined, with the reason noted, where there can be none. */
export function keepLab<Lab extends Site>(bench: Bench, lab: Lab | LabSkipped): Lab | undefined {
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

/** Where and how the commands of a lab's project are run. */
export function placeOf({ folder, environment, stack }: Project) {
  return { cwd: folder, env: { ...environment, PULUMI_STACK: stack } };
}

/** One `quorate up` without a preview, which has to succeed; with what it has written down in the stack's history. */
export async function up(project: Project, isWeighed = false) {
  const begunAtMs = Date.now();
  const { seconds, megabytes } = await measure([...quorate, "up", "--yes", "--json"], {
    ...placeOf(project),
    isWeighed,
  });
  const stack = findStack({ ...placeOf(project), stack: project.stack });
  const [newest] = runIds(stack);
  ok(newest, "the run is not in the history");
  const { run } = findRun(stack, newest);
  return { seconds, megabytes, begunAtMs, entries: run.records.flat().sort((a, b) => a.atMs - b.atMs) };
}

export type Repair = Awaited<ReturnType<typeof up>>;

/** The seconds of a shell script. `on HOST COMMAND` and `copy FROM TO` share one connection to each host, as quorate does. */
export function byHand(bench: Bench, lab: Site, script: string): Promise<number> {
  const options = ["-F", lab.sshConfig, "-o", `ControlPath=${join(bench.folder, "%n")}`].map(quoteWord).join(" ");
  const hosts = lab.hosts.map(({ name }) => name).join(" ");
  const input = `set -eu
on() { ssh -n ${options} "$@"; }
copy() { scp -q ${options} "$@"; }
trap 'for host in ${hosts}; do on -O exit $host; done' EXIT
for host in ${hosts}; do on -MNf $host >/dev/null 2>&1 & done; wait
${script}`;
  return secondsOfCommand(["timeout", "900", "bash"], { input, cwd: bench.folder });
}

/** Where the time of the last of some repairs went: each step, and the looks since the one before it. */
export function stepTable(title: string, repairs: readonly Repair[]): Table {
  const { seconds = 0, begunAtMs = 0, entries = [] } = repairs.at(-1) ?? {};
  const between = (fromMs: number, toMs: number) => numberText((toMs - fromMs) / 1000);
  const looksIn = (fromMs: number, toMs: number) => [
    String(entries.filter(({ kind, atMs }) => kind === "seen" && atMs > fromMs && atMs <= toMs).length),
    between(fromMs, toMs),
  ];
  let sinceMs = entries[0]?.atMs ?? 0;
  const rows = [["the start of engine and plugin", "", "", between(begunAtMs, sinceMs)]];
  for (const [index, entry] of entries.entries()) {
    if (entry.kind !== "step-started") continue;
    const endMs = entries.slice(index).find(({ kind }) => kind === "step-ended")?.atMs ?? Number.NaN;
    const step = `${entry.where}: ${entry.title.replace(/ [0-9a-f-]{12,}|: .*/g, "")}`;
    rows.push([step, ...looksIn(sinceMs, entry.atMs), between(entry.atMs, endMs)]);
    sinceMs = endMs;
  }
  rows.push(["until all is seen to run", ...looksIn(sinceMs, begunAtMs + 1000 * seconds), ""]);
  return { title, rows: [["step", "looks before it", "seconds of looks and waits", "seconds of its own"], ...rows] };
}

/** The control plane of a project, as its state has it. */
export async function controlPlaneOf(project: Project) {
  const stack = await openStack({ ...placeOf(project), stack: project.stack });
  const [recorded] = stack.checkpoint.resources.flatMap(
    ({ urn }) => recordedControlPlane(stack, `ControlPlane ${parseUrn(urn).name}`) ?? [],
  );
  ok(recorded, "the stack has no control plane");
  return recorded.controlPlane;
}

/** The script of a look at one of its nodes. */
export async function probeOf(project: Project, node: string): Promise<string> {
  return renderProbe(await controlPlaneOf(project), node, "0".repeat(32));
}

/** What one look costs a node. What etcd and the container runtime do to answer it is in the time alone. */
export async function weighLook(bench: Bench, what: string, host: LabHost, input: string): Promise<void> {
  const { stdout, stderr } = await host.ssh(
    "TIMEFORMAT='%R %U %S'; time sh; sed -n 's/^rchar: //p' /proc/$$/io >&2; :",
    { input },
  );
  const [real = 0, user = 0, system = 0, read = 0] = stderr.trim().split(/\s+/).slice(-4).map(Number);
  const costs = {
    seconds: real,
    "seconds of CPU": user + system,
    "kB sent": input.length / 1e3,
    "kB received": stdout.length / 1e3,
    "MB read there": read / 1e6,
  };
  bench.tables.push({ title: `One look at ${what}`, rows: [Object.keys(costs), Object.values(costs).map(numberText)] });
}
