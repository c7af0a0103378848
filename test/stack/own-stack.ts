// A hand-written program for one simulated node, in a project of its own.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { advance, createWorldFile, injectFault, openWorldFile } from "../../src/simulator";
import { runInProcess } from "../cli/in-process";
import { emptyProject } from "../cli/simulated-fleet";
import { expectExit } from "../real/lab/project";
import { kubeadmWorld } from "../simulator/worlds";
import { testPassphrase, testSalt } from "../stack-secrets";

/** Returns the environment for a state in a bucket on loopback. Nothing looks for credentials anywhere else. */
export function s3Backend(store: {
  bucket: string;
  endpoint?: string;
  accessKeyId?: string;
  secretAccessKey?: string;
}) {
  return {
    PULUMI_BACKEND_URL: `s3://${store.bucket}?endpoint=${store.endpoint}&use_path_style=true&region=us-east-1&awssdk=v2`,
    AWS_ACCESS_KEY_ID: store.accessKeyId,
    AWS_SECRET_ACCESS_KEY: store.secretAccessKey,
    AWS_EC2_METADATA_DISABLED: "true",
    AWS_CONFIG_FILE: os.devNull,
    AWS_SHARED_CREDENTIALS_FILE: os.devNull,
    PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true",
  };
}

export class OwnStack {
  readonly folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-own-"));
  readonly cwd: string;
  env: NodeJS.ProcessEnv;

  constructor() {
    const { cwd, env } = emptyProject(this.folder);
    this.cwd = cwd;
    const offline = { PULUMI_DISABLE_AUTOMATIC_PLUGIN_ACQUISITION: "true" };
    this.env = { ...env, ...offline, PULUMI_CONFIG_PASSPHRASE: testPassphrase, PULUMI_STACK: "prod" };
    createWorldFile(this.file("world.json"), kubeadmWorld(1));
    for (const name of ["store", "bin"]) fs.mkdirSync(this.file(name));
    fs.writeFileSync(this.file("site/stacks/Pulumi.prod.yaml"), `encryptionsalt: ${testSalt}\n`);
    this.program("plane();");
  }

  file(name: string): string {
    return path.join(this.folder, name);
  }

  /** Writes the program. `plane` declares the control plane, and `append` a command that adds a line to the file "ran". */
  program(body: string): void {
    const prelude = `
      import * as command from "@pulumi/command";
      import * as pulumi from "@pulumi/pulumi";
      import * as quorate from "quorate";
      const root = ${JSON.stringify(this.folder)};
      const plane = ({ name = "main", store = root + "/store", ...args } = {}, options = {}) =>
        new quorate.ControlPlane(name, {
          nodes: { "cp-0": { access: { kind: "simulated", world: root + "/world.json" } } },
          services: { kubelet: {} },
          backupPolicy: { store: { kind: "directory", path: store }, unencrypted: true },
          ...args,
        }, options);
      const append = (name, options = {}) =>
        new command.local.Command(name, { create: "echo " + name + " >> " + root + "/ran" }, options);
      const machine = (options = {}) => new pulumi.CustomResource("cloud:index:Machine", "vm", { disk: undefined }, options);
    `;
    fs.writeFileSync(this.file("site/stacks/index.ts"), `${prelude}\n${body}\n`);
  }

  /** The names of the commands that have run. */
  ran(): readonly string[] {
    return fs.existsSync(this.file("ran")) ? fs.readFileSync(this.file("ran"), "utf8").trim().split("\n") : [];
  }

  /** Runs `quorate <line>`, expects the exit code, and returns the output. */
  async run(exitCode: number, line: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
    return expectExit(await runInProcess(this.cwd, { ...this.env, ...env }, line.split(" ")), exitCode);
  }

  async json(exitCode: number, line: string, env: NodeJS.ProcessEnv = {}) {
    return JSON.parse(await this.run(exitCode, `${line} --json`, env));
  }

  async stopKubelet(): Promise<void> {
    await openWorldFile(this.file("world.json")).change((world) => ({
      world: advance(injectFault(world, { kind: "service-stopped", node: "cp-0", service: "kubelet" }), 1),
      result: undefined,
    }));
  }

  remove(): void {
    fs.rmSync(this.folder, { recursive: true, force: true });
  }
}
