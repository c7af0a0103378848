// An etcd in memory that can be watched and backed up, for tests of the journal.

import { EventEmitter, once } from "node:events";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { SegmentHeader } from "../../../src/backup/journal-format";
import type { ObjectStore } from "../../../src/backup/object-store";
import type { PolicyRecord } from "../../../src/backup/policy-record";
import type { EtcdConnection, WatchEvent, WatchUpdate } from "../../../src/etcd/connection";
import { failed } from "../../../src/etcd/probe/tool-output";
import type { KeySpace, KeyValue } from "../../../src/etcd-data/key-space";
import { leasesIn, withLeases } from "../../../src/etcd-data/leases";
import { openSnapshot } from "../../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { keySpaceOf } from "../../etcd-data/key-spaces";
import { storeBackup } from "../repository/stored-backups";

/** A writer on another machine. */
export const remoteWriter: SegmentHeader["writer"] = {
  host: "jump-1",
  process: { pid: 42, machine: "m", boot: "b", namespace: "n", started: "1" },
};

export function valuesOf(keys: KeySpace): Record<string, string> {
  const values: Record<string, string> = {};
  for (const { key, value } of keys.entries()) values[key] = value.toString();
  return values;
}

/** Returns the time of each key's lease in a snapshot. */
export function leaseTimesIn(file: string): Record<string, number | undefined> {
  const snapshot = openSnapshot(file);
  const leases = leasesIn(snapshot.otherBuckets());
  const times: Record<string, number | undefined> = {};
  for (const { key, lease } of snapshot.entries()) if (lease !== 0n) times[key] = leases.get(lease);
  snapshot.close();
  return times;
}

export class MemoryEtcd {
  revision = 1;
  compactedRevision = 0;
  history: WatchEvent[] = [];
  /** Lease ID -> granted seconds. */
  readonly leases = new Map<bigint, number>();
  private readonly keys = new Map<string, KeyValue>();
  private readonly changes = new EventEmitter().setMaxListeners(0);

  constructor(readonly clusterId = "c1") {}

  get content(): KeySpace {
    return keySpaceOf([...this.keys.values()], this.revision);
  }

  /** Writes one transaction. An undefined value deletes the key, which must exist. */
  write(values: Readonly<Record<string, string | undefined>>, lease = 0n): readonly WatchEvent[] {
    const revision = ++this.revision;
    const events = Object.entries(values).map(([key, text]): WatchEvent => {
      const before = this.keys.get(key);
      const common = { revision, key: Buffer.from(key, "latin1"), value: Buffer.from(text ?? ""), lease: 0n };
      if (text === undefined) {
        this.keys.delete(key);
        return { ...common, kind: "delete", createRevision: 0, version: 0 };
      }
      const counts = { createRevision: before?.createRevision ?? revision, version: (before?.version ?? 0) + 1 };
      this.keys.set(key, { ...counts, key, value: common.value, modRevision: revision, lease });
      return { ...common, ...counts, lease, kind: "put" };
    });
    this.history.push(...events);
    this.changes.emit("change");
    return events;
  }

  backUp(store: ObjectStore, directory: string, atMs: number, fields: Partial<PolicyRecord> = {}) {
    const file = join(directory, "snapshot.db");
    writeSnapshot(file, this.content, { otherBuckets: () => withLeases(new Map(), this.leases) });
    const bytes = readFileSync(file);
    rmSync(file);
    const id = `${new Date(atMs).toISOString().replace(/[-:]|\.\d+/g, "")}-${this.clusterId}${this.revision}`;
    return storeBackup(store, atMs, { id, clusterId: this.clusterId, revision: this.revision, ...fields }, bytes);
  }

  connect(): EtcdConnection {
    let isClosed = false;
    const closed = failed("no-connection", "closed");
    const etcd = this;
    async function* watch(fromRevision: number): AsyncGenerator<WatchUpdate> {
      if (fromRevision < etcd.compactedRevision)
        return yield { kind: "compacted", compactedRevision: etcd.compactedRevision };
      for (let next = fromRevision; !isClosed;) {
        const events = etcd.history.filter(({ revision }) => revision >= next);
        next = Math.max(next, etcd.revision + 1);
        if (events.length > 0) yield { kind: "events", events };
        else await once(etcd.changes, "change");
      }
      yield closed;
    }
    return {
      status: async () => ({ kind: "seen", value: { clusterId: this.clusterId, revision: this.revision } }) as never,
      committedRevision: async () => (isClosed ? closed : { kind: "seen", value: this.revision }),
      grantedSeconds: async (lease) => (isClosed ? closed : { kind: "seen", value: this.leases.get(lease) }),
      snapshot: () => {
        throw new Error("the journal does not read snapshots itself");
      },
      watch,
      close: async () => {
        isClosed = true;
        this.changes.emit("change");
      },
    };
  }
}
