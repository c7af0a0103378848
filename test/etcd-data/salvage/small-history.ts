// Draws a short history of a few keys, damages its database and WAL, and rebuilds it in memory. With so few keys, the coincidences that
// are rare in a recording happen in almost every case: a stale request after a gap, a lease that ends unseen, an alarm without a start.

import type { Prng } from "../../../src/core/prng";
import type { KeyValue } from "../../../src/etcd-data/key-space";
import { leasePair } from "../../../src/etcd-data/leases";
import type { Database } from "../../../src/etcd-data/salvage/database";
import type { DatabaseRecord } from "../../../src/etcd-data/salvage/key-records";
import { isInRanges, joinRanges } from "../../../src/etcd-data/salvage/ranges";
import { rebuild } from "../../../src/etcd-data/salvage/rebuild";
import { absent } from "../../../src/etcd-data/wal/key-state";
import { grant, noSpaceAlarm, revoke, swap } from "../wal/wal-files";

interface Write {
  readonly key: string;
  readonly revision: number;
  readonly value: string | undefined;
  readonly lease: number;
}

/** The state of etcd after an entry. */
interface Point {
  readonly revision: number;
  readonly leases: readonly number[];
  readonly hasAlarm: boolean;
}

/** A model of etcd and of clients that write as the API server does. */
class History {
  readonly requests: Buffer[] = [];
  readonly lines: string[] = [];
  readonly writes: Write[] = [];
  readonly points: Point[] = [{ revision: 1, leases: [], hasAlarm: false }];
  private revision = 1;
  private leases: readonly number[] = [];
  private lastLease = 0;
  private hasAlarm = false;

  constructor(private readonly random: Prng) {
    const hasAlarms = random.chance(1, 5);
    for (let count = random.integer(10, 70); count > 0; count -= 1) {
      const kind = random.integer(0, 19);
      if (kind === 0) this.grant();
      else if (kind === 1 && this.leases.length > 0) this.revoke();
      else if (kind === 2 && hasAlarms) this.toggleAlarm();
      else this.swap(kind < 7 ? "/heartbeat" : random.pick(["/a", "/b", "/c", "/event-1", "/event-2"]));
    }
  }

  /** Returns the last write of each key up to a revision. */
  at(revision: number): Map<string, Write> {
    return new Map(this.writes.filter((write) => write.revision <= revision).map((write) => [write.key, write]));
  }

  private log(request: Buffer, line: string): void {
    this.requests.push(request);
    this.lines.push(`${this.requests.length}: ${line} -> revision ${this.revision}`);
    this.points.push({ revision: this.revision, leases: this.leases, hasAlarm: this.hasAlarm });
  }

  private grant(): void {
    this.lastLease += 1;
    if (!this.hasAlarm) this.leases = [...this.leases, this.lastLease];
    this.log(grant(this.lastLease), `grant ${this.lastLease}`);
  }

  private revoke(): void {
    const [lease = 0, ...others] = this.random.shuffle(this.leases);
    this.leases = others;
    const expired = [...this.at(Infinity).values()].filter((write) => write.lease === lease);
    if (expired.length > 0) this.revision += 1;
    for (const { key } of expired) this.writes.push({ key, revision: this.revision, value: undefined, lease: 0 });
    this.log(revoke(lease), `revoke ${lease}`);
  }

  private toggleAlarm(): void {
    this.hasAlarm = !this.hasAlarm;
    this.log(noSpaceAlarm(this.hasAlarm), `alarm ${this.hasAlarm}`);
  }

  private swap(key: string): void {
    const { random } = this;
    const own = this.writes.filter((write) => write.key === key);
    const revisions = [0, ...own.map(({ value, revision }) => (value === undefined ? 0 : revision))];
    const current = revisions.at(-1) ?? 0;
    const isStale = key !== "/heartbeat" && random.chance(1, 4);
    const expected = isStale ? (revisions.at(-random.integer(2, 3)) ?? 0) : current;
    const isDelete = key !== "/heartbeat" && expected > 0 && random.chance(1, 4);
    const value = isDelete ? undefined : `${this.requests.length + 1}${"x".repeat(random.integer(0, 2))}`;
    const lease = key.startsWith("/event") && !isDelete ? Math.max(1, this.lastLease - random.integer(0, 1)) : 0;
    const isRejected = !isDelete && (this.hasAlarm || (lease !== 0 && !this.leases.includes(lease)));
    if (expected === current && !isRejected) {
      this.revision += 1;
      this.writes.push({ key, revision: this.revision, value, lease });
    }
    this.log(swap(key, expected, value, lease), `${key} at ${expected} = ${value}, lease ${lease}`);
  }
}

function drawDatabase(history: History, random: Prng): Database {
  const index = random.integer(Math.floor(history.requests.length / 2), history.requests.length);
  const { revision, leases, hasAlarm } = history.points[index] as Point;
  const compacted = random.pick([0, random.integer(0, revision)]);
  const kept = new Set([...history.at(compacted).values()].filter(({ value }) => value !== undefined));
  const holes = joinRanges(
    Array.from({ length: random.integer(0, 2) }, () => {
      const first = random.integer(1, revision);
      const last = first + random.integer(0, 15);
      return { first, last: last >= revision ? Infinity : last };
    }),
  );
  const hasRoot = random.chance(4, 5);
  const unreadable = hasRoot ? holes : [{ first: 1, last: Infinity }];
  const unlinkedShare = random.pick([0, 0, 1, 3]);
  const records = new Map<string, DatabaseRecord>();
  for (const write of history.writes) {
    if (write.revision > revision) continue;
    // Free pages can have a copy of any record in a hole, also of one that the compaction has removed.
    const isUnlinked = isInRanges(unreadable, write.revision);
    const isCompacted = write.revision <= compacted && !kept.has(write);
    if (isUnlinked ? !random.chance(unlinkedShare, 4) : isCompacted) continue;
    const { value, ...rest } = entryOf(history, write);
    const stored = write.value === undefined ? undefined : { read: () => value };
    records.set(write.key, { ...absent, ...rest, value: stored, sub: 0, isUnlinked, damage: "none" });
  }
  const alarm = { key: Buffer.from([0x08, 7, 0x10, 1]), value: Buffer.alloc(0) };
  const buckets = { lease: leases.map((id) => leasePair(BigInt(id), 60)), alarm: hasAlarm ? [alarm] : [] };
  return {
    records,
    holes: unreadable,
    revision: Math.max(1, hasRoot ? compacted : 0, ...[...records.values()].map(({ modRevision }) => modRevision)),
    compactedRevision: hasRoot ? compacted : Infinity,
    index: hasRoot ? index : undefined,
    buckets: new Map(hasRoot ? Object.entries(buckets) : []),
    problems: [],
    usesOlderTransaction: false,
  };
}

function entryOf(history: History, { key, revision, value, lease }: Write): KeyValue {
  const own = history.writes.filter((write) => write.key === key && write.revision <= revision);
  const life = own.slice(own.findLastIndex((write) => write.value === undefined) + 1);
  const [createRevision, version] = [life[0]?.revision ?? 0, life.length];
  return { key, createRevision, modRevision: revision, version, lease: BigInt(lease), value: Buffer.from(value ?? "") };
}

/** Leaves out the start of the log and up to two gaps. A lost end leaves a trace in the commit index. */
function drawWal({ requests }: History, random: Prng) {
  const gaps = Array.from({ length: random.integer(0, 2) }, () => random.integer(1, requests.length));
  const missing = joinRanges([
    { first: 1, last: random.integer(1, Math.floor(requests.length / 2)) },
    ...gaps.map((first) => ({ first, last: Math.min(first + random.integer(0, 8), requests.length - 1) })),
    { first: requests.length - random.pick([-1, -1, -1, 0, 10]), last: Infinity },
  ]);
  const entries = requests
    .map((data, position) => ({ index: position + 1, data }))
    .filter(({ index }) => !isInRanges(missing, index));
  return {
    ranges: joinRanges(entries.map(({ index }) => ({ first: index, last: index }))),
    commitIndex: requests.length,
    startsEmpty: false,
    damage: [],
    entries: (afterIndex = 0) => entries.filter(({ index }) => index > afterIndex),
  };
}

/** The backup has no raft index, like one with a journal, so that it is merged and not replayed. */
function drawBackup(history: History, random: Prng) {
  const revision = random.integer(1, history.points.at(-1)?.revision ?? 1);
  const existing = [...history.at(revision).values()].filter(({ value }) => value !== undefined);
  const entries = new Map(existing.map((write) => [write.key, entryOf(history, write)]));
  const snapshot = {
    revision,
    entries: () => entries.values(),
    get: (key: string) => entries.get(key),
    otherBuckets: () => new Map(),
  };
  return { name: "backup", snapshot };
}

/** Returns the wrong keys that the result neither lists nor covers with lost revisions, and a description of the case. */
export function rebuildSmallHistory(random: Prng) {
  const history = new History(random);
  const database = drawDatabase(history, random);
  const wal = drawWal(history, random);
  const backup = random.chance(1, 2) ? drawBackup(history, random) : undefined;
  const values = { inEntry: (_entry: unknown, value: Buffer) => ({ read: () => value }) };
  const holes = joinRanges([...database.holes, { first: database.revision, last: Infinity }]);
  const rebuilt = rebuild({ database, wal, backup, values } as never, () => ({ ...database, holes }));
  const truth = history.at(Infinity);
  const unreported = [...new Set([...truth.keys(), ...rebuilt.keys.keys()])].filter((key) => {
    const { state, doubt } = rebuilt.keys.get(key) ?? { state: absent };
    const { value, lease = 0, revision = 0 } = truth.get(key) ?? {};
    const isRight = state.value?.read().toString() === value && (value === undefined || state.lease === BigInt(lease));
    return !isRight && doubt === undefined && !isInRanges(rebuilt.lostRevisions, revision);
  });
  const describe = () => {
    const { index, revision, compactedRevision } = database;
    const sources = { index, revision, compactedRevision, holes: database.holes, wal: wal.ranges };
    const result = { backup: backup?.snapshot.revision, method: rebuilt.method, lost: rebuilt.lostRevisions };
    return [...history.lines, JSON.stringify({ ...sources, ...result })].join("\n");
  };
  return { rebuilt, unreported, describe };
}
