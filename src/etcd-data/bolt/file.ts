// Opens a bbolt file read-only and reads single pages. A file without a valid meta page can be opened too, for salvage.

import { inputError } from "../../core/errors";
import { openReadable, type ReadableFile } from "../file-bytes";
import { damagedError } from "../file-errors";
import { type Meta, metaBytes, pageSizes, parseMeta } from "./meta";
import { hasValidElements, type Page, parseHeader } from "./page";
import { ReadWindow } from "./read-window";

export interface BoltFile extends ReadableFile {
  /** 4096 if there is no valid meta page. */
  readonly pageBytes: number;
  /** The number of whole pages in the file. */
  readonly pageCount: number;
  /** The valid meta pages, newest first. */
  readonly metas: readonly Meta[];
  /** Returns a page, or the reason why there is no valid page with this ID. The page's bytes are never overwritten. */
  readPage(id: number): Page | string;
}

/** A page holds a few values, and etcd limits a value to 1.5 MiB by default. A much larger page has a damaged header. */
const pageBytesMax = 128 << 20;

/** @throws RecoveryError "input" if the file cannot be opened. */
export function openBoltFile(path: string, name?: string): BoltFile {
  const file = openReadable(path, name);
  try {
    const metas = readMetas(file);
    const pageBytes = metas[0]?.pageBytes ?? 4096;
    const pageCount = Math.floor(file.bytes / pageBytes);
    return { ...file, pageBytes, pageCount, metas, readPage: pageReader(file, pageBytes, pageCount) };
  } catch (error) {
    file.close();
    throw error;
  }
}

/** Returns the meta page that bbolt would use. @throws RecoveryError "input" if there is none or the file is truncated. */
export function currentMeta({ name, metas: [meta], bytes, pageCount }: BoltFile): Meta {
  if (meta === undefined)
    throw inputError(`${name} is not an etcd database: ${bytes === 0 ? "it is empty" : "it has no valid meta page"}`, {
      hint: "give a file that `etcdctl snapshot save` wrote; decrypt and decompress it first if necessary",
    });
  if (pageCount < meta.pageCount)
    throw damagedError(name, `it is truncated to ${bytes} of ${meta.pageCount * meta.pageBytes} bytes`);
  return meta;
}

function readMetas(file: ReadableFile): readonly Meta[] {
  const bytes = Buffer.alloc(metaBytes);
  const metaAt = (position: number) => (file.readInto(bytes, position) ? parseMeta(bytes) : undefined);
  const first = metaAt(0);
  // The position of the second meta page depends on the page size, which a damaged first page does not give.
  const sizes = first === undefined ? pageSizes : [first.pageBytes];
  const second = sizes.map(metaAt).find((meta, index) => meta?.pageBytes === sizes[index]);
  return [first, second].filter((meta) => meta !== undefined).sort((a, b) => b.transaction - a.transaction);
}

function pageReader(file: ReadableFile, pageBytes: number, pageCount: number): BoltFile["readPage"] {
  const window = new ReadWindow(file, pageBytes, pageCount * pageBytes);
  return (id) => {
    const position = id * pageBytes;
    const header = window.cover(position, pageBytes) ? parseHeader(window.bytes, position - window.start) : "missing";
    if (header === "missing") return `page ${id} is past the end of the file`;
    if (header?.id !== id) return `page ${id} has an invalid header`;
    const { kind, count, overflow } = header;
    const length = (overflow + 1) * pageBytes;
    if (length > pageBytesMax) return `page ${id} has an invalid length`;
    if (!window.cover(position, length)) return `the end of page ${id} is past the end of the file`;
    const bytes = window.bytes.subarray(position - window.start, position - window.start + length);
    const page = { id, kind, count, overflow, bytes, position };
    return hasValidElements(page) ? page : `page ${id} has an invalid element table`;
  };
}
