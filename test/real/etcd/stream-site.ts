// A project with three nodes on loopback, each a real sshd and a real etcd member, and a `quorate backup stream` process.

import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { stringify } from "yaml";
import { journalReach } from "../../../src/backup/journal/reach";
import type { ObjectStore } from "../../../src/backup/object-store";
import { openStore } from "../../../src/backup/repository/open-store";
import type { StoreDeclaration } from "../../../src/control-plane/backup-policy";
import { freePort } from "../free-port";
import { prepareSshd, RealSshd } from "../host/open-ssh-node/real-sshd";
import { Authority } from "../lab/certificates";
import { Project } from "../lab/project";
import { waitUntil } from "../lab/wait-until";
import { type EtcdBinaries, LoopbackCluster, runTool } from "./loopback-cluster";

const memberNames = ["cp-0", "cp-1", "cp-2"];

export class StreamProcess {
  readonly lines: { readonly kind?: string; readonly message: string; readonly verdict?: string }[] = [];
  private readonly ended: Promise<unknown[]>;
  private stderr = "";

  constructor(private readonly child: ChildProcess) {
    let text = "";
    child.stdout?.setEncoding("utf8").on("data", (chunk: string) => {
      const lines = (text + chunk).split("\n");
      text = lines.pop() ?? "";
      this.lines.push(...lines.map((line) => (line.startsWith('{"') ? JSON.parse(line) : { message: line })));
    });
    child.stderr?.on("data", (chunk) => {
      this.stderr += chunk;
    });
    this.ended = once(child, "close");
  }

  /** The member that the stream follows. */
  get followed(): string {
    return /cp-\d/.exec(this.lines.findLast(({ kind }) => kind === "following")?.message ?? "")?.[0] ?? "";
  }

  /** Waits for a notice, not counting the first `skipped` lines. */
  async until(kind: string, skipped = 0): Promise<string> {
    const find = () => this.lines.slice(skipped).find((line) => line.kind === kind);
    await waitUntil(
      `the stream reports ${kind}`,
      async () => find() !== undefined || this.child.exitCode !== null,
    ).catch(() => undefined);
    const found = find();
    if (found === undefined) throw new Error(`no ${kind} in ${JSON.stringify(this.lines, null, 1)}\n${this.stderr}`);
    return found.message;
  }

  /** Returns the exit code. */
  async stop(signal: NodeJS.Signals): Promise<unknown> {
    this.child.kill(signal);
    return (await this.ended)[0];
  }
}

/** Waits until the store can restore the time of this call, or a later one. */
export async function untilReached(store: ObjectStore): Promise<void> {
  const nowMs = Date.now();
  await waitUntil("the journal reaches the present", async () =>
    (await journalReach(store)).ranges.some(({ untilMs }) => untilMs >= nowMs),
  );
}

export class StreamSite {
  readonly project = new Project("site");
  readonly metricsFile = join(this.project.folder, "journal.prom");
  declaredStore: StoreDeclaration = { kind: "directory", path: join(this.project.folder, "store") };
  private readonly daemons = new Map(memberNames.map((name) => [name, new RealSshd()]));
  private readonly streams: StreamProcess[] = [];

  private constructor(
    readonly cluster: LoopbackCluster,
    private readonly clientUrls: ReadonlyMap<string, string>,
    readonly identity: string,
  ) {}

  static async open(binaries: EtcdBinaries, store?: StoreDeclaration): Promise<StreamSite> {
    const urls = new Map<string, string>();
    for (const name of memberNames) urls.set(name, `https://127.0.0.1:${await freePort()}`);
    const site = new StreamSite(await LoopbackCluster.create(binaries, memberNames), urls, await generateIdentity());
    site.declaredStore = store ?? site.declaredStore;
    try {
      await site.declare();
      for (const name of memberNames) site.start(name);
      await site.project.succeed("stack", "init", "site");
      await site.cluster.untilServing();
      return site;
    } catch (error) {
      await site.close();
      throw error;
    }
  }

  get store() {
    return openStore(this.declaredStore, {});
  }

  start(name: string, options: { readonly cluster?: string } = {}): void {
    const extra = [
      `--listen-client-urls=${this.cluster.member(name).clientUrl},${this.clientUrls.get(name)}`,
      `--trusted-ca-file=${this.file("ca.crt")}`,
      `--cert-file=${this.file("root.crt")}`,
      `--key-file=${this.file("root.key")}`,
      "--election-timeout=1000",
    ];
    this.cluster.start(name, { ...options, extra });
  }

  stream(...args: readonly string[]): StreamProcess {
    const all = ["backup", "stream", "--stack", "site", "--json", "--metrics", this.metricsFile, ...args];
    const stream = new StreamProcess(this.project.start(all).child);
    this.streams.push(stream);
    return stream;
  }

  /** Kills all members at once, and deletes their data. */
  async destroyMembers(): Promise<void> {
    await Promise.all(memberNames.map((name) => this.cluster.stop(name)));
    for (const { dataDirectory } of this.cluster.members) rmSync(dataDirectory, { recursive: true, force: true });
  }

  /** Restores a snapshot with etcd's own tool. The default token keeps the cluster ID. */
  async restoreMembers(snapshot: string, token = "loopback"): Promise<void> {
    const { binaries, members } = this.cluster;
    for (const { name, dataDirectory, peerUrl } of members) {
      const flags = [`--name=${name}`, `--data-dir=${dataDirectory}`, `--initial-advertise-peer-urls=${peerUrl}`];
      const cluster = [`--initial-cluster=${this.cluster.initialCluster()}`, `--initial-cluster-token=${token}`];
      const args = ["snapshot", "restore", snapshot, ...flags, ...cluster];
      const { exitCode, stderr } = runTool(binaries.etcdutl ?? binaries.etcdctl, args, 60_000);
      if (exitCode !== 0) throw new Error(stderr);
    }
    for (const name of memberNames) this.start(name);
    await this.cluster.untilServing();
  }

  async close(): Promise<void> {
    await Promise.all(this.streams.map((stream) => stream.stop("SIGKILL")));
    await this.cluster.close();
    await Promise.all([...this.daemons.values()].map((sshd) => sshd.close()));
    this.project.remove();
  }

  file(name: string): string {
    return join(this.cluster.folder, name);
  }

  private async declare(): Promise<void> {
    const authority = await Authority.create(this.file("authority"));
    const { certificate, key } = await authority.issue({ commonName: "root", alternativeNames: ["IP:127.0.0.1"] });
    writeFileSync(this.file("ca.crt"), authority.own.certificate);
    writeFileSync(this.file("root.crt"), certificate);
    writeFileSync(this.file("root.key"), key, { mode: 0o600 });
    mkdirSync(this.file("manifests"));
    const members = this.cluster.members.map(({ name, peerUrl }) => [
      name,
      { name, peerUrl, clientUrl: this.clientUrls.get(name) },
    ]);
    const unfit = await prepareSshd();
    if (unfit !== undefined) throw new Error(unfit);
    await Promise.all([...this.daemons.values()].map((sshd) => sshd.start()));
    const nodes = [...this.daemons].map(([name, { port, configFile }]) => [
      name,
      { access: { kind: "ssh", host: "127.0.0.1", port, configFile, sudo: false } },
    ]);
    const config = {
      "quorate:topology": "kubespray",
      "quorate:nodes": Object.fromEntries(nodes),
      "quorate:services": {},
      "quorate:manifestDirectory": this.file("manifests"),
      "quorate:etcd": {
        runner: { kind: "systemd", unit: "quorate-test-etcd.service", environmentFile: this.file("etcd.env") },
        members: Object.fromEntries(members),
        dataDirectory: this.file("undeclared-data"),
        storedSnapshots: this.file("snapshots"),
        client: { ca: this.file("ca.crt"), certificate: this.file("root.crt"), key: this.file("root.key") },
      },
      "quorate:backupPolicy": {
        store: this.declaredStore,
        recipients: [await identityToRecipient(this.identity)],
        extraPaths: [this.file("authority")],
      },
    };
    writeFileSync(join(this.project.folder, "stacks/Pulumi.site.yaml"), stringify({ config }));
  }
}
