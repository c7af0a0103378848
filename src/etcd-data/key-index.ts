// Finds the newest record of each key in a database file. The keys stay in the file: the index has only a hash and a location for
// each key, in a slot of 16 bytes. A matching hash is confirmed by comparing the key in the file, so a collision cannot hide a key.

import type { BoltFile } from "./bolt/file";
import type { Page } from "./bolt/page";
import { damagedError } from "./file-errors";

/** Each slot has four 32-bit words: the hash, the key's length (0 if the slot is free), the page's ID and the key's offset in the page. */
const slotWords = 4;
/** Each table grows on its own, so that growing never needs a second copy of the whole index. */
const tableBits = 6;

interface KeyLocation {
  readonly pageId: number;
  readonly keyStart: number;
}

class Table {
  readonly words: Uint32Array;
  used = 0;

  constructor(readonly slots: number) {
    this.words = new Uint32Array(slots * slotWords);
  }

  hashAt(slot: number): number {
    return this.words[slot * slotWords] ?? 0;
  }

  lengthAt(slot: number): number {
    return this.words[slot * slotWords + 1] ?? 0;
  }

  locationAt(slot: number): KeyLocation {
    return { pageId: this.words[slot * slotWords + 2] ?? 0, keyStart: this.words[slot * slotWords + 3] ?? 0 };
  }

  add(hash: number, length: number, { pageId, keyStart }: KeyLocation): void {
    let slot = hash & (this.slots - 1);
    while (this.lengthAt(slot) !== 0) slot = (slot + 1) & (this.slots - 1);
    this.words[slot * slotWords] = hash;
    this.words[slot * slotWords + 1] = length;
    this.words[slot * slotWords + 2] = pageId;
    this.words[slot * slotWords + 3] = keyStart;
    this.used += 1;
  }

  doubled(): Table {
    const table = new Table(this.slots * 2);
    for (let slot = 0; slot < this.slots; slot += 1)
      if (this.lengthAt(slot) !== 0) table.add(this.hashAt(slot), this.lengthAt(slot), this.locationAt(slot));
    return table;
  }
}

export class KeyIndex {
  private readonly tables: Table[] = [];
  private scratch = Buffer.alloc(1024);

  /** `inline` is the bucket's only page if it is stored inline. The position of that page does not follow from its ID. */
  constructor(
    private readonly file: BoltFile,
    private readonly inline: Page | undefined,
  ) {}

  /**
   * Records the location of the key `page.bytes[start, end)`, unless the index has another location for that key. Returns whether this
   * location is the recorded one. The caller offers the newest record of a key first.
   */
  claim(page: Page, start: number, end: number): boolean {
    const hash = hashOf(page.bytes, start, end);
    const location = { pageId: page.id, keyStart: start };
    const found = this.search(hash, page.bytes, start, end, location);
    if (found !== undefined) return found === location;
    const number = hash >>> (32 - tableBits);
    let table = this.tables[number] ?? new Table(16);
    if (table.used >= table.slots * 0.8) table = table.doubled();
    this.tables[number] = table;
    table.add(hash, end - start, location);
    return true;
  }

  /** Returns the recorded location of a key. */
  find(key: Buffer): KeyLocation | undefined {
    return this.search(hashOf(key, 0, key.length), key, 0, key.length, undefined);
  }

  /** `known` is a location that holds the key. If it is the recorded one, it is returned without a read. */
  private search(hash: number, bytes: Buffer, start: number, end: number, known: KeyLocation | undefined) {
    const table = this.tables[hash >>> (32 - tableBits)];
    if (table === undefined) return undefined;
    const mask = table.slots - 1;
    for (let slot = hash & mask; table.lengthAt(slot) !== 0; slot = (slot + 1) & mask) {
      if (table.hashAt(slot) !== hash || table.lengthAt(slot) !== end - start) continue;
      const location = table.locationAt(slot);
      if (location.pageId === known?.pageId && location.keyStart === known.keyStart) return known;
      if (this.isKeyAt(location, bytes, start, end)) return location;
    }
    return undefined;
  }

  private isKeyAt({ pageId, keyStart }: KeyLocation, bytes: Buffer, start: number, end: number): boolean {
    const length = end - start;
    const position = (this.inline?.position ?? pageId * this.file.pageBytes) + keyStart;
    if (this.scratch.length < length) this.scratch = Buffer.alloc(length);
    if (!this.file.readInto(this.scratch, position, 0, length))
      throw damagedError(this.file.name, "it was truncated while it was being read");
    return bytes.compare(this.scratch, 0, length, start, end) === 0;
  }
}

/** Computes the 32-bit FNV-1a hash, and mixes the high bits into the low bits that select a slot. */
function hashOf(bytes: Buffer, start: number, end: number): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = start; at < end; at += 1) hash = Math.imul(hash ^ (bytes[at] ?? 0), 0x01000193);
  hash = Math.imul(hash ^ (hash >>> 16), 0x85ebca6b);
  return (hash ^ (hash >>> 13)) >>> 0;
}
