// Seals a backup's record (backup.json) with an HMAC, which proves that the record's author knew the passphrase. Encryption alone does
// not authenticate the backup's files. The seal does, because the record lists their checksums.

import { createHmac, pbkdf2, randomBytes, timingSafeEqual } from "node:crypto";
import { promisify } from "node:util";

const derive = promisify(pbkdf2);
/** The same number of PBKDF2 iterations as for the encrypted files. */
const rounds = 600_000;

/** Returns a seal of the form `v1 <salt> <HMAC-SHA-256>`, with both values in hex. */
export async function sealOf(text: string, passphrase: string): Promise<string> {
  return sealWith(randomBytes(16), text, passphrase);
}

/** Checks that the text was sealed with this passphrase and has not changed since. */
export async function isSealedBy(text: string, seal: string, passphrase: string): Promise<boolean> {
  const [, salt = ""] = /^v1 ([0-9a-f]{32}) [0-9a-f]{64}\n?$/.exec(seal) ?? [];
  const expected = Buffer.from(await sealWith(Buffer.from(salt, "hex"), text, passphrase));
  const found = Buffer.from(seal.trim());
  return salt !== "" && found.length === expected.length && timingSafeEqual(found, expected);
}

async function sealWith(salt: Buffer, text: string, passphrase: string): Promise<string> {
  const key = await derive(passphrase, salt, rounds, 32, "sha256");
  return `v1 ${salt.toString("hex")} ${createHmac("sha256", key).update(text).digest("hex")}`;
}
