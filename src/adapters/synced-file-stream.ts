// Writes a stream to a new private file. The stream finishes only once all data is on disk.

import { close, fdatasync, fsync, openSync, writeFileSync } from "node:fs";
import { Writable } from "node:stream";
import { promisify } from "node:util";
import { transferBufferBytes } from "./checksum-stream";

/** The disk starts to catch up after this many bytes, so that little is left to sync at the end of a large download. */
const unsyncedBytesMax = 64 * 1024 * 1024;

type Done = (error?: Error | null) => void;

export class SyncedFileStream extends Writable {
  private readonly descriptor: number;
  private unsyncedBytes = 0;
  /** The sync in progress. It never rejects. */
  private syncing: Promise<void> | undefined;

  /** @throws Error if the file exists or cannot be created. */
  constructor(path: string) {
    super({ highWaterMark: transferBufferBytes });
    this.descriptor = openSync(path, "wx", 0o600);
  }

  // Writes block: they only copy to the page cache, which costs less than handing each of ssh's small chunks to another thread.
  override _write(chunk: Buffer, _encoding: BufferEncoding, done: Done): void {
    try {
      writeFileSync(this.descriptor, chunk);
    } catch (error) {
      done(error as Error);
      return;
    }
    this.unsyncedBytes += chunk.length;
    if (this.unsyncedBytes >= unsyncedBytesMax) this.syncing ??= this.syncInBackground();
    done();
  }

  override _final(done: Done): void {
    void Promise.resolve(this.syncing).then(() => {
      if (!this.destroyed) fsync(this.descriptor, done);
    });
  }

  override _destroy(error: Error | null, done: Done): void {
    void Promise.resolve(this.syncing).then(() => close(this.descriptor, (closeError) => done(error ?? closeError)));
  }

  private async syncInBackground(): Promise<void> {
    this.unsyncedBytes = 0;
    // The kernel reports a write error only once, so the final sync would succeed after this one has failed.
    await promisify(fdatasync)(this.descriptor).catch((error: Error) => this.destroy(error));
    this.syncing = undefined;
  }
}
