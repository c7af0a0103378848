// Follows every history of one key that the database, the backup and the WAL allow, and returns the states in which they end.
//
// It relies on one property of the API server: a compare-and-swap names a revision that the key has had. A history in which the key
// never had that revision is impossible, and is dropped.

import { absent, type KeyState, type StoredValue } from "../wal/key-state";
import type { Attempt, Moment } from "./attempts";
import { isInRanges } from "./ranges";
import type { RevisionRange } from "./report";

/** What the sources say about all keys. */
export interface Evidence {
  readonly backupRevision: number;
  readonly holes: readonly RevisionRange[];
  readonly lostRevisions: readonly RevisionRange[];
  /** A compaction may have removed records up to this revision. */
  readonly compactedRevision: number;
  /** The WAL has every write after this revision. */
  readonly coveredAfter: number;
  /** Where the database ends. Undefined if that is unknown. */
  readonly databaseEnd: { readonly index: number; readonly revision: number } | undefined;
  readonly end: Moment;
}

/** The newest state of a key in the database or the backup. */
export interface Stored {
  readonly state: KeyState;
  /** True if the database's tree has the record. No compaction has then removed a later one. */
  readonly isLinked: boolean;
  /** True if a compaction has removed the record, so that a later write exists. */
  readonly isReplaced: boolean;
}

/** The state of the key in one history. */
export interface Possibility {
  /** "lost" is a write in the lost revisions. "compacted" is a write from before the log whose record a compaction has removed. */
  readonly origin: "stored" | "logged" | "lost" | "compacted";
  /** Undefined if the key does not exist. */
  readonly value: StoredValue | "unknown" | undefined;
  readonly lease: bigint;
  /** The bounds of the write's revision. */
  readonly low: number;
  readonly high: number;
  /** An upper bound for the revisions that the key had before. */
  readonly older: number;
  /** The raft index of a logged write. For a lost write, the last missing index. */
  readonly index: number;
  /** True if the database shows that a later write exists. */
  readonly isReplaced?: boolean;
}

/** Requests that cannot be evaluated multiply the histories. Beyond this number the key counts as undecided. */
const possibilitiesMax = 200;

/** Returns no state if the sources contradict each other or allow too many. */
export function possibleStates(
  stored: Stored,
  attempts: readonly Attempt[],
  evidence: Evidence,
): readonly Possibility[] {
  const histories = new Histories(stored, attempts, evidence);
  for (const attempt of attempts) {
    histories.advanceTo(attempt);
    histories.apply(attempt);
    if (histories.states.length > possibilitiesMax) return [];
  }
  histories.advanceTo(evidence.end);
  return histories.states.filter(({ isReplaced }) => isReplaced !== true);
}

class Histories {
  states: readonly Possibility[];
  private index = -1;
  /** The stored state is known to be the key's state at this revision. */
  private readonly storedAt: number;
  private readonly usesLeases: boolean;

  constructor(
    private readonly stored: Stored,
    attempts: readonly Attempt[],
    private readonly evidence: Evidence,
  ) {
    const { value, lease, modRevision } = stored.state;
    this.storedAt = Math.max(modRevision, evidence.backupRevision);
    this.usesLeases = lease !== 0n || attempts.some(({ effect }) => effect.kind === "put" && Boolean(effect.lease));
    const bounds = value === undefined ? between(this.storedAt, this.storedAt) : between(modRevision, modRevision);
    const states: Possibility[] = [
      { ...bounds, origin: "stored", value, lease, index: 0, isReplaced: stored.isReplaced },
    ];
    const lastCompacted = Math.min(evidence.compactedRevision, evidence.coveredAfter);
    if (!stored.isLinked && lastCompacted > this.storedAt) {
      const compacted = {
        ...between(this.storedAt + 1, lastCompacted),
        origin: "compacted",
        lease: 0n,
        index: 0,
      } as const;
      states.push({ ...compacted, value: undefined }, { ...compacted, value: "unknown", isReplaced: true });
    }
    this.states = states;
  }

  /** Adds the effects of the entries before `moment` that are missing or do not name the key. */
  advanceTo({ index, lastMissingIndex, lastRevokeIndex }: Moment): void {
    const { databaseEnd, lostRevisions } = this.evidence;
    if (databaseEnd !== undefined && this.index <= databaseEnd.index && databaseEnd.index < index)
      this.states = this.states.filter((state) => this.fitsDatabase(state));
    const lastLost = lostRevisions.at(-1)?.last ?? 0;
    if (lastMissingIndex > this.index && lastLost > this.storedAt) {
      const lost = {
        ...between(this.storedAt + 1, lastLost),
        origin: "lost",
        lease: 0n,
        index: lastMissingIndex,
      } as const;
      this.add([
        { ...lost, value: undefined },
        { ...lost, value: "unknown" },
      ]);
    }
    // The lease of an unknown write is unknown too, so any revocation may have deleted the key.
    const leased = this.states.filter(({ value, index: at }) => value === "unknown" && at < lastRevokeIndex);
    if (this.usesLeases && lastRevokeIndex > this.index)
      this.add(leased.map((state) => this.written(state, lastRevokeIndex, state.low, undefined, 0n)));
    this.index = index;
  }

  apply(attempt: Attempt): void {
    const before = this.states;
    this.states = [];
    this.add(before.flatMap((state) => this.outcomes(state, attempt)));
  }

  /** Returns the states that can follow. There is none if the attempt names a revision that the key never had in this history. */
  private outcomes(state: Possibility, attempt: Attempt): readonly Possibility[] {
    const { expected, effect } = attempt;
    const exists = state.value !== undefined;
    if (expected !== undefined && expected > 0) {
      const fitsOrigin = state.origin !== "lost" || isInRanges(this.evidence.lostRevisions, expected);
      const canMatch = exists && fitsOrigin && state.low <= expected && expected <= state.high;
      const matched = { ...state, ...between(expected, expected) };
      const canBeOutdated = expected <= (exists ? state.older : Math.max(state.older, this.knownUpTo(state)));
      return [
        ...(canBeOutdated ? [state] : []),
        ...(canMatch && attempt.mayBeRejected ? [matched] : []),
        ...(canMatch ? [this.result(matched, attempt)] : []),
      ];
    }
    const needsKey = effect.kind !== "put" || effect.value === undefined || effect.lease === undefined;
    if (exists ? expected === 0 : needsKey) return [state];
    if (effect.kind === "revoke" && effect.lease !== state.lease) return [state];
    const result = this.result(state, attempt);
    return attempt.mayBeRejected || this.mayPrecede(attempt, state) ? [state, result] : [result];
  }

  /** Checks whether an attempt can be older than a state that is not from the log. The state then includes its effect. */
  private mayPrecede({ index, revisionFloor }: Attempt, state: Possibility): boolean {
    const { databaseEnd } = this.evidence;
    if (state.origin === "logged" || state.origin === "lost") return false;
    if (databaseEnd !== undefined && index > databaseEnd.index && this.storedAt <= databaseEnd.revision) return false;
    return revisionFloor < this.knownUpTo(state);
  }

  /** Returns the revision up to which a state that is not from the log includes all writes. */
  private knownUpTo({ origin, high }: Possibility): number {
    if (origin === "logged") return 0;
    return origin === "stored" ? this.storedAt : high;
  }

  private result(state: Possibility, { effect, index, revisionFloor }: Attempt): Possibility {
    const floor = Math.max(revisionFloor, state.low);
    if (effect.kind !== "put") return this.written(state, index, floor, undefined, 0n);
    return this.written(state, index, floor, effect.value ?? state.value, effect.lease ?? state.lease);
  }

  private written(
    before: Possibility,
    index: number,
    floor: number,
    value: Possibility["value"],
    lease: bigint,
  ): Possibility {
    const { databaseEnd } = this.evidence;
    const high = databaseEnd !== undefined && index <= databaseEnd.index ? databaseEnd.revision : Infinity;
    const older = before.origin === "logged" && before.value === undefined ? before.older : before.high;
    return { origin: "logged", value, lease, low: Math.max(floor, this.storedAt) + 1, high, older, index };
  }

  /** Checks whether the database would look as it does if this were the key's last write in it. */
  private fitsDatabase({ origin, value, low, isReplaced }: Possibility): boolean {
    if (origin !== "logged") return isReplaced !== true;
    const { holes, compactedRevision } = this.evidence;
    const canBeCompacted = value === undefined && !this.stored.isLinked && low <= compactedRevision;
    return canBeCompacted || low <= (holes.at(-1)?.last ?? 0);
  }

  /** Adds states, and joins those from the same write. */
  private add(added: readonly Possibility[]): void {
    const states = [...this.states];
    for (const state of added) {
      const position = states.findIndex((known) => isSameWrite(known, state));
      const known = states[position];
      if (known === undefined) states.push(state);
      else
        states[position] = {
          ...state,
          index: Math.min(known.index, state.index),
          low: Math.min(known.low, state.low),
          high: Math.max(known.high, state.high),
          older: Math.max(known.older, state.older),
        };
    }
    this.states = states;
  }
}

function isSameWrite(a: Possibility, b: Possibility): boolean {
  return a.origin === b.origin && a.value === b.value && a.lease === b.lease;
}

function between(low: number, high: number): Pick<Possibility, "low" | "high" | "older"> {
  return { low, high, older: high - 1 };
}

export const neverStored: Stored = { state: absent, isLinked: false, isReplaced: false };
