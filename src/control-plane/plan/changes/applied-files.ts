// Records the files that `up` last found as declared, as digests and with the versions of their readers.

import type { NodeDeclaration } from "../../../nodes/declaration";
import { mayHoldCredential } from "../../../nodes/files/credentials";
import type { FileDrift } from "../../../nodes/files/drift";
import { isPattern } from "../../../nodes/files/patterns";
import { observedFile } from "../../../nodes/files/readers";
import { entryDigest } from "../../../nodes/files/tree/checksums";
import type { LastApplied } from "../../../nodes/live-change";
import type { ObservedNode } from "../../../nodes/observation";
import { diffFiles } from "../../../nodes/plan/file-drift";
import { declareCredentials } from "../discover-credentials";
import { apiServer, isNewer, isWrittenByKubeadm, liveVersions, unknownVersions, type Versions } from "./file-versions";
import type { PodContainer } from "./live-pod";

type AppliedFiles = LastApplied[string];

/** Identifies what is on the node. */
export function liveDigest(node: ObservedNode, path: string): string {
  const sha256 = observedFile(node, path)?.sha256;
  return sha256 === undefined ? "missing" : `sha256:${sha256.slice(0, 16)}`;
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

/** A file that differs or was not observed keeps its previous record. */
export function recordFiles(
  previous: AppliedFiles | undefined,
  declared: NodeDeclaration,
  node: ObservedNode | undefined,
  places: readonly PodContainer[],
): AppliedFiles {
  const records: AppliedFiles = {};
  const drifted = node === undefined ? [] : diffFiles(node, declared).map(entryPath);
  const credentials = node === undefined ? {} : declareCredentials(node);
  for (const [path, file] of Object.entries(declared.files ?? {})) {
    if (file.kind === "key" || file.kind === "packaged") continue;
    const earlier = previous?.[path];
    if (earlier !== undefined) records[path] = earlier;
    if (node?.files?.kind !== "seen" || observedFile(node, path)?.state === "unknown" || drifted.includes(path))
      continue;
    if (file.kind === "issued") {
      if (credentials[path] && entryDigest(credentials[path]) === entryDigest(file))
        records[path] = { declared: entryDigest(file) };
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
    records[path] = {
      declared: entryDigest(file),
      ...(!isPattern(path) && !hasOwnCredential && { live: liveDigest(node, path) }),
      liveWith: String(new URLSearchParams(live)),
      capturedWith: String(new URLSearchParams(file.versions)),
    };
  }
  return records;
}
