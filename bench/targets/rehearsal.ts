// Measures how long `quorate rehearse` takes to simulate every failure scenario of a plan.

import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { stringify } from "yaml";
import type { RehearsalSummary } from "../../src/reports/rehearsal";
import { median, type Point } from "../figure";
import { alternate, type Bench, measure, quorate, secondsOfCommand } from "../measure";
import { flameTable, profile } from "../profile";

function scenarioOf(members: number, lost: number) {
  const faults = Array.from({ length: lost }, (_, index) => `cp-${members - 1 - index}`).flatMap((node) => [
    { at: "0s", fault: { kind: "etcd-stopped", node } },
    { at: "1s", fault: { kind: "disk-lost", node } },
  ]);
  const topology = { kind: "etcd", runner: "systemd", members, version: "3.5.21" };
  return {
    version: 1,
    name: "bench",
    title: "Members have lost their disks.",
    topology,
    declaration: { repairSeveral: true },
    faults,
  };
}

export async function rehearsal(bench: Bench): Promise<void> {
  const core = /^Cpus_allowed_list:\s*(\d+)/m.exec(readFileSync("/proc/self/status", "utf8"))?.[1] ?? "0";
  const file = join(bench.directory, "scenario.yaml");
  const onAll = [...quorate, "rehearse", file, "--json"];
  const onOne = ["taskset", "-c", core, ...onAll];
  const bySteps: Point[] = [];
  for (const lost of [1, 2, 3]) {
    writeFileSync(file, stringify(scenarioOf(7, lost)));
    const [{ cases, steps }] = JSON.parse((await measure(onAll)).stdout).details.rehearsals as [RehearsalSummary];
    const isShared = lost === 3 && availableParallelism() > 1;
    const { one, all } = await alternate(bench.runs, {
      one: () => secondsOfCommand(onOne),
      all: async () => (isShared ? secondsOfCommand(onAll) : 0),
    });
    bySteps.push([steps.length, median(one)]);
    bench.figures.push({
      name: `7 members, ${lost} lost: all ${cases} cases on one core`,
      unit: "s",
      ours: one,
      atMost: 10,
    });
    if (isShared)
      bench.figures.push({
        name: "7 members, 3 lost: all cores",
        unit: "s",
        ours: all,
        against: { name: "one core", theirs: one },
        atMost: 0.8,
      });
  }
  if (bench.profiles) bench.tables.push(flameTable("7 members, 3 lost, on one core", await profile(bench, onOne)));
  bench.curves.push({ title: "Rehearsal of 7 members", x: "plan steps", y: "seconds", lines: { "one core": bySteps } });
}
