// A kubeadm lab with the project that `quorate init` makes for it, and a backup. Nothing in the project is written by hand.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { type KubeadmLab, waitUntil } from "./lab";
import { type CommandEnd, expectExit, Project, type RunningCommand } from "./project";

export class AdoptedCluster {
  private readonly keyFile: string;
  private readonly kubeconfigs = new Map<string, string>();
  readonly directory: string;
  readonly stateDirectory: string;
  /** The copy of the project in which commands run. All copies share one state. */
  checkout = "site";

  private constructor(
    private readonly lab: KubeadmLab,
    private readonly project: Project,
  ) {
    this.keyFile = path.join(project.folder, "key.txt");
    this.directory = path.join(project.folder, "site");
    this.stateDirectory = path.join(project.folder, "state");
  }

  /** Adopts the lab, unless `folder` already has its project. */
  static async of(lab: KubeadmLab, folder?: string): Promise<AdoptedCluster> {
    const cluster = new AdoptedCluster(lab, new Project("prod", folder));
    for (const host of lab.hosts) cluster.kubeconfigs.set(host.name, await host.run("cat /etc/kubernetes/admin.conf"));
    if (!fs.existsSync(cluster.directory)) await cluster.adopt();
    return cluster;
  }

  private async adopt(): Promise<void> {
    const { hosts, sshConfig } = this.lab;
    const nodes = hosts.flatMap(({ name }) => ["--node", `${name}=root@${name}`]);
    const backups = ["--backup-to", path.join(this.project.folder, "backups"), "--backup-key", this.keyFile];
    // `init` does not verify a cluster with a pod that has just restarted and is not ready yet.
    const isVerified = async () => {
      for (const file of [this.directory, this.keyFile]) fs.rmSync(file, { recursive: true, force: true });
      const output = await this.project.succeed("init", "site", ...nodes, "--ssh-config", sshConfig, ...backups);
      return !output.includes("not verified");
    };
    await waitUntil("the cluster is adopted", isVerified, { deadlineMs: 120_000 });
    await this.expect(0, "stack", "init", "prod");
    await this.expect(0, "up", "--yes", "--skip-preview");
    await this.expect(0, "backup", "create");
  }

  run(...args: readonly string[]): Promise<CommandEnd> {
    return this.start(...args).ended;
  }

  /** Runs a command without `--details`, which the tests on real components otherwise have. */
  runBriefly(...args: readonly string[]): Promise<CommandEnd> {
    return this.startWith({ QUORATE_DETAILS: undefined }, args).ended;
  }

  start(...args: readonly string[]): RunningCommand {
    return this.startWith({}, args);
  }

  private startWith(env: NodeJS.ProcessEnv, args: readonly string[]): RunningCommand {
    const place = args[0] === "explain" ? [] : ["--cwd", this.checkout];
    return this.project.start([...args, ...place], { QUORATE_AGE_IDENTITY_FILE: this.keyFile, ...env });
  }

  /** Runs `quorate <args>`, expects the exit code, and returns the output. */
  async expect(exitCode: number, ...args: readonly string[]): Promise<string> {
    return expectExit(await this.run(...args), exitCode);
  }

  /** Waits until the cluster works for a client that has the kubeconfig of the adoption. Quorate has no part in this check. */
  async expectWorking(deadlineMs = 120_000): Promise<void> {
    const sinceMs = Date.now();
    for (const host of this.lab.hosts) {
      await host.run("cat > /root/adopted.conf", { input: this.kubeconfigs.get(host.name) });
      const kubectl = (command: string) => this.lab.kubectl(`--kubeconfig /root/adopted.conf ${command}`, host);
      const works = async () => {
        const { items } = JSON.parse(await kubectl("get --raw /apis/coordination.k8s.io/v1/leases"));
        const renewed = items.filter(({ spec }) => Date.parse(spec.renewTime) > sinceMs);
        expect(renewed.map(({ metadata }) => metadata.name)).to.include.members([
          "kube-controller-manager",
          "kube-scheduler",
          host.name,
        ]);
        await kubectl("get --raw /api/v1/secrets");
        await kubectl(`wait node ${host.name} --for condition=Ready --timeout 5s`);
        return kubectl(`get --raw /api/v1/nodes/${host.name}/proxy/healthz`);
      };
      await waitUntil(`${host.name} works`, works, { deadlineMs, everyMs: 2000 });
    }
  }

  /** Returns the paths of the project's own files. */
  files(directory = path.join(this.directory, "stacks")): readonly string[] {
    const entries = fs.readdirSync(directory, { recursive: true, withFileTypes: true });
    return entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => path.join(parentPath, name));
  }

  remove(): void {
    this.project.remove();
  }
}
