// Three nodes with healthy etcd members, for the tests of `backup create`. They send a real snapshot file and real archives.

import { createCipheriv } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdConnection } from "../../../src/etcd/connection";
import type { KeyValue } from "../../../src/etcd-data/key-space";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { seen } from "../../../src/nodes/observation";
import { observed, unreachableNode } from "../../builders";
import { healthyViews, membership, nodeNames } from "../../etcd/plan/builders";
import { keySpaceOf, keyValue } from "../../etcd-data/key-spaces";

export const names = nodeNames(3);
export const cluster = membership(names);

/** Returns a Secret as the API server stores it with the aesgcm provider. */
export function encryptedSecret(name: string, keyName: string, secret: Buffer): KeyValue {
  const key = `/registry/secrets/shop/${name}`;
  const nonce = Buffer.alloc(12);
  const cipher = createCipheriv("aes-256-gcm", secret, nonce).setAAD(Buffer.from(key));
  const parts = [nonce, cipher.update("{}"), cipher.final(), cipher.getAuthTag()];
  return keyValue(key, Buffer.concat([Buffer.from(`k8s:enc:aesgcm:v1:${keyName}:`), ...parts]), 3);
}

export class BackupNodes {
  views: readonly EtcdNodeView[] = healthyViews(cluster, names);
  entries: readonly KeyValue[] = [keyValue("/registry/namespaces/shop", "{}")];
  /** The files of every node, by absolute path. */
  files: Readonly<Record<string, string>> = { "/etc/kubernetes/pki/ca.key": "the CA key" };
  /** Changes what a member sends as its snapshot. */
  send = (_node: string, snapshot: Buffer): Readable => Readable.from([snapshot]);
  openConnections = 0;

  constructor(private readonly directory: string) {}

  readonly access: NodeAccess = {
    observe: async (node) => {
      const view = this.viewOf(node);
      return view?.kind === "observed" ? observed(node, [], { etcd: seen(view.etcd) }) : unreachableNode(node);
    },
    openEtcd: async (node) => this.connect(node),
    apply: async () => ({ kind: "failed", message: "etcdctl: not found" }),
    collect: async (_step, { path }) => {
      const archive = pack();
      for (const [name, text] of Object.entries(this.files)) archive.entry({ name: name.slice(1) }, text);
      archive.finalize();
      writeFileSync(path, gzipSync(await buffer(archive)));
      return { kind: "done", sha256: "", bytes: 0 };
    },
    deliver: async () => ({ kind: "failed", message: "a backup uploads nothing" }),
    close: async () => undefined,
  };

  private viewOf(node: string): EtcdNodeView | undefined {
    return this.views.find((view) => view.node === node);
  }

  private connect(node: string): EtcdConnection {
    const view = this.viewOf(node);
    if (view?.kind !== "observed" || view.etcd.status.kind !== "seen") throw new Error(`${node} has no running member`);
    const { status } = view.etcd;
    const file = join(this.directory, `${node}.db`);
    writeSnapshot(file, keySpaceOf(this.entries, status.value.revision));
    this.openConnections += 1;
    return {
      status: async () => status,
      committedRevision: async () => ({ kind: "seen", value: status.value.revision }),
      snapshot: () => this.send(node, readFileSync(file)),
      grantedSeconds: () => Promise.reject(new Error("a backup asks for no lease")),
      watch: () => {
        throw new Error("a backup does not watch");
      },
      close: async () => {
        this.openConnections -= 1;
      },
    };
  }
}
