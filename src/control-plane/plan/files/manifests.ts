// Handles a pod that gets a new manifest together with a new file. Each may need the other, so they are taken back together.

import { isEqualJson, sortKeys } from "../../../core/json";
import { hasPassword } from "../../../core/password";
import { leaderElectedPods } from "../../../nodes/api/checks";
import { manifestFileName, type NodeDeclaration } from "../../../nodes/declaration";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type FileRecord, sha256Of } from "../../../nodes/files/record";
import { manifestOf } from "../../../nodes/plan/drift";
import type { NodeStep } from "../../../nodes/steps";
import { guardedSettingsOf } from "../changes/last-applied";
import { type FileNode, hasManifestDrift, isWorking } from "./components";
import { configurationDigest } from "./loaded";

/** The probe reads 64 KiB of a record. */
const storedLengthMax = 48_000;

/** Returns the entries for a file's record: one for each working reader whose manifest is about to change. */
export function changingManifests(at: FileNode, readers: readonly string[]): NonNullable<FileRecord["manifests"]> {
  const pods = readers.filter((pod) => hasManifestDrift(at, pod) && isWorking(at, pod));
  return Object.fromEntries(
    pods.map((pod) => {
      const old = revertibleManifest(at, pod);
      const fits = old && Buffer.byteLength(JSON.stringify(old)) * pods.length <= storedLengthMax;
      const isKept = fits && !hasPassword(old);
      return [pod, { digest: digestOf(at.declared, pod), ...(isKept && { old }) }];
    }),
  );
}

/** A new version, or a flag such as the one for encryption, is never reverted without consent. Only the etcd plan writes etcd's manifest. */
function revertibleManifest({ node, declared }: FileNode, pod: string) {
  const content = manifestOf(node, pod)?.content;
  if (content?.kind !== "pod" || isEtcdPod(content.pod)) return undefined;
  const wanted = guardedSettingsOf(declared.staticPods[pod] ?? {}, pod);
  return isEqualJson(guardedSettingsOf(content.pod, pod), wanted) ? content.pod : undefined;
}

/** Checks whether the declaration that caused the recorded change still stands. */
export function isStillDeclared({ digest, manifests = {} }: FileRecord, declared: NodeDeclaration): boolean {
  return (
    digest === configurationDigest(declared) &&
    Object.entries(manifests).every(([pod, manifest]) => manifest.digest === digestOf(declared, pod))
  );
}

/** Plans to put back the manifests whose files were taken back. */
// guard: take-back-manifest-with-file
export function planManifestTakeBack(at: FileNode, records: readonly FileRecord[]): readonly NodeStep[] {
  const { manifestDirectory, archiveDirectory } = at.controlPlane;
  const failed = records.filter((record) => record.state === "taken-back" && isStillDeclared(record, at.declared));
  const manifests = new Map(failed.flatMap((record) => Object.entries(record.manifests ?? {})));
  return [...manifests].flatMap(([pod, { old }]): readonly NodeStep[] => {
    const mode = manifestOf(at.node, pod)?.mode;
    if (old === undefined || mode === undefined || hasManifestDrift(at, pod)) return [];
    const target = { node: at.node.node, pod, fileName: manifestFileName(pod), manifestDirectory, archiveDirectory };
    const reason = `taking back the change: ${failed[0]?.cause}`;
    const owner = at.declared.manifestOwner;
    return [{ kind: "writeManifest", ...target, manifest: old, owner, mode, reason, takesBack: true }];
  });
}

/** Checks for a reader whose upgrade waits for all API servers. Its file must wait too, or it would keep its node's turn from them. */
export function awaitsApiServers(at: FileNode, readers: readonly string[], nodes: readonly FileNode[]): boolean {
  const isUpgraded = (own: FileNode, pod: string) =>
    hasManifestDrift(own, pod) && isWorking(own, pod) && revertibleManifest(own, pod) === undefined;
  return (
    !readers.includes("kube-apiserver") &&
    leaderElectedPods.some((pod) => readers.includes(pod) && isUpgraded(at, pod)) &&
    nodes.some((own) => isUpgraded(own, "kube-apiserver"))
  );
}

function digestOf({ staticPods }: NodeDeclaration, pod: string): string {
  return sha256Of(JSON.stringify(sortKeys(staticPods[pod] ?? {}))).slice(0, 16);
}
