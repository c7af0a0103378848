// Writes a captured declaration. In the stack config file, only the captured keys are replaced. The manifest directory ends up with
// exactly the pods that the nodes run, because `up` would deploy any stale manifest left there.

import * as fs from "node:fs";
import * as path from "node:path";
import { type Document, isMap, isScalar } from "yaml";
import type { ResurrectionVerdict } from "../bosh/resurrection";
import type { Captured } from "../control-plane/capture/pods";
import { advice, quorate } from "../core/advice";
import { inputError } from "../core/errors";
import { filesBelow } from "../core/files-below";
import { isJsonObject, type JsonObject, mapValues, objectAt, textAt } from "../core/json";
import { knownFields } from "../core/known-fields";
import { renderUserDocument } from "../core/user-yaml";
import { checkedAliases } from "../core/yaml-text";
import type { Crypter } from "../engine/passphrase";
import { readConfigDocument, setConfigValue } from "../engine/stack-config";
import { renderDeclaredManifest } from "../nodes/declared-manifest";
import { plainManifests, protectManifests, secretValuesKey } from "./manifest-secrets";
import { applyEdits, type FileEdit } from "./node-files/edits";
import { findCrypter, type PassphraseSource } from "./node-files/secrets";
import type { ManifestFiles } from "./update/manifest-layout";

/** Where a declaration is written. */
export interface CaptureTarget {
  /** The project directory. */
  readonly cwd: string;
  readonly stack: string;
  /** Replaces what an earlier capture wrote. */
  readonly force?: boolean;
  /** With `force`: keeps the declared services, and what a capture cannot observe about a node that stays. */
  readonly keepsSettings?: boolean;
}

/** The files that a capture wrote and removed. */
export interface CapturedFiles {
  readonly files: readonly string[];
  /** Manifests from an earlier capture whose pods no longer run on any node. */
  readonly removed: readonly string[];
  /** One message for each item that was observed but not declared. */
  readonly skipped: readonly string[];
  /** For a BOSH deployment: what the stack declares about resurrection, and why. */
  readonly resurrection?: string;
}

/** The nodes' other files, ready to be written. */
export interface CapturedTree {
  readonly edits: readonly FileEdit[];
  readonly settings: JsonObject;
  /** Set if the settings contain secrets. */
  readonly salt: string | undefined;
  readonly skipped: readonly string[];
  readonly notes: readonly string[];
}

/** The config keys that a capture owns. --force removes any of them that the new capture does not set. */
const capturedKeys = [
  "topology",
  "manifests",
  "files",
  "secretFiles",
  "secretValues",
  "nodes",
  "services",
  "processes",
  "etcd",
  "deployment",
  "masters",
].map((key) => `quorate:${key}`);

const resurrectionKey = "quorate:resurrection";

/** A capture merges this setting with its earlier value before the files are written. */
export const foundationKey = "quorate:foundation";

/**
 * Writes the files. `marks` maps a node to the comment to write above it. `director` is set for a BOSH deployment.
 * @throws RecoveryError "input" if a capture already exists or there is no project. Nothing is written in that case.
 */
export function writeCaptured(
  { cwd, stack, force = false, keepsSettings = false }: CaptureTarget,
  captureSettings: Readonly<Record<string, unknown>>,
  {
    tree,
    crypter,
    ...captured
  }: Captured & { readonly tree?: CapturedTree | undefined; readonly crypter?: Crypter | undefined },
  marks: Readonly<Record<string, string>> = {},
  director?: { readonly resurrection: ResurrectionVerdict },
): CapturedFiles {
  if (!fs.existsSync(path.join(cwd, "Pulumi.yaml")))
    throw inputError(`Pulumi.yaml not found in ${path.resolve(cwd)}; nothing was written`, {
      hint: advice`run this in the project directory or pass --cwd; to create a project, run ${quorate("init", "DIR")}`,
    });
  const stackFile = stackFileOf({ cwd, stack });
  const folder = path.join(cwd, "stacks", stack, "manifests");
  const { files: texts, sealed } = protectManifests(new Map(), manifestFilesOf(captured), { values: {}, crypter });
  const manifests = new Map([...texts].map(([file, text]) => [path.join(folder, file), text]));
  const secrets = crypter && { [secretValuesKey]: mapValues(sealed, (secure) => ({ secure })) };
  const document = readConfigDocument(stackFile);
  if (!fs.existsSync(stackFile)) document.commentBefore = ` yaml-language-server: $schema=${schemaFor(cwd)}`;
  const before = objectAt(document.toJS(checkedAliases), "config");
  const settings = keepsSettings ? withKeptSettings(captureSettings, before) : captureSettings;
  const isCaptured = Object.keys(settings).some((key) => capturedKeys.includes(key) && document.hasIn(["config", key]));
  const earlier = manifestsIn(folder);
  if ((isCaptured || earlier.length > 0) && !force)
    throw inputError(`${isCaptured ? stackFile : earlier[0]} already exists; nothing was written`, {
      hint: advice`pass --force to overwrite the earlier capture, or use another --stack; to adopt only the live changes, run ${quorate("capture", "--update")}`,
    });
  const etcd = before["quorate:etcd"];
  for (const key of capturedKeys) if (isCaptured) document.deleteIn(["config", key]);
  for (const [key, value] of Object.entries({ ...settings, ...tree?.settings, ...secrets })) {
    // A setting outside `capturedKeys` is only a default: keep any existing value. Skip undefined, which would be written as null.
    if (value === undefined || (!capturedKeys.includes(key) && key !== foundationKey && key in before)) continue;
    // Keep etcd settings that cannot be observed, such as a restore or a snapshot directory.
    const isMerged = key === "quorate:etcd" && isJsonObject(etcd) && isJsonObject(value);
    setConfigValue(document, key, isMerged ? { ...etcd, ...value } : value);
  }
  const resurrection = director && declareResurrection(document, before[resurrectionKey], director.resurrection);
  markNodes(document, marks);
  // The salt goes first, so that settings can be appended to the file.
  const salt = tree?.salt ?? crypter?.salt;
  if (salt !== undefined && !document.has("encryptionsalt") && isMap(document.contents))
    document.contents.items.unshift(document.createPair("encryptionsalt", salt));
  const { edits = [], skipped = [] } = tree ?? {};
  applyEdits(edits);
  const contents = edits.filter(({ action }) => action !== "remove").map(({ file }) => file);
  const files = new Map([[stackFile, renderUserDocument(document)], ...manifests]);
  for (const [file, text] of files) {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
  }
  const removed = earlier.filter((file) => !manifests.has(file));
  for (const file of removed) fs.rmSync(file);
  return {
    files: [...files.keys(), ...contents].sort(),
    removed,
    skipped: [...captured.skipped, ...skipped],
    ...knownFields({ resurrection }),
  };
}

function withKeptSettings(settings: Readonly<Record<string, unknown>>, before: JsonObject): Record<string, unknown> {
  const nodes = mapValues(objectAt(settings as JsonObject, "quorate:nodes"), (_, name) => {
    const { role: _role, unverified: _unverified, ...kept } = objectAt(before, "quorate:nodes", name);
    const found = objectAt(settings as JsonObject, "quorate:nodes", name);
    const isAtSameAddress = textAt(kept, "access", "host") === textAt(found, "access", "host");
    return { ...kept, ...found, ...(isAtSameAddress && knownFields({ access: kept.access })) };
  });
  return { ...settings, ...knownFields({ "quorate:services": before["quorate:services"] }), "quorate:nodes": nodes };
}

function manifestFilesOf({ common, own }: Captured): ManifestFiles {
  return new Map(
    [["", common] as const, ...Object.entries(own)].flatMap(([node, pods]) =>
      Object.entries(pods).map(
        ([name, pod]) => [path.join(node, `${name}.yaml`), renderDeclaredManifest(pod)] as const,
      ),
    ),
  );
}

/**
 * Returns the key for the credentials in the manifests, or undefined if they have none. `salt` is the captured files' salt.
 * @throws RecoveryError "input" if they cannot be encrypted.
 */
export async function crypterForManifests(
  target: CaptureTarget,
  captured: Captured,
  source: PassphraseSource,
  salt: string | undefined,
): Promise<Crypter | undefined> {
  const files = manifestFilesOf(captured);
  if (plainManifests(files, {}).length === 0) return undefined;
  const crypter = await (salt === undefined ? crypterFor(target, source) : findCrypter(source, salt));
  // Refuse now, before `init` writes the rest of the project.
  protectManifests(new Map(), files, { values: {}, crypter });
  return crypter;
}

/** Returns the key of a stack that may not exist yet. */
export async function crypterFor(target: CaptureTarget, source: PassphraseSource): Promise<Crypter | undefined> {
  const stored = readConfigDocument(stackFileOf(target)).toJS(checkedAliases);
  const salt = textAt(stored, "encryptionsalt");
  // A salt would switch the secrets provider of a stack that uses Pulumi Cloud or a key service.
  const hasOtherProvider = salt === undefined && stored !== null;
  return hasOtherProvider ? undefined : findCrypter(source, salt);
}

/** Writes the current value of the director's resurrection switch to the stack config, so that `up` keeps it. Returns a summary. */
function declareResurrection(document: Document, declared: unknown, verdict: ResurrectionVerdict): string {
  if (declared === false) return `not managed, because ${resurrectionKey} is false`;
  const { isSwitchOn: isOn, disabledBy, unreadable } = verdict;
  const deciding = [...disabledBy, ...unreadable].map(({ config }) => `'${config}'`);
  // `up` would refuse "on". Declaring the configs instead would overwrite their owner's later edits.
  if (isOn === true && deciding.length > 0 && !isJsonObject(declared)) {
    setConfigValue(document, resurrectionKey, false);
    return `depends on the director's configs (${deciding.join(", ")}); this stack will not manage it`;
  }
  if (isOn !== undefined) {
    setConfigValue(document, resurrectionKey, { ...(isJsonObject(declared) && declared), enabled: isOn });
    return `${isOn ? "on" : "off"} for the whole director; declared with this value`;
  }
  const unread = "could not read the switch (requires bosh.admin and director 270.8 or newer)";
  if (isJsonObject(declared)) return `${unread}; ${resurrectionKey} is unchanged`;
  setConfigValue(document, resurrectionKey, false);
  return `${unread}; this stack will not manage it`;
}

/**
 * Returns a map from BOSH instance UUID to node name, for the masters in the stack config file.
 * A new capture must keep these names, because restore settings and the stack's state refer to them.
 */
export function declaredMasters(place: CaptureTarget): ReadonlyMap<string, string> {
  const nodes = objectAt(declaredConfig(place), "quorate:nodes");
  const names = new Map<string, string>();
  for (const [name, node] of Object.entries(nodes)) {
    const id = textAt(node, "instance");
    if (id !== undefined) names.set(id, name);
  }
  return names;
}

/** Returns the settings in the stack config file, which need not exist. */
export function declaredConfig(place: CaptureTarget): JsonObject {
  return objectAt(readConfigDocument(stackFileOf(place)).toJS(checkedAliases), "config");
}

export function stackFileOf({ cwd, stack }: CaptureTarget): string {
  return path.join(cwd, "stacks", `Pulumi.${stack}.yaml`);
}

/** Returns the path of the JSON schema for editors, relative to the stack config file. */
function schemaFor(cwd: string): string {
  const installed = "node_modules/quorate/";
  const place = fs.existsSync(path.join(cwd, installed)) ? installed : "";
  return `../${place}schemas/stack.schema.json`;
}

function markNodes(document: Document, marks: Readonly<Record<string, string>>): void {
  const nodes = document.getIn(["config", "quorate:nodes"]);
  for (const { key } of isMap(nodes) ? nodes.items : []) {
    const mark = isScalar(key) ? marks[String(key.value)] : undefined;
    if (isScalar(key) && mark !== undefined) key.commentBefore = ` ${mark}`;
  }
}

function manifestsIn(folder: string): readonly string[] {
  return filesBelow(folder)
    .filter((name) => /\.ya?ml$/.test(name))
    .map((name) => path.join(folder, name));
}
