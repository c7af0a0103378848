// Applies raft entries to a set of keys, as etcd does. It also works if the starting point is known only in part, or not at all.
// Source: etcd server/etcdserver/apply/{backend,capped,corrupt}.go, server/etcdserver/txn, server/lease/lessor.go.

import { absent, evaluate, type KeyState, type Outcome, type StoredValue, swappedField } from "./key-state";
import type { WalEntry } from "./log";
import {
  type Compare,
  decodeRequest,
  isInRange,
  type KeyRange,
  type Operation,
  type Put,
  type Step,
  stepsOf,
} from "./request";

/** The state of a member after it has applied the raft index `index`. */
export interface ReplayStart {
  readonly index: number;
  /** A lower bound, unless `isExact`. */
  readonly revision: number;
  readonly keys: ReadonlyMap<string, KeyState>;
  /** Lease ID -> TTL in seconds. */
  readonly leases: ReadonlyMap<bigint, number>;
  /** The active alarms, as `alarmName` returns them. */
  readonly alarms: readonly string[];
  /** True if no key or lease is missing, and all revisions are exact. */
  readonly isExact: boolean;
  /** During a NOSPACE alarm, etcd rejects a put in a nested transaction since 3.5.33, 3.6.14 and 3.7.1. Earlier releases apply it. */
  readonly rejectsNestedPuts?: boolean;
}

export interface Write {
  readonly key: string;
  readonly state: KeyState;
}

export const unknownStart: ReplayStart = {
  index: 0,
  revision: 0,
  keys: new Map(),
  leases: new Map(),
  alarms: [],
  isExact: false,
};

const noSpace = 1;
const corrupt = 2;

export const alarmName = (alarm: number, memberId: bigint): string => `${alarm}/${BigInt.asUintN(64, memberId)}`;

export class Replay {
  /** Includes deleted keys. */
  readonly keys = new Map<string, KeyState>();
  readonly leases: Map<bigint, number>;
  readonly alarms: Set<string>;
  index: number;
  revision: number;
  isExact: boolean;
  /** The number of comparisons with a revision that the key has not reached. The API server never sends one, so the start is wrong. */
  contradictions = 0;
  hasAuthChanges = false;
  /** True once the result depends on `rejectsNestedPuts`. */
  dependsOnRelease = false;
  /** The last index that is missing from the log. Any key may have changed up to there. */
  lastMissingIndex = 0;
  readonly revoked = new Set<bigint>();

  private readonly keysOfLease = new Map<bigint, Set<string>>();
  private deletedRanges: KeyRange[] = [];

  /** `store` converts a part of an entry's data to a value that outlives the entry. */
  constructor(
    private readonly start: ReplayStart,
    private readonly store: (entry: WalEntry, value: Buffer) => StoredValue,
  ) {
    this.index = start.index;
    this.revision = start.revision;
    this.isExact = start.isExact;
    this.leases = new Map(start.leases);
    this.alarms = new Set(start.alarms);
    for (const [key, state] of start.keys) this.set(key, state);
  }

  /** Applies the next entry, and returns the keys that it changed. */
  apply(entry: WalEntry): readonly Write[] {
    this.skipTo(entry.index - 1);
    this.index = entry.index;
    const request = decodeRequest(entry.data);
    if (request === undefined) return [];
    if (request.kind === "auth") this.hasAuthChanges = true;
    else if (request.kind === "alarm") this.setAlarm(alarmName(request.alarm, request.memberId), request.isActive);
    else if (this.hasAlarm(corrupt)) return [];
    else if (request.kind === "grant") this.grant(request.lease, request.ttlSeconds);
    else if (request.kind === "revoke") return this.revoke(entry, request.lease);
    else return this.run(entry, request);
    return [];
  }

  /** Records that the entries up to `index` are missing. */
  skipTo(index: number): void {
    if (index <= this.index) return;
    this.index = index;
    this.lastMissingIndex = index;
    this.isExact = false;
    this.deletedRanges = [];
    // A missing entry may have ended an alarm. As at the start of the log, a later entry or the database can show that it has not.
    this.alarms.clear();
  }

  /** Discards all results so far, because an alarm from before the start of the log made etcd reject the writes. */
  discardWrites(): void {
    this.keys.clear();
    this.keysOfLease.clear();
    this.deletedRanges = [];
    this.lastMissingIndex = this.index;
  }

  /** Checks whether a state may be wrong, or may have been replaced by a missing entry. */
  isDoubtful(state: KeyState): boolean {
    return state.isGuess || state.index < this.lastMissingIndex;
  }

  /** Checks whether the log deleted a key without naming it: with a range of keys, or with its lease. */
  hasDeletedUnseen(key: string, lease: bigint): boolean {
    return this.revoked.has(lease) || this.deletedRanges.some((range) => isInRange(range, key));
  }

  private run(entry: WalEntry, operation: Operation): readonly Write[] {
    const direct = operation.kind === "txn" ? [...operation.success, ...operation.failure] : [operation];
    if (this.hasAlarm(noSpace) && direct.some(({ kind }) => kind === "put")) return [];
    if (this.hasAlarm(noSpace) && stepsOf(operation).some(({ kind }) => kind === "put")) {
      this.dependsOnRelease = true;
      if (this.start.rejectsNestedPuts === true) return [];
    }
    const steps: Step[] = [];
    const passed: Compare[] = [];
    const isGuess = this.choose(operation, steps, passed);
    if (steps.some((step) => step.kind === "put" && this.isRejected(step, passed))) return [];
    if (isGuess && steps.length === 0 && operation.kind === "txn") this.contest(operation.compares);
    return this.write(entry, steps, passed, isGuess);
  }

  /** Collects the steps of the branches that are taken. etcd evaluates all comparisons first. Returns true if a choice is a guess. */
  private choose(operation: Operation, steps: Step[], passed: Compare[]): boolean {
    if (operation.kind !== "txn") {
      steps.push(operation);
      return false;
    }
    const outcomes = operation.compares.map((compare) => this.compare(compare));
    const holds = outcomes.every((outcome) => outcome.holds);
    const hasFailed = outcomes.some((outcome) => !outcome.holds && !outcome.isGuess);
    if (holds) passed.push(...operation.compares);
    const inner = (holds ? operation.success : operation.failure).map((next) => this.choose(next, steps, passed));
    return inner.includes(true) || (!hasFailed && outcomes.some((outcome) => outcome.isGuess));
  }

  private compare(compare: Compare): Outcome {
    if (compare.end === "") {
      const state = this.lookUp(compare.key);
      const isAhead = swappedField(compare) === "modRevision" && compare.number > state.modRevision;
      if (this.isExact && isAhead && (state.value !== undefined || compare.number > this.revision))
        this.contradictions += 1;
      const outcome = evaluate(compare, state, this.isDoubtful(state));
      // Only the first swap of a key can have lost a race against a write from before the log.
      const isSecondSwap =
        swappedField(compare) === "modRevision" &&
        (state.replacedRevision ?? 0) > 0 &&
        state.index > this.lastMissingIndex;
      return isSecondSwap ? { ...outcome, isGuess: false } : outcome;
    }
    const states = this.keysIn(compare).map((key) => this.lookUp(key));
    const holds = (states.length > 0 ? states : [absent]).every((state) => evaluate(compare, state, false).holds);
    return { holds, isGuess: !this.isExact };
  }

  private contest(compares: readonly Compare[]): void {
    for (const { key } of compares) {
      const state = this.keys.get(key);
      if (state !== undefined) this.keys.set(key, { ...state, isContested: true });
    }
  }

  private isRejected({ key, lease, keepsValue, keepsLease }: Put, passed: readonly Compare[]): boolean {
    if (lease !== 0n && (this.isExact ? !this.leases.has(lease) : this.revoked.has(lease))) return true;
    if (this.lookUp(key).value !== undefined) return false;
    return keepsValue || (keepsLease && !passed.some((compare) => compare.key === key && swappedField(compare)));
  }

  private write(
    entry: WalEntry,
    steps: readonly Step[],
    passed: readonly Compare[],
    isGuess: boolean,
  ): readonly Write[] {
    const bound = (key: string | undefined, field: string) =>
      passed
        .filter((compare) => (key === undefined || compare.key === key) && swappedField(compare) === field)
        .reduce((highest, { number }) => Math.max(highest, Number(number)), 0);
    if (!isGuess) this.revision = Math.max(this.revision, bound(undefined, "modRevision"));
    const writes: Write[] = [];
    for (const step of steps) {
      const isRange = step.kind === "delete" && step.end !== "";
      for (const key of isRange ? this.keysIn(step) : [step.key]) {
        const old = this.lookUp(key);
        if (step.kind === "delete" && old.value === undefined && !this.isDoubtful(old)) continue;
        // The bounds of a guess must also hold if the request failed.
        const next = (field: "modRevision" | "version") =>
          Math.max(old[field] + (isGuess ? 0 : 1), bound(key, field) + 1);
        const modRevision = Math.max(next("modRevision"), isGuess ? 0 : this.revision + 1);
        const deleted = {
          ...absent,
          modRevision,
          hasExactRevisions: this.isExact,
          isGuess,
          index: entry.index,
          replacedRevision: bound(key, "modRevision"),
          isContested: isGuess && (old.isContested === true || (old.isGuess && old.value !== undefined)),
        };
        const newKeyRevision = this.isExact ? modRevision : 0;
        const state =
          step.kind === "delete"
            ? deleted
            : {
                ...deleted,
                value: step.keepsValue ? old.value : this.store(entry, step.value),
                lease: step.keepsLease ? old.lease : step.lease,
                createRevision: old.value === undefined ? newKeyRevision : old.createRevision,
                version: next("version"),
              };
        this.set(key, state);
        writes.push({ key, state });
      }
      if (isRange && !this.isExact && !isGuess) this.deletedRanges.push(step);
    }
    if (this.isExact && writes.length > 0) this.revision += 1;
    return writes;
  }

  private grant(lease: bigint, ttlSeconds: number): void {
    if (this.hasAlarm(noSpace) || this.leases.has(lease)) return;
    this.leases.set(lease, ttlSeconds);
    this.revoked.delete(lease);
  }

  private revoke(entry: WalEntry, lease: bigint): readonly Write[] {
    if (lease === 0n) return [];
    this.leases.delete(lease);
    this.revoked.add(lease);
    const keys = [...(this.keysOfLease.get(lease) ?? [])].sort();
    const steps = keys.map(
      (key) => ({ kind: "delete", key, end: "", isDoubtful: this.isDoubtful(this.lookUp(key)) }) as const,
    );
    // A doubtful key may have another lease by now. An exact replay has no such keys, so it makes one revision, as etcd does.
    const writes = [false, true].flatMap((isGuess) =>
      this.write(
        entry,
        steps.filter((step) => step.isDoubtful === isGuess),
        [],
        isGuess,
      ),
    );
    this.keysOfLease.delete(lease);
    return writes;
  }

  private lookUp(key: string): KeyState {
    const state = this.keys.get(key);
    if (state !== undefined) return state;
    return { ...absent, index: this.index, isGuess: !this.isExact && !this.hasDeletedUnseen(key, 0n) };
  }

  private set(key: string, state: KeyState): void {
    this.keysOfLease.get(this.keys.get(key)?.lease ?? 0n)?.delete(key);
    this.keys.set(key, state);
    if (state.lease !== 0n)
      this.keysOfLease.set(state.lease, (this.keysOfLease.get(state.lease) ?? new Set<string>()).add(key));
  }

  private keysIn(range: KeyRange): readonly string[] {
    const found: string[] = [];
    for (const [key, { value }] of this.keys) if (value !== undefined && isInRange(range, key)) found.push(key);
    return found.sort();
  }

  private setAlarm(name: string, isActive: boolean): void {
    if (isActive) this.alarms.add(name);
    else if (!this.alarms.delete(name) && !this.isExact) this.discardWrites();
  }

  private hasAlarm(alarm: number): boolean {
    return this.alarms.size > 0 && [...this.alarms].some((name) => name.startsWith(`${alarm}/`));
  }
}
