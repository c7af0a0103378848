// Opens what a backup stack protected with its passphrase: the files that `openssl enc` encrypted, and the seal of the record. Encryption
// alone does not authenticate the files. The seal does, because it is an HMAC of backup.json, which lists their checksums.

import { createDecipheriv, createHmac, type Decipheriv, pbkdf2, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";

/** A file of `openssl enc` starts with "Salted__" and 8 bytes of salt. */
export const encryptionHeaderBytes = 16;

function derive(passphrase: string, salt: Buffer, bytes: number): Promise<Buffer> {
  return promisify(pbkdf2)(passphrase, salt, 600_000, bytes, "sha256");
}

/** Returns the stream that decrypts what follows the header, as `openssl enc -d -aes-256-cbc -pbkdf2 -iter 600000 -md sha256` does. */
export async function decipherFor(header: Buffer, passphrase: string): Promise<Decipheriv> {
  const secret = await derive(passphrase, header.subarray(8), 48);
  return createDecipheriv("aes-256-cbc", secret.subarray(0, 32), secret.subarray(32));
}

/** Checks that the text was sealed with this passphrase and has not changed since. A seal is `v1 <salt> <HMAC-SHA-256>`, in hex. */
export async function isSealedBy(text: string, seal: string, passphrase: string): Promise<boolean> {
  const [, salt, hmac] = /^v1 ([0-9a-f]{32}) ([0-9a-f]{64})\n?$/.exec(seal) ?? [];
  if (salt === undefined || hmac === undefined) return false;
  const key = await derive(passphrase, Buffer.from(salt, "hex"), 32);
  return timingSafeEqual(Buffer.from(hmac, "hex"), createHmac("sha256", key).update(text).digest());
}
