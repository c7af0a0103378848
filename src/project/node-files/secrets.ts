// Keeps the files that may contain a credential in `quorate:secretFiles`, encrypted with the stack's passphrase.

import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { mapValues } from "../../core/json";
import { type Crypter, openCrypter } from "../../engine/passphrase";
import { passphraseFor, type StackLocation } from "../../engine/stack";
import type { StackConfig } from "../../engine/stack-config";
import { mayHoldCredential } from "../../nodes/files/credentials";
import { type DeclaredFiles, type FileDeclaration, isOpaqueKey } from "../../nodes/files/declaration";
import type { FileTree } from "../../nodes/files/tree/tree";

export const secretFilesKey = "quorate:secretFiles";

export type PassphraseSource = Pick<StackLocation, "env" | "askPassphrase">;

/** Returns undefined if there is no passphrase. An empty one counts as none, because it protects nothing. */
export async function findCrypter(source: PassphraseSource, salt: string | undefined): Promise<Crypter | undefined> {
  const { env, askPassphrase } = source;
  if (!env.PULUMI_CONFIG_PASSPHRASE && !env.PULUMI_CONFIG_PASSPHRASE_FILE && !askPassphrase) return undefined;
  const passphrase = await passphraseFor(source, salt === undefined);
  return passphrase === "" ? undefined : openCrypter(passphrase, salt);
}

export function needsEncryption(path: string, file: FileDeclaration): boolean {
  if (isOpaqueKey(file)) return true;
  return file.kind === "configuration" && file.content !== undefined && mayHoldCredential(path, file.content);
}

/** Declares only that these files exist. Without any entry, `up` would archive a drop-in as a stray file. */
export function withoutContents(files: DeclaredFiles, paths: readonly string[]): DeclaredFiles {
  return mapValues(files, (file, path): FileDeclaration => {
    if (isOpaqueKey(file) && paths.includes(path)) {
      const { fingerprint: _fingerprint, contains: _contains, versions: _versions, ...rest } = file;
      return { ...rest, kind: "packaged" };
    }
    if (file.kind !== "configuration" || file.content === undefined || !paths.includes(path)) return file;
    const { content: _content, absent: _absent, versions: _versions, ...rest } = file;
    return { ...rest, kind: "packaged" };
  });
}

export function describeWithheld(path: string): string {
  return `${path} may contain a credential, and there is no passphrase to encrypt it: \`up\` cannot restore its content`;
}

export const withheldStep = advice`set PULUMI_CONFIG_PASSPHRASE, then run ${quorate("capture", "--update")}`;

/** Stores the secret contents that changed. */
export function setSecrets(
  config: Pick<StackConfig, "set" | "remove">,
  before: FileTree,
  after: FileTree,
  crypter: Crypter | undefined,
): void {
  for (const name of changedSecrets(before, after)) {
    if (!after.secrets.includes(name)) config.remove(secretFilesKey, after.secrets.length === 0 ? [] : [name]);
    else if (crypter === undefined)
      throw inputError(`cannot encrypt ${name} without a passphrase; nothing was written`, {
        hint: "set PULUMI_CONFIG_PASSPHRASE",
      });
    else config.set(secretFilesKey, after.contents[name] ?? "", crypter, [name]);
  }
}

export function changedSecrets(before: FileTree, after: FileTree): readonly string[] {
  const secretIn = (tree: FileTree, name: string) => (tree.secrets.includes(name) ? tree.contents[name] : undefined);
  return [...new Set([...before.secrets, ...after.secrets])].filter(
    (name) => secretIn(before, name) !== secretIn(after, name),
  );
}
