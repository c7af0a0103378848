// Writes a key space as a snapshot that `snapshot restore` of etcd 3.4 to 3.7 accepts. Each key keeps its revisions, version and lease.
// The snapshot has no history: it is marked as compacted at its revision.

import { closeSync, fsyncSync, openSync, rmSync } from "node:fs";
import { replaceFile } from "../core/durable-file";
import { inputError, invariantError } from "../core/errors";
import type { Pair } from "./bolt/page";
import { writeBolt } from "./bolt/write";
import { Appender, openReadable, readFully, writeFully } from "./file-bytes";
import { withFileErrors } from "./file-errors";
import { encodeKeyValue, encodeRevision } from "./key-record";
import type { KeySpace } from "./key-space";
import { type LeaseTimes, leasePair, secondsOfUnknownLease } from "./leases";
import { compactionKeys, type Snapshot } from "./snapshot";
import { hashStart } from "./snapshot-hash";

interface WrittenSnapshot {
  /** The SHA-256 of the whole file, as `sha256sum` prints it. */
  readonly sha256: string;
  readonly bytes: number;
  readonly revision: number;
}

/** The buckets that `snapshot restore` and etcd expect to find. */
const standardBuckets = "alarm auth authRoles authUsers cluster lease members members_removed meta".split(" ");

/**
 * Writes `out` with mode 0600. It appears complete or not at all. Its directory needs free space for twice the data while this runs.
 * The leases, members, users and storage version are copied from `like`. Alarms are not, because they describe the old database.
 * @throws RecoveryError "input" if the source is damaged or the file cannot be written.
 */
export function writeSnapshot(out: string, keys: KeySpace, like?: Pick<Snapshot, "otherBuckets">): WrittenSnapshot {
  const partial = `${out}.${process.pid}.partial`;
  const descriptors: number[] = [];
  const create = (): number => {
    const descriptor = openSync(partial, "wx+", 0o600);
    descriptors.push(descriptor);
    return descriptor;
  };
  let written!: ReturnType<typeof appendHash>;
  const write = (): void => {
    try {
      // The spool file loses its name at once, so that it disappears even if the process is killed.
      const spool = create();
      rmSync(partial);
      const { records, leases } = sortByRevision(keys, spool);
      const buckets = new Map<string, Iterable<Pair>>(otherBucketsFor(keys.revision, leases, like?.otherBuckets()));
      const descriptor = create();
      written = appendHash(partial, descriptor, writeBolt(descriptor, buckets.set("key", records)));
      // The kernel may report a write error only to the descriptor that wrote.
      fsyncSync(descriptor);
    } finally {
      for (const descriptor of descriptors) closeSync(descriptor);
    }
  };
  withFileErrors("write", out, () => replaceFile(out, write, { backup: false, temporary: partial }));
  return { ...written, revision: keys.revision };
}

/**
 * Copies the entries to the spool file, and reads them back in revision order. Only their revisions and positions stay in memory.
 * `leases` has the times to use if the source lacks a lease.
 */
function sortByRevision(keys: KeySpace, spool: number): { records: Iterable<Pair>; leases: LeaseTimes } {
  const file = new Appender(spool, 0);
  const revisions: number[] = [];
  const positions = [0];
  const leases = new Map<bigint, number>();
  for (const entry of keys.entries()) {
    if (entry.key === "" || entry.modRevision < 1 || entry.modRevision > keys.revision)
      throw inputError(`the data at revision ${keys.revision} has an invalid key of revision ${entry.modRevision}`, {
        hint: "the source is damaged or belongs to two clusters; use another backup",
      });
    file.append(encodeKeyValue(entry));
    revisions.push(entry.modRevision);
    positions.push(file.position);
    if (entry.lease !== 0n)
      leases.set(entry.lease, Math.max(leases.get(entry.lease) ?? 0, secondsOfUnknownLease(entry.key)));
  }
  file.flush();
  const order = Uint32Array.from(revisions.keys()).sort((a, b) => (revisions[a] ?? 0) - (revisions[b] ?? 0) || a - b);
  function* records(): Generator<Pair> {
    let [last, sub] = [1, -1];
    for (const index of order) {
      const [revision = 0, start = 0, end = 0] = [revisions[index], positions[index], positions[index + 1]];
      [last, sub] = [revision, revision === last ? sub + 1 : 0];
      const value = Buffer.allocUnsafe(end - start);
      if (!readFully(spool, value, start, 0, value.length)) throw invariantError("the spool file is incomplete");
      yield { key: encodeRevision(revision, sub), value };
    }
    // `snapshot status` and `--bump-revision` take the revision from the last record. A deletion without a key changes nothing else.
    if (last < keys.revision) yield { key: encodeRevision(keys.revision, 0, true), value: Buffer.alloc(0) };
  }
  return { records: records(), leases };
}

function otherBucketsFor(
  revision: number,
  leases: LeaseTimes,
  source: ReadonlyMap<string, readonly Pair[]> = new Map(),
): ReadonlyMap<string, readonly Pair[]> {
  const compaction = compactionKeys.map((name) => ({ key: Buffer.from(name), value: encodeRevision(revision) }));
  return new Map([
    ...standardBuckets.map((name) => [name, []] as const),
    ...source,
    ["alarm", []],
    ["meta", merged(source.get("meta") ?? [], compaction)],
    [
      "lease",
      merged(
        [...leases].map(([id, seconds]) => leasePair(id, seconds)),
        source.get("lease") ?? [],
      ),
    ],
  ]);
}

/** Returns the pairs of both lists in key order. The second list wins if both have a key. */
function merged(first: readonly Pair[], second: readonly Pair[]): readonly Pair[] {
  const byKey = new Map([...first, ...second].map((pair) => [pair.key.toString("latin1"), pair]));
  return [...byKey.values()].sort((a, b) => a.key.compare(b.key));
}

function appendHash(path: string, descriptor: number, length: number): Omit<WrittenSnapshot, "revision"> {
  const file = openReadable(path);
  try {
    const hash = hashStart(file, length);
    const digest = hash.copy().digest();
    writeFully(descriptor, digest, length);
    return { sha256: hash.update(digest).digest("hex"), bytes: length + digest.length };
  } finally {
    file.close();
  }
}
