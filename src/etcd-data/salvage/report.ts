// The result of a salvage as data: what was damaged, where the keys came from, and what is lost or uncertain.

import type { IndexRange, WalDamage } from "../wal/log";

/** A range of revisions, including both ends. `last` is Infinity if the end is unknown. */
export interface RevisionRange {
  readonly first: number;
  readonly last: number;
}

export type KeySource = "database" | "wal" | "backup";

export type KeyDoubt =
  /** The database's record is unreadable. The key has the backup's value, and may have been changed or deleted since. */
  | "from-backup"
  /** The record is in a page that no tree refers to. The key may have been changed or deleted since. */
  | "from-unlinked-page"
  /** The last request for the key is in the WAL and was applied, but etcd may have rejected it. */
  | "unconfirmed-write"
  /** The database and the WAL disagree. The database's state was kept. */
  | "conflict"
  /** The value contains a disk sector of zeros. */
  | "zeroed-sector"
  /** The key is in the backup but not in the readable pages. It was deleted since, or its newer value is lost. */
  | "deleted-or-lost"
  /** The value is destroyed, and there is no other copy. */
  | "lost";

export interface DoubtfulKey {
  /** latin1, like `KeyInfo.key`. */
  readonly key: string;
  readonly doubt: KeyDoubt;
  readonly isInSnapshot: boolean;
}

/** A doubt that cannot be narrowed down to keys. */
export type Caveat =
  /** There is no WAL, or it ends before the other sources do. */
  | "wal-ends-early"
  /** A WAL file does not continue the checksum of the file before it. */
  | "wal-chain-broken"
  /** A transaction compares with a revision that the intact database does not explain. */
  | "wal-contradicts-database"
  /** etcd's own authentication is in use. */
  | "auth";

export interface SalvageReport {
  /**
   * "replay-from-creation" and "replay-from-backup" use only data with checksums. "database-and-wal" is what etcd does when it starts.
   * "merge" combines all sources key by key.
   */
  readonly method: "replay-from-creation" | "replay-from-backup" | "database-and-wal" | "merge";
  readonly revision: number;
  readonly keys: Readonly<Record<KeySource, number>>;
  readonly database: {
    /** One sentence for each damaged part. */
    readonly problems: readonly string[];
    /** True if the newest transaction was unusable, and the one before it was read. */
    readonly usesOlderTransaction: boolean;
  };
  readonly wal:
    | {
        readonly ranges: readonly IndexRange[];
        readonly damage: readonly WalDamage[];
        /** The number of applied entries after the recorded commit index. */
        readonly uncommitted: number;
      }
    | undefined;
  readonly backupRevision: number | undefined;
  /** No source covers all writes in these revisions. Keys from there may be missing or outdated, and their names are unknown. */
  readonly lostRevisions: readonly RevisionRange[];
  readonly doubtfulKeys: readonly DoubtfulKey[];
  readonly caveats: readonly Caveat[];
  /** Set if some keys' leases are in no source, so that they will not expire. */
  readonly leaseWarning?: string;
}

/** Checks whether nothing is known to be lost or uncertain. */
export function isWhole({ lostRevisions, doubtfulKeys, caveats }: SalvageReport): boolean {
  return lostRevisions.length === 0 && doubtfulKeys.length === 0 && caveats.length === 0;
}

/** Like `isWhole`, but for a restore, which checks the users of a snapshot with authentication itself. */
export function isRestorable(report: SalvageReport): boolean {
  return isWhole({ ...report, caveats: report.caveats.filter((caveat) => caveat !== "auth") });
}
