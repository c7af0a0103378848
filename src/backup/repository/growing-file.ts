// Reads a file while another part of this process is still writing it.

import { open } from "node:fs/promises";
import { Readable } from "node:stream";
import { setTimeout } from "node:timers/promises";
import { transferBufferBytes } from "../../adapters/checksum-stream";
import { releaseBuffers } from "../../adapters/release-buffers";

/** How long the reader pauses when it has caught up with the writer. */
const pauseMs = 20;

/** Streams the file, which must exist. The stream ends only after `written` has resolved, and fails if `written` rejects. */
export function readGrowingFile(path: string, written: Promise<unknown>): Readable {
  let isComplete = false;
  let failure: { readonly error: unknown } | undefined;
  written.then(
    () => {
      isComplete = true;
    },
    (error: unknown) => {
      failure = { error };
    },
  );
  async function* chunks(): AsyncGenerator<Buffer> {
    const file = await open(path);
    try {
      while (failure === undefined) {
        const wasComplete = isComplete;
        const { buffer, bytesRead } = await file.read({ buffer: Buffer.allocUnsafe(transferBufferBytes) });
        releaseBuffers(buffer.length);
        if (bytesRead > 0) yield buffer.subarray(0, bytesRead);
        else if (wasComplete) return;
        if (bytesRead < buffer.length && !isComplete) await setTimeout(pauseMs);
      }
      throw failure.error;
    } finally {
      await file.close();
    }
  }
  return Readable.from(chunks(), { objectMode: false });
}
