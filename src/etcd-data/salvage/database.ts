// Reads whatever is readable of a member's snap/db. bbolt keeps the roots of its last two transactions, and either may be the better one.

import { existsSync } from "node:fs";
import { type BoltFile, openBoltFile } from "../bolt/file";
import type { Meta } from "../bolt/meta";
import type { Pair } from "../bolt/page";
import { bucketsOf, isAscending, pairsOf, type Tree } from "../bolt/tree";
import type { FileValues } from "../wal/file-values";
import { appliedIndexIn, type Buckets, compactionIn, isValidRecord } from "./buckets";
import { type DatabaseRecord, KeyRecords } from "./key-records";
import type { RevisionRange } from "./report";

export interface Database {
  /** The newest readable record of each key. */
  readonly records: ReadonlyMap<string, DatabaseRecord>;
  /** The revisions whose records may be unreadable. */
  readonly holes: readonly RevisionRange[];
  /** The highest known revision. */
  readonly revision: number;
  /** Up to this revision, records of older values and of deletions may have been removed. Infinity if unknown. */
  readonly compactedRevision: number;
  /** The raft index of the last applied entry, if it is readable. */
  readonly index: number | undefined;
  /** The completely readable buckets, except "key". */
  readonly buckets: Buckets;
  readonly problems: readonly string[];
  readonly usesOlderTransaction: boolean;
}

interface ReadOptions {
  /** Checks whether the WAL has all entries after a raft index. */
  readonly canContinueFrom: (index: number) => boolean;
  /** True if the WAL has shown that the database lacks writes. */
  readonly isBehind?: boolean;
}

/** A missing file counts as a destroyed one. */
export function readDatabase(path: string, values: FileValues, options: ReadOptions): Database {
  if (!existsSync(path)) return destroyed("the file is missing");
  const file = openBoltFile(path);
  try {
    if (file.bytes === 0) return destroyed("the file is empty");
    const [newestMeta, olderMeta] = file.metas;
    const newest = readTransaction(file, newestMeta, values);
    if (newest.records.holes.length === 0 && newest.problems.length === 0) return finish(file, newest, options, false);
    const older = olderMeta && readTransaction(file, olderMeta, values);
    const index = older && appliedIndexIn(older.buckets);
    const isOlderBetter = older !== undefined && damageOf(older) < damageOf(newest);
    // Without the WAL entries in between, the older transaction only helps if nothing of the newest one is readable.
    const canUseOlder = (index !== undefined && options.canContinueFrom(index)) || newest.records.newest.size === 0;
    if (!isOlderBetter || !canUseOlder) return finish(file, newest, options, true);
    const database = finish(file, older, options, true);
    const problems = [...new Set([...newest.problems, ...newest.records.problems, ...database.problems])];
    return { ...database, problems, usesOlderTransaction: true };
  } finally {
    file.close();
  }
}

interface Transaction {
  readonly records: KeyRecords;
  readonly buckets: Buckets;
  readonly problems: readonly string[];
}

function damageOf({ records, problems }: Transaction): number {
  return records.newest.size === 0 ? Infinity : records.problems.length + problems.length;
}

function readTransaction(file: BoltFile, meta: Meta | undefined, values: FileValues): Transaction {
  const problems: string[] = [];
  const onDamage = ({ problem }: { readonly problem: string }) => problems.push(problem);
  const trees = meta === undefined ? new Map<string, Tree>() : bucketsOf(file, meta, { onDamage });
  const buckets = new Map<string, readonly Pair[]>();
  for (const [name, tree] of trees) {
    if (name === "key") continue;
    const problemsBefore = problems.length;
    const pairs = pairsOf(file, tree, { onDamage });
    if (!isAscending(pairs)) problems.push("the keys of a bucket are out of order");
    if (!pairs.every((pair) => isValidRecord(name, pair))) problems.push(`the bucket "${name}" has an invalid record`);
    if (problems.length === problemsBefore) buckets.set(name, pairs);
  }
  const records = new KeyRecords(file, values);
  const keys = trees.get("key");
  if (keys !== undefined) records.readTree(keys, compactionIn(buckets) ?? Infinity);
  else
    records.addHole(1, Infinity, meta === undefined ? "both meta pages are invalid" : "the list of keys is unreadable");
  return { records, buckets, problems };
}

function finish(
  file: BoltFile,
  { records, buckets, problems }: Transaction,
  { canContinueFrom, isBehind }: ReadOptions,
  isDamaged: boolean,
): Database {
  const index = appliedIndexIn(buckets);
  if (isBehind === true) records.distrustRoot("the database lacks writes that it records as applied");
  // Only the WAL can show that the root page is current. Without it, any sign of a lost write puts the root in doubt.
  else if ((index === undefined || !canContinueFrom(index)) && (isDamaged || records.hasNewerPage()))
    records.distrustStart();
  records.readUnlinkedPages();
  const compacted = compactionIn(buckets);
  return {
    records: records.newest,
    holes: records.holes,
    revision: Math.max(records.revision, compacted ?? 0),
    compactedRevision: compacted ?? Infinity,
    index,
    buckets,
    problems: [...(file.metas.length === 1 ? ["one meta page is invalid"] : []), ...problems, ...records.problems],
    usesOlderTransaction: false,
  };
}

function destroyed(problem: string): Database {
  return {
    records: new Map(),
    holes: [{ first: 1, last: Infinity }],
    revision: 1,
    compactedRevision: Infinity,
    index: undefined,
    buckets: new Map(),
    problems: [problem],
    usesOlderTransaction: false,
  };
}
