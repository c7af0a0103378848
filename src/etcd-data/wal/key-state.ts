// What a replay knows about one key, and how a transaction's comparison turns out for it.
//
// The WAL has requests, not results: a failed transaction is in it too. If the key's revision is known, a comparison is evaluated as
// in etcd (server/etcdserver/txn/txn.go). If not, the result follows from how the API server writes: it compares with a revision that
// it has read from this key. Of the requests that name the same revision, only the first succeeds, and a higher revision must be
// the result of that first request.

import type { KeyInfo } from "../key-space";
import type { Compare } from "./request";

/** A value that stays in its file until it is needed. */
export interface StoredValue {
  read(): Buffer;
}

export interface KeyState extends Omit<KeyInfo, "key"> {
  /** Undefined if the key is deleted. */
  readonly value: StoredValue | undefined;
  /** If false, `modRevision` and `version` are lower bounds, and `createRevision` may be 0. */
  readonly hasExactRevisions: boolean;
  /** True if the request that produced this state may have failed. */
  readonly isGuess: boolean;
  /** The raft index of that request. For a key from a database, the index that the database has applied. */
  readonly index: number;
  /** The revision that the request compared the key with, if any. */
  readonly replacedRevision?: number;
  /** True if another request may be the one that succeeded: this guess replaced a guess, or made a later request fail. */
  readonly isContested?: boolean;
}

export interface Outcome {
  readonly holds: boolean;
  readonly isGuess: boolean;
}

export const absent: KeyState = {
  value: undefined,
  createRevision: 0,
  modRevision: 0,
  version: 0,
  lease: 0n,
  hasExactRevisions: true,
  isGuess: false,
  index: 0,
};

/** Returns the field that a compare-and-swap checks, or undefined for any other comparison. */
export function swappedField({ target, result, number, end }: Compare): "modRevision" | "version" | undefined {
  const isSwap = result === "equal" && number > 0n && end === "";
  return isSwap && (target === "modRevision" || target === "version") ? target : undefined;
}

/** `isDoubtful` means that the key may have been written without the replay's knowledge. */
export function evaluate(compare: Compare, state: KeyState, isDoubtful: boolean): Outcome {
  const { target, number } = compare;
  const exists = state.value !== undefined;
  const field = swappedField(compare);
  if (field !== undefined && (isDoubtful || (exists && !state.hasExactRevisions))) {
    const holds = number >= state[field];
    return { holds, isGuess: holds && isDoubtful };
  }
  if (target === "value") {
    const holds = state.value !== undefined && matches(compare, Buffer.compare(state.value.read(), compare.value));
    return { holds, isGuess: isDoubtful };
  }
  if (!exists) return { holds: matches(compare, Number(-number)), isGuess: isDoubtful };
  if (target === "lease") return { holds: matches(compare, Number(state.lease - number)), isGuess: isDoubtful };
  const holds = matches(compare, Math.max(state[target], 1) - Number(number));
  return { holds, isGuess: isDoubtful || (!state.hasExactRevisions && number > 0n) };
}

function matches({ result }: Compare, difference: number): boolean {
  return { equal: difference === 0, notEqual: difference !== 0, greater: difference > 0, less: difference < 0 }[result];
}
