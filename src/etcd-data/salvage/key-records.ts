// Collects the newest readable record of each key from the pages of a damaged "key" bucket, and the revisions that are unreadable.

import type { BoltFile } from "../bolt/file";
import type { Page } from "../bolt/page";
import { leavesOf, type Tree, type TreeDamage } from "../bolt/tree";
import { type KeyRecord, parseRevision, recordAt } from "../key-record";
import type { FileValues } from "../wal/file-values";
import type { KeyState } from "../wal/key-state";
import { isInRanges, joinRanges } from "./ranges";
import { PageDamage, type ValueDamage } from "./record-damage";
import type { RevisionRange } from "./report";

export interface DatabaseRecord extends KeyState {
  readonly sub: number;
  /** True if the page is in no readable tree. It may be a free page with records that a compaction has removed. */
  readonly isUnlinked: boolean;
  readonly damage: ValueDamage;
}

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
      const damage = new PageDamage(page);
      for (let element = 0; element < page.count; element += 1) {
        const record = intactRecordAt(page, element, damage);
        if (record === undefined || (record.revision - previous.revision || record.sub - previous.sub) <= 0) {
          openProblem = `page ${page.id} has an invalid key record`;
          continue;
        }
        const expected = Math.max(previous.revision, compacted, explainedUpTo) + 1;
        if (openProblem !== undefined) this.addHole(previous.revision, record.revision, openProblem);
        // The page before may be an older copy, so the hole can start before the compaction.
        else if (record.revision > expected && record.kind !== "marker")
          this.addHole(previous.revision, record.revision - 1, `revisions are missing before page ${page.id}`);
        openProblem = undefined;
        previous = record;
        this.add(page, record, damage, false);
      }
    }
    if (openProblem !== undefined) this.addHole(previous.revision, Infinity, openProblem);
    // etcd cannot compact a revision that it has not reached. The root is then from a transaction before the compaction.
    if (Number.isFinite(compacted) && Math.max(previous.revision, explainedUpTo) < compacted)
      this.distrustRoot(`the records end before the compaction at revision ${compacted}`);
  }

  /** Treats everything outside the tree's records as unreadable. No parent page shows whether the root is from an older transaction. */
  distrustRoot(problem: string): void {
    this.distrustStart();
    this.addHole(this.revision, Infinity, problem);
  }

  /** Treats the revisions before the first record as unreadable. The root can be a page that was once only a part of the tree. */
  distrustStart(): void {
    // Revision 1 has no record.
    this.addHole(2, this.firstRevision - 1);
  }

  /** Checks whether any page of the file has a record that is newer than all records so far. */
  hasNewerPage(): boolean {
    for (const page of this.allLeaves())
      if (page.count > 0 && (recordAt(page, page.count - 1)?.revision ?? 0) > this.revision) return true;
    return false;
  }

  /** Reads every page of the file, to find the records of the holes in pages whose parent is lost, and in older copies of a page. */
  readUnlinkedPages(): void {
    const { holes } = this;
    if (holes.length === 0) return;
    for (const page of this.allLeaves()) {
      const damage = new PageDamage(page);
      for (let element = 0; element < page.count; element += 1) {
        const record = intactRecordAt(page, element, damage);
        if (record !== undefined && isInRanges(holes, record.revision)) this.add(page, record, damage, true);
      }
    }
  }

  private *allLeaves(): Iterable<Page> {
    for (let id = 2; id < this.file.pageCount; id += 1) {
      const page = this.file.readPage(id);
      if (typeof page !== "string" && page.kind === "leaf") yield page;
    }
  }

  private add(page: Page, record: KeyRecord, pageDamage: PageDamage, isUnlinked: boolean): void {
    const { revision, sub, createRevision, version, lease, valueStart, valueEnd } = record;
    this.revision = Math.max(this.revision, revision);
    this.firstRevision = Math.min(this.firstRevision, revision);
    if (record.kind === "marker") return;
    const key = record.bytes.toString("latin1", record.keyStart, record.keyEnd);
    const damage = pageDamage.ofValue(record, key);
    const known = this.newest.get(key);
    const order = known === undefined ? 1 : revision - known.modRevision || sub - known.sub;
    const isBetterCopy = order === 0 && known?.damage === "destroyed" && damage === "none";
    if (damage === "destroyed" && !isUnlinked) this.problems.push(`page ${page.id} has a damaged value`);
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
      damage,
    });
  }
}

function intactRecordAt(page: Page, element: number, damage: PageDamage): KeyRecord | undefined {
  const record = recordAt(page, element);
  return record === undefined || damage.hasDamagedEnd(record, element) ? undefined : record;
}
