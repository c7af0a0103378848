// A project that declares the PKS lab's masters by deployment and instance, without addresses, and reaches them through the director.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { hasPulumi } from "../clis/pulumi-cli";
import type { PksLab } from "./lab";
import { type LabDirector, labDeployment, labSecret } from "./pks-director";
import { type CommandEnd, Project, type RunningCommand } from "./project";

/** A project with one stack, `pks`, and its own state. */
export class BoshProject {
  readonly project = new Project("pks");
  private isMade = false;

  constructor(
    private readonly lab: PksLab,
    private readonly front: LabDirector,
    private readonly masters = 3,
  ) {}

  /** The project directory. */
  get folder(): string {
    return this.project.folder;
  }

  /** Overwrites the stack config file, and creates the stack if needed. */
  async declare(change: object = {}, etcd: object = {}): Promise<void> {
    const { lab, front, folder } = this;
    const ids = lab.instanceIds.slice(0, this.masters);
    const members = ids.map((id, index) => {
      const url = (port: number) => `https://master-${index}.etcd.cfcr.internal:${port}`;
      return [`master-${index}`, { name: id, peerUrl: url(2380), clientUrl: url(2379) }] as const;
    });
    const config = {
      topology: "pks",
      director: {
        environment: `https://127.0.0.1:${front.served.port}`,
        client: "ops_manager",
        caCert: front.caCertificate,
      },
      deployment: labDeployment,
      nodes: Object.fromEntries(ids.map((id, index) => [`master-${index}`, { instance: id }])),
      processes: ["fluentd"],
      etcd: {
        runner: { kind: "monit" },
        members: Object.fromEntries(members),
        storedSnapshots: path.join(folder, "kept"),
        ...etcd,
      },
      monitorIntervalSeconds: 1,
      snapshotDirectory: path.join(folder, "snapshots"),
      ...change,
    };
    const entries = Object.entries(config).map(([key, value]) => [`quorate:${key}`, value]);
    const file = path.join(folder, "stacks/Pulumi.pks.yaml");
    const salt = fs.existsSync(file) ? /^encryptionsalt: .*$/m.exec(fs.readFileSync(file, "utf8"))?.[0] : undefined;
    fs.writeFileSync(file, `${salt ?? ""}\n${stringify({ config: Object.fromEntries(entries) })}`);
    if (!this.isMade) await expectExit(this.start("stack", "init", "pks").ended, 0);
    this.isMade = true;
  }

  /** Makes the shipped example the program. It declares no ControlPlane. */
  async declareExample(): Promise<void> {
    const example = fs.readFileSync(path.join(__dirname, "../../../stacks/examples/pks.ts"), "utf8");
    fs.writeFileSync(
      path.join(this.folder, "stacks/index.ts"),
      example.replace('"quorate"', '"../src/resources"').replace("quorumGroups", "monitorIntervalSeconds: 1, $&"),
    );
    fs.writeFileSync(path.join(this.folder, "stacks/Pulumi.pks.yaml"), `config: { deployment: ${labDeployment} }\n`);
    await expectExit(this.start("stack", "init", "pks").ended, 0);
  }

  /** Runs `up` with the Pulumi CLI if it is installed. */
  anyUp(): Promise<CommandEnd> {
    return hasPulumi() ? this.project.startPulumi(["up", "--yes"], this.environment()).ended : this.up();
  }

  /** Starts `quorate <args>` on the stack. */
  start(...args: readonly string[]): RunningCommand {
    return this.project.start([...args, "--stack", "pks"], this.environment());
  }

  /** Runs a preview through a gateway whose host key is in `homeSsh`/known_hosts. */
  previewThrough(gateway: Readonly<Record<string, string>>, homeSsh: string): Promise<CommandEnd> {
    const words = ["preview", "--expect-no-changes", "--stack", "pks"];
    return this.project.start(words, { ...this.environment(), ...gateway }, homeSsh).ended;
  }

  /** Returns the variables that lead to the director. */
  environment(): NodeJS.ProcessEnv {
    return {
      XDG_STATE_HOME: path.join(this.folder, "xdg"),
      BOSH_ENVIRONMENT: `https://127.0.0.1:${this.front.served.port}`,
      BOSH_CA_CERT: this.front.caCertificate,
      BOSH_CLIENT: "ops_manager",
      BOSH_CLIENT_SECRET: labSecret,
    };
  }

  preview(...args: readonly string[]): Promise<CommandEnd> {
    return this.start("preview", ...args).ended;
  }

  up(): Promise<CommandEnd> {
    return this.start("up", "--yes", "--skip-preview").ended;
  }

  remove(): void {
    this.project.remove();
  }
}

/** Expects the exit code, and returns the output. */
export async function expectExit(end: Promise<CommandEnd>, code: number): Promise<string> {
  const { exitCode, output } = await end;
  expect(exitCode, output).to.equal(code);
  return output;
}

/** Expects a nonzero exit code, and returns the output. */
export async function expectFailure(end: Promise<CommandEnd>): Promise<string> {
  const { exitCode, output } = await end;
  expect(exitCode, output).to.be.greaterThan(0);
  return output;
}
