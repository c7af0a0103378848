// Streams files in the age format (https://c2sp.org/age).
//
// The age-encryption package handles the header and all public-key cryptography. The payload is encrypted here with the
// ChaCha20-Poly1305 of Node.js, because the package's own cipher is written in JavaScript and is several times slower.

import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from "node:crypto";
import { advice, quorate } from "../../core/advice";
import { inputError, type RecoveryError } from "../../core/errors";

type Chunks = AsyncIterable<Buffer>;

const chunkBytes = 64 * 1024;
const tagBytes = 16;
const nonceBytes = 16;
const headerBytesMax = 1024 * 1024;
const versionLine = "age-encryption.org/v1\n";
const cipherName = "chacha20-poly1305";

// Loaded lazily: most commands never encrypt.
const library = () =>
  require("age-encryption") as typeof import("age-encryption", { with: { "resolution-mode": "import" }});

/** The error for a stored file that cannot be what Quorate wrote. */
export function damagedFileError(name: string, reason: string): RecoveryError {
  return inputError(`${name} is damaged: ${reason}`, {
    hint: advice`choose another backup from ${quorate("backup", "list")}, and check it with ${quorate("backup", "verify")}`,
  });
}

/** Returns the public key of a private key, or undefined if the text is not an age private key. */
export async function recipientOf(identity: string): Promise<string | undefined> {
  try {
    return await library().identityToRecipient(identity);
  } catch {
    return undefined;
  }
}

export function newIdentity(): Promise<string> {
  return library().generateX25519Identity();
}

/** @throws RecoveryError "input" if data cannot be encrypted to one of the public keys. */
export async function requireRecipients(recipients: readonly string[]): Promise<void> {
  await newHeader(recipients);
}

async function newHeader(recipients: readonly string[]): Promise<{ header: Buffer; fileKey: Uint8Array }> {
  const encrypter = new (library().Encrypter)();
  for (const recipient of recipients) {
    try {
      encrypter.addRecipient(recipient);
    } catch (cause) {
      throw inputError(`the backup policy has an invalid age public key: ${recipient}`, {
        cause,
        hint: "set `recipients` to the output of `age-keygen -y KEY_FILE`",
      });
    }
  }
  let fileKey: Uint8Array = new Uint8Array();
  // This recipient adds nothing to the header. It only receives the file key that the package generated.
  encrypter.addRecipient({
    wrapFileKey: (key) => {
      fileKey = key.slice();
      return [];
    },
  });
  const emptyFile = Buffer.from(await encrypter.encrypt(new Uint8Array()));
  return { header: emptyFile.subarray(0, -(nonceBytes + tagBytes)), fileKey };
}

async function openHeader(header: Buffer, name: string, identities: readonly string[]): Promise<Uint8Array> {
  const decrypter = new (library().Decrypter)();
  let isUnmatched = false;
  try {
    for (const identity of identities) decrypter.addIdentity(identity);
    // Identities are tried in order, so this one is reached only if the header is valid and no key matches.
    decrypter.addIdentity({
      unwrapFileKey: () => {
        isUnmatched = true;
        return null;
      },
    });
    return await decrypter.decryptHeader(header);
  } catch {
    if (!isUnmatched) throw damagedFileError(name, "its age header is invalid");
    throw keyError(name, identities, []);
  }
}

/** The error for a missing or wrong private key. `recipients` are the public keys that the data is encrypted to, if known. */
export function keyError(name: string, identities: readonly string[], recipients: readonly string[]): RecoveryError {
  const problem = identities.length === 0 ? "is encrypted, and no key was given" : "is encrypted to a different key";
  const key = recipients.length === 0 ? "the age private key" : `the private key of ${recipients.join(" or ")}`;
  return inputError(`${name} ${problem}`, { hint: `pass --identity with a file that contains ${key}` });
}

function payloadKey(fileKey: Uint8Array, nonce: Buffer): Buffer {
  return Buffer.from(hkdfSync("sha256", fileKey, nonce, "payload", 32));
}

/** An 11-byte counter, then a byte that marks the last chunk. The mark is what makes truncation detectable. */
function chunkNonce(index: number, isLast: boolean): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 5, 6);
  nonce[11] = isLast ? 1 : 0;
  return nonce;
}

/** Splits data into chunks of `size` bytes. The last one may be shorter, and is empty only if the data is. Chunks share one buffer. */
async function* fixedChunks(source: Chunks, size: number) {
  const buffer = Buffer.allocUnsafe(size);
  let used = 0;
  let index = 0;
  for await (const data of source) {
    for (let offset = 0; offset < data.length;) {
      if (used === size) {
        yield { chunk: buffer, nonce: chunkNonce(index++, false), index };
        used = 0;
      }
      const copied = data.copy(buffer, used, offset);
      used += copied;
      offset += copied;
    }
  }
  yield { chunk: buffer.subarray(0, used), nonce: chunkNonce(index++, true), index };
}

export async function* encrypt(plain: Chunks, recipients: readonly string[]): Chunks {
  const { header, fileKey } = await newHeader(recipients);
  const fileNonce = randomBytes(nonceBytes);
  const key = payloadKey(fileKey, fileNonce);
  yield Buffer.concat([header, fileNonce]);
  for await (const { chunk, nonce } of fixedChunks(plain, chunkBytes)) {
    const cipher = createCipheriv(cipherName, key, nonce, { authTagLength: tagBytes });
    yield Buffer.concat([cipher.update(chunk), cipher.final(), cipher.getAuthTag()]);
  }
}

/** Reads up to the end of the header and the nonce that follows it. */
async function readHeader(source: AsyncIterator<Buffer>, name: string) {
  let start = Buffer.alloc(0);
  while (start.length <= headerBytesMax) {
    const next = await source.next();
    if (next.done === true) throw damagedFileError(name, "it ends inside its age header");
    start = Buffer.concat([start, next.value]);
    if (!versionLine.startsWith(start.toString("latin1", 0, versionLine.length)))
      throw damagedFileError(name, "it is not an age file");
    const macLine = start.indexOf("\n--- ");
    const end = macLine < 0 ? 0 : start.indexOf("\n", macLine + 1) + 1;
    if (end > 0 && start.length >= end + nonceBytes) {
      const fileNonce = start.subarray(end, end + nonceBytes);
      return { header: start.subarray(0, end), fileNonce, rest: start.subarray(end + nonceBytes) };
    }
  }
  throw damagedFileError(name, "its age header has no end");
}

/** Yields only authenticated data. Throws at the first chunk that is damaged or missing. */
export async function* decrypt(stored: Chunks, name: string, identities: readonly string[]): Chunks {
  const source = stored[Symbol.asyncIterator]();
  const { header, fileNonce, rest } = await readHeader(source, name);
  const key = payloadKey(await openHeader(header, name, identities), fileNonce);
  async function* payload(): Chunks {
    yield rest;
    yield* { [Symbol.asyncIterator]: () => source };
  }
  for await (const { chunk, nonce, index } of fixedChunks(payload(), chunkBytes + tagBytes)) {
    const plain = decryptChunk(key, nonce, chunk);
    if (plain === undefined) throw damagedFileError(name, `encrypted chunk ${index} is truncated or modified`);
    yield plain;
  }
}

function decryptChunk(key: Buffer, nonce: Buffer, chunk: Buffer): Buffer | undefined {
  if (chunk.length < tagBytes) return undefined;
  const decipher = createDecipheriv(cipherName, key, nonce, { authTagLength: tagBytes });
  decipher.setAuthTag(chunk.subarray(-tagBytes));
  const plain = decipher.update(chunk.subarray(0, -tagBytes));
  try {
    // guard: decrypt-modified-chunk
    decipher.final();
    return plain;
  } catch {
    return undefined;
  }
}
