// Collects the newest readable record of each key from the pages of a damaged "key" bucket, and the revisions that are unreadable.

import type { BoltFile } from "../bolt/file";
import type { Page } from "../bolt/page";
import { leavesOf, type Tree, type TreeDamage } from "../bolt/tree";
import { type KeyRecord, parseRevision, recordAt } from "../key-record";
import type { FileValues } from "../wal/file-values";
import type { KeyState } from "../wal/key-state";
import { isInRanges, joinRanges } from "./ranges";
import type { RevisionRange } from "./report";

export interface DatabaseRecord extends KeyState {
  readonly sub: number;
  /** True if the page is in no readable tree. It may be a free page with records that a compaction has removed. */
  readonly isUnlinked: boolean;
  /** "destroyed" if this kind of value cannot contain a sector of zeros. */
  readonly zeros: "none" | "suspect" | "destroyed";
}

const sectorBytes = 512;
const zeroSector = Buffer.alloc(sectorBytes);
/** An intact value can end with a few zero bytes, followed by the unused rest of its page. */
const zeroBytesMin = 4;

export class KeyRecords {
  /** Includes deletions. `modRevision` is the record's revision. */
  readonly newest = new Map<string, DatabaseRecord>();
  readonly problems: string[] = [];
  /** The highest revision of a readable record. */
  revision = 1;
  private firstRevision = Infinity;
  private readonly unreadable: RevisionRange[] = [];

  constructor(
    private readonly file: BoltFile,
    private readonly values: FileValues,
  ) {}

  get holes(): readonly RevisionRange[] {
    return joinRanges(this.unreadable);
  }

  addHole(first: number, last: number, problem?: string): void {
    this.unreadable.push({ first, last });
    if (problem !== undefined && this.problems.at(-1) !== problem) this.problems.push(problem);
  }

  /** etcd keeps every revision after `compacted`, so a missing one there shows that a page is left over from an older transaction. */
  readTree(tree: Tree, compacted: number): void {
    let previous = { revision: 1, sub: -1 };
    let openProblem: string | undefined;
    let explainedUpTo = 0;
    const onDamage = ({ problem, from, before }: TreeDamage): void => {
      // The range ends before the next page's first record. That record may be in the middle of a transaction.
      const next = (before && parseRevision(before)) ?? Infinity;
      const startsTransaction = before?.subarray(9, 17).every((byte) => byte === 0) === true;
      explainedUpTo = startsTransaction ? next - 1 : next;
      const first = (from && parseRevision(from)) ?? previous.revision;
      // If the parent's copy of the key is the damaged part, the neighbors still give the right bounds.
      const isPlausible = first >= previous.revision && first <= explainedUpTo;
      this.addHole(isPlausible ? first : previous.revision, explainedUpTo, problem);
    };
    for (const page of leavesOf(this.file, tree, { onDamage })) {
      for (let element = 0; element < page.count; element += 1) {
        const record = recordAt(page, element);
        if (record === undefined || (record.revision - previous.revision || record.sub - previous.sub) <= 0) {
          openProblem = `page ${page.id} has an invalid key record`;
          continue;
        }
        const expected = Math.max(previous.revision, compacted, explainedUpTo) + 1;
        if (openProblem !== undefined) this.addHole(previous.revision, record.revision, openProblem);
        else if (record.revision > expected && record.kind !== "marker")
          this.addHole(expected - 1, record.revision - 1, `revisions are missing before page ${page.id}`);
        openProblem = undefined;
        previous = record;
        this.add(page, record, false);
      }
    }
    if (openProblem !== undefined) this.addHole(previous.revision, Infinity, openProblem);
  }

  /** Treats everything outside the tree's records as unreadable. No parent page shows whether the root is from an older transaction. */
  distrustRoot(): void {
    this.addHole(1, this.firstRevision - 1, "the database lacks writes that it records as applied");
    this.addHole(this.revision, Infinity);
  }

  /** Reads every page of the file, to find the records of the holes in pages whose parent is lost, and in older copies of a page. */
  readUnlinkedPages(): void {
    const { holes } = this;
    for (let id = 2; id < this.file.pageCount && holes.length > 0; id += 1) {
      const page = this.file.readPage(id);
      if (typeof page === "string" || page.kind !== "leaf") continue;
      for (let element = 0; element < page.count; element += 1) {
        const record = recordAt(page, element);
        if (record !== undefined && isInRanges(holes, record.revision)) this.add(page, record, true);
      }
    }
  }

  private add(page: Page, record: KeyRecord, isUnlinked: boolean): void {
    const { revision, sub, createRevision, version, lease, valueStart, valueEnd } = record;
    this.revision = Math.max(this.revision, revision);
    this.firstRevision = Math.min(this.firstRevision, revision);
    if (record.kind === "marker") return;
    const key = record.bytes.toString("latin1", record.keyStart, record.keyEnd);
    const zeros = zerosIn(page, record, key);
    const known = this.newest.get(key);
    const order = known === undefined ? 1 : revision - known.modRevision || sub - known.sub;
    const isBetterCopy = order === 0 && known?.zeros === "destroyed" && zeros === "none";
    if (zeros === "destroyed" && !isUnlinked) this.problems.push(`page ${page.id} has a sector of zeros in a value`);
    if (order <= 0 && !isBetterCopy) return;
    this.newest.set(key, {
      value:
        record.kind === "put"
          ? this.values.at(this.file.path, page.position + valueStart, valueEnd - valueStart)
          : undefined,
      createRevision,
      modRevision: revision,
      version,
      lease,
      hasExactRevisions: true,
      isGuess: false,
      index: 0,
      sub,
      isUnlinked,
      zeros,
    });
  }
}

/** bbolt has no checksums for data. A sector that was never written usually reads as zeros. */
function zerosIn({ position, bytes }: Page, { valueStart, valueEnd }: KeyRecord, key: string): DatabaseRecord["zeros"] {
  const firstSector = Math.ceil((position + valueStart) / sectorBytes) * sectorBytes - position;
  for (let at = firstSector; at + zeroBytesMin <= valueEnd && at + sectorBytes <= bytes.length; at += sectorBytes) {
    if (bytes[at] !== 0 || zeroSector.compare(bytes, at, at + sectorBytes) !== 0) continue;
    const head = bytes.toString("latin1", valueStart, Math.min(valueEnd, valueStart + 8));
    const mayBeBinary = /\/(configmaps|secrets)\//.test(key);
    const cannotHaveZeros = head === "k8s:enc:" || head.startsWith('{"') || (head.startsWith("k8s\0") && !mayBeBinary);
    return cannotHaveZeros ? "destroyed" : "suspect";
  }
  return "none";
}
