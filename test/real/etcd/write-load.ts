// Writes to etcd at a steady rate through its JSON gateway, and records each acknowledged write as the truth that a restore must match.

import { setTimeout as delay } from "node:timers/promises";
import type { Prng } from "../../../src/core/prng";
import type { KeySpace } from "../../../src/etcd-data/key-space";
import { waitUntil } from "../lab/wait-until";
import type { LoopbackCluster } from "./loopback-cluster";

export interface RecordedWrite {
  readonly revision: number;
  readonly sentAtMs: number;
  readonly acknowledgedAtMs: number;
  readonly key: string;
  /** Undefined for a deletion. */
  readonly value: string | undefined;
}

export const base64 = (text: string) => Buffer.from(text).toString("base64");
const decode = (text = "") => Buffer.from(text, "base64").toString();

/** Calls the first running member. */
export async function callEtcd(cluster: LoopbackCluster, path: string, request: object) {
  const member = cluster.members.findLast(({ name }) => cluster.isRunning(name));
  const options = { method: "POST", body: JSON.stringify(request), signal: AbortSignal.timeout(20_000) };
  const response = await fetch(`${member?.clientUrl}/v3/${path}`, options);
  const text = await response.text();
  if (!response.ok) throw new Error(`${path}: ${text}`);
  return JSON.parse(text);
}

/** Sends a request to etcd's JSON gateway, and returns the response. */
export type EtcdGateway = (path: string, request: object) => ReturnType<typeof callEtcd>;

export function gatewayOf(cluster: LoopbackCluster): EtcdGateway {
  return (path, request) => callEtcd(cluster, path, request);
}

/** Returns etcd's own view of the keys with a prefix that ends in a slash, or of all keys. Revision 0 is the newest. */
export async function contentInEtcd(gateway: EtcdGateway, revision = 0, prefix = ""): Promise<Record<string, string>> {
  const [key, end] = prefix === "" ? ["\0", "\0"] : [prefix, `${prefix.slice(0, -1)}0`];
  const { kvs = [] } = await gateway("kv/range", { key: base64(key), range_end: base64(end), revision });
  return Object.fromEntries(kvs.map(({ key, value }: Record<string, string>) => [decode(key), decode(value)]));
}

export function contentOf(keys: KeySpace, prefix = ""): Record<string, string> {
  const content: Record<string, string> = {};
  for (const { key, value } of keys.entries(prefix)) content[key] = value.toString();
  return content;
}

export class WriteLoad {
  readonly writes: RecordedWrite[] = [];
  private readonly running: Promise<void>;
  private isStopped = false;

  constructor(
    private readonly gateway: EtcdGateway,
    private readonly prng: Prng,
    perSecond: number,
    readonly prefix = "/registry/configmaps/shop/",
  ) {
    this.running = this.run(perSecond);
  }

  async untilMore(count: number): Promise<void> {
    const wanted = this.writes.length + count;
    await waitUntil(`${count} more writes`, async () => this.writes.length >= wanted);
  }

  /** Valid only if no write has failed before that revision. */
  contentAt(revision: number): Record<string, string> {
    const content: Record<string, string> = {};
    for (const write of this.writes.toSorted((a, b) => a.revision - b.revision)) {
      if (write.revision > revision) break;
      if (write.value === undefined) delete content[write.key];
      else content[write.key] = write.value;
    }
    return content;
  }

  stop(): Promise<void> {
    this.isStopped = true;
    return this.running;
  }

  private async run(perSecond: number): Promise<void> {
    const pending = new Set<Promise<unknown>>();
    const startMs = Date.now();
    for (let sent = 0; !this.isStopped; await delay(5))
      for (; sent < ((Date.now() - startMs) * perSecond) / 1000; sent += 1) {
        if (pending.size >= 400) continue;
        // A write to a member that was just killed fails.
        const write: Promise<unknown> = this.write(sent)
          .catch(() => undefined)
          .finally(() => pending.delete(write));
        pending.add(write);
      }
    await Promise.all(pending);
  }

  private async write(index: number): Promise<void> {
    const key = `${this.prefix}c${this.prng.integer(1, 500)}`;
    const value = this.prng.chance(15, 100) ? undefined : `${index} `.repeat(this.prng.integer(1, 200));
    const sentAtMs = Date.now();
    const { header, deleted } = await (value === undefined
      ? this.gateway("kv/deleterange", { key: base64(key) })
      : this.gateway("kv/put", { key: base64(key), value: base64(value) }));
    if (value !== undefined || deleted !== undefined)
      this.writes.push({ revision: Number(header.revision), sentAtMs, acknowledgedAtMs: Date.now(), key, value });
  }
}
