// Computes the SHA-256 of a stream as it passes, and checks the checksum at the end of an etcd snapshot in the same pass.

import { createHash } from "node:crypto";
import { Transform } from "node:stream";
import { releaseBuffers } from "./release-buffers";

/** The buffer size of file transfers. With the default of 16 kB, every chunk pauses and resumes its source. */
export const transferBufferBytes = 1024 * 1024;

/**
 * A snapshot is a database, whose size is a multiple of 512 bytes, followed by the database's SHA-256 (the trailer).
 * Source: etcd client/v3/snapshot, hasChecksum.
 */
const trailerBytes = 32;
const sectorBytes = 512;

export class ChecksumStream extends Transform {
  bytes = 0;
  /** The hash of all bytes so far except `tail`. */
  private readonly hash = createHash("sha256");
  /** The last bytes so far, which may turn out to be the trailer. */
  private tail: Buffer = Buffer.alloc(0);

  constructor() {
    super({ highWaterMark: transferBufferBytes });
  }

  get digest(): string {
    return this.hash.copy().update(this.tail).digest("hex");
  }

  /** True if the data has the size of a snapshot with a trailer, but the trailer does not match. etcd refuses to restore such a file. */
  get hasWrongTrailer(): boolean {
    const hasTrailer = this.bytes > sectorBytes && this.bytes % sectorBytes === trailerBytes;
    return hasTrailer && !this.hash.copy().digest().equals(this.tail);
  }

  /** True if the data is a complete snapshot. */
  get hasValidTrailer(): boolean {
    return this.bytes > sectorBytes && this.hash.copy().digest().equals(this.tail);
  }

  override _transform(chunk: Buffer, _encoding: BufferEncoding, done: (error: null, chunk: Buffer) => void): void {
    this.bytes += chunk.length;
    releaseBuffers(chunk.length);
    const isShort = chunk.length < trailerBytes;
    if (!isShort) this.hash.update(this.tail);
    const unhashed = isShort ? Buffer.concat([this.tail, chunk]) : chunk;
    this.hash.update(unhashed.subarray(0, -trailerBytes));
    this.tail = unhashed.subarray(-trailerBytes);
    done(null, chunk);
  }
}
