// Reads etcd's "key" bucket, which holds every uncompacted write in revision order, as the keys at one revision and as events.

import type { BoltFile } from "./bolt/file";
import { leafSpan, type Page } from "./bolt/page";
import { leavesOf, type Tree } from "./bolt/tree";
import { damagedError } from "./file-errors";
import { KeyIndex } from "./key-index";
import { encodeRevision, entryOf, eventOf, type KeyRecord, recordAt } from "./key-record";
import type { KeyEvent, KeyValue } from "./key-space";

/** Returns the revision of the last record, or 0 if there is none. */
export function lastRevisionIn(file: BoltFile, tree: Tree): number {
  const [page] = leavesOf(file, tree, { isReversed: true });
  return page === undefined || page.count === 0 ? 0 : validRecordAt(file, page, page.count - 1).revision;
}

/** The records up to a revision. */
export class KeyHistory {
  private readonly index: KeyIndex;
  private isIndexComplete = false;

  constructor(
    private readonly file: BoltFile,
    private readonly tree: Tree,
    private readonly revision: number,
  ) {
    this.index = new KeyIndex(file, typeof tree === "number" ? undefined : tree);
  }

  /** Reads the records newest first, so the first record of each key decides and one pass is enough. */
  *entries(prefix = ""): Generator<KeyValue> {
    const wanted = Buffer.from(prefix, "latin1");
    let later: KeyRecord | undefined;
    for (const page of leavesOf(this.file, this.tree, { isReversed: true })) {
      for (let element = page.count - 1; element >= 0; element -= 1) {
        const record = validRecordAt(this.file, page, element);
        if (later !== undefined) this.checkOrder(page, record, later);
        later = record;
        if (record.revision > this.revision || record.kind === "marker" || !hasPrefix(record, wanted)) continue;
        if (this.index.claim(page, record.keyStart, record.keyEnd) && record.kind === "put") yield entryOf(record);
      }
    }
    if (prefix === "") this.isIndexComplete = true;
  }

  /** The first call may read the whole bucket. Later calls read one page. */
  get(key: string): KeyValue | undefined {
    const wanted = Buffer.from(key, "latin1");
    if (!this.isIndexComplete && this.index.find(wanted) === undefined) {
      const entries = this.entries();
      while (entries.next().done !== true);
    }
    const location = this.index.find(wanted);
    if (location === undefined) return undefined;
    const page = typeof this.tree === "number" ? this.file.readPage(location.pageId) : this.tree;
    if (typeof page === "string") throw damagedError(this.file.name, page);
    let element = 0;
    while (element < page.count && leafSpan(page, element).end <= location.keyStart) element += 1;
    const record = page.kind === "leaf" && element < page.count ? recordAt(page, element) : undefined;
    if (record?.keyStart !== location.keyStart)
      throw damagedError(this.file.name, "it changed while it was being read");
    if (record.kind !== "put") return undefined;
    const entry = entryOf(record);
    return { ...entry, value: Buffer.from(entry.value) };
  }

  *events(afterRevision: number): Generator<KeyEvent> {
    let earlier: KeyRecord | undefined;
    for (const page of leavesOf(this.file, this.tree, { from: encodeRevision(afterRevision + 1) })) {
      for (let element = 0; element < page.count; element += 1) {
        const record = validRecordAt(this.file, page, element);
        if (earlier !== undefined) this.checkOrder(page, earlier, record);
        earlier = record;
        if (record.revision > this.revision) return;
        const event = record.revision > afterRevision ? eventOf(record) : undefined;
        if (event !== undefined) yield event;
      }
    }
  }

  private checkOrder(page: Page, earlier: KeyRecord, later: KeyRecord): void {
    if ((earlier.revision - later.revision || earlier.sub - later.sub) >= 0)
      throw damagedError(this.file.name, `the revisions in page ${page.id} are out of order`);
  }
}

function validRecordAt(file: BoltFile, page: Page, element: number): KeyRecord {
  const record = recordAt(page, element);
  if (record === undefined) throw damagedError(file.name, `page ${page.id} has an invalid key record`);
  return record;
}

function hasPrefix({ bytes, keyStart, keyEnd }: KeyRecord, prefix: Buffer): boolean {
  if (keyEnd - keyStart < prefix.length) return false;
  for (let at = prefix.length - 1; at >= 0; at -= 1) if (bytes[keyStart + at] !== prefix[at]) return false;
  return true;
}
