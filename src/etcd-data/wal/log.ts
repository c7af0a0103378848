// Indexes the raft entries in a directory of WAL files. One file is in memory at a time.
// Source: etcd server/storage/wal/wal.go (ReadAll, cut), raft/raftpb/raft.proto.

import { readdirSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { inputError } from "../../core/errors";
import { readFields } from "../../core/protobuf";
import { firstChecksum, readSegment, recordTypes, type SegmentItem } from "./segment";

export interface WalEntry {
  readonly index: number;
  readonly term: number;
  /** The encoded request. Empty for a membership change and for the first entry of a leader. */
  readonly data: Buffer;
  /** The path of the file, and the position of `data` in it. */
  readonly file: string;
  readonly offset: number;
}

export interface WalDamage {
  /** "torn-tail" is an incomplete write at the end of the log. "broken-chain" is a file that does not continue the previous one. */
  readonly kind: "torn-tail" | "unreadable" | "broken-chain";
  /** The file's name. */
  readonly file: string;
  readonly offset: number;
  readonly bytes: number;
}

/** A range of raft indexes, including both ends. */
export interface IndexRange {
  readonly first: number;
  readonly last: number;
}

export interface Wal {
  /** In hex. Undefined if the start of every file is damaged. */
  readonly identity: { readonly memberId: string; readonly clusterId: string } | undefined;
  /** The runs of consecutive entries, in order. An intact log normally has one. */
  readonly ranges: readonly IndexRange[];
  /** The highest index that is recorded as committed. etcd records it late, so the entries after it may be committed too. */
  readonly commitIndex: number;
  /** The number of entries that a later leader replaced. `entries` leaves them out. */
  readonly overwritten: number;
  /** True if the log starts at the creation of an empty cluster. False after a restore, or if old files were purged. */
  readonly startsEmpty: boolean;
  readonly damage: readonly WalDamage[];
  /** Yields the entries with a higher index than `afterIndex`, in order. Copy `data` to keep it, because it is part of a large buffer. */
  entries(afterIndex?: number): Iterable<WalEntry>;
}

type Position = Omit<WalEntry, "data"> & { readonly length: number };

const segmentName = /^[0-9a-f]{16}-[0-9a-f]{16}\.wal$/;
/** etcd starts a new file after 64 MB. */
const segmentBytesMax = 2 ** 30;
/** The metadata is the second record of a file. */
const metadataOffsetMax = 64;
/** Separates an entry from a state record, which has a 64-bit member ID in the same field. */
const termMax = 2n ** 40n;

/** Lists the names of a directory's WAL files, oldest first. */
export function listSegments(directory: string): readonly string[] {
  if (statSync(directory, { throwIfNoEntry: false })?.isDirectory() !== true) return [];
  return readdirSync(directory)
    .filter((name) => segmentName.test(name))
    .sort();
}

/** Reads a member's `member/wal` directory. Damage is reported in the result. @throws RecoveryError if there are no WAL files. */
export function readWal(directory: string): Wal {
  const names = listSegments(directory);
  if (names.length === 0)
    throw inputError(`${directory} contains no WAL files`, {
      hint: "pass a copy of the member/wal directory from etcd's data directory",
    });
  const log = new LogIndex();
  const damage: WalDamage[] = [];
  let expectedCrc: number | undefined;
  for (const name of names) {
    const file = join(directory, name);
    const bytes = readSegmentFile(file);
    const crc = firstChecksum(bytes);
    if (crc === undefined && !bytes.some((byte) => byte !== 0))
      damage.push({ kind: "unreadable", file: name, offset: 0, bytes: bytes.length });
    if (expectedCrc !== undefined && crc !== undefined && crc !== expectedCrc)
      damage.push({ kind: "broken-chain", file: name, offset: 0, bytes: 0 });
    const items = readSegment(bytes);
    let step = items.next();
    for (; step.done !== true; step = items.next()) {
      const item = step.value;
      if (item.kind === "record") log.add(file, item);
      else {
        const kind = item.isAtEnd && name === names.at(-1) ? "torn-tail" : "unreadable";
        damage.push({ kind, file: name, offset: item.offset, bytes: item.bytes });
      }
    }
    expectedCrc = step.value;
  }
  const { identity, commitIndex, overwritten, positions } = log;
  return {
    identity,
    ranges: rangesOf(positions),
    commitIndex,
    overwritten,
    startsEmpty: positions[0]?.index === 1 && !log.isRestored,
    damage,
    entries: (afterIndex = 0) => readEntries(positions, afterIndex),
  };
}

class LogIndex {
  readonly positions: Position[] = [];
  identity: Wal["identity"];
  commitIndex = 0;
  overwritten = 0;
  isRestored = false;

  add(file: string, { type, data, dataOffset }: Extract<SegmentItem, { kind: "record" }>): void {
    const fields = readFields(data);
    const integer = (number: number): bigint => {
      const value = fields?.get(number);
      return typeof value === "bigint" ? value : 0n;
    };
    // The checksum does not cover a record's type, so the position and the fields must fit the type too.
    if (type === recordTypes.metadata && dataOffset < metadataOffsetMax)
      this.setIdentity(file, integer(1).toString(16), integer(2).toString(16));
    else if (type === recordTypes.state) this.commitIndex = Math.max(this.commitIndex, Number(integer(3)));
    // `snapshot restore` writes a snapshot record in term 1. A running member is in term 2 or later.
    else if (type === recordTypes.snapshot) this.isRestored ||= integer(1) > 0n && integer(2) === 1n;
    else if (type === recordTypes.entry && integer(1) <= 2n && integer(2) < termMax && integer(3) > 0n) {
      const request = integer(1) === 0n ? fields?.get(4) : undefined;
      const hasRequest = Buffer.isBuffer(request);
      this.addEntry({
        index: Number(integer(3)),
        term: Number(integer(2)),
        file,
        offset: hasRequest ? dataOffset + request.byteOffset - data.byteOffset : dataOffset,
        length: hasRequest ? request.length : 0,
      });
    }
  }

  private addEntry(position: Position): void {
    // An entry replaces all entries from its index on: a new leader has truncated this member's log.
    while ((this.positions.at(-1)?.index ?? 0) >= position.index) {
      this.positions.pop();
      this.overwritten += 1;
    }
    this.positions.push(position);
  }

  private setIdentity(file: string, memberId: string, clusterId: string): void {
    this.identity ??= { memberId, clusterId };
    if (this.identity.memberId === memberId && this.identity.clusterId === clusterId) return;
    throw inputError(
      `${file} belongs to member ${memberId} of cluster ${clusterId}, but the earlier files belong to member ${this.identity.memberId} of cluster ${this.identity.clusterId}`,
      { hint: "copy the WAL files of one member into an empty directory" },
    );
  }
}

function readSegmentFile(file: string): Buffer {
  const stats = statSync(file);
  if (stats.isFile() && stats.size <= segmentBytesMax) return readFileSync(file);
  throw inputError(`${file} is not a WAL file: it is ${stats.isFile() ? "larger than 1 GiB" : "not a regular file"}`, {
    hint: "remove it from the copy of the WAL directory",
  });
}

function rangesOf(positions: readonly Position[]): readonly IndexRange[] {
  const ranges: { first: number; last: number }[] = [];
  for (const { index } of positions) {
    const range = ranges.at(-1);
    if (range?.last === index - 1) range.last = index;
    else ranges.push({ first: index, last: index });
  }
  return ranges;
}

function* readEntries(positions: readonly Position[], afterIndex: number): Iterable<WalEntry> {
  let loaded: { readonly file: string; readonly bytes: Buffer } | undefined;
  for (const { index, term, file, offset, length } of positions) {
    if (index <= afterIndex) continue;
    if (loaded?.file !== file) loaded = { file, bytes: readSegmentFile(file) };
    if (offset + length > loaded.bytes.length)
      throw inputError(`${file} was truncated while it was being read`, { hint: "use a copy of the WAL directory" });
    yield { index, term, file, offset, data: loaded.bytes.subarray(offset, offset + length) };
  }
}
