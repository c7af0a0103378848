// Parses the keys of an encryption configuration as templates/nodes/parts/encryption-keys.hbs lists them: by name and digest.

import { idOf } from "./pem";

/** The salt of the digests that are compared between runs, and with the copies in backups. */
export const keyDigestSalt = "quorate";

/** Stands for the provider that reads unencrypted data, in a list of key names. */
export const plainText = "identity";

export interface ListedKey {
  readonly provider: string;
  readonly name: string;
  /** Empty for a provider whose key is not in the file. */
  readonly digest: string;
  readonly isUsedForWrites: boolean;
}

interface Provider {
  readonly provider: string;
  readonly isFirst: boolean;
  readonly names: string[];
  readonly digests: string[];
}

/** Returns undefined unless every key is accounted for. In each list of providers, the first key of the first provider encrypts. */
export function parseEncryptionKeys(tokens: readonly (readonly string[])[]): ListedKey[] | undefined {
  const providers: Provider[] = [];
  for (const [index, [kind, value = ""]] of tokens.entries()) {
    const current = providers.at(-1);
    if (kind === "provider")
      providers.push({ provider: value, isFirst: tokens[index - 1]?.[0] === "list", names: [], digests: [] });
    else if (kind === "name" && current !== undefined) current.names.push(value);
    else if (kind === "digest" && current !== undefined && /^[0-9a-f]{32}$/.test(value)) current.digests.push(value);
    else if (kind !== "list") return undefined;
  }
  const isComplete = ({ provider, names, digests }: Provider): boolean =>
    provider === "identity" || (names.length > 0 && digests.length === (provider === "kms" ? 0 : names.length));
  if (providers[0]?.isFirst !== true || !providers.every(isComplete)) return undefined;
  return providers.flatMap(({ provider, isFirst, names, digests }) =>
    (provider === "identity" ? [""] : names).map((name, index) => ({
      provider,
      name,
      digest: digests[index] ?? "",
      isUsedForWrites: isFirst && index === 0,
    })),
  );
}

/** Returns the digest that a node prints for this secret. */
export function digestOfSecret(secret: string): string {
  return idOf(Buffer.from(`${keyDigestSalt} ${secret}`)).slice("sha256:".length);
}

/** Returns PROVIDER:NAME:DIGEST for each key that has a secret. */
export function keyDigestsOf(keys: readonly Omit<ListedKey, "isUsedForWrites">[]): string[] {
  const withSecret = keys.filter(({ digest }) => digest !== "");
  return [...new Set(withSecret.map(({ provider, name, digest }) => `${provider}:${name}:${digest.slice(0, 16)}`))];
}

/** Returns the PROVIDER:NAME part of a key digest. */
export function keyNameOf(keyDigest: string): string {
  return keyDigest.slice(0, keyDigest.lastIndexOf(":"));
}
