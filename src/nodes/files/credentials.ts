// Decides whether a configuration file may hold a credential. Such a file is a Pulumi secret, and none of its values is printed.

import { containsCredential, randomWord, withoutPasswords } from "../../core/password";
import type { PropertyChange } from "../../core/property-diff";

const masked = "[secret]";

/** Files that hold credentials without naming them, such as the API server's --token-auth-file. */
const credentialFile = /(\.(csv|key|netrc)|(token|passw(or)?d|secret|credential)s?(\.txt)?)$/i;

/** Comments count too, because they are stored with the file. */
export function mayHoldCredential(path: string, text: string): boolean {
  return credentialFile.test(path) || containsCredential(text);
}

/** Masks both values of a change in a secret file, and any credential in its key. */
export function maskChange({ path, observed, desired }: PropertyChange): PropertyChange {
  const maskKey = (key: string) => String(withoutPasswords(key)).replace(/(?<=:\/\/)[^/@]+(?=@)/, masked);
  return {
    path: path.replace(/(?<=\[")(?:[^"\\]|\\.)*/g, maskKey).replace(randomWord, "(secret)"),
    observed: observed === undefined ? undefined : masked,
    desired: desired === undefined ? undefined : masked,
  };
}
