// `quorate demo`: reproduces a real incident on a simulated three-node control plane, then runs preview, up and preview again.
// It uses the same commands, program, plugin and planner as real nodes do, and exits non-zero if any check fails.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import type { Command } from "commander";
import { convergenceError } from "../../core/errors";
import { packageRoot } from "../../core/package-root";
import { quoteWord } from "../../core/quote";
import { containersOf } from "../../nodes/observation";
import {
  advance,
  createWorld,
  createWorldFile,
  injectFault,
  kubeadmTopology,
  observeNode,
  openWorldFile,
  type World,
} from "../../simulator";
import { type CommandContext, commandName, runCommand } from "../context";
import { createDemoProject, type DemoProject, demoNodes } from "./project";
import { runQuorate } from "./run";

const node = "cp-0";
const scheduler = { node, fileName: "kube-scheduler.yaml" } as const;

export function register(program: Command, context: CommandContext): void {
  program
    .command("demo")
    .description("break and repair a simulated control plane; needs no nodes")
    .option("--keep", "keep the demo project, for use in the tutorial")
    .addHelpText("after", "\nExample:\n  quorate demo --keep")
    .action(({ keep = false }: { readonly keep?: boolean }) => runCommand(context, () => demo(keep)));
}

async function demo(isKept: boolean): Promise<void> {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-demo-"));
  try {
    const project = createDemoProject(folder, packageRoot);
    await play(project);
    if (isKept) print("", "To continue with this project:", ...commandsToContinue(project));
  } finally {
    if (!isKept) fs.rmSync(folder, { recursive: true, force: true });
  }
}

function commandsToContinue({ folder, environment }: DemoProject): readonly string[] {
  const exports = Object.entries(environment).map(([name, value]) => `  export ${quoteWord(name)}=${quoteWord(value)}`);
  // The PATH entry makes `quorate` resolve to the demo's command, however it was installed.
  return [`  cd ${quoteWord(folder)}`, ...exports, '  export PATH="$PWD/node_modules/.bin:$PATH"', "  quorate preview"];
}

async function play(project: DemoProject): Promise<void> {
  title("1. A simulated control plane with three nodes");
  print(
    `${demoNodes.map(({ name }) => name).join(", ")} each run etcd, the API server, the controller manager and the scheduler as`,
    "kubeadm-style static pods: the kubelet runs every file in /etc/kubernetes/manifests. Pulumi.demo.yaml declares the",
    "nodes. Here they are simulated; a real node uses `kind: ssh` instead of `kind: simulated`.",
  );
  const healthy = createWorld(kubeadmTopology(demoNodes), "demo");
  expectThat(describeScheduler(healthy) === "running", `the scheduler on ${node} is running`);

  title(`2. An operator makes a typo in a manifest on ${node}`);
  print(
    "The scheduler's command is misspelled. Within a minute, the kubelet stops the old container and cannot start the new one:",
  );
  const typo = {
    ...scheduler,
    kind: "manifest-set",
    path: ["spec", "containers", 0, "command", 0],
    value: "kube-schedulerrrr",
  } as const;
  const broken = advance(injectFault(healthy, typo), 60);
  createWorldFile(project.world, broken);
  const onDisk = fs.readFileSync(project.world, "utf8");
  print(`  kube-scheduler on ${node}: ${describeScheduler(broken)}`);
  expectThat(
    describeScheduler(broken).includes('exec: "kube-schedulerrrr": executable file not found in $PATH'),
    "the container status shows the cause",
  );

  title("3. Preview: see the drift and the plan");
  await runQuorate(project, ["stack", "init", "demo"], 0);
  const preview = await runQuorate(project, ["preview"], 0);
  expectThat(preview.includes('"kube-schedulerrrr" => "kube-scheduler"'), "preview names the exact field");
  expectThat(preview.includes("executable file not found in $PATH"), "preview shows the container's error message");
  expectThat(fs.readFileSync(project.world, "utf8") === onDisk, "preview changed nothing");

  title("4. Up: repair the node, one step at a time");
  await runQuorate(project, ["up", "--yes", "--skip-preview"], 0);
  const restored = openWorldFile(project.world).read();
  print(`Events on ${node} (node time):`);
  for (const event of restored.trace.recent.filter((entry) => entry.node === node && entry.atMs >= broken.timeMs)) {
    print(`  ${new Date(event.atMs).toISOString().slice(11, 19)}  ${event.text}`);
  }
  expectThat(describeScheduler(restored) === "running", `the scheduler on ${node} is running again`);
  expectThat(Object.keys(restored.nodes[node]?.archive ?? {}).length === 1, "the broken manifest is in the archive");

  title("5. Preview again: no changes");
  await runQuorate(project, ["preview", "--expect-no-changes"], 0);
  expectThat(openWorldFile(project.world).read().incidents.length === 0, "the repair caused no damage");

  title("That is the whole workflow");
  print(
    "Declare, preview, up. On real nodes, the same commands work over ssh, with no API server or internet access.",
    `Run \`${commandName()} demo --keep\` to keep the project for the tutorial: ${path.join(packageRoot, "docs/tutorial.md")}`,
  );
}

function describeScheduler(world: World): string {
  const observation = observeNode(world, node);
  if (observation.kind !== "observed") return observation.message;
  const [newest] = containersOf(observation, "kube-scheduler") ?? [];
  if (newest === undefined) return "no container found";
  return newest.state === "running" ? newest.state : `${newest.reason}: ${newest.message}`;
}

function title(text: string): void {
  process.stdout.write(`\n${text}\n${"-".repeat(text.length)}\n`);
}

function print(...lines: readonly string[]): void {
  process.stdout.write(`${lines.join("\n")}\n`);
}

function expectThat(condition: boolean, what: string): void {
  if (!condition) throw convergenceError(`demo check failed: ${what}`, []);
  process.stdout.write(`  ok: ${what}\n`);
}
