// The files of a captured declaration: the stack's settings, of which only what was captured is replaced, and one folder of
// manifests, which holds what the nodes run and nothing else: a manifest left from an earlier day would be put back on them.

import * as fs from "node:fs";
import * as path from "node:path";
import { type Document, isMap, isScalar } from "yaml";
import type { Captured } from "../control-plane/plan/capture";
import { inputError } from "../core/errors";
import { isJsonObject, objectAt, textAt } from "../core/json";
import { knownFields } from "../core/known-fields";
import { renderUserDocument } from "../core/user-yaml";
import { checkedAliases } from "../core/yaml-text";
import { readConfigDocument, setConfigValue } from "../engine/stack-config";
import { renderDeclaredManifest } from "../nodes/declared-manifest";

/** Where a declaration is written. */
export interface CapturePlace {
  /** The project's folder. */
  readonly cwd: string;
  readonly stack: string;
  /** Replaces what an earlier capture wrote. */
  readonly force?: boolean;
}

/** What became of the files. */
export interface Written {
  readonly files: readonly string[];
  /** Manifests of an earlier capture that no node runs any more. */
  readonly removed: readonly string[];
  /** What was seen and is not declared, one sentence each. */
  readonly skipped: readonly string[];
  /** For a BOSH deployment: what the stack declares about resurrection, and why. */
  readonly resurrection?: string;
}

/** What a capture writes. With --force what the last one wrote, and this one does not, goes. */
const capturedKeys = ["topology", "manifests", "nodes", "services", "processes", "etcd", "deployment", "masters"].map(
  (key) => `quorate:${key}`,
);

const resurrectionKey = "quorate:resurrection";

/**
 * Writes the files. `marks`: node -> what the file is to say above it. `director`: given for a BOSH deployment.
 * @throws RecoveryError "input" where something is there already or there is no project; nothing is written then.
 */
export function writeCaptured(
  { cwd, stack, force = false }: CapturePlace,
  settings: Readonly<Record<string, unknown>>,
  captured: Captured,
  marks: Readonly<Record<string, string>> = {},
  director?: { readonly isResurrectionOn: boolean | undefined },
): Written {
  if (!fs.existsSync(path.join(cwd, "Pulumi.yaml")))
    throw inputError(`there is no Pulumi.yaml in ${path.resolve(cwd)}: nothing was written`, {
      hint: "run it in the project's folder, or name that with --cwd; `quorate init FOLDER` makes a project",
    });
  const stackFile = stackFileOf({ cwd, stack });
  const folder = path.join(cwd, "stacks", stack, "manifests");
  const manifests = new Map(
    [["", captured.common] as const, ...Object.entries(captured.own)].flatMap(([node, pods]) =>
      Object.entries(pods).map(
        ([name, pod]) => [path.join(folder, node, `${name}.yaml`), renderDeclaredManifest(pod)] as const,
      ),
    ),
  );
  const document = readConfigDocument(stackFile);
  if (!fs.existsSync(stackFile)) document.commentBefore = ` yaml-language-server: $schema=${schemaFor(cwd)}`;
  const isCaptured = Object.keys(settings).some((key) => capturedKeys.includes(key) && document.hasIn(["config", key]));
  const earlier = manifestsIn(folder);
  if ((isCaptured || earlier.length > 0) && !force)
    throw inputError(`${isCaptured ? stackFile : earlier[0]} is there already: nothing was written`, {
      hint: "give --force to replace what an earlier capture wrote, or another --stack; `quorate capture --update` adopts only the live changes",
    });
  const before = objectAt(document.toJS(checkedAliases), "config");
  const etcd = before["quorate:etcd"];
  for (const key of capturedKeys) if (isCaptured) document.deleteIn(["config", key]);
  for (const [key, value] of Object.entries(settings)) {
    // A key that a capture does not own is only a default. Undefined would be written as null.
    if (value === undefined || (!capturedKeys.includes(key) && key in before)) continue;
    // What somebody allowed or named beside what can be seen: a restore, a folder for snapshots.
    const isMerged = key === "quorate:etcd" && isJsonObject(etcd) && isJsonObject(value);
    setConfigValue(document, key, isMerged ? { ...etcd, ...value } : value);
  }
  const resurrection = director && declareResurrection(document, before[resurrectionKey], director.isResurrectionOn);
  markNodes(document, marks);
  const files = new Map([[stackFile, renderUserDocument(document)], ...manifests]);
  for (const [file, text] of files) {
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, text);
  }
  const removed = earlier.filter((file) => !manifests.has(file));
  for (const file of removed) fs.rmSync(file);
  return { files: [...files.keys()].sort(), removed, skipped: captured.skipped, ...knownFields({ resurrection }) };
}

/** Declares the director's resurrection switch as it was found, so that `up` does not change it. Returns what it declared. */
function declareResurrection(document: Document, declared: unknown, isOn: boolean | undefined): string {
  if (declared === false) return `left alone, as ${resurrectionKey} is false`;
  if (isOn !== undefined) {
    setConfigValue(document, resurrectionKey, { ...(isJsonObject(declared) && declared), enabled: isOn });
    return `${isOn ? "on" : "off"} for the whole director, and declared so`;
  }
  const unread = "the switch could not be read (that needs bosh.admin and director 270.8 or newer)";
  if (isJsonObject(declared)) return `${unread}; ${resurrectionKey} stays as it was`;
  setConfigValue(document, resurrectionKey, false);
  return `${unread}; this stack leaves it alone`;
}

/** Returns UUID -> node name for the masters that the stack's file declares. A restore and the state refer to those names. */
export function declaredMasters(place: CapturePlace): ReadonlyMap<string, string> {
  const nodes = objectAt(readConfigDocument(stackFileOf(place)).toJS(checkedAliases), "config", "quorate:nodes");
  const names = new Map<string, string>();
  for (const [name, node] of Object.entries(nodes)) {
    const id = textAt(node, "instance");
    if (id !== undefined) names.set(id, name);
  }
  return names;
}

function stackFileOf({ cwd, stack }: CapturePlace): string {
  return path.join(cwd, "stacks", `Pulumi.${stack}.yaml`);
}

/** Where editors find what the file may say, seen from its own folder. */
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
  if (!fs.existsSync(folder)) return [];
  return fs
    .readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((name) => /\.ya?ml$/.test(name))
    .sort()
    .map((name) => path.join(folder, name));
}
