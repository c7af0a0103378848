// Compares `quorate preview` with `pulumi preview` on the same stack, whose resources are services on simulated nodes.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { openCrypter } from "../../src/engine/passphrase";
import { simulatedFleet } from "../../test/cli/simulated-fleet";
import { median, numberText, type Point } from "../figure";
import { alternate, type Bench, findProgram, measure, quorate, secondsOf, secondsOfCommand } from "../measure";
import { profile, type Sample, totalMs } from "../profile";

const counts = [1, 10, 100];
const phases = ["start", "program", "plugin", "observe", "plan", "engine", "print"] as const;

function phaseOf({ script, stack }: Sample): (typeof phases)[number] {
  const isIn = (names: RegExp) => stack.some((name) => names.test(name));
  if (script.includes("cmd/run")) return "program";
  if (script !== quorate[1]) {
    if (isIn(/^(observeAll|openWorldFile)$/)) return "observe";
    return isIn(/^planControlPlane$/) ? "plan" : "plugin";
  }
  if (isIn(/^(resultOfRun|renderResultBody|parseRunRecord)$/)) return "print";
  return isIn(/^(Module\._load|\(start of)/) ? "start" : "engine";
}

export async function preview(bench: Bench): Promise<void> {
  const hasPulumi = findProgram(bench, "pulumi");
  const lines = { quorate: [] as Point[], pulumi: [] as Point[] };
  const profiles: (readonly Sample[])[] = [];
  for (const count of counts) {
    const names = Array.from({ length: count }, (_, index) => `n${index}`);
    const project = simulatedFleet(join(bench.directory, String(count)), names, 1);
    const resources = names.map((name) => {
      const inputs = {
        node: "cp-0",
        service: "containerd",
        access: { kind: "simulated", world: project.worldOf(name) },
      };
      return `new NodeService("${name}", ${JSON.stringify(inputs)});`;
    });
    writeFileSync(
      join(project.cwd, "stacks/index.ts"),
      ['import { NodeService } from "quorate";', ...resources].join("\n"),
    );
    await measure([...quorate, "stack", "init", "bench"], project);
    await measure([...quorate, "up", "--yes"], project);
    const argv = ["preview", "--expect-no-changes"];
    const { ours, theirs } = await alternate(bench.runs, {
      ours: () => secondsOfCommand([...quorate, ...argv], project),
      theirs: async () => (hasPulumi ? secondsOfCommand(["pulumi", ...argv, "--non-interactive"], project) : 0),
    });
    bench.figures.push({
      name: `preview of ${count} ${count === 1 ? "resource" : "resources"}`,
      unit: "s",
      ours,
      ...(hasPulumi && { against: { name: "pulumi preview", theirs }, atMost: 0.5 }),
    });
    lines.quorate.push([count, median(ours)]);
    if (hasPulumi) lines.pulumi.push([count, median(theirs)]);
    if (bench.profiles) profiles.push(await profile(bench, [...quorate, ...argv], project));
  }
  bench.curves.push({ title: "Preview", x: "resources", y: "seconds", lines });
  if (!bench.profiles) return;
  const rows = phases.map((phase) => [
    phase,
    ...profiles.map((samples) => numberText(totalMs(samples.filter((sample) => phaseOf(sample) === phase)))),
  ]);
  // Key derivation runs on a separate thread, which the profiles do not cover.
  const keyMs = 1000 * (await secondsOf(() => openCrypter("bench", undefined)));
  rows.splice(1, 0, ["passphrase key derivation", ...counts.map(() => numberText(keyMs))]);
  bench.tables.push({
    title: "CPU time in ms, under the profiler (the three processes run in parallel)",
    isProfile: true,
    rows: [["resources", ...counts.map(String)], ...rows],
  });
}
