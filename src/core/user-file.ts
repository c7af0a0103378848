// Reads user-supplied files. Enforces size limits and accepts the encodings that editors commonly save.

import { closeSync, fstatSync, openSync, readSync } from "node:fs";
import { inputError } from "./errors";
import { type Limit, limitError, limits } from "./limits";

const chunkBytes = 64 * 1024;

/** @throws RecoveryError "input" if the file exceeds the limit, or the file system's error if it cannot be opened. */
export function readUserBytes(path: string, limit: Limit = limits.fileBytes): Buffer {
  const descriptor = openSync(path, "r");
  try {
    const { size } = fstatSync(descriptor);
    if (size > limit.max) throw limitError(path, limit);
    // A pipe or a device reports no size, so the bytes are counted as well.
    const chunks: Buffer[] = [];
    for (let total = 0; total <= limit.max;) {
      const chunk = Buffer.allocUnsafe(Math.max(size - total, chunkBytes));
      const count = readSync(descriptor, chunk);
      if (count === 0) return (chunks.length === 1 ? chunks[0] : undefined) ?? Buffer.concat(chunks);
      chunks.push(count < chunk.length ? Buffer.from(chunk.subarray(0, count)) : chunk);
      total += count;
    }
    throw limitError(path, limit);
  } catch (error) {
    // An error of read(), such as EISDIR, does not name the file.
    throw error instanceof Error && "syscall" in error ? Object.assign(error, { path }) : error;
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the encoding that the byte order mark indicates, or UTF-8 if there is none. */
export function encodingOf([first, second]: Uint8Array): "utf-8" | "utf-16le" | "utf-16be" {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  return first === 0xfe && second === 0xff ? "utf-16be" : "utf-8";
}

/**
 * Returns a file's text without a byte order mark and with LF line endings. Undecodable bytes become U+FFFD.
 * @throws as {@link readUserBytes}, and RecoveryError "input" for a binary file.
 */
export function readUserText(path: string, limit: Limit = limits.fileBytes): string {
  const bytes = readUserBytes(path, limit);
  const text = new TextDecoder(encodingOf(bytes)).decode(bytes);
  if (text.includes("\0"))
    throw inputError(`${path} contains NUL bytes: it is binary, UTF-32, or UTF-16 without a byte order mark`, {
      hint: "save it as UTF-8",
    });
  return text.replace(/\r\n?/g, "\n");
}
