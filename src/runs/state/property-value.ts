// Converts property values to and from Pulumi's wire format: plain JSON in which fixed signature strings mark secrets and unknown values.
// Source: pulumi sdk/go/common/resource/plugin/rpc.go and sdk/nodejs/runtime/rpc.ts.

import { defaultArchiveDirectory, defaultManifestDirectory } from "../../control-plane/declaration";
import { isJsonList, isJsonObject, type JsonObject, type JsonValue, objectAt, textAt } from "../../core/json";
import { replaceEscaped } from "../../core/markdown";
import { credentialsIn, markPasswords } from "../../core/password";
import { childPath, renderPath } from "../../core/property-diff";
import { parsePath } from "../../core/property-path";
import { secretSignature, signatureKey, unknownSentinels } from "../../wire/signatures";

/** Plain values, plus the paths of the values that are secret or not yet known. */
export interface PlainProperties {
  readonly value: JsonObject;
  /** Pulumi property paths, sorted. */
  readonly secretPaths: readonly string[];
  /** Pulumi property paths, sorted. */
  readonly unknownPaths: readonly string[];
  /** The secret strings, longest first. */
  readonly secretTexts: readonly string[];
  readonly plainTexts: ReadonlySet<string>;
}

/** Masks every secret string of the properties in a message, including its Markdown-escaped form. */
export function maskSecrets(message: string, { secretTexts }: Pick<PlainProperties, "secretTexts">): string {
  return secretTexts.reduce((masked, secret) => replaceEscaped(masked, secret, "[secret]"), message);
}

/** Checks whether the property at this path is a secret, contains a secret or is part of a secret. */
export function hasSecretAt({ secretPaths }: Pick<PlainProperties, "secretPaths">, path: string): boolean {
  return secretPaths.some((secret) => isUnder(path, secret) || isUnder(secret, path));
}

/** Checks whether `path` equals `other` or is nested under it. */
function isUnder(path: string, other: string): boolean {
  return path === other || path.startsWith(`${other}.`) || path.startsWith(`${other}[`);
}

/** A declared file, and a pod's arguments and variables. A log may quote only the credential in them. */
const quotedInParts = /(\]\.(content|value)|\.(command|args)\[\d+\])$/;

/** Removes the signatures and records which paths are secret or unknown. */
export function unwrapProperties(properties: JsonObject): PlainProperties {
  const secretPaths: string[] = [];
  const unknownPaths: string[] = [];
  const secretTexts: string[] = [];
  const plainTexts = new Set<string>();
  const unwrap = (value: JsonValue, path: string, isSecret: boolean): JsonValue => {
    if (typeof value === "string") {
      if (unknownSentinels.has(value)) unknownPaths.push(path);
      if (!isSecret) plainTexts.add(value);
      return value;
    }
    if (isJsonObject(value) && value[signatureKey] === secretSignature) {
      secretPaths.push(path);
      const inner = unwrap(value.value ?? null, path, true);
      secretTexts.push(...textsOf(inner));
      if (quotedInParts.test(path) && typeof inner === "string") secretTexts.push(...credentialsIn(inner));
      return inner;
    }
    return mapInside(value, path, (inner, innerPath) => unwrap(inner, innerPath, isSecret));
  };
  const value = unwrap(properties, "", false) as JsonObject;
  const hidden = withoutPublicNames(secretTexts, value, plainTexts).sort((a, b) => b.length - a.length);
  return { value, secretPaths: secretPaths.sort(), unknownPaths: unknownPaths.sort(), secretTexts: hidden, plainTexts };
}

/**
 * Drops the words that the output `status` has in plain text: the names of nodes, pods and services, and "running". A secret map of
 * nodes contains them all. Also drops the parts of those names and of the manifests' paths, where a mask would give itself away.
 */
function withoutPublicNames(texts: readonly string[], properties: JsonObject, plain: ReadonlySet<string>): string[] {
  const nodes = Object.keys(objectAt(properties, "nodes"));
  const parts = nodes.flatMap((node) =>
    ["staticPods", "services"].flatMap((kind) => Object.keys(objectAt(properties, "nodes", node, kind))),
  );
  const files = parts.concat(textAt(properties, "pod", "metadata", "name") ?? []).map((name) => `${name}.yaml`);
  const directories = ["manifestDirectory", "archiveDirectory"].flatMap((key) => textAt(properties, key) ?? []);
  const names = [
    ...nodes,
    ...files,
    ...directories.filter((path) => plain.has(path)),
    defaultManifestDirectory,
    defaultArchiveDirectory,
    "running",
  ];
  return texts.filter((text) => !names.some((name) => name.includes(text)));
}

/**
 * Marks as secret every value at a secret path. Also marks every string that contains a known secret. The path alone is not enough:
 * if an item is added to a list on a node, the secret may move to another index. Finally, marks each value whose name suggests a
 * password, unless that value appears in the declaration as plain text.
 */
export function wrapSecrets(
  value: JsonObject,
  { secretPaths, secretTexts, plainTexts }: Pick<PlainProperties, "secretPaths" | "secretTexts" | "plainTexts">,
): JsonObject {
  const paths = new Set(secretPaths);
  // The lists that contain a secret. If a string in such a list was not in the original properties, it may be the secret's previous value.
  const lists = new Set(
    secretPaths.flatMap((path) => [...path.matchAll(/\[\d+\]/g)].map((match) => path.slice(0, match.index))),
  );
  // The same field of another element counts too, such as the value of an `env` entry that has moved.
  const fieldOf = (path: string): string => path.replace(/\[\d+\]/g, "[]");
  const fields = new Set(secretPaths.map(fieldOf));
  const isSecret = (inner: JsonValue, path: string): boolean => {
    if (paths.has(path)) return true;
    if (typeof inner !== "string") return false;
    if (isDigestOfSecret(path, secretPaths)) return true;
    const list = path.replace(/\[\d+\]$/, "");
    const mayBeOlder = ((list !== path && lists.has(list)) || fields.has(fieldOf(path))) && !plainTexts.has(inner);
    return mayBeOlder || secretTexts.some((text) => inner.includes(text));
  };
  const secretOf = (inner: JsonValue): JsonObject => ({ [signatureKey]: secretSignature, value: inner });
  const wrap = (inner: JsonValue, path: string): JsonValue => {
    if (isJsonObject(inner) && inner[signatureKey] === secretSignature) return inner;
    return isSecret(inner, path) ? secretOf(inner) : mapInside(inner, path, wrap);
  };
  const marked = markPasswords(value, (text) => (plainTexts.has(text) ? text : secretOf(text)));
  return wrap(marked, "") as JsonObject;
}

/** Adds the secret digests in the state. A node keeps its record of a file until it has the new content, which may be no secret. */
export function withRecordedDigests(inputs: PlainProperties, recorded: PlainProperties | undefined): PlainProperties {
  const digests = (recorded?.secretTexts ?? [])
    .filter((text) => /^(sha256:)?[\da-f]{6,16}([ ,][\da-f]{6,16})*$/.test(text))
    .flatMap((text) => text.split(" "));
  return { ...inputs, secretTexts: [...inputs.secretTexts, ...digests] };
}

/** Checks for a digest in `lastApplied` that covers a secret file or Pod. It would confirm a guessed password. */
function isDigestOfSecret(path: string, secretPaths: readonly string[]): boolean {
  if (!path.startsWith("lastApplied")) return false;
  const [, node = "", subject = "", field = ""] = parsePath(path).map(String);
  const isSecret = (...inner: string[]) => hasSecretAt({ secretPaths }, renderPath(["nodes", node, ...inner]));
  if (subject.startsWith("reader ")) return field === "files" && isSecret("files");
  if (!["declared", "live", "former", "settings"].includes(field)) return false;
  if (subject.startsWith("/")) return isSecret("files", subject);
  // A StaticPod has its Pod in `pod`.
  return isSecret("staticPods", subject) || hasSecretAt({ secretPaths }, "pod");
}

/** Maps each element or property of a value. `map` also receives the path of the element. */
function mapInside(value: JsonValue, path: string, map: (inner: JsonValue, path: string) => JsonValue): JsonValue {
  if (isJsonList(value)) return value.map((inner, index) => map(inner, `${path}[${index}]`));
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, map(inner, childPath(path, key))]));
}

// Masking shorter strings would hide half of every message and protect nothing.
const secretTextCharactersMin = 4;

function textsOf(value: JsonValue): readonly string[] {
  if (isJsonList(value)) return value.flatMap(textsOf);
  if (isJsonObject(value)) return Object.values(value).flatMap(textsOf);
  return typeof value === "string" && value.length >= secretTextCharactersMin ? [value] : [];
}
