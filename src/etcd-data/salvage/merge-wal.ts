// Decides each key from the database, the backup and the WAL's last request for it, and names what no source covers.
//
// Three revisions matter: the backup's, the last compaction's, and the one from which the WAL has every write. A hole in the database
// loses data only between the first and the third.

import { absent, type KeyState } from "../wal/key-state";
import type { Replay } from "../wal/replay";
import type { Attempts } from "./attempts";
import { type BackupKeys, isFromBackup } from "./backup";
import type { Database } from "./database";
import type { Inference } from "./inference";
import { type Candidate, hasSameValue, mergeBackup } from "./merge-backup";
import { clipRanges, joinRanges } from "./ranges";
import type { RevisionRange } from "./report";

export interface Merged {
  readonly keys: ReadonlyMap<string, Candidate>;
  readonly lostRevisions: readonly RevisionRange[];
  /** The WAL has every write after this revision. */
  readonly coveredAfter: number;
  /** True if the WAL shows writes that the database lacks although it records them as applied. */
  readonly isDatabaseBehind: boolean;
  /** True if the last applied writes are among them. */
  readonly lacksLastWrites: boolean;
}

interface Facts {
  readonly replay: Replay;
  /** The database lacks all writes after this raft index. */
  readonly appliedIndex: number;
  readonly hasHoles: boolean;
  readonly hasLostRevisions: boolean;
  /** Checks whether a record is from a revision that the WAL covers, but no request has its value. */
  readonly isAltered: (key: string, stored: KeyState) => boolean;
}

/** Merges the sources at the index that `inference` has reached. */
export function mergeSources(database: Database, backup: BackupKeys, inference: Inference, attempts: Attempts): Merged {
  const { replay } = inference;
  const { keys, holes } = mergeBackup(database, backup);
  const { agreeing, lastAgreedIndex, firstAgreedRevision } = findAgreement(keys, replay);
  const recordedIndex = database.index ?? 0;
  const lacking = [...replay.keys].filter(([key, logged]) => {
    if (agreeing.has(key) || logged.index > recordedIndex || logged.index < replay.lastMissingIndex) return false;
    const stored = existing(keys.get(key));
    if (stored !== undefined && logged.modRevision > stored.modRevision) return true;
    return logged.index > lastAgreedIndex && (!logged.isGuess || (stored === undefined && isCreation(logged)));
  });
  const hasSeenLaterRevision = [...replay.keys.values()].some(
    ({ index, replacedRevision = 0 }) => index <= recordedIndex && replacedRevision > database.revision,
  );
  const lacksLastWrites = hasSeenLaterRevision || lacking.some(([, { index }]) => index > lastAgreedIndex);
  const isDatabaseBehind = lacksLastWrites || lacking.length > 0;
  const hasWholeEnd = database.index !== undefined && !isDatabaseBehind && holes.at(-1)?.last !== Infinity;
  const continuesDatabase = hasWholeEnd && recordedIndex >= replay.lastMissingIndex;
  const coveredAfter = Math.min(
    inference.coveredAfter(),
    firstAgreedRevision - 1,
    continuesDatabase ? database.revision : Infinity,
  );
  const allHoles = joinRanges([...holes, { first: database.revision + 1, last: Infinity }]);
  const lostRevisions = clipRanges(allHoles, Math.max(backup.revision, 1) + 1, coveredAfter);
  const facts: Facts = {
    replay,
    appliedIndex: isDatabaseBehind ? 0 : recordedIndex,
    hasHoles: holes.length > 0,
    hasLostRevisions: lostRevisions.length > 0,
    isAltered: (key, stored) => stored.modRevision > coveredAfter && !attempts.hasValue(key, stored),
  };

  // A compaction removes the records of deletions. One between the backup and the WAL can hide that a key was deleted.
  const mayHideDeletion = (revision: number) => Math.min(database.compactedRevision, coveredAfter) > revision;
  const isBackupCurrent = !facts.hasLostRevisions && !mayHideDeletion(backup.revision);
  for (const [key, { state, doubt }] of keys) {
    const isUntouched = !replay.keys.has(key);
    if (replay.revoked.has(state.lease) || (isUntouched && replay.hasDeletedUnseen(key, 0n))) keys.delete(key);
    else if (doubt === "from-unlinked-page" && !mayHideDeletion(state.modRevision)) keys.set(key, { state });
    else if (doubt === "from-backup" && isBackupCurrent) keys.set(key, { state });
  }
  for (const [key, logged] of replay.keys) {
    const stored = keys.get(key);
    const isCurrent = logged.index > replay.lastMissingIndex;
    if (!agreeing.has(key)) keys.set(key, decide(key, stored, logged, facts));
    else if (
      logged.isContested &&
      (!isCurrent || logged.value === undefined) &&
      (facts.hasHoles || facts.hasLostRevisions)
    )
      keys.set(key, { state: existing(stored) ?? absent, doubt: "unconfirmed-write" });
    else if (isCurrent && stored !== undefined)
      keys.set(key, { state: logged.value === undefined ? logged : stored.state });
  }
  for (const [key, { doubt }] of keys) {
    const older = backup.keys.get(key);
    if (doubt === "deleted-or-lost" && !facts.hasLostRevisions) keys.delete(key);
    else if (doubt === "lost" && older !== undefined) keys.set(key, { state: older, doubt: "from-backup" });
  }
  return { keys, lostRevisions, coveredAfter, isDatabaseBehind, lacksLastWrites };
}

/** Returns the state of a candidate that the database or backup claims to exist. */
function existing(candidate: Candidate | undefined): KeyState | undefined {
  return candidate?.state.value === undefined || candidate.doubt === "deleted-or-lost" ? undefined : candidate.state;
}

/** Checks whether a request is a put that compared with no earlier revision. */
function isCreation({ value, replacedRevision }: KeyState): boolean {
  return value !== undefined && replacedRevision === 0;
}

/** Finds the keys whose last request in the WAL has the result that is stored. */
function findAgreement(keys: ReadonlyMap<string, Candidate>, replay: Replay) {
  const agreeing = new Set<string>();
  let lastAgreedIndex = 0;
  let firstAgreedRevision = Infinity;
  for (const [key, logged] of replay.keys) {
    const stored = existing(keys.get(key));
    if (!hasSameValue(stored ?? absent, logged) || (stored !== undefined && stored.modRevision < logged.modRevision))
      continue;
    agreeing.add(key);
    if (stored === undefined) continue;
    lastAgreedIndex = Math.max(lastAgreedIndex, logged.index);
    // A client can write the same value again, or repeat a creation. Neither shows that the stored record is from this request.
    const isThisWrite =
      stored.version === 1 ? isCreation(logged) && !logged.isGuess : logged.isGuess && !isCreation(logged);
    if (isThisWrite && logged.index > replay.lastMissingIndex)
      firstAgreedRevision = Math.min(firstAgreedRevision, stored.modRevision);
  }
  return { agreeing, lastAgreedIndex, firstAgreedRevision };
}

/** Decides a key whose last request in the WAL differs from what is stored. */
function decide(key: string, candidate: Candidate | undefined, logged: KeyState, facts: Facts): Candidate {
  const { replay, appliedIndex, hasHoles, hasLostRevisions } = facts;
  const stored = existing(candidate);
  const kept = candidate ?? { state: absent };
  const isAfterDatabase = logged.index > appliedIndex;
  const mayBeMissing = hasHoles || isAfterDatabase;
  const repaired = stored && repair(stored, logged);
  const isDamaged = candidate?.doubt === "lost" || candidate?.doubt === "zeroed-sector";
  if (!replay.isDoubtful(logged)) {
    if (mayBeMissing) return { state: logged };
    // The inference can be wrong, so it never replaces a record that may be intact.
    if (stored !== undefined && repaired !== undefined && (isDamaged || facts.isAltered(key, stored)))
      return { state: repaired, doubt: "unconfirmed-write" };
    return { state: stored ?? absent, doubt: candidate?.doubt === "lost" ? "lost" : "conflict" };
  }
  // The request may have failed, or a missing entry may have replaced its result.
  if (repaired !== undefined && isDamaged) return { state: repaired, doubt: "unconfirmed-write" };
  // The same length suggests the same write with a damaged value. But a rejected request can have that length too.
  if (repaired !== undefined && hasHoles && stored !== undefined && !isFromBackup(stored))
    return { state: stored, doubt: "conflict" };
  if (!mayBeMissing) return kept;
  if (isCreation(logged) && stored === undefined && logged.index > replay.lastMissingIndex)
    return { state: logged, doubt: hasLostRevisions || logged.isContested ? "unconfirmed-write" : undefined };
  const storedRevision = candidate?.state.modRevision ?? 0;
  const isKnownNewer = !logged.isGuess && appliedIndex > 0 && isAfterDatabase;
  // A creation succeeds if the stored key was deleted in the lost revisions.
  const isUndecided = logged.isContested === true || (isCreation(logged) && logged.isGuess && hasLostRevisions);
  if (logged.modRevision <= storedRevision && !isKnownNewer)
    return isUndecided && !isDamaged ? { state: stored ?? absent, doubt: "unconfirmed-write" } : kept;
  // If the transaction compared with the revision that is stored, it found what it expected.
  const hasFoundStored = stored !== undefined && logged.replacedRevision === storedRevision && !candidate?.doubt;
  const isConfirmed = (isKnownNewer || hasFoundStored) && !logged.isContested;
  return { state: logged, doubt: isConfirmed ? undefined : "unconfirmed-write" };
}

/** Returns the stored record with the WAL's value, if the record can be a damaged copy of that write. */
function repair(stored: KeyState, { value, lease, modRevision }: KeyState): KeyState | undefined {
  const canBeCopy = stored.modRevision >= modRevision && stored.value?.read().length === value?.read().length;
  return canBeCopy ? { ...stored, value, lease } : undefined;
}
