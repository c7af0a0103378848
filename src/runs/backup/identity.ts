// Reads the file with the age private keys that open encrypted backups.

import { resolve } from "node:path";
import { containsPrivateKey } from "../../backup/private-key";
import { inputError } from "../../core/errors";
import { readUserText } from "../../core/user-file";

export interface IdentityOptions {
  readonly identity?: string | undefined;
  readonly cwd?: string | undefined;
}

/** An error about an invalid argument would quote the key. */
export function refusePrivateKey(given: string): void {
  if (!containsPrivateKey(given)) return;
  throw inputError("an age private key was given instead of a file name or another argument", {
    hint: "save the key to a file that only you can read, and pass that file with --identity",
  });
}

/** Returns the private keys in the file, or none if no file is given. Errors never quote the file, because it is secret. */
export function readIdentities(
  context: { readonly cwd: string; readonly env: NodeJS.ProcessEnv },
  options: IdentityOptions,
): readonly string[] {
  const given = options.identity ?? context.env.QUORATE_AGE_IDENTITY_FILE;
  if (given === undefined || given === "") return [];
  refusePrivateKey(given);
  const path = resolve(context.cwd, options.cwd ?? ".", given);
  return privateKeysIn(readUserText(path), path);
}

/** `origin` names the text in an error. */
export function privateKeysIn(text: string, origin: string): readonly string[] {
  const lines = text.split("\n").map((line) => line.trim());
  const identities = lines.filter((line) => /^AGE-SECRET-KEY-(PQ-)?1[0-9A-Z]{58}$/.test(line));
  if (identities.length > 0) return identities;
  throw inputError(`${origin} contains no age private key`, { hint: hintFor(lines) });
}

function hintFor(lines: readonly string[]): string {
  const has = (pattern: RegExp) => lines.some((line) => pattern.test(line));
  if (has(/^(age-encryption\.org|-----BEGIN AGE)/))
    return "the file is encrypted; decrypt it with `age --decrypt` first";
  if (has(/^(AGE-PLUGIN-|-----BEGIN)/))
    return "SSH keys and age plugins are not supported; pass a key from `age-keygen`";
  if (has(/^AGE-SECRET-KEY-/i)) return "the key is truncated or changed; copy the file again";
  if (has(/^age1/)) return "the file contains a public key; pass the file that `age-keygen` wrote";
  return "pass the file that `age-keygen` wrote; it has a line that starts with AGE-SECRET-KEY-";
}
