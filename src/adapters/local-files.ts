// Writes and reads files on the operator's machine. A file is written under a temporary name, synced and then renamed, so that a
// partial file is never used. Encrypted files go through `openssl enc`, so that they can be decrypted without quorate.

import { spawn } from "node:child_process";
import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { basename, dirname, join } from "node:path";
import { type Readable, Writable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { replaceFileFromStream } from "../core/durable-file";
import { openSslCommand } from "../core/encryption";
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
  { path, passphrase }: LocalFile,
  fill: (sink: Writable) => Promise<T>,
  isComplete: (filled: T) => boolean,
  snapshot?: { readonly sha256?: string },
): Promise<WriteOutcome<T>> {
  const temporary = join(dirname(path), `${partialFileMarker}${basename(path)}-${randomBytes(4).toString("hex")}`);
  const writePart = async (): Promise<WriteOutcome<T>> => {
    const [data, file] = sumsFor(passphrase);
    const disk = new SyncedFileStream(temporary);
    const stages = passphrase === undefined ? [disk] : [openSsl("encrypt", passphrase), file, disk];
    const writing = failureOf(flow(data, ...stages));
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
      return { kind: "kept", filled, sums: sumsOf(data, file) };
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

function readLocalFile({ path, passphrase }: LocalFile): { readonly data: Readable; sums(): FileSums } {
  const [data, file] = sumsFor(passphrase);
  // An error destroys `data`, so its reader receives the error.
  const stages = passphrase === undefined ? [data] : [file, openSsl("decrypt", passphrase), data];
  flow(createReadStream(path, { highWaterMark: transferBufferBytes }), ...stages).catch(() => undefined);
  return { data, sums: () => sumsOf(data, file) };
}

type Stage = Writable | ((source: AsyncIterable<Uint8Array>) => AsyncGenerator<Uint8Array>);

// The type definitions of `pipeline` only allow a fixed number of stages.
const flow = pipeline as (source: Readable, ...stages: readonly Stage[]) => Promise<void>;

/** Returns the checksum streams for the data and for its file. They are the same stream unless the file is encrypted. */
function sumsFor(passphrase: string | undefined): readonly [ChecksumStream, ChecksumStream] {
  const data = new ChecksumStream();
  return [data, passphrase === undefined ? data : new ChecksumStream()];
}

function sumsOf(data: ChecksumStream, file: ChecksumStream): FileSums {
  return { sha256: data.digest, bytes: data.bytes, fileSha256: file.digest };
}

/** Resolves to the error that `work` rejects with, or to undefined if it succeeds. */
function failureOf(work: Promise<unknown>): Promise<Error | undefined> {
  return work.then(
    () => undefined,
    (error: unknown) => (error instanceof Error ? error : new Error(String(error))),
  );
}

// The passphrase is passed through a separate pipe, so that it appears in neither the process list nor the environment.
function openSsl(direction: "encrypt" | "decrypt", passphrase: string) {
  return async function* (source: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    const [program, ...args] = openSslCommand(direction);
    const child = spawn(program, [...args, "-pass", "fd:3"], {
      stdio: ["pipe", "pipe", "pipe", "pipe"],
      detached: true,
    });
    let stderr = "";
    child.stderr?.on("data", (text: Buffer) => {
      stderr = (stderr + text.toString("utf8")).slice(-300);
    });
    const closed = failureOf(once(child, "close"));
    const secret = child.stdio[3];
    if (secret instanceof Writable) secret.on("error", () => undefined).end(`${passphrase}\n`);
    if (child.stdin === null || child.stdout === null) throw new Error("openssl has no pipes");
    const feeding = failureOf(pipeline(source, child.stdin));
    try {
      yield* child.stdout as AsyncIterable<Uint8Array>;
      const startError = await closed;
      if (startError !== undefined) throw startError;
      if (child.exitCode !== 0) throw new Error(openSslError(direction, stderr));
      const feedError = await feeding;
      if (feedError !== undefined) throw feedError;
    } finally {
      child.kill("SIGKILL");
    }
  };
}

function openSslError(direction: "encrypt" | "decrypt", stderr: string): string {
  // OpenSSL 1.1 and 3 print "bad decrypt". This check can miss a wrong passphrase, which sometimes decrypts to garbage with valid padding.
  if (direction === "decrypt" && /bad decrypt|wrong final block/.test(stderr)) return "wrong passphrase";
  if (/bad magic number/.test(stderr)) return "the file was not encrypted with openssl enc";
  return `openssl failed: ${stderr.trim().split("\n").slice(-1).join("")}`;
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
  const { code, syscall } = error as NodeJS.ErrnoException;
  if (code === "ENOSPC" || code === "EDQUOT") return "no space left on the disk";
  if (code === "ENOENT" && String(syscall).startsWith("spawn")) return "openssl is not installed";
  return error.message;
}
