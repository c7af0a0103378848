// Writes and reads files on the operator's machine. A file is written under a temporary name, synced and then renamed, so that a
// partial file is never used.

import { randomBytes } from "node:crypto";
import { createReadStream } from "node:fs";
import { basename, dirname, join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { replaceFileFromStream } from "../core/durable-file";
import type { LocalFiles, WriteOutcome } from "../core/local-files";
import type { FileSums, LocalFile } from "../core/step";
import { ChecksumStream, transferBufferBytes } from "./checksum-stream";
import { SyncedFileStream } from "./synced-file-stream";

export const localFiles: LocalFiles = { write: writeLocalFile, read: readLocalFile };

/** Marks the name of a file that is still being written. A killed quorate process may leave such a file behind. */
export const partialFileMarker = ".quorate-part-";

const damagedSnapshotMessage =
  "the snapshot on the node is damaged: its data does not match the checksum that etcd appended; check the node's disk, move the snapshot away, then retry";

async function writeLocalFile<T>(
  { path }: LocalFile,
  fill: (sink: Writable) => Promise<T>,
  isComplete: (filled: T) => boolean,
  snapshot?: { readonly sha256?: string },
): Promise<WriteOutcome<T>> {
  const temporary = join(dirname(path), `${partialFileMarker}${basename(path)}-${randomBytes(4).toString("hex")}`);
  const writePart = async (): Promise<WriteOutcome<T>> => {
    const data = new ChecksumStream();
    const disk = new SyncedFileStream(temporary);
    const writing = failureOf(pipeline(data, disk));
    try {
      const filled = await fill(data);
      if (!isComplete(filled)) {
        data.destroy();
        const broken = await writing;
        // `fill` only sees the stream close. If a disk error closed the stream, report the disk error.
        return broken !== undefined && !isCutOff(broken) ? failed(path, broken) : { kind: "refused", filled };
      }
      const broken = await writing;
      if (broken !== undefined) return failed(path, broken);
      if (snapshot !== undefined) {
        if (snapshot.sha256 !== undefined && data.digest !== snapshot.sha256) return { kind: "refused", filled };
        if (data.hasWrongTrailer) return { kind: "failed", message: damagedSnapshotMessage };
      }
      return { kind: "kept", filled, sums: sumsOf(data) };
    } finally {
      data.destroy();
      await writing;
    }
  };
  try {
    let outcome!: WriteOutcome<T>;
    const isKept = async (): Promise<boolean> => {
      outcome = await writePart();
      return outcome.kind === "kept";
    };
    await replaceFileFromStream(path, isKept, { temporary });
    return outcome;
  } catch (error) {
    return failed(path, error);
  }
}

function readLocalFile({ path }: LocalFile): { readonly data: Readable; sums(): FileSums } {
  const data = new ChecksumStream();
  // An error destroys `data`, so its reader receives the error.
  pipeline(createReadStream(path, { highWaterMark: transferBufferBytes }), data).catch(() => undefined);
  return { data, sums: () => sumsOf(data) };
}

function sumsOf(data: ChecksumStream): FileSums {
  return { sha256: data.digest, bytes: data.bytes };
}

/** Resolves to the error that `work` rejects with, or to undefined if it succeeds. */
function failureOf(work: Promise<unknown>): Promise<Error | undefined> {
  return work.then(
    () => undefined,
    (error: unknown) => (error instanceof Error ? error : new Error(String(error))),
  );
}

/** Checks whether a stream failed only because its other end closed, which is not a local error. */
export function isCutOff(error: Error): boolean {
  return ["ERR_STREAM_PREMATURE_CLOSE", "ABORT_ERR", "EPIPE"].includes(String((error as NodeJS.ErrnoException).code));
}

function failed(path: string, error: unknown): { readonly kind: "failed"; readonly message: string } {
  return { kind: "failed", message: `could not write ${path} on this machine: ${describeWriteError(error)}` };
}

function describeWriteError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const { code } = error as NodeJS.ErrnoException;
  if (code === "ENOSPC" || code === "EDQUOT") return "no space left on the disk";
  return error.message;
}
