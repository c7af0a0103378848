// Reads and writes ranges of a large file with a fixed amount of memory.

import { closeSync, constants, fstatSync, openSync, readSync, writeSync } from "node:fs";
import { inputError, invariantError } from "../core/errors";
import { withFileErrors } from "./file-errors";

export interface ReadableFile {
  readonly path: string;
  /** What errors call the file: its path, unless it is a temporary copy. */
  readonly name: string;
  /** The size of the file when it was opened. */
  readonly bytes: number;
  /** Fills `target[start, end)` from a position in the file. Returns false if the file ends first. */
  readInto(target: Buffer, position: number, start?: number, end?: number): boolean;
  /** Safe to call twice. */
  close(): void;
}

/** @throws RecoveryError "input" if the path is not a readable regular file. */
export function openReadable(path: string, name: string = path): ReadableFile {
  // Without O_NONBLOCK, opening a named pipe would wait for a writer.
  const descriptor = withFileErrors("read", name, () => openSync(path, constants.O_RDONLY | constants.O_NONBLOCK));
  const stats = fstatSync(descriptor);
  if (!stats.isFile()) {
    closeSync(descriptor);
    throw inputError(`${name} is not a regular file`, {
      hint: "give the path of a snapshot, or of member/snap/db in a copy of etcd's data directory",
    });
  }
  let isOpen = true;
  return {
    path,
    name,
    bytes: stats.size,
    readInto: (target, position, start = 0, end = target.length) => {
      // The descriptor's number may belong to another file by now.
      if (!isOpen) throw invariantError(`${path} was read after it was closed`);
      return withFileErrors("read", name, () => readFully(descriptor, target, position, start, end));
    },
    close: () => {
      if (isOpen) closeSync(descriptor);
      isOpen = false;
    },
  };
}

/** Fills `target[start, end)` from a position in the file. Returns false if the file ends first. */
export function readFully(descriptor: number, target: Buffer, position: number, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const count = readSync(descriptor, target, at, end - at, position + at - start);
    if (count === 0) return false;
    at += count;
  }
  return true;
}

export function writeFully(descriptor: number, bytes: Buffer, position: number): void {
  for (let at = 0; at < bytes.length;) at += writeSync(descriptor, bytes, at, bytes.length - at, position + at);
}

/** Appends to a file in large writes. */
export class Appender {
  private readonly buffer = Buffer.allocUnsafe(1 << 20);
  private buffered = 0;

  constructor(
    private readonly descriptor: number,
    private written: number,
  ) {}

  /** The position of the next byte. */
  get position(): number {
    return this.written + this.buffered;
  }

  append(bytes: Buffer): void {
    for (let at = 0; at < bytes.length;) {
      const count = bytes.copy(this.buffer, this.buffered, at);
      at += count;
      this.buffered += count;
      if (this.buffered === this.buffer.length) this.flush();
    }
  }

  flush(): void {
    writeFully(this.descriptor, this.buffer.subarray(0, this.buffered), this.written);
    this.written += this.buffered;
    this.buffered = 0;
  }
}
