// Lists the private keys whose owner or mode is declared. They have no entry of their own, because a renewal may change their content.

import { keyPathOf } from "../../certificates/key-paths";
import type { DeclaredFiles, FileDeclaration } from "./declaration";

interface IssuedKey {
  readonly path: string;
  readonly certificatePath: string;
  /** The certificate's entry, with the key's owner and mode. */
  readonly entry: FileDeclaration;
}

export function issuedKeysOf(files: DeclaredFiles): readonly IssuedKey[] {
  return Object.entries(files).flatMap(([certificatePath, file]) => {
    if (file.kind !== "issued" || (file.keyOwner ?? file.keyMode) === undefined) return [];
    const path = keyPathOf(certificatePath, file);
    return path in files
      ? []
      : [{ path, certificatePath, entry: { ...file, owner: file.keyOwner, mode: file.keyMode, label: undefined } }];
  });
}

/** Returns the declared paths and patterns, and the paths of these keys. */
export function comparedPaths(files: DeclaredFiles): readonly string[] {
  return [...Object.keys(files), ...issuedKeysOf(files).map(({ path }) => path)];
}
