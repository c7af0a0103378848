// Updates the declared files of all nodes for `quorate capture --update`, and describes the changes without any credential.

import { isDeepStrictEqual } from "node:util";
import { advice, quorate } from "../../core/advice";
import { isEqualJson, type JsonObject } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import type { PropertyChange } from "../../core/property-diff";
import { isSameHost } from "../../core/url";
import { maskChange } from "../../nodes/files/credentials";
import { type DeclaredFiles, type FileDeclaration, isOpaqueKey } from "../../nodes/files/declaration";
import { diffFile } from "../../nodes/files/formats";
import { updatedLabel } from "../../nodes/files/labels";
import type { ObservedFile } from "../../nodes/files/observation";
import { observedFile, readersOf } from "../../nodes/files/readers";
import { entryDigest } from "../../nodes/files/tree/checksums";
import { type NodeObservation, type ObservedNode, observedNode } from "../../nodes/observation";
import { findIdleReader } from "../../nodes/plan/failing-readers";
import type { ControlPlaneDeclaration } from "../declaration";
import { declareCredentials } from "../discover/credentials";
import { discoverFiles } from "../discover/files";
import { moveOf } from "../plan/certificates/names";
import { compare } from "../plan/changes/live-changes";
import type { KeyFacts } from "../plan/keys/sources";
import { adoptAttributes } from "./attributes";
import { objectToUpdate, rotatedOnPeers } from "./credentials";
import { adoptDeletions } from "./deletions";
import type { CaptureHistory } from "./edits";
import { asUnverified, objectToEncryption } from "./encryption";
import {
  type FileOrigin,
  findStaleReader,
  hasUnappliedEdit,
  isCredential,
  type KeptFile,
  mergeReaders,
  type NodeUpdate,
  updateNodeFiles,
} from "./node-files";
import { valuesOf } from "./pods";

export interface FilesUpdate {
  /** Node name -> its new files. Undefined for a node that still has none. */
  readonly files: Readonly<Record<string, DeclaredFiles | undefined>>;
  readonly kept: readonly KeptFile[];
}

export interface AdoptedFile {
  readonly node: string;
  readonly path: string;
  /** `versions`: the file is the same, and only its readers' versions are new. */
  readonly action: "added" | "removed" | "changed" | "versions";
  /** `observed` is the new declared value, `desired` the old one. */
  readonly changes: readonly PropertyChange[];
}

/**
 * A node gets its first files only while it is healthy. `findProblem` returns why it is not, or what may fail because of one file.
 * `nodes` have the adopted manifests.
 */
export function updateFiles(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  history: CaptureHistory,
  findProblem: (node: ObservedNode, file?: FileDeclaration) => string | undefined,
  origin?: FileOrigin,
  nodes = controlPlane.nodes,
): FilesUpdate {
  const comparison = compare(controlPlane, observations, history.lastApplied);
  const files: Record<string, DeclaredFiles | undefined> = {};
  const kept: KeptFile[] = [];
  const wanted = (all: DeclaredFiles) =>
    Object.fromEntries(Object.entries(all).filter(([path]) => !origin?.isIgnored(path)));
  for (const [name, declared] of Object.entries(controlPlane.nodes)) {
    files[name] = declared.files;
    const node = observedNode(observations, name);
    if (node?.files === undefined) continue;
    if (declared.files === undefined && node.files.kind === "seen" && node.files.value.search === undefined) continue;
    const problem = declared.files === undefined ? findProblem(node) : undefined;
    const unknown = [node.files, node.certificates].find((section) => section?.kind === "unknown");
    if (unknown !== undefined) kept.push({ node: name, kind: "unobserved", reason: unknown.reason });
    else if (problem !== undefined) kept.push({ node: name, kind: "unhealthy", reason: problem });
    else if (isAtFormerAddress(controlPlane, node))
      kept.push({ node: name, kind: "edited", reason: "its new address is not applied yet" });
    else {
      const found = wanted(discoverFiles(node));
      const live: NodeUpdate = {
        node,
        declared,
        found,
        findProblem: (file) => findProblem(node, file),
        comparison,
        origin,
      };
      const contents = updateNodeFiles(live);
      const credentials = updateCredentials({ controlPlane, observations, history }, live);
      const all = { ...contents.files, ...credentials.files };
      const rest = adoptDeletions(live, all, nodes[name]?.staticPods ?? {}, [...contents.kept, ...credentials.kept]);
      const attributes = adoptAttributes(live, rest.files, history);
      if (Object.keys(all).length > 0) files[name] = attributes.files;
      kept.push(...rest.kept, ...attributes.kept.filter(({ path }) => !rest.kept.some((file) => file.path === path)));
    }
  }
  return { files, kept };
}

/** Returns the new entries of a node's keys, certificates and kubeconfigs. */
function updateCredentials(facts: KeyFacts, update: NodeUpdate) {
  const { node, found } = update;
  const declared = facts.controlPlane.nodes[node.node]?.files ?? {};
  const parsed = declareCredentials(node);
  const files: Record<string, FileDeclaration> = {};
  const kept: KeptFile[] = [];
  // A token file is declared as `packaged` until there is a passphrase for its fingerprint.
  const withheld = Object.entries(found).filter(([path, file]) => {
    const old = declared[path];
    return isOpaqueKey(file) && old?.kind === "packaged" && !hasUnappliedEdit(update, path, old);
  });
  const entries = { ...found, ...declared, ...Object.fromEntries(withheld) };
  for (const [path, old] of Object.entries(entries).filter(([, file]) => isCredential(file))) {
    const observed = observedFile(node, path);
    const isOpaque = isOpaqueKey(old) && observed?.sha256 !== undefined;
    const seen = isOpaque ? { ...old, fingerprint: `sha256:${observed.sha256}` } : (found[path] ?? parsed[path]);
    const live = seen?.kind === old.kind ? keepingAttributes(old, seen, observed) : undefined;
    if (isEqualJson(live as JsonObject, declared[path] as JsonObject)) continue;
    const idle = live && findIdleReader(node, live);
    const reason = objectToUpdate(facts, node.node, path) ?? (idle && `${idle} is not running steadily with it`);
    // A key counts at once, because its reader may load it at any time. A kubeconfig's new server may be a typo.
    const needsLoad = declared[path]?.kind === "issued" && live !== undefined && path.endsWith(".conf");
    const stale = needsLoad ? findStaleReader(update, path, readersOf(old)) : undefined;
    const isReplaced = isCredential(declared[path]) && live !== undefined && entryDigest(live) !== entryDigest(old);
    const unproven = objectToEncryption(facts, node.node, path);
    if (unproven !== undefined && live !== undefined && declared[path] === undefined) files[path] = asUnverified(live);
    // guard: capture-over-edited-credential
    if (isReplaced && hasUnappliedEdit(update, path, old)) kept.push(editConflict(node.node, path, old));
    else if (reason !== undefined) kept.push({ node: node.node, path, kind: "faulty", reason });
    else if (unproven !== undefined) kept.push({ node: node.node, path, ...unproven });
    else if (stale !== undefined)
      kept.push({ node: node.node, path, kind: "unloaded", reason: `${stale} has not loaded it yet` });
    else if (live !== undefined) files[path] = live;
  }
  for (const [path, rotated] of Object.entries(rotatedOnPeers(facts, node.node))) {
    const old = declared[path];
    if (old !== undefined && hasUnappliedEdit(update, path, old)) kept.push(editConflict(node.node, path, old));
    else files[path] = rotated;
  }
  return { files, kept };
}

function editConflict(node: string, path: string, { kind }: FileDeclaration): KeptFile {
  if (kind !== "key")
    return { node, path, kind: "conflict", reason: "its subject or server was edited in the project" };
  const nextStep = advice`run ${quorate("preview")} to see how to get the declared version; to adopt the live file instead, undo your edit and run this command again`;
  return { node, path, kind: "conflict", reason: "its fingerprint was edited in the project", nextStep };
}

/** `adoptAttributes` decides about the owner and mode. */
function keepingAttributes(old: FileDeclaration, live: FileDeclaration, observed?: ObservedFile): FileDeclaration {
  if (old.kind === "shared" || live.kind === "shared") return live;
  const { owner: _owner, mode: _mode, label: _label, ...rest } = live;
  const isSameKey = old.kind === "key" && live.kind === "key" && old.fingerprint === live.fingerprint;
  return {
    ...(isSameKey
      ? { ...old, ...knownFields({ keyDigests: live.keyDigests, otherResources: live.otherResources }) }
      : rest),
    ...knownFields({ owner: old.owner, mode: old.mode, label: updatedLabel(observed, old.label) }),
    ...(old.kind === "issued" && knownFields({ keyOwner: old.keyOwner, keyMode: old.keyMode })),
    ...mergeReaders(old, live),
  };
}

function isAtFormerAddress(controlPlane: ControlPlaneDeclaration, node: ObservedNode): boolean {
  const move = moveOf(controlPlane, node.node);
  return move !== undefined && isSameHost(valuesOf(node).address, move.from);
}

export function listAdoptedFiles(
  { nodes }: ControlPlaneDeclaration,
  updated: FilesUpdate["files"],
): readonly AdoptedFile[] {
  return Object.entries(nodes).flatMap(([node, { files = {} }]) =>
    Object.keys({ ...files, ...updated[node] })
      .sort()
      .flatMap((path): readonly AdoptedFile[] => {
        const [before, after] = [files[path], updated[node]?.[path]];
        if (before === undefined || after === undefined)
          return [{ node, path, action: before === undefined ? "added" : "removed", changes: [] }];
        if (isEqualJson(before as JsonObject, after as JsonObject)) return [];
        const isSame = isDeepStrictEqual({ ...before, versions: {} }, { ...after, versions: {} });
        return [{ node, path, action: isSame ? "versions" : "changed", changes: entryChanges(path, before, after) }];
      }),
  );
}

function entryChanges(path: string, before: FileDeclaration, after: FileDeclaration): readonly PropertyChange[] {
  const { content: oldText, ...old } = before as JsonObject;
  const { content: text, ...entry } = after as JsonObject;
  const diff = typeof oldText === "string" && typeof text === "string" ? diffFile(path, text, oldText) : undefined;
  const fields = Object.keys({ ...old, ...entry })
    .filter((key) => !isEqualJson(old[key], entry[key]))
    .map((key) => ({ path: `(${key})`, desired: old[key], observed: entry[key] }))
    .map((change) =>
      change.path === "(fingerprint)" && [before, after].some(isOpaqueKey) ? maskChange(change) : change,
    );
  return [...(diff?.kind === "differs" ? diff.changes : []), ...fields];
}
