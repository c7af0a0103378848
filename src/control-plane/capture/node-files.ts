// Decides which live files `quorate capture --update` adopts. It adopts a file that is valid and that its readers work with. Damage and
// the owner's unapplied edits keep their declaration.

import { isDeepStrictEqual } from "node:util";
import type { Advice } from "../../core/advice";
import { knownFields } from "../../core/known-fields";
import type { NodeDeclaration } from "../../nodes/declaration";
import { type DeclaredFiles, type FileDeclaration, isOpaqueKey } from "../../nodes/files/declaration";
import type { FileDrift } from "../../nodes/files/drift";
import { isMembershipChange } from "../../nodes/files/formats";
import { hostAddresses } from "../../nodes/files/formats/hosts";
import { updatedLabel } from "../../nodes/files/labels";
import { isPattern, matchesPattern } from "../../nodes/files/patterns";
import { observedFile } from "../../nodes/files/readers";
import { entryDigest } from "../../nodes/files/tree/checksums";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { findIdleReader } from "../../nodes/plan/failing-readers";
import { diffFiles, entryFor, isAlteredProgram, staleReaders, withoutWriters } from "../../nodes/plan/file-drift";
import { entryPath, isAsApplied } from "../plan/changes/applied-files";
import { appliedFile, describeDamage, findUpgrades } from "../plan/changes/file-changes";
import { apiServer, isWrittenByKubeadm, withVersions } from "../plan/changes/file-versions";
import { isFormerFile } from "../plan/changes/former";
import type { Comparison } from "../plan/changes/live-changes";
import { needsHostsEntry, whyEndpointIsUnchecked } from "./hosts";

export interface KeptFile {
  readonly node: string;
  /** Absent if this applies to all files of the node. */
  readonly path?: string;
  readonly kind: "unobserved" | "unhealthy" | "faulty" | "unloaded" | "edited" | "conflict";
  readonly reason: string;
  /** Default: the usual next step for this kind. */
  readonly nextStep?: Advice;
}

export interface FileOrigin {
  /** Checks whether a text is the one that was last captured. Returns undefined if that is not known. */
  isAsCaptured(node: string, path: string, text: string): boolean | undefined;
  isEntryEdited(node: string, path: string): boolean;
  isIgnored(path: string): boolean;
}

export type Objection = Pick<KeptFile, "kind" | "reason" | "nextStep">;

export interface NodeUpdate {
  readonly node: ObservedNode;
  readonly declared: NodeDeclaration;
  /** What the search found on the node. */
  readonly found: DeclaredFiles;
  /** Returns a failure that the file may cause. A running kubelet or etcd alone does not prove that its settings are right. */
  readonly findProblem: (file: FileDeclaration) => string | undefined;
  readonly comparison: Comparison;
  readonly origin: FileOrigin | undefined;
}

/** Returns a node's entries with their new contents. Keys, certificates, missing files, owners and modes are left as declared. */
export function updateNodeFiles(update: NodeUpdate) {
  const { node, declared: declaration, found, comparison } = update;
  const declared = declaration.files ?? {};
  const files = { ...declared };
  const kept: KeptFile[] = [];
  const drifts = diffFiles(node, withoutWriters(declaration)).filter(
    ({ kind, path }) => kind !== "file-attributes" && entryFor(declared, path),
  );
  const stamp = (path: string, file: FileDeclaration) => {
    const checksum = file.kind === "packaged" ? observedFile(node, path)?.checksum : undefined;
    const writtenBy = "content" in file ? observedFile(node, path)?.writtenBy : undefined;
    const label = file.kind === "shared" ? undefined : updatedLabel(observedFile(node, path), file.label);
    return withVersions(node, path, { ...file, ...knownFields({ checksum, writtenBy, label }) }, comparison.places);
  };
  for (const path of new Set([...Object.keys(declared), ...Object.keys(found), ...drifts.map((drift) => drift.path)])) {
    const drift = drifts.find((candidate) => candidate.path === path);
    const old = drift === undefined ? declared[path] : entryFor(declared, path)?.[1];
    if ([old, found[path]].some(isCredential) && drift === undefined) continue;
    const live = liveEntry(update, path, old);
    const { state, detail = "it could not be read" } = observedFile(node, path) ?? {};
    const gainsContent =
      old?.kind === "packaged" && live?.kind === "configuration" && !hasUnappliedEdit(update, path, old);
    if (state === "unknown") kept.push({ node: node.node, path, kind: "unobserved", reason: detail });
    else if (drift === undefined && old !== undefined && !gainsContent) {
      const entries =
        old.kind === "shared" && live?.kind === "shared" ? { ...live.entries, ...old.entries } : undefined;
      files[path] = stamp(path, { ...old, ...mergeReaders(old, found[path]), ...knownFields({ entries }) });
    } else {
      const objection =
        (old && drift && changeObjection(update, drift, old)) ?? proofObjection(update, path, live, drift);
      if (objection !== undefined) kept.push({ node: node.node, path, ...objection });
      else if (live !== undefined) files[path] = stamp(path, live);
      // The upgrade has left this file alone, so `up` may apply the edit.
      if (objection?.kind === "edited" && declared[path] !== undefined) files[path] = stamp(path, declared[path]);
    }
  }
  // A pattern must not turn a file that was not adopted into one that `up` archives.
  for (const pattern of Object.keys(files).filter(isPattern)) {
    if (!kept.some(({ path = "" }) => files[path] === undefined && matchesPattern(pattern, path))) continue;
    if (declared[pattern] === undefined) delete files[pattern];
    else files[pattern] = declared[pattern];
  }
  return { files, kept };
}

/** No reader is dropped: the owner may have added it, and the search misses one whose manifest or unit is broken. */
export function mergeReaders(old: FileDeclaration, live: FileDeclaration | undefined) {
  const merge = (key: "services" | "pods") =>
    (old[key] ?? live?.[key]) && [...new Set([...(old[key] ?? []), ...(live?.[key] ?? [])])];
  return knownFields({ services: merge("services"), pods: merge("pods") });
}

export function isCredential(file: FileDeclaration | undefined): boolean {
  return file?.kind === "key" || file?.kind === "issued";
}

/** Returns the entry that describes the live file. The search does not find files that only the owner has declared. */
function liveEntry(
  { node, found, comparison }: NodeUpdate,
  path: string,
  old: FileDeclaration | undefined,
): FileDeclaration | undefined {
  const { text, owner, mode } = observedFile(node, path) ?? {};
  if (old !== undefined && isAlteredProgram(node, path, old)) return old;
  if (old?.kind === "shared" && text !== undefined) {
    const entries = Object.fromEntries(
      Object.entries(old.entries).flatMap(([name, declared]) => {
        const addresses = hostAddresses(text, name);
        const isDropped = addresses.length === 0 && declared.length > 0;
        return isDropped ? [] : [[name, addresses]];
      }),
    );
    return { ...old, entries: { ...(found[path]?.kind === "shared" && found[path].entries), ...entries } };
  }
  if (old?.kind !== "configuration" || text === undefined) return found[path];
  const { absent, ...rest } = old;
  if (absent === true) return found[path] ?? { ...rest, content: text, ...knownFields({ owner, mode }) };
  const isUpgraded = findUpgrades(node, path, old, comparison).length > 0;
  return {
    ...rest,
    content: text,
    ...(isUpgraded && knownFields({ owner: old.owner && owner, mode: old.mode && mode })),
  };
}

export function hasUnappliedEdit(
  { node, comparison, origin }: NodeUpdate,
  path: string,
  file: FileDeclaration,
): boolean {
  if (origin === undefined || appliedFile(node, path, file, comparison)?.declared === entryDigest(file)) return false;
  const content = "content" in file ? file.content : undefined;
  // A fingerprint that is a secret is stored like a content.
  const text = isOpaqueKey(file) ? file.fingerprint : content;
  return (
    origin.isEntryEdited(node.node, path) ||
    (text !== undefined && origin.isAsCaptured(node.node, path, text) === false)
  );
}

/** Returns why a difference is not a change to adopt. */
// guard: adopt-damage-or-overwrite-edit
function changeObjection(update: NodeUpdate, drift: FileDrift, old: FileDeclaration): Objection | undefined {
  const { node, comparison, origin } = update;
  const { path } = drift;
  if (valueIn(node.files)?.records?.some((record) => record.path === path && record.state === "pending"))
    return { kind: "faulty", reason: "`up` has not finished changing it" };
  // A membership setting differs only if it would break etcd's next start.
  if ("changes" in drift && drift.changes.some(isMembershipChange))
    return { kind: "faulty", reason: "one of its membership settings would break etcd's next start" };
  const applied = appliedFile(node, path, old, comparison);
  const isCaptured = (text: string | undefined) =>
    text === undefined ? undefined : origin?.isAsCaptured(node.node, path, text);
  const isApplied = applied?.declared === entryDigest(old) || isFormerFile(applied, old);
  const isEdited = hasUnappliedEdit(update, entryPath(drift), old);
  if ((!isApplied && isAsApplied(applied, node, path)) || (isEdited && isCaptured(observedFile(node, path)?.text)))
    return { kind: "edited", reason: "its declaration has an edit that is not applied yet" };
  const damage = describeDamage(node, path);
  if (damage !== undefined) return { kind: "faulty", reason: damage };
  const reason =
    drift.kind === "file-stray"
      ? "an edit in the project declares it as absent"
      : "it was changed both in the project and on the node";
  return isEdited ? { kind: "conflict", reason } : undefined;
}

/** Returns why a live file is not proven to work. */
// guard: adopt-unproven-file
function proofObjection(
  update: NodeUpdate,
  path: string,
  live: FileDeclaration | undefined,
  drift: FileDrift | undefined,
): Objection | undefined {
  const { node, declared, comparison } = update;
  if (live === undefined)
    return { kind: "faulty", reason: observedFile(node, path)?.detail ?? "its content cannot be stored" };
  const old = declared.files?.[path];
  const lost = Object.entries(old?.kind === "shared" ? old.entries : {})
    .filter(([name]) => live.kind === "shared" && !(name in live.entries))
    .find(([name]) => needsHostsEntry(comparison.controlPlane, node, name));
  if (lost !== undefined)
    return { kind: "faulty", reason: `it has lost the entry for ${lost[0]}, which the node uses` };
  const unchecked = old?.kind === "shared" && drift !== undefined ? whyEndpointIsUnchecked(node) : undefined;
  if (unchecked !== undefined) return { kind: "faulty", reason: unchecked };
  const damage = "content" in live && live.content?.trim() ? describeDamage(node, path) : undefined;
  if (damage !== undefined) return { kind: "faulty", reason: damage };
  const idle = findIdleReader(node, live);
  if (idle !== undefined) return { kind: "faulty", reason: `${idle} is not running steadily with it` };
  const problem = update.findProblem(live);
  if (problem !== undefined) return { kind: "faulty", reason: problem };
  const stale = findStaleReader(update, path, drift?.notLoadedBy ?? []);
  if (stale === undefined) return undefined;
  // `kubeadm upgrade` does not restart the kubelet.
  const upgraded = findUpgrades(node, path, live, comparison).map(({ reader }) => reader);
  if (isWrittenByKubeadm(path) && isDeepStrictEqual(upgraded, [apiServer])) return undefined;
  return { kind: "unloaded", reason: `${stale} has not loaded it yet` };
}

/** Returns a reader that started before the content changed. */
export function findStaleReader({ node, declared }: NodeUpdate, path: string, readers: readonly string[]) {
  const live = observedFile(node, path);
  return live && staleReaders(node, readers, live, entryFor(declared.files ?? {}, path)?.[1])[0];
}
