// Finds damage inside a record that still parses. bbolt has no checksums for data, so this looks for the traces of a lost write:
// a sector of zeros, or an overflow page that still has its earlier content.

import { listFields } from "../../core/protobuf";
import { leafSpan, type Page, parseHeader } from "../bolt/page";
import type { KeyRecord } from "../key-record";

/** "suspect" is a sector of zeros that can be part of the value. "destroyed" cannot be an intact value. */
export type ValueDamage = "none" | "suspect" | "destroyed";

/** Positions in a page, from `start` to before `end`. */
interface Span {
  readonly start: number;
  readonly end: number;
}

const sectorBytes = 512;
const zeroSector = Buffer.alloc(sectorBytes);
const protobufPrefix = "k8s\0";

export class PageDamage {
  private readonly blockBytes: number;
  private readonly foreign: readonly Span[];

  constructor(private readonly page: Page) {
    this.blockBytes = page.bytes.length / (page.overflow + 1);
    this.foreign = page.overflow === 0 || page.count === 0 ? [] : this.findForeignBlocks();
  }

  /** Checks the last field of a record, which no later field guards: the key of a deletion, or the lease of a put. */
  hasDamagedEnd(record: KeyRecord, element: number): boolean {
    const { end } = leafSpan(this.page, element);
    if (record.kind === "delete")
      return this.isForeign(record.keyStart, end) || this.hasZeroSector(record.keyStart, end);
    // Protobuf never ends a number with a zero byte.
    return record.kind === "put" && record.valueEnd < end && this.page.bytes[end - 1] === 0;
  }

  ofValue({ valueStart, valueEnd }: KeyRecord, key: string): ValueDamage {
    if (this.isForeign(valueStart, valueEnd)) return "destroyed";
    const value = this.page.bytes.subarray(valueStart, valueEnd);
    const head = value.toString("latin1", 0, 8);
    const isProtobuf = head.startsWith(protobufPrefix);
    const isInOverflow = valueEnd > this.blockBytes;
    const endsInZeros = this.hasZeroSector(Math.max(valueStart, valueEnd - 3), valueEnd);
    if ((isInOverflow || endsInZeros) && key.startsWith("/registry/") && !isWellFormed(value, head)) return "destroyed";
    // An intact value can end with a few zero bytes, followed by the unused rest of its page. A protobuf object always has one.
    if (!this.hasZeroSector(valueStart, valueEnd - 3)) return endsInZeros && !isProtobuf ? "suspect" : "none";
    const mayBeBinary = /\/(configmaps|secrets)\//.test(key);
    return head === "k8s:enc:" || head.startsWith('{"') || (isProtobuf && !mayBeBinary) ? "destroyed" : "suspect";
  }

  /** An overflow page has no header, and bbolt fills the rest of the last one with zeros. Other content is from another transaction. */
  private findForeignBlocks(): readonly Span[] {
    const { id, overflow, bytes, count } = this.page;
    const spans: Span[] = [];
    for (let block = 1; block <= overflow; block += 1) {
      const start = block * this.blockBytes;
      const header = parseHeader(bytes, start);
      if (header?.id === id + block) spans.push({ start, end: start + (header.overflow + 1) * this.blockBytes });
    }
    const lastStart = overflow * this.blockBytes;
    const unused = bytes.subarray(Math.max(lastStart, leafSpan(this.page, count - 1).end));
    if (!unused.equals(Buffer.alloc(unused.length))) spans.push({ start: lastStart, end: bytes.length });
    return spans;
  }

  private isForeign(start: number, end: number): boolean {
    return this.foreign.some((span) => span.start < end && start < span.end);
  }

  /** Checks whether a sector of zeros starts in a range of the page. */
  private hasZeroSector(start: number, end: number): boolean {
    const { position, bytes } = this.page;
    const first = Math.ceil((position + start) / sectorBytes) * sectorBytes - position;
    for (let at = first; at < end && at + sectorBytes <= bytes.length; at += sectorBytes)
      if (bytes[at] === 0 && zeroSector.compare(bytes, at, at + sectorBytes) === 0) return true;
    return false;
  }
}

/** Checks the syntax of a JSON object, or the envelope of a protobuf object. Other formats pass. */
function isWellFormed(value: Buffer, head: string): boolean {
  if (head.startsWith(protobufPrefix))
    return listFields(value.subarray(protobufPrefix.length))?.every(([number]) => number > 0) === true;
  if (!head.startsWith('{"')) return true;
  try {
    JSON.parse(value.toString("latin1"));
    return true;
  } catch {
    return false;
  }
}
