// Turns the result of a node's file search into declared files.

import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import type { DeclaredFiles, FileDeclaration } from "../../nodes/files/declaration";
import { hostAddresses } from "../../nodes/files/formats/hosts";
import { hostsFile, loadBalancerUnits, settingsIn } from "../../nodes/files/known-readers";
import { labelOf } from "../../nodes/files/labels";
import type { FoundFile, ObservedFile } from "../../nodes/files/observation";
import { isPattern, matchesPattern } from "../../nodes/files/patterns";
import { sha256Of } from "../../nodes/files/record";
import { hostNamesIn, rewrittenPaths } from "../../nodes/files/selection";
import { intendedPods, type ObservedNode, valueIn } from "../../nodes/observation";
import { commandLineOf, containersIn } from "../../nodes/pod";
import { declareCredentials } from "./credentials";

/** Returns no files if the node was not searched. @throws RecoveryError if the search failed. */
export function discoverFiles(node: ObservedNode): DeclaredFiles {
  const unread = node.files && [node.files, node.certificates].find((section) => section?.kind === "unknown");
  if (unread !== undefined) {
    throw inputError(`could not read the files of ${node.node}: ${unread.reason}`, {
      hint: "fix the error above and run the command again, or pass --no-files",
    });
  }
  const { files = [], search } = valueIn(node.files) ?? {};
  if (search === undefined) return {};
  const credentials = declareCredentials(node);
  // A renewal changes these files, so their bytes are never declared.
  const issuedKeys = [
    ...Object.values(credentials).map((file) => ("keyPath" in file ? file.keyPath : undefined)),
    ...(valueIn(node.certificates)?.certificates ?? []).flatMap((file) => [
      file.path,
      file.keyPath,
      file.kubeconfig?.path,
    ]),
  ];
  const rewritten = rewrittenPaths(files);
  const declared: Record<string, FileDeclaration> = { ...credentials };
  for (const file of files.filter(({ state }) => state === "present")) {
    const references = search.found.filter(({ path }) => matchesPattern(path, file.path));
    // A drop-in or an environment file is an input, even if a command has it as its output.
    const isInput = file.writtenBy !== undefined && references.some(({ role }) => role === "optional");
    if (rewritten.has(file.path) && !isInput) continue;
    const credential = credentials[file.path];
    if (credential !== undefined)
      declared[file.path] = { ...credential, ...attributesOf(file), ...keyAttributesOf(file.path, credential, files) };
    else if (references.length > 0 && !issuedKeys.includes(file.path)) {
      const entry = file.path === hostsFile ? declareHosts(file, node) : declareFile(file, references);
      if (entry !== undefined) declared[file.path] = entry;
    }
  }
  for (const { path } of search.found.filter(({ role }) => role === "optional")) {
    const matches = files.filter((file) => matchesPattern(path, file.path) && file.state !== "missing");
    // `up` would archive a match that is not declared. kubeadm writes its flags file when the node joins.
    const isFree = isPattern(path) ? matches.every((file) => file.path in declared) : matches.length === 0;
    const isWritten = [...rewritten.keys()].some((output) => matchesPattern(path, output) && !(output in declared));
    if (!isFree || isWritten || path.endsWith("/kubeadm-flags.env")) continue;
    declared[path] = {
      kind: "configuration",
      absent: true,
      ...readersOf(search.found.filter((file) => file.path === path)),
    };
  }
  return Object.fromEntries(Object.entries(declared).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns the files that the search found, and whose content cannot be declared. */
export function skippedFiles(node: ObservedNode): readonly { readonly path: string; readonly reason: string }[] {
  const { files = [], search } = valueIn(node.files) ?? {};
  return files
    .filter((file) => search?.found.some(({ path }) => matchesPattern(path, file.path)) && file.holdsKey !== true)
    .flatMap((file) => {
      const { path, state, detail, text } = file;
      if (detail !== undefined) return { path, reason: state === "not-a-file" ? `it is ${detail}` : detail };
      return text === exactText(file) ? [] : { path, reason: "it is not UTF-8 text" };
    });
}

function declareFile(file: ObservedFile, references: readonly FoundFile[]): FileDeclaration | undefined {
  const common = { ...readersOf(references), ...attributesOf(file) };
  const content = exactText(file);
  if (content !== undefined)
    return { kind: "configuration", content, ...knownFields({ writtenBy: file.writtenBy }), ...common };
  const isKey = file.holdsKey === true || references.some(({ role }) => role === "key");
  if (!isKey || file.sha256 === undefined)
    return { kind: "packaged", ...knownFields({ checksum: file.checksum }), ...common };
  // A load balancer passes the API's TLS through. Its certificates belong to other sites, and other tools renew them.
  if (references.every(({ services }) => services.some((name) => loadBalancerUnits.includes(name)))) return undefined;
  return { kind: "key", fingerprint: `sha256:${file.sha256}`, ...common };
}

/** Returns the text if writing it back gives the same bytes. */
function exactText({ text, sha256 }: ObservedFile): string | undefined {
  return text !== undefined && sha256Of(text) === sha256 ? text : undefined;
}

function attributesOf(file: ObservedFile) {
  return knownFields({ owner: file.owner, mode: file.mode, label: labelOf(file) });
}

function keyAttributesOf(path: string, entry: FileDeclaration, files: readonly ObservedFile[]) {
  if (entry.kind !== "issued" || entry.keyPath === path) return {};
  const key = files.find((file) => file.path === entry.keyPath);
  return knownFields({ keyOwner: key?.owner, keyMode: key?.mode });
}

function readersOf(references: readonly FoundFile[]) {
  const all = (key: "services" | "pods") => {
    const names = [...new Set(references.flatMap((reference) => reference[key]))].sort();
    return names.length === 0 ? undefined : names;
  };
  return knownFields({ services: all("services"), pods: all("pods") });
}

/** Returns the node's command lines and the texts of its observed files. */
export function settingsOn(node: ObservedNode): readonly string[] {
  return [
    ...intendedPods(node).flatMap(containersIn).flatMap(commandLineOf),
    ...(valueIn(node.etcdInstallation)?.flags ?? []),
    ...(valueIn(node.files)?.files ?? []).map(settingsIn),
  ];
}

/** Keeps the entries for this node, its peers, and the hosts that its kubeconfigs, flags and settings name. */
function declareHosts({ text = "" }: ObservedFile, node: ObservedNode): FileDeclaration | undefined {
  const { search } = valueIn(node.files) ?? {};
  const { hostName = "", kubeletNodeName = "" } = valueIn(node.host) ?? {};
  const names = [
    "localhost",
    hostName,
    kubeletNodeName,
    ...(search?.hostNames ?? []),
    ...settingsOn(node).flatMap(hostNamesIn),
  ];
  const entries = [...new Set(names.map((name) => name.toLowerCase()))]
    .sort()
    .map((name) => [name, hostAddresses(text, name)] as const)
    .filter(([, addresses]) => addresses.length > 0);
  return entries.length === 0 ? undefined : { kind: "shared", entries: Object.fromEntries(entries) };
}
