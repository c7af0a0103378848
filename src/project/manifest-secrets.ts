// Moves the credentials in manifest files to `quorate:secretValues`. Every command that writes a manifest into a project calls it.

import { isScalar } from "yaml";
import { advice, quorate } from "../core/advice";
import { inputError, isRecoveryError } from "../core/errors";
import { isEqualJson, type JsonObject, mapValues, objectAt, textAt } from "../core/json";
import { isCredential, mapPodSettings, type PodSetting, podSettingsOf } from "../core/password";
import { type Crypter, openCrypter } from "../engine/passphrase";
import { type FoundStack, passphraseFor, usesPassphrase } from "../engine/stack";
import { StackConfig } from "../engine/stack-config";
import { parseDeclaredManifest, renderDeclaredManifest } from "../nodes/declared-manifest";
import { plainCredentialsOf, type SecretValues, secretNamesIn } from "../nodes/secret-values";
import { findCrypter, type PassphraseSource } from "./node-files/secrets";
import type { ManifestFiles } from "./update/manifest-layout";
import { settingsOf } from "./update/stack-files";

export const secretValuesKey = "quorate:secretValues";

export interface StoredSecrets {
  /** Without a crypter, the values stay encrypted. */
  readonly values: SecretValues;
  readonly crypter?: Crypter | undefined;
}

export const noSecrets: StoredSecrets = { values: {} };

export interface ProtectedManifests {
  readonly files: ManifestFiles;
  /** The new and the changed secrets, encrypted. */
  readonly sealed: Readonly<Record<string, string>>;
  /** The secrets that no manifest uses any longer. */
  readonly unused: readonly string[];
}

/** A stack that already has such secrets keeps its passphrase, even an empty one. */
export async function openSecretValues(stack: FoundStack, source: PassphraseSource): Promise<StoredSecrets> {
  const values = encryptedValuesOf(stack);
  const salt = StackConfig.read(stack.project, stack.name).findSalt();
  if (salt === undefined || !usesPassphrase(stack)) return { values };
  if (Object.keys(values).length === 0) return { values, crypter: await findCrypter(source, salt) };
  const crypter = await openCrypter(await passphraseFor(source), salt);
  return { values: mapValues(values, (text) => crypter.decrypt(text)), crypter };
}

export function encryptedValuesOf({ project, name }: FoundStack): SecretValues {
  return mapValues(objectAt(settingsOf(project, name), "secretValues"), (value) => textAt(value, "secure") ?? "");
}

/** Returns the files that hold a credential in plain text. */
export function plainManifests(files: ManifestFiles, secrets: SecretValues): readonly string[] {
  return [...podsOf(files)].filter(([, pod]) => plainCredentialsOf(pod, secrets).length > 0).map(([file]) => file);
}

/**
 * Returns the `wanted` files with a placeholder for each credential. Without a crypter, a credential that the `stored` files already hold
 * in plain text stays there.
 * @throws RecoveryError "input" for any other credential that cannot be encrypted.
 */
export function protectManifests(
  stored: ManifestFiles,
  wanted: ManifestFiles,
  { values, crypter }: StoredSecrets,
): ProtectedManifests {
  const [before, after] = [podsOf(stored), podsOf(wanted)];
  const earlier = [...before.values()].flatMap(podSettingsOf);
  const encrypted = earlier.filter(({ value }) => secretNamesIn(value, values).length > 0);
  const keptSettings = crypter === undefined ? earlier : encrypted;
  const secretOf = (setting: PodSetting): string | undefined => {
    if (keptSettings.some(({ value }) => value === setting.value)) return undefined;
    const value = withValues(setting.value, values);
    // The owner may have encrypted a value that does not look like a credential. Its successor is a secret too.
    const wasSecret = value !== "" && encrypted.some(({ name }) => name !== "" && name === setting.name);
    return wasSecret || value !== setting.value || isCredential({ ...setting, value }) ? value : undefined;
  };
  const found = [...after].flatMap(([file, pod]) =>
    podSettingsOf(pod).map((setting) => ({ file, setting, secret: secretOf(setting) })),
  );
  const secrets = found.filter(({ secret }) => secret !== undefined);
  // guard: plain-credential-in-manifest
  if (crypter === undefined && secrets.length > 0) throw cannotEncrypt(secrets, stored.size === 0);

  const used = new Set(
    found.flatMap(({ setting, secret }) =>
      secret === undefined ? secretNamesIn(setting.value, values) : (nameOf(secret, values) ?? []),
    ),
  );
  // A secret in another field, such as an image, is in use as well.
  for (const pod of after.values())
    for (const name of secretNamesIn(
      mapPodSettings(pod, () => ""),
      values,
    ))
      used.add(name);
  const unused = new Set(secretNamesIn([...before.values()], values).filter((name) => !used.has(name)));
  const all = Object.fromEntries(Object.entries(values).filter(([name]) => !unused.has(name)));
  const sealed: Record<string, string> = {};
  const placeholderFor = (setting: PodSetting): string | undefined => {
    const secret = secretOf(setting);
    if (secret === undefined || crypter === undefined) return undefined;
    const name = nameOf(secret, all) ?? freeName(setting, all);
    if (all[name] === undefined) sealed[name] = crypter.encrypt(secret);
    all[name] = secret;
    return `${setting.prefix}{{${name}}}`;
  };
  const files = new Map(wanted);
  for (const file of new Set(secrets.map((secret) => secret.file)))
    files.set(file, replaceSettings(file, wanted.get(file) ?? "", placeholderFor));
  return { files, sealed, unused: [...unused].filter((name) => sealed[name] === undefined) };
}

/** Edits the settings in memory. */
export function setSecretValues(config: StackConfig, { sealed, unused }: Omit<ProtectedManifests, "files">): void {
  for (const [name, text] of Object.entries(sealed)) config.set(secretValuesKey, "", { encrypt: () => text }, [name]);
  for (const name of unused) config.remove(secretValuesKey, [name]);
  if (unused.length > 0 && !config.isSecret(secretValuesKey)) config.remove(secretValuesKey);
}

/** Skips an invalid file. The program reports it, and no command writes one. */
function podsOf(files: ManifestFiles): ReadonlyMap<string, JsonObject> {
  const pods = new Map<string, JsonObject>();
  for (const [file, text] of files) {
    try {
      pods.set(file, parseDeclaredManifest(file, text).pod);
    } catch (error) {
      if (!isRecoveryError(error)) throw error;
    }
  }
  return pods;
}

function withValues(text: string, values: SecretValues): string {
  return text.replace(/\{\{\s*([\w-]+)\s*\}\}/g, (found, name: string) =>
    Object.hasOwn(values, name) ? String(values[name]) : found,
  );
}

function nameOf(secret: string, values: SecretValues): string | undefined {
  return Object.keys(values).find((name) => values[name] === secret);
}

function freeName({ name }: PodSetting, values: SecretValues): string {
  const base = ["secret", ...(name.toLowerCase().match(/[a-z\d]+/g) ?? ["argument"])].join("-");
  for (let number = 1; ; number += 1) {
    const candidate = number === 1 ? base : `${base}-${number}`;
    if (!Object.hasOwn(values, candidate)) return candidate;
  }
}

/** Replaces the values in place, to keep the file's comments and layout. A file with anchors may have to be rendered again. */
function replaceSettings(file: string, text: string, replace: (setting: PodSetting) => string | undefined): string {
  const { document, pod } = parseDeclaredManifest(file, text);
  const edits: { readonly start: number; readonly end: number; readonly value: string }[] = [];
  const wanted = mapPodSettings(pod, (setting) => {
    const value = replace(setting);
    const scalar = document.getIn(setting.path, true);
    if (value !== undefined && isScalar(scalar) && scalar.range)
      edits.push({ start: scalar.range[0], end: scalar.range[1], value });
    return value;
  }) as JsonObject;
  let edited = text;
  for (const { start, end, value } of edits.sort((a, b) => b.start - a.start)) {
    const lineEnd = text[end - 1] === "\n" ? "\n" : "";
    edited = `${edited.slice(0, start)}${JSON.stringify(value)}${lineEnd}${edited.slice(end)}`;
  }
  return isEqualJson(podsOf(new Map([[file, edited]])).get(file), wanted) ? edited : renderDeclaredManifest(wanted);
}

function cannotEncrypt(secrets: readonly { readonly file: string; readonly setting: PodSetting }[], isNew: boolean) {
  const byHand = advice`write {{NAME}} in place of each value in the manifest, and set it with ${quorate("config", "set", "--secret", "--path", `${secretValuesKey}.NAME`)}`;
  return inputError("a manifest contains a credential, and there is no passphrase to encrypt it; nothing was written", {
    problems: secrets.map(({ file, setting }) => `${file}: ${setting.name || "an argument"}`),
    hint: isNew
      ? "set PULUMI_CONFIG_PASSPHRASE to a passphrase that is not empty; if the stack exists and has no such passphrase, capture into a new stack"
      : advice`set PULUMI_CONFIG_PASSPHRASE; if the stack has an empty passphrase or another secrets provider, ${byHand}`,
  });
}
