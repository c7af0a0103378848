// Records the files that `up` last found as declared, as digests and with the versions of their readers.

import { mapValues } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import type { NodeDeclaration } from "../../../nodes/declaration";
import { mayHoldCredential } from "../../../nodes/files/credentials";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import type { FileDrift } from "../../../nodes/files/drift";
import { comparableSettings } from "../../../nodes/files/formats";
import { isPattern } from "../../../nodes/files/patterns";
import { observedFile } from "../../../nodes/files/readers";
import { entryDigest } from "../../../nodes/files/tree/checksums";
import { consentByTime, digestOf, type LastApplied } from "../../../nodes/live-change";
import type { ObservedNode } from "../../../nodes/observation";
import { diffFiles } from "../../../nodes/plan/file-drift";
import type { ControlPlaneDeclaration } from "../../declaration";
import { declareCredentials } from "../../discover/credentials";
import { apiServer, isNewer, isWrittenByKubeadm, liveVersions, unknownVersions, type Versions } from "./file-versions";
import { fileSettings, withFormer } from "./former";
import type { PodContainer } from "./live-pod";

type AppliedFiles = LastApplied[string];

/** The entry that lists the files which have differed at every `up` so far. */
export const neverAppliedKey = "never applied";

/** A file on a node or in a backup. Undefined if it is missing. */
type FileContent = { readonly sha256?: string | undefined; readonly text?: string | undefined } | undefined;

function contentDigest(file: FileContent): string {
  return file?.sha256 === undefined ? "missing" : `sha256:${file.sha256.slice(0, 16)}`;
}

function settingsDigest(file: FileContent, path: string): string | undefined {
  const settings = file?.text === undefined ? undefined : comparableSettings(path, file.text);
  return settings === undefined ? undefined : digestOf([JSON.stringify(settings)]);
}

/** Checks whether a file is as the last `up` left it. As for drift, comments and harmless membership settings do not count. */
export function isAppliedContent(record: AppliedFiles[string] | undefined, file: FileContent, path: string): boolean {
  if (record?.live === contentDigest(file)) return true;
  return record?.liveSettings !== undefined && record.liveSettings === settingsDigest(file, path);
}

export function isAsApplied(record: AppliedFiles[string] | undefined, node: ObservedNode, path: string): boolean {
  return isAppliedContent(record, observedFile(node, path), path);
}

/** Identifies the live content in a risk. The risk's ID is printed, and with a digest it would confirm a guessed password. */
function consentValue(node: ObservedNode, path: string, file: FileDeclaration): string {
  const { text, sha256, changedAtSeconds } = observedFile(node, path) ?? {};
  const texts = [text, "content" in file ? file.content : undefined];
  const isSecret = text === undefined || texts.some((own = "") => mayHoldCredential(path, own));
  return isSecret && sha256 !== undefined ? consentByTime(changedAtSeconds) : contentDigest({ sha256 });
}

/** Returns the facts that identify the live file in a risk. */
export function fileFacts(node: ObservedNode, path: string, file: FileDeclaration) {
  return { path, from: consentValue(node, path, file), changedAt: observedFile(node, path)?.changedAtSeconds };
}

/** Returns the path of the entry that a drift violates. */
export function entryPath(drift: FileDrift): string {
  return drift.kind === "file-stray" ? drift.pattern : drift.path;
}

/** Returns the versions that were live at the last `up`, or those that its declaration was captured with. */
export function appliedVersions(
  record: AppliedFiles[string] | undefined,
  which: "liveWith" | "capturedWith",
): Versions {
  return Object.fromEntries(new URLSearchParams(record?.[which]));
}

export function hasFileRecords(entries: AppliedFiles = {}): boolean {
  return Object.keys(entries).some((key) => key.startsWith("/"));
}

/** A file that differs or was not observed keeps its previous record. */
export function recordFiles(
  previous: AppliedFiles | undefined,
  declared: NodeDeclaration,
  node: ObservedNode | undefined,
  places: readonly PodContainer[],
): AppliedFiles {
  const records: AppliedFiles = {};
  const drifts = node?.files?.kind === "seen" ? diffFiles(node, declared) : undefined;
  const drifted = (drifts ?? []).map(entryPath);
  const credentials = node === undefined ? {} : declareCredentials(node);
  const neverApplied: AppliedFiles[string] = {};
  for (const [path, file] of Object.entries(declared.files ?? {})) {
    if (file.kind === "packaged") continue;
    const earlier = previous?.[path];
    if (earlier !== undefined) records[path] = earlier;
    const isNew = previous !== undefined && previous[neverAppliedKey]?.[path] === undefined;
    if (node?.files?.kind !== "seen" || observedFile(node, path)?.state === "unknown" || drifted.includes(path)) {
      if (earlier === undefined && !isNew) neverApplied[path] = "true";
      continue;
    }
    const { owner, mode } = observedFile(node, path) ?? {};
    const attributes = mode === undefined ? {} : { attributes: `${owner} ${mode}` };
    if (file.kind === "issued" || file.kind === "key") {
      const hasBytes = file.kind === "key" && file.fingerprint === `sha256:${observedFile(node, path)?.sha256}`;
      if (hasBytes || (credentials[path] && entryDigest(credentials[path]) === entryDigest(file)))
        records[path] = withFormer(earlier, { declared: entryDigest(file), ...attributes });
      continue;
    }
    const known = { ...unknownVersions(file), ...file.versions, ...appliedVersions(earlier, "liveWith") };
    const live = { ...known, ...liveVersions(node, path, file, places) };
    // Until the kubelet has caught up, `kubeadm upgrade` may still rewrite the file.
    if (isWrittenByKubeadm(path) && isNewer(live[apiServer], live.kubelet) && known[apiServer] !== undefined)
      live[apiServer] = known[apiServer];
    // Only a declared secret gets an encrypted record, and the live file may have a password in a comment.
    const holdsCredential = (text = ""): boolean => mayHoldCredential(path, text);
    const hasOwnCredential =
      holdsCredential(observedFile(node, path)?.text) && !holdsCredential("content" in file ? file.content : "");
    const isAdded = earlier === undefined ? isNew && hasFileRecords(previous) : earlier.isAdded !== undefined;
    records[path] = withFormer(earlier, {
      ...(isAdded && { isAdded: "true" }),
      declared: entryDigest(file),
      settings: fileSettings(file),
      ...(!isPattern(path) &&
        !hasOwnCredential &&
        knownFields({
          live: contentDigest(observedFile(node, path)),
          liveSettings: settingsDigest(observedFile(node, path), path),
        })),
      ...attributes,
      liveWith: String(new URLSearchParams(live)),
      capturedWith: String(new URLSearchParams(file.versions)),
    });
  }
  // A file that is no longer declared keeps its record until it is archived. That shows that its removal is an edit.
  for (const [path, earlier] of Object.entries(previous ?? {})) {
    const isStray = drifts?.some((drift) => drift.kind === "file-stray" && drift.path === path) ?? true;
    if (path.startsWith("/") && declared.files?.[path] === undefined && isStray) records[path] = earlier;
  }
  return Object.keys(neverApplied).length === 0 ? records : { ...records, [neverAppliedKey]: neverApplied };
}

/** Marks the files that have an edit which another node has not got yet. */
export function markAhead(
  record: LastApplied,
  previous: LastApplied | undefined,
  { nodes }: ControlPlaneDeclaration,
): LastApplied {
  const hasDeclared = (node: string, path: string): boolean => {
    const file = nodes[node]?.files?.[path];
    return file === undefined || record[node]?.[path]?.declared === entryDigest(file);
  };
  return mapValues(record, (entries, node) =>
    mapValues(entries, (entry, path) => {
      const isCurrent = nodes[node]?.files?.[path]?.kind === "configuration" && hasDeclared(node, path);
      if (!isCurrent || previous?.[node] === undefined) return entry;
      const { isAhead: _earlier, ...rest } = entry;
      const earlier = previous[node][path];
      const isNew = earlier?.declared !== entry.declared || earlier?.isAhead !== undefined;
      return isNew && Object.keys(nodes).some((other) => !hasDeclared(other, path))
        ? { ...rest, isAhead: "true" }
        : rest;
    }),
  );
}
