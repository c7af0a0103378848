// Compresses and encrypts the files of a backup, so that `age --decrypt | gunzip` opens them without Quorate.

import { PassThrough, pipeline, type Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { damagedFileError, decrypt, encrypt } from "./age";
import { parallelGzip } from "./parallel-gzip";

/** Large buffers keep zlib's thread busy while the main thread hashes and encrypts. */
const bufferBytes = 256 * 1024;

/** Returns the name of a file as stored, such as snapshot.db.gz.age. */
export function sealedName(name: string, recipients: readonly string[]): string {
  return recipients.length === 0 ? `${name}.gz` : `${name}.gz.age`;
}

type Stage = (source: AsyncIterable<Buffer>) => AsyncIterable<Buffer>;

/** Pipes a source through stages. The result fails with the first error, and destroying it also destroys the source. */
function through(source: Readable, stages: readonly Stage[]): Readable {
  const output = new PassThrough({ highWaterMark: bufferBytes });
  // The typings accept only streams in a list, but Node.js accepts generators too.
  const steps: readonly unknown[] = [source, ...stages, output];
  pipeline(steps as readonly NodeJS.ReadWriteStream[], () => undefined);
  output.once("close", () => source.destroy());
  return output;
}

/** Compresses with gzip's default level, then encrypts to the recipients, if there are any. Errors of `plain` pass through. */
export function seal(plain: Readable, recipients: readonly string[]): Readable {
  if (recipients.length === 0) return through(plain, [parallelGzip]);
  return through(plain, [parallelGzip, (source) => encrypt(source, recipients)]);
}

/** Reverses `seal`. The result fails with a RecoveryError for damage or a wrong key. */
export function unseal(
  stored: Readable,
  name: string,
  identities: readonly string[],
  isEncrypted: boolean = name.endsWith(".age"),
): Readable {
  const decompress: Stage = (source) => gunzip(source, name);
  if (!isEncrypted) return through(stored, [decompress]);
  return through(stored, [(source) => decrypt(source, name, identities), decompress]);
}

async function* gunzip(source: AsyncIterable<Buffer>, name: string): AsyncIterable<Buffer> {
  // The pipeline must not get the stream itself: it would fail that stream with zlib's error, which would then be reported first.
  async function* chunks(): AsyncIterable<Buffer> {
    yield* source;
  }
  try {
    yield* pipeline(chunks(), createGunzip({ chunkSize: bufferBytes }), () => undefined);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw code?.startsWith("Z_") === true ? damagedFileError(name, `gzip reports "${message}"`) : error;
  }
}
