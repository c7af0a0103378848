// Measures `quorate fleet doctor` and `quorate fleet preview` on simulated clusters of five nodes.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { simulatedFleet } from "../../test/cli/simulated-fleet";
import { median, type Point } from "../figure";
import { alternate, type Bench, findProgram, measure, quorate, secondsOfCommand } from "../measure";

const size = 5;

/** Creates a fleet with recorded state. Runs `up` on one cluster only and copies its state to the others, which saves minutes. */
async function adoptedFleet(bench: Bench, nodes: number) {
  const names = Array.from({ length: nodes / size }, (_, index) => `cluster-${index}`);
  const directory = join(bench.directory, String(nodes));
  const project = simulatedFleet(directory, names, size);
  await measure([...quorate, "fleet", "init"], project);
  await measure([...quorate, "fleet", "up", "--yes", "cluster-0"], project);
  const stateOf = (name: string) => join(directory, "state/.pulumi/stacks/site", `${name}.json`);
  const first = readFileSync(stateOf("cluster-0"), "utf8");
  for (const name of names) writeFileSync(stateOf(name), first.replaceAll("cluster-0", name));
  return { ...project, nodes, samplesMemory: true };
}

export async function fleet(bench: Bench): Promise<void> {
  const projects = [await adoptedFleet(bench, 10), await adoptedFleet(bench, 100), await adoptedFleet(bench, 1000)];
  const preview = ["fleet", "preview", "--expect-no-changes"];
  const lines: Record<string, Point[]> = {};
  for (const [name, argv] of Object.entries({ doctor: ["fleet", "doctor"], preview })) {
    const points: Point[] = [];
    let before = { nodes: 0, seconds: [] as readonly number[] };
    let theirs: readonly number[] = [];
    for (const project of projects) {
      const { runs } = await alternate(bench.runs, { runs: () => measure([...quorate, ...argv], project) });
      const seconds = runs.map((run) => run.seconds);
      points.push([project.nodes, (1000 * median(seconds)) / project.nodes]);
      // Subtract the time and the node count of the previous fleet size, then divide. This removes the fixed startup time, which would
      // hide an increase in the time per node.
      const ours = seconds.map(
        (all, run) => (1000 * (all - (before.seconds[run] ?? 0))) / (project.nodes - before.nodes),
      );
      before = { nodes: project.nodes, seconds };
      if (project !== projects.at(-1)) {
        theirs = ours;
        continue;
      }
      bench.figures.push(
        {
          name: `${name}: time per added node, 100 to 1,000 nodes`,
          unit: "ms",
          ours,
          against: { name: "10 to 100 nodes", theirs },
          atMost: 1.1,
        },
        {
          name: `${name}: memory at 1,000 nodes, all processes`,
          unit: "MB",
          ours: runs.map((run) => run.megabytes),
          atMost: 300,
        },
      );
    }
    lines[name] = points;
  }
  bench.curves.push({ title: "Fleet", x: "nodes", y: "milliseconds per node", lines });
  if (!findProgram(bench, "pulumi")) return;
  const by = (engine: string) => () => secondsOfCommand([...quorate, ...preview, "--engine", engine], projects[0]);
  const { ours, theirs } = await alternate(bench.runs, { ours: by("embedded"), theirs: by("pulumi") });
  bench.figures.push({ name: "preview of 2 clusters", unit: "s", ours, against: { name: "--engine pulumi", theirs } });
}
