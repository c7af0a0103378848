// Describes the layout of a bbolt page: a header, a table of elements, then the keys and values. Source: bbolt internal/common/page.go.
// Only meta pages have a checksum, so a changed byte inside a value cannot be detected at this level.

const flagsOf = { branch: 1, leaf: 2, meta: 4, freelist: 16 } as const;
const kinds = new Map(Object.entries(flagsOf).map(([kind, flags]) => [flags as number, kind as PageHeader["kind"]]));

export const headerBytes = 16;
export const elementBytes = 16;
/** The flag of a leaf element whose value is a bucket. */
export const bucketFlag = 1;
/** The length of a bucket's root page ID and sequence number. An inline page may follow them. */
export const bucketHeaderBytes = 16;

export interface PageHeader {
  readonly id: number;
  readonly kind: keyof typeof flagsOf;
  /** The number of elements. */
  readonly count: number;
  /** The number of following pages that belong to this page. They have no header. */
  readonly overflow: number;
}

/** A page whose elements all lie inside `bytes`. */
export interface Page extends PageHeader {
  /** The whole page, with its header and overflow pages. */
  readonly bytes: Buffer;
  /** The position of `bytes` in the file. */
  readonly position: number;
}

export interface Pair {
  readonly key: Buffer;
  readonly value: Buffer;
}

/** Returns undefined if there is no page header at the position. */
export function parseHeader(bytes: Buffer, at = 0): PageHeader | undefined {
  const kind = bytes.length < at + headerBytes ? undefined : kinds.get(bytes.readUInt16LE(at + 8));
  if (kind === undefined) return undefined;
  return { id: readId(bytes, at), kind, count: bytes.readUInt16LE(at + 10), overflow: bytes.readUInt32LE(at + 12) };
}

export function writeHeader(bytes: Buffer, { id, kind, count, overflow }: PageHeader): void {
  bytes.writeBigUInt64LE(BigInt(id), 0);
  bytes.writeUInt16LE(flagsOf[kind], 8);
  bytes.writeUInt16LE(count, 10);
  bytes.writeUInt32LE(overflow, 12);
}

export function readId(bytes: Buffer, at: number): number {
  return bytes.readUInt32LE(at) + bytes.readUInt32LE(at + 4) * 2 ** 32;
}

/** Checks that the keys and values follow the element table without gaps and end inside the page, as bbolt writes them. */
export function hasValidElements({ kind, count, bytes }: Page): boolean {
  if (kind !== "leaf" && kind !== "branch") return true;
  const tableEnd = elementAt(count);
  if (tableEnd > bytes.length || (kind === "branch" && count === 0)) return false;
  let end = tableEnd;
  for (let at = headerBytes; at < tableEnd; at += elementBytes) {
    const fields = kind === "leaf" ? at + 4 : at;
    const keyBytes = bytes.readUInt32LE(fields + 4);
    if (at + bytes.readUInt32LE(fields) !== end || keyBytes === 0) return false;
    end += keyBytes + (kind === "leaf" ? bytes.readUInt32LE(at + 12) : 0);
  }
  return end <= bytes.length;
}

export function elementAt(index: number): number {
  return headerBytes + index * elementBytes;
}

/** Returns the positions of a leaf element's key and value in the page. The key ends where the value starts. */
export function leafSpan({ bytes }: Page, index: number): { keyStart: number; valueStart: number; end: number } {
  const at = elementAt(index);
  const keyStart = at + bytes.readUInt32LE(at + 4);
  const valueStart = keyStart + bytes.readUInt32LE(at + 8);
  return { keyStart, valueStart, end: valueStart + bytes.readUInt32LE(at + 12) };
}

export function leafPairs(page: Page): readonly (Pair & { readonly isBucket: boolean })[] {
  return Array.from({ length: page.count }, (_, index) => {
    const { keyStart, valueStart, end } = leafSpan(page, index);
    return {
      key: page.bytes.subarray(keyStart, valueStart),
      value: page.bytes.subarray(valueStart, end),
      isBucket: (page.bytes.readUInt32LE(elementAt(index)) & bucketFlag) !== 0,
    };
  });
}

/** Returns the ID of a branch page's child. */
export function branchChild({ bytes }: Page, index: number): number {
  return readId(bytes, elementAt(index) + 8);
}

/** Returns the position of a branch element's key in the page. */
export function branchSpan({ bytes }: Page, index: number): { start: number; length: number } {
  const at = elementAt(index);
  return { start: at + bytes.readUInt32LE(at), length: bytes.readUInt32LE(at + 4) };
}

/** Returns the lowest key under a branch page's child. */
export function branchKey(page: Page, index: number): Buffer {
  const { start, length } = branchSpan(page, index);
  return page.bytes.subarray(start, start + length);
}
