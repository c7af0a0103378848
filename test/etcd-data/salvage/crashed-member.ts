// The files of a killed etcd member with the keys that it had, and the check of a salvage against those keys.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { deserialize } from "node:v8";
import { brotliDecompressSync } from "node:zlib";
import type { KeyValue } from "../../../src/etcd-data/key-space";
import { salvage } from "../../../src/etcd-data/salvage";
import type { SalvageReport } from "../../../src/etcd-data/salvage/report";
import { openSnapshot } from "../../../src/etcd-data/snapshot";
import { sortedEntries } from "../key-spaces";

export interface CrashedMember {
  readonly database: Buffer;
  /** The database file about 100 requests before the end. */
  readonly earlierDatabase: Buffer;
  /** The second WAL file. The first one is left out, as if etcd had purged it. */
  readonly walName: string;
  readonly wal: Buffer;
  /** A snapshot from before the second WAL file. Some revisions in between are only in the database. */
  readonly oldBackup: Buffer;
  /** A snapshot from within the second WAL file. */
  readonly recentBackup: Buffer;
  readonly revision: number;
  /** The keys at the end, as etcd reported them. */
  readonly entries: readonly KeyValue[];
  /** Key -> the revision of its last write, including deletions. */
  readonly writtenAt: ReadonlyMap<string, number>;
}

/** Written by test/real/etcd/salvage.test.ts on etcd 3.6 with QUORATE_TEST_GOLDEN=update, if the file is missing. */
export const recordingFile = join(__dirname, "crashed-member.v8.br");

export function recordedMember(): CrashedMember {
  return deserialize(brotliDecompressSync(readFileSync(recordingFile)));
}

/** Replaces the member's files. null leaves a file out. */
export interface Damaged {
  readonly database?: Buffer | null;
  readonly wal?: Buffer | null;
  readonly backup?: Buffer | undefined;
  readonly keepsMissing?: boolean;
}

/** Writes a data directory, and the backup as `<directory>.db`. */
export function writeMember(
  directory: string,
  member: CrashedMember,
  { database = member.database, wal = member.wal, backup }: Damaged,
) {
  const files = { databaseFile: join(directory, "member/snap/db"), walDirectory: join(directory, "member/wal") };
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(join(directory, "member/snap"), { recursive: true });
  mkdirSync(files.walDirectory);
  if (database !== null) writeFileSync(files.databaseFile, database);
  if (wal !== null) writeFileSync(join(files.walDirectory, member.walName), wal);
  if (backup !== undefined) writeFileSync(`${directory}.db`, backup);
  return files;
}

export interface Outcome {
  readonly report: SalvageReport;
  readonly entries: readonly KeyValue[];
  /** The keys whose existence, value or lease differs from the truth. */
  readonly wrong: readonly string[];
  /** The wrong keys that the report neither lists nor covers with a range of lost revisions. */
  readonly unreported: readonly string[];
}

export function salvageMember(directory: string, member: CrashedMember, damaged: Damaged): Outcome {
  const files = writeMember(directory, member, damaged);
  const snapshot = damaged.backup && openSnapshot(`${directory}.db`);
  try {
    const salvaged = salvage({
      ...files,
      backup: snapshot && { name: "backup.db", snapshot },
      keepsMissing: damaged.keepsMissing,
    });
    const entries = sortedEntries(salvaged.entries());
    salvaged.close();
    return judge(member, salvaged.report, entries);
  } finally {
    snapshot?.close();
  }
}

export function judge(
  member: Pick<CrashedMember, "entries" | "writtenAt">,
  report: SalvageReport,
  entries: readonly KeyValue[],
): Outcome {
  const contentOf = (list: readonly KeyValue[]) =>
    new Map(list.map(({ key, value, lease }) => [key, `${lease} ${value.toString("latin1")}`]));
  const [found, truth] = [contentOf(entries), contentOf(member.entries)];
  const wrong = [...new Set([...found.keys(), ...truth.keys()])].filter((key) => found.get(key) !== truth.get(key));
  const listed = new Set(report.doubtfulKeys.map(({ key }) => key));
  const isInLostRange = (revision = 0) =>
    report.lostRevisions.some(({ first, last }) => first <= revision && revision <= last);
  const unreported = wrong.filter((key) => !listed.has(key) && !isInLostRange(member.writtenAt.get(key)));
  return { report, entries, wrong, unreported };
}
