// Reads and writes keys through etcd's JSON gateway. It is much faster than starting etcdctl for each request, and accepts any bytes.

import type { KeyValue } from "../../../src/etcd-data/key-space";

interface GatewayKeyValue {
  readonly key: string;
  readonly value?: string;
  readonly create_revision: string;
  readonly mod_revision: string;
  readonly version: string;
  readonly lease?: string;
}

interface Answer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly GatewayKeyValue[];
  readonly grantedTTL?: string;
}

const base64 = (text: string) => Buffer.from(text, "latin1").toString("base64");

export async function askGateway(url: string, path: string, request: object): Promise<Answer> {
  const response = await fetch(`${url}/v3/${path}`, {
    method: "POST",
    // The test may block for seconds, and then reuse a connection to an etcd that has been restarted.
    headers: { connection: "close" },
    body: JSON.stringify(request),
  });
  if (!response.ok) throw new Error(`${path}: ${await response.text()}`);
  return (await response.json()) as Answer;
}

export function putRequest(key: string, value: Buffer, lease = 0n): object {
  return { request_put: { key: base64(key), value: value.toString("base64"), lease: String(lease) } };
}

/** Deletes one key, or the keys from `key` up to `end`. */
export function deleteRequest(key: string, end = ""): object {
  return { request_delete_range: { key: base64(key), range_end: base64(end) } };
}

/** Runs the requests as one transaction and returns the revision after it. */
export async function transact(url: string, requests: readonly object[]): Promise<number> {
  return Number((await askGateway(url, "kv/txn", { success: requests })).header.revision);
}

/** Returns all keys in order. Revision 0 is the newest one. */
export async function readAllKeys(url: string, revision = 0): Promise<{ revision: number; entries: KeyValue[] }> {
  const { header, kvs = [] } = await askGateway(url, "kv/range", { key: "AA==", range_end: "AA==", revision });
  const entries = kvs.map((stored) => ({
    key: Buffer.from(stored.key, "base64").toString("latin1"),
    createRevision: Number(stored.create_revision),
    modRevision: Number(stored.mod_revision),
    version: Number(stored.version),
    lease: BigInt(stored.lease ?? 0),
    value: Buffer.from(stored.value ?? "", "base64"),
  }));
  return { revision: Number(header.revision), entries };
}
