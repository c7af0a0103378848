// Lists the writes that a WAL asks for, by key. Unlike a replay, it does not decide which of them succeeded.

import { leasesIn } from "../leases";
import type { FileValues } from "../wal/file-values";
import type { KeyState, StoredValue } from "../wal/key-state";
import type { Wal, WalEntry } from "../wal/log";
import { alarmName } from "../wal/replay";
import { decodeRequest, isInRange, type KeyRange, type Operation, stepsOf, type WalRequest } from "../wal/request";
import { alarmsIn } from "./buckets";
import type { Database } from "./database";

/** A position in the log. */
export interface Moment {
  readonly index: number;
  /** The highest revision that a request has named so far. etcd had reached it. */
  readonly revisionFloor: number;
  /** The last index before this one that is missing from the log. */
  readonly lastMissingIndex: number;
  readonly lastRevokeIndex: number;
}

export type Effect =
  /** `value` or `lease` is undefined if the put keeps the current one. */
  | { readonly kind: "put"; readonly value: StoredValue | undefined; readonly lease: bigint | undefined }
  | { readonly kind: "delete" }
  | { readonly kind: "revoke"; readonly lease: bigint };

export interface Attempt extends Moment {
  readonly effect: Effect;
  /** The revision that a compare-and-swap requires of the key. 0 requires that the key does not exist. */
  readonly expected: number | undefined;
  /** True if an alarm, a missing lease or a comparison of another kind may have stopped the write. */
  mayBeRejected: boolean;
}

/** A run of consecutive entries. Alarms and leases from before it are unknown, unless the database shows them. */
class Run {
  readonly attempts: Attempt[] = [];
  readonly alarms = new Set<string>();
  /** Lease ID -> whether it exists, and since which index. */
  readonly leases = new Map<bigint, { readonly exists: boolean | undefined; readonly index: number }>();
  readonly granted = new Set<bigint>();
  /** The puts with a lease, and the index of the lease's grant. That is undefined for a lease from before this run. */
  readonly leased: { readonly attempt: Attempt; readonly lease: bigint; readonly grantIndex: number | undefined }[] =
    [];
  /** An alarm from before this run was active up to this index. */
  oldAlarmEnd = 0;
  /** The last index at which no alarm from before this run can have been active. */
  lastClearIndex = 0;
  /** Key -> the highest revision that it was compared with, and how often that has risen. */
  readonly swaps = new Map<string, { readonly revision: number; readonly rises: number }>();

  constructor(readonly first: number) {}
}

export class Attempts {
  private readonly byKey = new Map<string, Attempt[]>();
  private readonly byLease = new Map<bigint, Attempt[]>();
  private readonly rangeDeletes: { readonly range: KeyRange; readonly attempt: Attempt }[] = [];
  private run = new Run(0);
  private now: Moment = { index: 0, revisionFloor: 0, lastMissingIndex: 0, lastRevokeIndex: 0 };

  constructor(
    wal: Wal | undefined,
    private readonly database: Database,
    private readonly values: FileValues,
  ) {
    for (const entry of wal?.entries() ?? []) {
      if (entry.index > this.now.index + 1) this.startRun(entry.index);
      this.now = { ...this.now, index: entry.index };
      const request = decodeRequest(entry.data);
      if (request !== undefined) this.add(entry, request);
      if (entry.index === database.index) this.compareAlarms();
    }
    this.finishRun();
  }

  /** Returns the position after the last entry. `isCut` means that more entries are missing there. */
  end(isCut: boolean): Moment {
    return { ...this.now, index: Infinity, lastMissingIndex: isCut ? this.now.index + 1 : this.now.lastMissingIndex };
  }

  /** Checks whether any request puts the value of `state` in the key. */
  hasValue(key: string, state: KeyState): boolean {
    const bytes = state.value?.read();
    if (bytes === undefined) return false;
    return (this.byKey.get(key) ?? []).some(
      ({ effect }) => effect.kind === "put" && effect.value?.read().equals(bytes),
    );
  }

  keys(): Iterable<string> {
    return this.byKey.keys();
  }

  /** Returns the attempts that can change a key, in order. `storedLease` is the key's lease in the database or the backup. */
  of(key: string, storedLease: bigint): readonly Attempt[] {
    const named = this.byKey.get(key) ?? [];
    const leases = new Set([storedLease, ...named.map(({ effect }) => (effect.kind === "put" && effect.lease) || 0n)]);
    const revokes = [...leases].flatMap((lease) => this.byLease.get(lease) ?? []);
    const deletes = this.rangeDeletes.filter(({ range }) => isInRange(range, key)).map(({ attempt }) => attempt);
    return [...deletes, ...named, ...revokes].sort((a, b) => a.index - b.index);
  }

  private add(entry: WalEntry, request: WalRequest): void {
    const { run } = this;
    const { index } = entry;
    if (request.kind === "auth") return;
    if (request.kind === "alarm") {
      const name = alarmName(request.alarm, request.memberId);
      if (request.isActive) run.alarms.add(name);
      else if (!run.alarms.delete(name) || run.lastClearIndex === 0) run.oldAlarmEnd = index;
    } else if (request.kind === "grant") {
      run.granted.add(request.lease);
      run.leases.set(request.lease, { exists: run.alarms.size === 0 ? true : undefined, index });
    } else if (request.kind === "revoke") {
      if (request.lease === 0n) return;
      run.leases.set(request.lease, { exists: run.alarms.size === 0 ? false : undefined, index });
      this.now = { ...this.now, lastRevokeIndex: index };
      append(this.byLease, request.lease, this.attempt(request, undefined, false));
    } else this.addOperation(entry, request);
  }

  private addOperation(entry: WalEntry, operation: Operation): void {
    const expected = expectedRevision(operation);
    this.now = { ...this.now, revisionFloor: Math.max(this.now.revisionFloor, expected ?? 0) };
    const isUndecided = operation.kind === "txn" && expected === undefined;
    for (const step of stepsOf(operation)) {
      if (step.kind === "delete") {
        const attempt = this.attempt({ kind: "delete" }, expected, isUndecided);
        if (step.end === "") append(this.byKey, step.key, attempt);
        else this.rangeDeletes.push({ range: step, attempt });
        continue;
      }
      const value = step.keepsValue ? undefined : this.values.inEntry(entry, step.value);
      const lease = this.run.leases.get(step.lease);
      const mayLackLease = lease !== undefined && lease.exists !== true;
      const effect = { kind: "put", value, lease: step.keepsLease ? undefined : step.lease } as const;
      const attempt = this.attempt(effect, expected, isUndecided || mayLackLease);
      if (step.lease !== 0n) this.run.leased.push({ attempt, lease: step.lease, grantIndex: lease?.index });
      if (expected !== undefined) this.noteSwap(step.key, expected);
      append(this.byKey, step.key, attempt);
    }
  }

  private attempt(effect: Effect, expected: number | undefined, mayBeRejected: boolean): Attempt {
    const attempt = { ...this.now, effect, expected, mayBeRejected: mayBeRejected || this.run.alarms.size > 0 };
    this.run.attempts.push(attempt);
    return attempt;
  }

  /** A key's revision rises once if a client retries with the current one. If it keeps rising, etcd accepts puts. */
  private noteSwap(key: string, revision: number): void {
    const { run } = this;
    const previous = run.swaps.get(key) ?? { revision: 0, rises: -1 };
    if (revision <= previous.revision) return;
    run.swaps.set(key, { revision, rises: previous.rises + 1 });
    if (previous.rises >= 2 && run.alarms.size === 0) run.lastClearIndex = this.now.index;
  }

  private compareAlarms(): void {
    const { run, database } = this;
    if (!database.buckets.has("alarm")) return;
    const older = alarmsIn(database.buckets).filter((name) => !run.alarms.has(name));
    for (const name of older) run.alarms.add(name);
    if (run.alarms.size === 0) run.lastClearIndex = this.now.index;
    else if (older.length > 0 || run.lastClearIndex === 0) run.oldAlarmEnd = this.now.index;
  }

  private startRun(first: number): void {
    this.finishRun();
    this.run = new Run(first);
    this.now = { ...this.now, index: first - 1, lastMissingIndex: first - 1 };
    if (this.now.index === this.database.index) this.compareAlarms();
  }

  /** Marks the attempts that depend on an alarm or a lease from before the run. */
  private finishRun(): void {
    const { run, database } = this;
    const alarmEnd = run.lastClearIndex > run.oldAlarmEnd ? run.oldAlarmEnd : Infinity;
    for (const attempt of run.attempts) if (attempt.index <= alarmEnd) attempt.mayBeRejected = true;
    const index = database.index ?? Infinity;
    const stored = run.first - 1 <= index && index <= this.now.index ? leasesIn(database.buckets) : undefined;
    for (const { attempt, lease, grantIndex } of run.leased) {
      const isOldLease = stored?.has(lease) === true && !run.granted.has(lease);
      if (!isOldLease && (grantIndex ?? 0) <= alarmEnd) attempt.mayBeRejected = true;
    }
  }
}

/** Returns the revision of a compare-and-swap as the API server sends it: one comparison, and one write of the same key. */
function expectedRevision(operation: Operation): number | undefined {
  if (operation.kind !== "txn" || operation.failure.length > 0) return undefined;
  const [compare, ...otherCompares] = operation.compares;
  const [step, ...otherSteps] = operation.success;
  if (compare === undefined || step === undefined || otherCompares.length + otherSteps.length > 0) return undefined;
  const isSwap = compare.target === "modRevision" && compare.result === "equal" && compare.end === "";
  const writesKey = step.kind !== "txn" && step.key === compare.key && (step.kind === "put" || step.end === "");
  return isSwap && writesKey ? Number(compare.number) : undefined;
}

function append<Key>(lists: Map<Key, Attempt[]>, key: Key, attempt: Attempt): void {
  const list = lists.get(key);
  if (list === undefined) lists.set(key, [attempt]);
  else list.push(attempt);
}
