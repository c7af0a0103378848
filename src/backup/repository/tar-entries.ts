// Reads the entries of a tar archive one by one, without writing anything to disk.

import { posix } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { extract, type Header } from "tar-stream";

export interface EntryReader {
  /** Receives the entry's content. */
  readonly onData?: (chunk: Buffer) => void;
  /** May throw to reject the archive. */
  readonly onEnd?: () => void;
}

/** Calls `readerOf` with each entry's absolute path. @throws Error if the archive is damaged. */
export function readTarEntries(tar: Readable, readerOf: (path: string, header: Header) => EntryReader): Promise<void> {
  const reader = extract().on("entry", (header, content, next) => {
    const { onData, onEnd } = readerOf(posix.resolve("/", header.name), header);
    content.on("data", (chunk) => onData?.(chunk as Buffer));
    // The pipeline reports the same error.
    content.on("error", () => undefined);
    content.on("end", () => {
      try {
        onEnd?.();
      } catch (error) {
        return next(error as Error);
      }
      next();
    });
  });
  return pipeline(tar, reader);
}
