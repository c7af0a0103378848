// Writes a new bbolt file from sorted pairs, bottom up. Only one unfinished page for each level of a tree is in memory.

import { invariantError } from "../../core/errors";
import { Appender, writeFully } from "../file-bytes";
import { encodeMeta } from "./meta";
import { bucketFlag, bucketHeaderBytes, elementAt, elementBytes, headerBytes, type Pair, writeHeader } from "./page";

const pageBytes = 4096;
const freelistPage = 2;
/** A page is closed when it has this many bytes. Pages of several blocks waste less space after their last value. */
const leafBytes = 4 * pageBytes;

type Kind = "leaf" | "branch";

/** Writes the buckets to an empty file and returns its length. The pairs of each bucket must be in ascending key order. */
export function writeBolt(descriptor: number, buckets: ReadonlyMap<string, Iterable<Pair>>): number {
  const file = new Appender(descriptor, freelistPage * pageBytes);
  const freelist = Buffer.alloc(pageBytes);
  writeHeader(freelist, { id: freelistPage, kind: "freelist", count: 0, overflow: 0 });
  file.append(freelist);
  const list = [...buckets]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, pairs]): Pair => {
      const value = Buffer.alloc(bucketHeaderBytes);
      value.writeBigUInt64LE(BigInt(writeTree(file, pairs, 0)));
      return { key: Buffer.from(name, "latin1"), value };
    });
  const root = writeTree(file, list, bucketFlag);
  file.flush();
  const meta = { pageBytes, root, freelist: freelistPage, pageCount: file.position / pageBytes };
  for (const transaction of [2, 1])
    writeFully(descriptor, encodeMeta({ ...meta, transaction }), (transaction % 2) * pageBytes);
  return file.position;
}

/** The elements of an unfinished page. The value of a branch element is the child's page ID. */
interface Level {
  pairs: Pair[];
  bytes: number;
}

/** Returns the ID of the root page. */
function writeTree(file: Appender, pairs: Iterable<Pair>, flags: number): number {
  const levels: Level[] = [];
  const kindAt = (depth: number): Kind => (depth === 0 ? "leaf" : "branch");
  const closePage = (depth: number, elements: readonly Pair[]): void => {
    const value = Buffer.alloc(8);
    value.writeBigUInt64LE(BigInt(writePage(file, kindAt(depth), elements, flags)));
    add(depth + 1, { key: Buffer.from(elements[0]?.key ?? []), value });
  };
  const add = (depth: number, pair: Pair): void => {
    const level = levels[depth] ?? { pairs: [], bytes: headerBytes };
    levels[depth] = level;
    const size = sizeOf(kindAt(depth), pair);
    const isFull = level.bytes + size > (depth === 0 ? leafBytes : pageBytes);
    // bbolt cannot delete from a branch page that has one child. So a full branch page gives its last child to the next page.
    const carried = depth === 0 ? 0 : 1;
    if (isFull && level.pairs.length > 2 * carried) {
      const kept = level.pairs.splice(level.pairs.length - carried);
      closePage(depth, level.pairs);
      level.pairs = kept;
      level.bytes = kept.reduce((sum, element) => sum + sizeOf("branch", element), headerBytes);
    }
    level.pairs.push(pair);
    level.bytes += size;
  };
  let previous: Buffer | undefined;
  for (const pair of pairs) {
    if (previous !== undefined && previous.compare(pair.key) >= 0)
      throw invariantError("the keys of a bucket are not in ascending order");
    previous = pair.key;
    add(0, pair);
  }
  let depth = 0;
  for (; depth < levels.length - 1; depth += 1) closePage(depth, levels[depth]?.pairs ?? []);
  return writePage(file, kindAt(depth), levels[depth]?.pairs ?? [], flags);
}

function sizeOf(kind: Kind, { key, value }: Pair): number {
  return elementBytes + key.length + (kind === "leaf" ? value.length : 0);
}

/** Appends a page and returns its ID. */
function writePage(file: Appender, kind: Kind, pairs: readonly Pair[], flags: number): number {
  const id = file.position / pageBytes;
  const blocks = Math.ceil(pairs.reduce((sum, pair) => sum + sizeOf(kind, pair), headerBytes) / pageBytes);
  const page = Buffer.alloc(blocks * pageBytes);
  writeHeader(page, { id, kind, count: pairs.length, overflow: blocks - 1 });
  let end = elementAt(pairs.length);
  for (const [index, { key, value }] of pairs.entries()) {
    const at = elementAt(index);
    const fields = kind === "leaf" ? [flags, end - at, key.length, value.length] : [end - at, key.length];
    for (const [field, number] of fields.entries()) page.writeUInt32LE(number, at + 4 * field);
    end += key.copy(page, end);
    if (kind === "leaf") end += value.copy(page, end);
    else value.copy(page, at + 8);
  }
  file.append(page);
  return id;
}
