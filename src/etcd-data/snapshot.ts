// Opens an etcd snapshot, or a copy of a member's snap/db, without etcd. The file is never changed.
// Source: etcd server/storage/schema/{bucket,membership}.go, and restore() in server/storage/mvcc/kvstore.go.

import { z } from "zod";
import { inputError } from "../core/errors";
import { parsedJson } from "../core/json";
import { type BoltFile, currentMeta, openBoltFile } from "./bolt/file";
import type { Pair } from "./bolt/page";
import { bucketsOf, isAscending, pairsOf } from "./bolt/tree";
import { damagedError } from "./file-errors";
import { KeyHistory, lastRevisionIn } from "./key-history";
import { parseRevision } from "./key-record";
import type { KeyEvent, KeySpace, KeyValue } from "./key-space";

export { verifySnapshotHash } from "./snapshot-hash";

interface StoredMember {
  /** In hex, as etcd stores it. */
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
}

export interface Snapshot extends KeySpace {
  /** The oldest revision that can be read. 0 if the history was never compacted. */
  readonly compactedRevision: number;
  readonly members: readonly StoredMember[];
  /** In hex, as etcd stores them. */
  readonly removedMemberIds: readonly string[];
  /**
   * Yields the writes after a revision and up to `revision`, oldest first.
   * @throws RecoveryError "input" if `afterRevision` is less than `compactedRevision`, because some writes would be missing.
   */
  events(afterRevision: number): Iterable<KeyEvent>;
  /** Yields the keys at an earlier revision. @throws RecoveryError "input" if it has been compacted. */
  entriesAt(revision: number): Iterable<KeyValue>;
  /** Reads every bucket except "key": leases, members, users and so on. They always show the newest state. */
  otherBuckets(): ReadonlyMap<string, readonly Pair[]>;
}

/** The keys of the "meta" bucket that record a compaction. etcd finishes a scheduled compaction when it starts, so both count. */
export const compactionKeys: readonly string[] = ["finishedCompactRev", "scheduledCompactRev"];

const memberSchema = z.object({ name: z.string().default(""), peerURLs: z.array(z.string()) });

/**
 * Reads only a few pages. Damage elsewhere is reported when it is read, and a changed value only by {@link verifySnapshotHash}.
 * `revision` selects an earlier state from the uncompacted history. `name` replaces the path in errors.
 * @throws RecoveryError "input" if the file is not a readable etcd database or does not have that revision.
 */
export function openSnapshot(
  path: string,
  options: { readonly revision?: number | undefined; readonly name?: string | undefined } = {},
): Snapshot {
  const file = openBoltFile(path, options.name);
  try {
    return readSnapshot(file, options.revision);
  } catch (error) {
    file.close();
    throw error;
  }
}

function readSnapshot(file: BoltFile, wanted: number | undefined): Snapshot {
  const buckets = bucketsOf(file, currentMeta(file));
  const keys = buckets.get("key");
  if (keys === undefined || !buckets.has("meta"))
    throw inputError(`${file.name} is not an etcd database: it is a bbolt file without etcd's buckets`, {
      hint: "give a file that `etcdctl snapshot save` wrote",
    });
  const pairsIn = (name: string): readonly Pair[] => {
    const tree = buckets.get(name);
    return tree === undefined ? [] : pairsOf(file, tree);
  };
  const compactedRevision = compactedRevisionIn(file, pairsIn("meta"));
  // A compaction can remove the newest record, if that record is a deletion. An empty database is at revision 1.
  const newest = Math.max(1, compactedRevision, lastRevisionIn(file, keys));
  const checkRevision = (revision: number, highest: number): void => {
    if (Number.isSafeInteger(revision) && revision >= compactedRevision && revision <= highest) return;
    throw inputError(`${file.name} does not have revision ${revision}`, {
      hint: `choose a revision from ${Math.max(1, compactedRevision)} to ${newest}, or use another backup`,
    });
  };
  const revision = wanted ?? newest;
  checkRevision(revision, newest);
  const history = new KeyHistory(file, keys, revision);
  return {
    revision,
    compactedRevision,
    members: pairsIn("members").map((pair) => parseMember(file, pair)),
    removedMemberIds: pairsIn("members_removed").map(nameOf),
    entries: (prefix) => history.entries(prefix),
    get: (key) => history.get(key),
    events: (afterRevision) => {
      checkRevision(afterRevision, Number.MAX_SAFE_INTEGER);
      return history.events(afterRevision);
    },
    entriesAt: (earlier) => {
      checkRevision(earlier, revision);
      return new KeyHistory(file, keys, earlier).entries();
    },
    otherBuckets: () => {
      const names = [...buckets.keys()].filter((name) => name !== "key");
      return new Map(names.map((name) => [name, inOrder(file, pairsIn(name))]));
    },
    close: file.close,
  };
}

function nameOf({ key }: Pair): string {
  return key.toString("latin1");
}

function inOrder(file: BoltFile, pairs: readonly Pair[]): readonly Pair[] {
  if (!isAscending(pairs)) throw damagedError(file.name, "the keys of a bucket are out of order");
  return pairs;
}

function compactedRevisionIn(file: BoltFile, meta: readonly Pair[]): number {
  let highest = 0;
  for (const { value } of meta.filter((pair) => compactionKeys.includes(nameOf(pair)))) {
    const revision = parseRevision(value);
    if (revision === undefined) throw damagedError(file.name, "its compaction revision is invalid");
    highest = Math.max(highest, revision);
  }
  return highest;
}

function parseMember(file: BoltFile, pair: Pair): StoredMember {
  const member = memberIn(pair);
  if (member === undefined) throw damagedError(file.name, "its member list is invalid");
  return member;
}

/** Reads a record of the "members" bucket. Returns undefined if it is damaged. */
export function memberIn(pair: Pair): StoredMember | undefined {
  const member = memberSchema.safeParse(parsedJson(pair.value.toString("utf8"))).data;
  return member && { id: nameOf(pair), name: member.name, peerUrls: member.peerURLs };
}
