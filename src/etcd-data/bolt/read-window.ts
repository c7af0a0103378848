// Reads ahead while the requested pages are next to each other, in either direction. A defragmented database is then read in large
// blocks. The pages of a long-running member are scattered, and are read one by one.

import type { ReadableFile } from "../file-bytes";

const aheadBytesMax = 96 << 10;

export class ReadWindow {
  /** A part of the file. Each read replaces this buffer and never overwrites it, so callers may keep ranges of it. */
  bytes = Buffer.alloc(0);
  /** The position of `bytes` in the file. */
  start = 0;
  private aheadBytes = 0;

  constructor(
    private readonly file: ReadableFile,
    private readonly pageBytes: number,
    private readonly fileEnd: number,
  ) {}

  /** Moves the window so that it contains a range of the file. Returns false if the file ends first. */
  cover(position: number, length: number): boolean {
    const windowEnd = this.start + this.bytes.length;
    if (position >= this.start && position + length <= windowEnd) return true;
    if (position + length > this.fileEnd) return false;
    // Most pages with Kubernetes objects have a few overflow pages. Reading them at once saves a second call.
    const usualBytes = 4 * this.pageBytes;
    const isBefore = position < this.start && this.start - position <= 2 * usualBytes;
    const isAfter = position >= this.start && position <= windowEnd;
    this.aheadBytes = isBefore || isAfter ? Math.min(2 * this.aheadBytes + this.pageBytes, aheadBytesMax) : 0;
    const start = isBefore ? Math.max(0, position - this.aheadBytes) : position;
    const wantedEnd = isBefore ? this.start : position + usualBytes + this.aheadBytes;
    const end = Math.min(Math.max(wantedEnd, position + length), this.fileEnd);
    const bytes = Buffer.allocUnsafeSlow(end - start);
    if (!this.file.readInto(bytes, start)) return false;
    [this.bytes, this.start] = [bytes, start];
    return true;
  }
}
