// A reader's machine with a project from `quorate init` and a simulated control plane of three nodes.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { stringify } from "yaml";
import { systemClock } from "../../src/adapters/system-clock";
import { type ServedPractice, servePracticeDirector } from "../../src/bosh/simulated/practice";
import { etcdDeclarationSchema } from "../../src/etcd/declaration";
import { writeProject } from "../../src/project/write-project";
import {
  advance,
  createWorld,
  createWorldFile,
  type Fault,
  injectFault,
  kubeadmTopology,
  openWorldFile,
  readPodDirectory,
} from "../../src/simulator";
import { addMachine } from "../../src/simulator/add-machine";
import { Terminal } from "./terminal";

const root = path.resolve(__dirname, "../..");
const manifests = path.join(root, "stacks/demo/manifests");
/** The nodes, with the names and addresses that the pages use. */
const nodes = [0, 1, 2].map((index) => {
  const values = { name: `cp-${index}`, address: `10.0.0.${10 + index}` };
  return { ...values, pods: readPodDirectory(manifests, values) };
});

export class SimulatedSite {
  readonly home = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-pages-"));
  readonly folder = path.join(this.home, "site");
  readonly terminal: Terminal;
  private readonly world = path.join(this.home, "world.json");
  private director: ServedPractice | undefined;

  private constructor() {
    createWorldFile(this.world, createWorld(kubeadmTopology(nodes), "pages"));
    writeProject(this.folder);
    fs.cpSync(manifests, path.join(this.folder, "stacks/prod/manifests"), { recursive: true });
    this.declare("prod", declaration(this.world));
    const bin = path.join(this.home, "bin");
    fs.mkdirSync(bin);
    fs.symlinkSync(path.join(root, "bin/quorate.js"), path.join(bin, "quorate"));
    const env = {
      HOME: this.home,
      PATH: `${bin}:${process.env.PATH}`,
      PULUMI_BACKEND_URL: `file://${this.home}/state`,
      PULUMI_CONFIG_PASSPHRASE: "correct-horse",
    };
    fs.mkdirSync(path.join(this.home, "state"));
    this.terminal = new Terminal(this.home, { cwd: this.folder, env });
  }

  /** Creates a site with a healthy stack named `prod`. */
  static async open(): Promise<SimulatedSite> {
    const site = new SimulatedSite();
    await site.terminal.type("quorate stack init prod");
    return site;
  }

  /** Injects the faults, then advances the simulated clock by two minutes. */
  async inject(...faults: readonly Fault[]): Promise<void> {
    await openWorldFile(this.world).change((before) => ({
      world: advance(faults.reduce(injectFault, before), 120),
      result: undefined,
    }));
  }

  /** Adds a blank machine that is installed like cp-0. */
  async addMachine(node: string, address: string): Promise<void> {
    const etcd = etcdDeclarationSchema.parse(declaration(this.world).etcd);
    await openWorldFile(this.world).change((before) => ({
      world: addMachine(before, etcd, { node, address, like: "cp-0" }),
      result: undefined,
    }));
  }

  /** Adds a copy of the cluster as `staging`, and declares both clusters as a fleet. */
  addStaging(): void {
    const world = path.join(this.home, "staging.json");
    fs.copyFileSync(this.world, world);
    this.declare("staging", declaration(world));
    fs.writeFileSync(path.join(this.folder, "stacks/fleet.yaml"), "clusters:\n  staging:\n  prod:\n");
  }

  /** Serves a BOSH director with an outage, and points the terminal's BOSH variables to it. */
  async serveDirector(scenario: string): Promise<void> {
    const authentication = { kind: "basic", client: "ops", secret: "not-a-secret" } as const;
    const wall = systemClock();
    this.director = await servePracticeDirector({ scenario, port: 0, authentication, wall, speed: 300, seed: "pages" });
    const { caCertificate, served } = this.director;
    const variables = {
      BOSH_ENVIRONMENT: `https://127.0.0.1:${served.port}`,
      BOSH_CLIENT: authentication.client,
      BOSH_CLIENT_SECRET: authentication.secret,
      BOSH_CA_CERT: caCertificate,
    };
    for (const [name, value] of Object.entries(variables)) await this.terminal.type(`export ${name}='${value}'`);
  }

  /** Writes a stack config file. */
  declare(stack: string, config: object): void {
    const entries = Object.entries(config).map(([key, value]) => [`quorate:${key}`, value]);
    const file = path.join(this.folder, `stacks/Pulumi.${stack}.yaml`);
    fs.writeFileSync(file, stringify({ config: Object.fromEntries(entries) }));
  }

  async remove(): Promise<void> {
    await this.director?.served.close();
    fs.rmSync(this.home, { recursive: true, force: true });
  }
}

function declaration(world: string) {
  const member = ({ name, address }: (typeof nodes)[number]) => [
    name,
    { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` },
  ];
  return {
    topology: "kubeadm",
    manifests: "prod/manifests",
    nodes: Object.fromEntries(
      nodes.map(({ name, address }) => [name, { access: { kind: "simulated", world }, values: { address } }]),
    ),
    etcd: { runner: { kind: "static-pod" }, members: Object.fromEntries(nodes.map(member)) },
  };
}
