// `npm run simulate [FAULT...]`: breaks the simulated control plane in this directory. The first run creates the nodes and the stack.

import { spawnSync } from "node:child_process";
import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { packageRoot } from "../../../src/core/package-root";
import { quoteWord } from "../../../src/core/quote";
import {
  advance,
  createWorld,
  createWorldFile,
  type Fault,
  injectFault,
  kubeadmNodes,
  kubeadmTopology,
  openWorldFile,
} from "../../../src/simulator";

const outages: Readonly<Record<string, { readonly text: string; readonly faults: readonly Fault[] }>> = {
  typo: {
    text: "cp-0: the scheduler's command has a typo",
    faults: [
      {
        kind: "manifest-set",
        node: "cp-0",
        fileName: "kube-scheduler.yaml",
        path: ["spec", "containers", 0, "command", 0],
        value: "kube-schedulerrrr",
      },
    ],
  },
  kubelet: {
    text: "cp-1: the kubelet is stopped",
    faults: [{ kind: "service-stopped", node: "cp-1", service: "kubelet" }],
  },
  etcd: {
    text: "cp-2: the etcd member has lost its data",
    faults: [
      { kind: "etcd-data-lost", node: "cp-2", state: "empty" },
      { kind: "member-fault", node: "cp-2", fault: { kind: "etcd-killed", node: "cp-2" } },
    ],
  },
};

const world = join(__dirname, "world.json");
const state = join(__dirname, ".pulumi");
const passphrase = "demo";
/** These variables would select another state or stack than the simulated one. */
const overrides = ["PULUMI_BACKEND_URL", "PULUMI_STACK"];

function quorate(...args: readonly string[]): void {
  const env: NodeJS.ProcessEnv = { ...process.env, PULUMI_CONFIG_PASSPHRASE: passphrase };
  for (const name of overrides) delete env[name];
  const program = join(packageRoot, "bin/quorate.js");
  const { status, stdout, stderr } = spawnSync(process.execPath, [program, ...args], { cwd: __dirname, env });
  if (status !== 0)
    throw new Error(`quorate ${args.join(" ")} failed; to start over, delete ${world}\n${stdout}${stderr}`);
}

/** Creates healthy nodes, and a stack that has adopted them. */
function create(): void {
  for (const old of [state, join(__dirname, "Pulumi.dev.yaml")]) rmSync(old, { recursive: true, force: true });
  const nodes = kubeadmNodes(3);
  const path = "/etc/crictl.yaml";
  const text = readFileSync(join(__dirname, "../../demo/files/common", path), "utf8");
  const files = nodes.map(({ name }): Fault => ({ kind: "file-written", node: name, path, text }));
  createWorldFile(world, files.reduce(injectFault, createWorld(kubeadmTopology(nodes), "example")));
  quorate("stack", "init", "dev");
  quorate("config", "set", "backupRecipient", "age1simulated");
  quorate("up", "--yes", "--skip-preview");
  console.log("Created three simulated nodes and the stack dev.");
}

async function simulate(names: readonly string[]): Promise<void> {
  const unknown = names.find((name) => !Object.hasOwn(outages, name));
  if (unknown !== undefined)
    throw new Error(`unknown fault ${JSON.stringify(unknown)}: must be one of ${Object.keys(outages).join(", ")}`);
  if (!existsSync(world) || !existsSync(join(state, "stacks/simulated/dev.json"))) create();
  const chosen = names.flatMap((name) => outages[name] ?? []);
  await openWorldFile(world).change((before) => ({
    world: advance(chosen.flatMap(({ faults }) => faults).reduce(injectFault, before), 120),
    result: undefined,
  }));
  for (const { text } of chosen) console.log(text);
  const commands = [
    ...overrides.filter((name) => process.env[name]).map((name) => `unset ${name}`),
    `cd ${quoteWord(__dirname)} && export PULUMI_CONFIG_PASSPHRASE=${passphrase}`,
    "pulumi preview    # or: ../../../bin/quorate.js preview",
    "pulumi up         # or: ../../../bin/quorate.js up",
  ];
  console.log(["\nTo see and repair the drift:", ...commands].join("\n  "));
}

simulate(process.argv.length > 2 ? process.argv.slice(2) : ["typo", "kubelet"]).catch((error: Error) => {
  console.error(`error: ${error.message}`);
  process.exitCode = 1;
});
