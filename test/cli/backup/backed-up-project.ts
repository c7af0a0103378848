// A project whose backup policy has a directory store, and builders for the backups in it. No node is involved.

import { createPublicKey } from "node:crypto";
import { appendFileSync, createReadStream, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { pack } from "tar-stream";
import { stringify } from "yaml";
import type { PolicyRecord } from "../../../src/backup/policy-record";
import { putBackupFile, putRecord } from "../../../src/backup/repository";
import { openStore } from "../../../src/backup/repository/open-store";
import type { KeyValue } from "../../../src/etcd-data/key-space";
import { openSnapshot } from "../../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { pod } from "../../builders";
import { keySpaceOf } from "../../etcd-data/key-spaces";
import type { Authority } from "../../real/lab/certificates";
import { InProcessProject } from "../in-process";

/** Absolute path -> content, or the target of a symbolic link. */
export type NodeFiles = Readonly<Record<string, string | Buffer | { readonly link: string }>>;

export function tarOf(files: NodeFiles): Promise<Buffer> {
  const archive = pack();
  for (const [path, content] of Object.entries(files)) {
    const name = path.slice(1);
    if (typeof content === "object" && "link" in content)
      archive.entry({ name, type: "symlink", linkname: content.link });
    else archive.entry({ name }, content);
  }
  archive.finalize();
  return buffer(archive);
}

/** Returns the files of a kubeadm node whose API server has this CA and encryption configuration. */
export async function kubeadmFiles(authority: Authority, encryption: string, version = "1.33.4"): Promise<NodeFiles> {
  const serving = await authority.issue({ commonName: "kube-apiserver", alternativeNames: ["IP:127.0.0.1"] });
  const pki = "/etc/kubernetes/pki";
  const command = [
    "kube-apiserver",
    "--etcd-servers=https://127.0.0.1:2379",
    "--encryption-provider-config=/etc/enc/config.yaml",
    `--client-ca-file=${pki}/ca.crt`,
    `--tls-cert-file=${pki}/apiserver.crt`,
    `--tls-private-key-file=${pki}/apiserver.key`,
    `--service-account-key-file=${pki}/sa.pub`,
    `--service-account-signing-key-file=${pki}/sa.key`,
  ];
  const image = `registry.k8s.io/kube-apiserver:v${version}`;
  const spec = {
    containers: [{ name: "kube-apiserver", image, command, volumeMounts: [{ name: "enc", mountPath: "/etc/enc" }] }],
    volumes: [{ name: "enc", hostPath: { path: "/srv/encryption" } }],
  };
  return {
    "/etc/kubernetes/manifests/kube-apiserver.yaml": stringify({ ...pod("kube-apiserver"), spec }),
    "/srv/encryption/config.yaml": encryption,
    [`${pki}/ca.crt`]: authority.own.certificate,
    [`${pki}/ca.key`]: authority.own.key,
    [`${pki}/apiserver.crt`]: serving.certificate,
    [`${pki}/apiserver.key`]: serving.key,
    [`${pki}/sa.key`]: serving.key,
    [`${pki}/sa.pub`]: createPublicKey(serving.key).export({ type: "spki", format: "pem" }),
  };
}

export class BackedUpProject extends InProcessProject {
  readonly storeDirectory = join(this.folder, "store");
  readonly identityFile = join(this.folder, "key.txt");
  private recipient = "";

  static async create(): Promise<BackedUpProject> {
    const project = new BackedUpProject("prod");
    const identity = await generateX25519Identity();
    project.recipient = await identityToRecipient(identity);
    writeFileSync(project.identityFile, identity);
    mkdirSync(project.storeDirectory);
    mkdirSync(join(project.folder, "stacks/manifests"));
    writeFileSync(join(project.folder, "stacks/manifests/kube-scheduler.yaml"), stringify(pod("kube-scheduler")));
    const config = {
      "quorate:topology": "kubeadm",
      "quorate:manifests": "manifests",
      "quorate:nodes": { "cp-0": { access: { kind: "simulated", world: "world.json" } } },
      "quorate:backupPolicy": {
        store: { kind: "directory", path: project.storeDirectory },
        recipients: [project.recipient],
      },
    };
    await project.initStack("prod");
    appendFileSync(join(project.folder, "stacks/Pulumi.prod.yaml"), stringify({ config }));
    return project;
  }

  /** Writes a snapshot file with these entries. */
  snapshotOf(name: string, entries: readonly KeyValue[]): string {
    const file = join(this.folder, name);
    rmSync(file, { force: true });
    writeSnapshot(file, keySpaceOf(entries));
    return file;
  }

  /** Stores a backup that was taken on a day of March 2026, from 1 to 9. Returns its ID. */
  async store(
    day: number,
    snapshotFile: string,
    files: NodeFiles,
    fields: Partial<PolicyRecord> = {},
  ): Promise<string> {
    const id = `2026030${day}T120000Z`;
    const store = openStore({ kind: "directory", path: this.storeDirectory }, {});
    const recipients = [this.recipient];
    const snapshot = openSnapshot(snapshotFile);
    const content = { revision: snapshot.revision, totalKeys: [...snapshot.entries()].length };
    snapshot.close();
    const data = await putBackupFile(store, id, "snapshot.db", createReadStream(snapshotFile), recipients);
    const archive = await putBackupFile(store, id, "files-cp-0.tar", Readable.from([await tarOf(files)]), recipients);
    await putRecord(store, {
      ...{ version: 2, id, takenAt: `2026-03-0${day}T12:00:00.000Z`, clusterId: "1", recipients, ...content },
      files: [
        { ...data, role: "snapshot", node: "cp-0" },
        { ...archive, role: "files", node: "cp-0" },
      ],
      encryption: [],
      missingNodes: [],
      ...fields,
    });
    return id;
  }

  /** Runs `quorate backup <args>` with the key. */
  backup(...args: readonly string[]) {
    return this.run("backup", ...args, "--stack", "prod", "--identity", this.identityFile);
  }
}
