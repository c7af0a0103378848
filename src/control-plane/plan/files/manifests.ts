// Puts the edits and reverts of manifests into the rollout of the files. If a pod also gets a new file, each may need the other, so
// they share a record and are taken back together.

import { posix } from "node:path";
import { isEqualJson, type JsonObject, sortKeys } from "../../../core/json";
import { withoutPasswords, withPasswordsOf } from "../../../core/password";
import { leaderElectedPods } from "../../../nodes/api/checks";
import { apiResultsOf } from "../../../nodes/api/failures";
import { manifestFileName, type NodeDeclaration } from "../../../nodes/declaration";
import { describeManifestDrift } from "../../../nodes/drift";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { isFileDrift } from "../../../nodes/files/drift";
import { type FileRecord, type FileRecordNote, sha256Of } from "../../../nodes/files/record";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { manifestWrite } from "../../../nodes/plan/steps";
import type { NodeStep } from "../../../nodes/steps";
import type { WriteManifestStep } from "../../../nodes/steps/write-manifest";
import { podDigest } from "../changes/applied-pods";
import type { Cluster } from "../changes/flag-rules";
import { guardedSettingsOf } from "../changes/last-applied";
import { manifestPod } from "../changes/live-pod";
import { apiChecks, type FileChange, type FileNode, hasManifestDrift, isWorking, openRecords } from "./components";
import { configurationDigest } from "./loaded";

/** The probe reads 64 KiB of a record. */
const storedLengthMax = 48_000;

/** Returns the entries for a file's record: one for each working reader whose manifest is about to change. */
export function changingManifests(at: FileNode, readers: readonly string[]): NonNullable<FileRecord["manifests"]> {
  const pods = readers.filter((pod) => hasManifestDrift(at, pod) && isWorking(at, pod));
  return Object.fromEntries(
    pods.map((pod) => {
      const live = revertibleManifest(at, pod);
      const old = live && (withoutPasswords(live) as JsonObject);
      const fits = old && Buffer.byteLength(JSON.stringify(old)) * pods.length <= storedLengthMax;
      const isKept = fits && isEqualJson(unmasked(at, pod, old), live);
      return [pod, { digest: digestOf(at.declared, pod), ...(isKept && { old }) }];
    }),
  );
}

/** A new version, or a flag such as the one for encryption, is never reverted without consent. Only the etcd plan writes etcd's manifest. */
export function revertibleManifest({ node, declared }: FileNode, pod: string) {
  const content = manifestOf(node, pod)?.content;
  if (content?.kind !== "pod" || isEtcdPod(content.pod)) return undefined;
  const wanted = guardedSettingsOf(declared.staticPods[pod] ?? {}, pod);
  return isEqualJson(guardedSettingsOf(content.pod, pod), wanted) ? content.pod : undefined;
}

/** A record holds no password, so the old manifest gets those of the declared one. */
export function unmasked({ declared }: FileNode, pod: string, old: JsonObject): JsonObject {
  return withPasswordsOf(old, declared.staticPods[pod] ?? {}) as JsonObject;
}

/** Checks whether the node has the old manifest of a record. */
export function hasOldManifest({ node }: FileNode, pod: string, { manifests }: FileRecord): boolean {
  const old = manifests?.[pod]?.old;
  return (
    old !== undefined && podDigest(old) === podDigest(withoutPasswords(manifestPod(node, pod) ?? {}) as JsonObject)
  );
}

/** Checks whether the declaration that caused the recorded change still stands. */
export function isStillDeclared({ digest, manifests = {} }: FileRecord, declared: NodeDeclaration): boolean {
  return (
    digest === configurationDigest(declared) &&
    Object.entries(manifests).every(([pod, manifest]) => manifest.digest === digestOf(declared, pod))
  );
}

/**
 * Returns the records of the changes that the node has taken back, and that are still declared. Records that could not be read are not
 * among them: `refuseUncheckedEdits` covers those.
 */
export function rejectionsOn({ node, declared }: Pick<FileNode, "node" | "declared">): readonly FileRecord[] {
  return (valueIn(node.files)?.records ?? []).filter(
    (record) => record.state !== "pending" && isStillDeclared(record, declared),
  );
}

/** Returns the rejections of every observed node. */
export function allRejections({ controlPlane, observations }: Cluster): readonly FileRecord[] {
  return Object.entries(controlPlane.nodes).flatMap(([name, declared]) => {
    const node = observedNode(observations, name);
    return node === undefined ? [] : rejectionsOn({ node, declared });
  });
}

export function manifestPathOf({ controlPlane }: Pick<FileNode, "controlPlane">, pod: string): string {
  return posix.join(controlPlane.manifestDirectory, manifestFileName(pod));
}

/** Returns the pod whose manifest has this path. */
export function podAt(at: FileNode, path: string): string | undefined {
  return Object.keys(at.declared.staticPods).find((pod) => manifestPathOf(at, pod) === path);
}

/** Checks whether the file or manifest at this path differs from the declaration. */
export function hasDriftAt(at: FileNode, path: string): boolean {
  return (
    at.drifts.some((drift) => isFileDrift(drift) && drift.path === path) || hasManifestDrift(at, podAt(at, path) ?? "")
  );
}

/**
 * Returns the changes to the manifests that have a way back. `tried` are the paths of the edits and reverts. A repair is not among them:
 * the manifest that it replaces does not work.
 */
export function manifestChanges(
  at: FileNode,
  tried: readonly string[],
  files: readonly FileChange[],
  observations: readonly NodeObservation[],
): readonly FileChange[] {
  const rejections = allRejections({ controlPlane: at.controlPlane, observations });
  const isWithFile = (pod: string): boolean =>
    files.some(({ restart }) => restart.includes(pod)) ||
    openRecords(at).some(({ path, restart }) => path !== manifestPathOf(at, pod) && restart.includes(pod));
  return at.drifts.flatMap((drift): readonly FileChange[] => {
    if (drift.kind !== "manifest-differs" || isWithFile(drift.pod)) return [];
    const { pod } = drift;
    const path = manifestPathOf(at, pod);
    const manifests = changingManifests(at, [pod]);
    // A pod that is down has no way back, but must not get a rejected manifest either.
    const isRejected = rejections.some((record) => record.path === path);
    const isTried =
      tried.includes(path) &&
      (manifests[pod]?.old !== undefined || isRejected) &&
      at.controlPlane.etcd?.restore === undefined;
    if (!isTried && !isTakenBack(at, pod)) return [];
    // The kubelet reaches the API through the API server, and through any other pod that may be a load balancer.
    const checks =
      leaderElectedPods.some((name) => name === pod) || apiResultsOf(at.node) === undefined ? [] : apiChecks;
    const worked = [pod, ...checks].filter((name) => isWorking(at, name));
    const record: FileRecordNote = {
      state: "pending",
      digest: configurationDigest(at.declared),
      restart: [pod],
      worked,
      manifests,
    };
    const write = manifestWrite(at.controlPlane, at.declared, at.node, pod, at.declared.staticPods[pod] ?? {});
    const step = { ...write, reason: describeManifestDrift(drift), record };
    return [{ path, step, readers: [pod], restart: [pod], atRisk: worked }];
  });
}

/** Checks whether the node has its old manifest again, after the declared one has failed. */
export function isTakenBack(at: FileNode, pod: string): boolean {
  return rejectionsOn(at).some((record) => record.path === manifestPathOf(at, pod) && hasOldManifest(at, pod, record));
}

/** Checks whether the node has the manifest that the record is for. */
export function hasRecordedManifest(at: FileNode, { manifests }: FileRecord, pod: string): boolean {
  return manifests?.[pod]?.digest === digestOf(at.declared, pod) && !hasManifestDrift(at, pod);
}

/** Plans to put back the manifests whose files were taken back, or whose take-back was interrupted. */
// guard: take-back-manifest-with-file
export function planManifestTakeBack(at: FileNode, records: readonly FileRecord[]): readonly NodeStep[] {
  const failed = records.filter((record) => record.state === "taken-back" && isStillDeclared(record, at.declared));
  const manifests = new Map(failed.flatMap((record) => Object.entries(record.manifests ?? {})));
  return [...manifests].flatMap(([pod, { old }]) =>
    old === undefined || manifestOf(at.node, pod) === undefined || hasManifestDrift(at, pod)
      ? []
      : [takingBack(at, pod, old, failed[0]?.cause)],
  );
}

export function takingBack(at: FileNode, pod: string, old: JsonObject, cause: string | undefined): WriteManifestStep {
  const write = manifestWrite(at.controlPlane, at.declared, at.node, pod, unmasked(at, pod, old));
  return { ...write, reason: `taking back the change: ${cause}`, takesBack: true };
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
