// Validates the text of an ssh private key. No message quotes the key.

import { z } from "zod";

const pem = /^-----BEGIN ((?:[A-Z]+ )?PRIVATE KEY)-----\n([\s\S]+)\n-----END \1-----\n$/;
/** The start of OpenSSH's format. The name of the cipher follows it. Source: openssh PROTOCOL.key. */
const openSshMagic = "openssh-key-v1\0";

/** Returns the key as OpenSSH requires it: no indentation, Unix line ends and a final newline. Secret stores often change these. */
export function normalizePrivateKey(text: string): string {
  const lines = text.trim().split("\n");
  return lines.map((line) => `${line.trim()}\n`).join("");
}

function isEncrypted(text: string): boolean {
  const [, label, body = ""] = pem.exec(normalizePrivateKey(text)) ?? [];
  if (label === "ENCRYPTED PRIVATE KEY" || body.startsWith("Proc-Type: 4,ENCRYPTED")) return true;
  const content = Buffer.from(body, "base64").toString("latin1");
  return content.startsWith(openSshMagic) && !content.startsWith(`${openSshMagic}\0\0\0\x04none`);
}

export const privateKeySchema = z
  .string()
  .refine(
    (text) => pem.test(normalizePrivateKey(text)),
    "must be the whole text of a private key in OpenSSH or PEM format, with its line breaks; for a path, use identityFile",
  )
  .refine(
    (text) => !isEncrypted(text),
    "must not be protected by a passphrase; remove it from a copy with `ssh-keygen -p -f COPY`, or load the key with `ssh-add` and omit privateKey",
  );
