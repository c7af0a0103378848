// A project whose only node is this machine, with one real etcd member on loopback that serves clients over TLS.

import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { stringify } from "yaml";
import type { S3Declaration } from "../../../src/control-plane/backup-policy";
import { freePort } from "../free-port";
import { Authority } from "../lab/certificates";
import { Project } from "../lab/project";
import { type EtcdBinaries, LoopbackCluster } from "./loopback-cluster";

const name = "cp-0";

export class SingleMemberSite {
  readonly project = new Project("site");
  readonly storeDirectory = join(this.project.folder, "store");
  readonly keyFile = join(this.project.folder, "key.txt");
  readonly manifestDirectory = join(this.project.folder, "manifests");

  private constructor(
    readonly cluster: LoopbackCluster,
    private readonly clientUrl: string,
    readonly recipient: string,
  ) {}

  static async open(binaries: EtcdBinaries): Promise<SingleMemberSite> {
    const identity = await generateIdentity();
    const cluster = await LoopbackCluster.create(binaries, [name]);
    const site = new SingleMemberSite(
      cluster,
      `https://127.0.0.1:${await freePort()}`,
      await identityToRecipient(identity),
    );
    writeFileSync(site.keyFile, `${identity}\n`, { mode: 0o600 });
    mkdirSync(site.manifestDirectory);
    const authority = await Authority.create(site.file("authority"));
    const { certificate, key } = await authority.issue({ commonName: "root", alternativeNames: ["IP:127.0.0.1"] });
    writeFileSync(site.file("ca.crt"), authority.own.certificate);
    writeFileSync(site.file("root.crt"), certificate);
    writeFileSync(site.file("root.key"), key, { mode: 0o600 });
    site.declare();
    try {
      await Promise.all([site.start(), site.project.succeed("stack", "init", "site")]);
      return site;
    } catch (error) {
      await site.close();
      throw error;
    }
  }

  /** The etcdctl command that reaches the member over TLS. */
  get etcdctl(): readonly string[] {
    const files = [
      `--cacert=${this.file("ca.crt")}`,
      `--cert=${this.file("root.crt")}`,
      `--key=${this.file("root.key")}`,
    ];
    return [this.cluster.binaries.etcdctl, `--endpoints=${this.clientUrl}`, ...files];
  }

  /** Writes the stack's config. With `usesEtcdctl`, Quorate runs etcdctl on the node instead of its own client. */
  declare({ usesEtcdctl = false, s3 }: { usesEtcdctl?: boolean; s3?: S3Declaration } = {}): void {
    const { peerUrl, dataDirectory } = this.cluster.member(name);
    const { etcdctl, etcdutl } = this.cluster.binaries;
    const config = {
      "quorate:topology": "kubespray",
      "quorate:nodes": { [name]: { access: { kind: "local", sudo: false } } },
      "quorate:services": {},
      "quorate:manifestDirectory": this.manifestDirectory,
      "quorate:etcd": {
        runner: { kind: "systemd", unit: "quorate-test-etcd.service", environmentFile: this.file("etcd.env") },
        members: { [name]: { name, peerUrl, clientUrl: this.clientUrl } },
        dataDirectory,
        storedSnapshots: join(this.project.folder, "snapshots"),
        certificates: [{ role: "ca", path: this.file("ca.crt") }],
        client: {
          ca: this.file("ca.crt"),
          certificate: this.file("root.crt"),
          key: this.file("root.key"),
          ...(usesEtcdctl ? { command: [etcdctl], fileCommand: [etcdutl ?? etcdctl] } : {}),
        },
      },
      "quorate:backupPolicy": {
        store: s3 ?? { kind: "directory", path: this.storeDirectory },
        recipients: [this.recipient],
        extraPaths: [this.file("authority")],
      },
    };
    writeFileSync(join(this.project.folder, "stacks/Pulumi.site.yaml"), stringify({ config }));
  }

  /** Writes keys through etcd's JSON gateway, in one transaction. */
  async put(entries: readonly (readonly [key: string, value: Buffer | string])[]): Promise<void> {
    const encode = (data: Buffer | string) => Buffer.from(data).toString("base64");
    const success = entries.map(([key, value]) => ({ requestPut: { key: encode(key), value: encode(value) } }));
    const url = `${this.cluster.member(name).clientUrl}/v3/kv/txn`;
    const response = await fetch(url, { method: "POST", body: JSON.stringify({ success }) });
    const text = await response.text();
    if (!response.ok) throw new Error(`put: ${text}`);
  }

  /** Deletes the member's data and starts it again, as the kubelet does on a wiped node. */
  async wipe(): Promise<void> {
    await this.cluster.stop(name);
    rmSync(join(this.cluster.member(name).dataDirectory, "member"), { recursive: true });
    await this.start();
  }

  async close(): Promise<void> {
    await this.cluster.close();
    this.project.remove();
  }

  private async start(): Promise<void> {
    const extra = [
      `--listen-client-urls=${this.cluster.member(name).clientUrl},${this.clientUrl}`,
      "--quota-backend-bytes=8000000000",
      `--trusted-ca-file=${this.file("ca.crt")}`,
      `--cert-file=${this.file("root.crt")}`,
      `--key-file=${this.file("root.key")}`,
    ];
    this.cluster.start(name, { extra });
    await this.cluster.untilServing();
  }

  private file(fileName: string): string {
    return join(this.cluster.folder, fileName);
  }
}
