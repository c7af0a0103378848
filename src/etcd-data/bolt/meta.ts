// Reads and writes the two meta pages at the start of a bbolt file. Source: bbolt internal/common/meta.go.

import { headerBytes, writeHeader } from "./page";

export interface Meta {
  readonly pageBytes: number;
  /** The root page of the tree that lists the buckets. */
  readonly root: number;
  /** The page that lists the free pages. Undefined if bbolt does not store that list, which is etcd's default. */
  readonly freelist: number | undefined;
  /** The number of pages in use. The file may be longer. */
  readonly pageCount: number;
  readonly transaction: number;
}

const magic = 0xed0cdaed;
const formatVersion = 2;
const noFreelist = 0xffffffffffffffffn;
/** The position of each field in the page. */
const at = { magic: 16, version: 20, pageBytes: 24, root: 32, freelist: 48, pageCount: 56, transaction: 64, sum: 72 };

/** The length of the used part of a meta page. */
export const metaBytes = at.sum + 8;
/** bbolt uses the memory page size of the machine that created the file. */
export const pageSizes: readonly number[] = [4096, 8192, 16384, 32768, 65536, 1024, 2048];

/** Parses the start of a meta page. Returns undefined if it is not a meta page or fails its checksum. */
export function parseMeta(page: Buffer): Meta | undefined {
  if (page.length < metaBytes || page.readUInt32LE(at.magic) !== magic) return undefined;
  if (page.readUInt32LE(at.version) !== formatVersion || page.readBigUInt64LE(at.sum) !== checksumOf(page))
    return undefined;
  const pageBytes = page.readUInt32LE(at.pageBytes);
  if (!pageSizes.includes(pageBytes)) return undefined;
  const freelist = page.readBigUInt64LE(at.freelist);
  return {
    pageBytes,
    root: Number(page.readBigUInt64LE(at.root)),
    freelist: freelist === noFreelist ? undefined : Number(freelist),
    pageCount: Number(page.readBigUInt64LE(at.pageCount)),
    transaction: Number(page.readBigUInt64LE(at.transaction)),
  };
}

/** Returns a whole meta page. bbolt stores even transactions in page 0 and odd transactions in page 1. */
export function encodeMeta(meta: Meta): Buffer {
  const page = Buffer.alloc(meta.pageBytes);
  writeHeader(page, { id: meta.transaction % 2, kind: "meta", count: 0, overflow: 0 });
  page.writeUInt32LE(magic, at.magic);
  page.writeUInt32LE(formatVersion, at.version);
  page.writeUInt32LE(meta.pageBytes, at.pageBytes);
  page.writeBigUInt64LE(BigInt(meta.root), at.root);
  page.writeBigUInt64LE(meta.freelist === undefined ? noFreelist : BigInt(meta.freelist), at.freelist);
  page.writeBigUInt64LE(BigInt(meta.pageCount), at.pageCount);
  page.writeBigUInt64LE(BigInt(meta.transaction), at.transaction);
  page.writeBigUInt64LE(checksumOf(page), at.sum);
  return page;
}

/** Computes the 64-bit FNV-1a hash of the fields before the checksum. */
function checksumOf(page: Buffer): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of page.subarray(headerBytes, at.sum))
    hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
