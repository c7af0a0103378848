// Plans and writes the file edits that update a stack's declaration.

import * as fs from "node:fs";
import * as path from "node:path";
import { isDeepStrictEqual } from "node:util";
import type { DeclarationUpdate } from "../../control-plane/capture/declaration";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { advice, stackKey } from "../../core/advice";
import { inputError } from "../../core/errors";
import { isEqualJson, type JsonObject, objectAt, textAt } from "../../core/json";
import type { FoundStack } from "../../engine/stack";
import { StackConfig } from "../../engine/stack-config";
import type { TemplateNode } from "../../nodes/pod-template";
import { secretNamesIn, withSecretValues } from "../../nodes/secret-values";
import {
  noSecrets,
  type ProtectedManifests,
  plainManifests,
  protectManifests,
  type StoredSecrets,
  setSecretValues,
} from "../manifest-secrets";
import { applyEdits, type FileEdit } from "../node-files/edits";
import type { TreeChange } from "../node-files/stored-tree";
import { rendersToPod } from "./manifest-edit";
import { fileOfPod, type ManifestFiles, updateManifests } from "./manifest-layout";
import { freeFolder, manifestDirectoryOf, readManifestFiles, settingsOf, whyShared } from "./stack-files";

interface SettingEdit {
  readonly key: string;
  readonly path: readonly string[];
  readonly value: string;
}

export interface FileUpdate {
  /** Ordered so that an interruption is safe: after every write, each pod has either its old or its new declaration. */
  readonly edits: readonly FileEdit[];
  /** Written last, to the stack config file. */
  readonly settings: readonly SettingEdit[];
  /** The change to the manifests' secrets. */
  readonly secrets?: Omit<ProtectedManifests, "files">;
  /** The manifests that hold a credential in plain text, before and after the update. */
  readonly exposed?: { readonly before: readonly string[]; readonly after: readonly string[] };
  /** The nodes that lose their `unverified` mark. */
  readonly verified?: readonly string[];
  /** Set if the manifest directory may be shared with another cluster. The stack then gets its own copy of the directory. */
  readonly copied?: { readonly from: string; readonly to: string; readonly reason: string };
  /** The change to the nodes' other files. */
  readonly tree?: TreeChange | undefined;
  /** The settings and files that the edits are based on. */
  readonly basis: JsonObject;
}

type Stack = Pick<FoundStack, "project" | "name">;

function readDeclaration({ project, name }: Stack) {
  const settings = settingsOf(project, name);
  const nodes = Object.entries(objectAt(settings, "nodes")).map(([node, own]) => ({
    name: node,
    role: textAt(own, "role"),
    values: objectAt(own, "values") as TemplateNode["values"],
  }));
  const folder = manifestDirectoryOf(project, settings);
  const names = nodes.map((node) => node.name);
  const files: ManifestFiles = folder === undefined ? new Map() : readManifestFiles(folder, names);
  return { settings, nodes, folder, files, basis: { settings, files: Object.fromEntries(files) } };
}

/** Plans the edits. Returns undefined if the declaration comes from the user's program rather than from the stack's files. */
export function planFileUpdate(
  stack: Stack,
  declared: ControlPlaneDeclaration,
  { adopted, etcdVersion }: Pick<DeclarationUpdate, "adopted" | "etcdVersion">,
  acceptedIds: readonly string[] = [],
  stored: StoredSecrets = noSecrets,
): FileUpdate | undefined {
  const { settings, nodes: plainNodes, folder, files, basis } = readDeclaration(stack);
  const nodes = plainNodes.map((node) => withSecretValues(node, stored.values));
  const secret = adopted.find(
    ({ node, pod }) => secretNamesIn(files.get(fileOfPod(files, pod, node) ?? ""), stored.values).length > 0,
  );
  if (secret !== undefined && stored.crypter === undefined)
    throw inputError(`cannot edit the manifest of ${secret.pod}: its secrets are not encrypted with a passphrase`, {
      hint: advice`edit the manifest by hand, and set ${stackKey("secretValues")} with the Pulumi CLI`,
    });
  const isFromFile = ({ node: name, pod }: (typeof adopted)[number]) => {
    const node = nodes.find((candidate) => candidate.name === name);
    const text = files.get(fileOfPod(files, pod, name) ?? "");
    if (declared.nodes[name]?.staticPods[pod] === undefined)
      return node !== undefined && folder !== undefined && text === undefined;
    return (
      node !== undefined && text !== undefined && rendersToPod(text, node, declared.nodes[name]?.staticPods[pod] ?? {})
    );
  };
  if (!adopted.every(isFromFile)) return undefined;
  if (etcdVersion !== undefined && textAt(settings, "etcd", "version") !== etcdVersion.from) return undefined;
  const version = etcdVersion === undefined ? [] : [{ key: "quorate:etcd", path: ["version"], value: etcdVersion.to }];
  if (acceptedIds.length > 0 && settings.topology === undefined) return undefined;
  // The next `up` records the adoption in the stack's state.
  const accept = {
    key: "quorate:accept",
    path: [],
    value: JSON.stringify([...(declared.accept ?? []), ...acceptedIds]),
  };
  const changed = acceptedIds.length === 0 ? version : [...version, accept];
  const { files: updated, ...secrets } = protectManifests(files, updateManifests(files, nodes, adopted), stored);
  const exposed = {
    before: plainManifests(files, stored.values),
    after: plainManifests(updated, { ...stored.values, ...secrets.sealed }),
  };
  const common = { settings: changed, secrets, exposed, basis };
  if (folder === undefined || (adopted.length === 0 && isDeepStrictEqual(files, updated)))
    return { ...common, edits: [] };
  const modeOf = (file: string) => {
    const source = files.has(file) ? file : fileOfPod(files, path.parse(file).name);
    return source === undefined ? 0o600 : fs.statSync(path.join(folder, source)).mode & 0o777;
  };
  const reason = whyShared(stack.project, stack.name, folder, files);
  if (reason === undefined) return { ...common, edits: editsOf(folder, files, updated, modeOf) };
  const own = freeFolder(stack, "manifests");
  const moved = { key: "quorate:manifests", path: [], value: path.relative(stack.project.programDirectory, own) };
  const copied = { from: folder, to: own, reason };
  return { ...common, edits: editsOf(own, new Map(), updated, modeOf), settings: [moved, ...changed], copied };
}

function editsOf(
  folder: string,
  before: ManifestFiles,
  after: ManifestFiles,
  modeOf: (file: string) => number,
): readonly FileEdit[] {
  const editOf = (file: string, action: FileEdit["action"], text: string) => ({
    file: path.join(folder, file),
    action,
    text,
    mode: modeOf(file),
  });
  const written = [...after]
    .filter(([file, text]) => before.get(file) !== text)
    // Write node-specific files first. Otherwise the new file for all nodes would briefly apply to nodes that need a different one.
    .sort(([a], [b]) => Number(b.includes("/")) - Number(a.includes("/")))
    .map(([file, text]) => editOf(file, before.has(file) ? "update" : "create", text));
  const removed = [...before.keys()].filter((file) => !after.has(file)).map((file) => editOf(file, "remove", ""));
  return [...written, ...removed];
}

/** Writes each file atomically. @throws RecoveryError "input", before any write, if the files have changed since the diff. */
export async function writeFileUpdate(stack: Stack, update: FileUpdate): Promise<void> {
  const { edits, settings, basis, tree, secrets = { sealed: {}, unused: [] }, verified = [] } = update;
  await StackConfig.change(stack.project, stack.name, async (config) => {
    if (!isEqualJson(readDeclaration(stack).basis, basis))
      throw inputError("the declaration changed after the diff was computed; nothing was written", {
        hint: "run the command again",
      });
    for (const { key, path: inner, value } of settings) config.set(key, value, undefined, inner);
    for (const node of verified) config.remove("quorate:nodes", [node, "unverified"]);
    tree?.prepare(config);
    setSecretValues(config, secrets);
    if (Object.keys(secrets.sealed).length > 0) {
      // The program fails on a placeholder without a value, so the new secrets are saved before the manifests.
      const early = StackConfig.read(stack.project, stack.name);
      setSecretValues(early, { ...secrets, unused: [] });
      early.write();
    }
    applyEdits([...edits, ...(tree?.edits ?? [])]);
    if (changesStackFile(update)) config.write();
  });
}

export function changesStackFile({ settings, tree, secrets, verified = [] }: FileUpdate): boolean {
  const changed = [...settings, ...verified, ...Object.keys(secrets?.sealed ?? {}), ...(secrets?.unused ?? [])];
  return changed.length > 0 || tree?.changesSettings === true;
}
