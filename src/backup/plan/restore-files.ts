// Decides which of a backup's files `quorate restore` writes to a node. By default it writes only missing files, because the node may have
// renewed its certificates or changed its settings since the backup.

import { posix } from "node:path";
import { isCaCertificatePath } from "../../certificates/rules";
import type { DeliverPkiStep } from "../../certificates/steps/deliver-pki";
import type { Plan } from "../../control-plane/control-plane-plan";
import { type EtcdNodeView, observedViews } from "../../etcd/assessment";
import { isBlank } from "../../etcd/planning";
import type { EtcdStep } from "../../etcd/steps";
import type { NodeDeclaration } from "../../nodes/declaration";
import type { ObservedNode } from "../../nodes/observation";
import { type ClientRestart, restartClient } from "../../nodes/plan/api-health";
import { kubeletOf } from "../../nodes/plan/crash-loop";

/** An entry of an archive. Two entries are equal if they have the same `kind` and `content`. */
export interface ArchiveEntry {
  readonly kind: "file" | "link" | "other";
  /** A file's SHA-256, or a symbolic link's target. */
  readonly content: string;
}

/** Absolute path -> entry. */
export type ArchiveListing = ReadonlyMap<string, ArchiveEntry>;

export type FileMode = "missing" | "replace" | "none";

/** Each list has sorted absolute paths. */
export interface FilePlan {
  readonly missing: readonly string[];
  readonly replaced: readonly string[];
  /** The files that differ from the backup and stay as they are. */
  readonly kept: readonly string[];
  /** The files of etcd's CAs, which can have any name. Default: CAs are recognized only by their usual names. */
  readonly etcdCas?: { readonly certificates: readonly string[]; readonly keys: readonly string[] };
}

/** Returns the files and links that may be written. Manifests are left to the planner, which starts etcd only once its data is there. */
export function restorablePaths(backup: ArchiveListing, manifestDirectory: string): readonly string[] {
  return [...backup]
    .filter(([path, { kind }]) => kind !== "other" && !path.startsWith(`${manifestDirectory}/`))
    .map(([path]) => path)
    .sort();
}

export function planFiles(
  paths: readonly string[],
  backup: ArchiveListing,
  onNode: ArchiveListing,
  mode: FileMode,
): FilePlan {
  const differing = paths.filter((path) => {
    const [old, current] = [backup.get(path), onNode.get(path)];
    return current !== undefined && (current.kind !== old?.kind || current.content !== old.content);
  });
  const fits = (path: string): boolean =>
    backup.get(path)?.kind === "file" && (onNode.get(path)?.kind ?? "file") === "file";
  const isReplaced = (path: string): boolean => {
    if (mode !== "replace") return false;
    const target = linkTarget(backup, path);
    // A link, such as the kubelet's current certificate, is changed only if the backup also has its target.
    return target === undefined
      ? fits(path)
      : onNode.get(path)?.kind === "link" && paths.includes(target) && fits(target);
  };
  return {
    missing: paths.filter((path) => !onNode.has(path)),
    replaced: differing.filter(isReplaced),
    kept: differing.filter((path) => !isReplaced(path)),
  };
}

/** Returns the absolute target if the path is a symbolic link. */
function linkTarget(listing: ArchiveListing, path: string): string | undefined {
  const entry = listing.get(path);
  return entry?.kind === "link" ? posix.resolve(posix.dirname(path), entry.content) : undefined;
}

function isCaKey({ etcdCas }: FilePlan, path: string): boolean {
  return /^(.*-)?ca(\.key|-key\.pem)$/.test(posix.basename(path)) || etcdCas?.keys.includes(path) === true;
}

export function isCaCertificate({ etcdCas }: FilePlan, path: string): boolean {
  return isCaCertificatePath(path) || etcdCas?.certificates.includes(path) === true;
}

/** Checks whether a CA is replaced. A node may have only the CA's certificate. */
export function replacesCa(plan: FilePlan): boolean {
  return plan.replaced.some((path) => isCaKey(plan, path) || isCaCertificate(plan, path));
}

/** Returns the CA keys that would stay although they differ. The restored cluster's workers and clients trust only the backup's CAs. */
export function keptCaKeys(plan: FilePlan): readonly string[] {
  return plan.kept.filter((path) => isCaKey(plan, path));
}

/** Returns the step that writes the files, or undefined if there are none. Replaced files are saved in `archiveDirectory`. */
export function deliverFilesStep(
  node: string,
  { missing, replaced }: FilePlan,
  backup: ArchiveListing,
  archive: Pick<DeliverPkiStep, "localFile" | "sha256">,
  archiveDirectory: string,
): DeliverPkiStep | undefined {
  const links = replaced.filter((path) => linkTarget(backup, path) !== undefined);
  const paths = [...new Set([...missing, ...replaced.map((path) => linkTarget(backup, path) ?? path)])];
  if (paths.length === 0) return undefined;
  const reason = "the control plane needs its certificates, keys and settings in order to start";
  return {
    kind: "deliverPki",
    node,
    reason,
    paths,
    links,
    ...archive,
    ...(replaced.length > 0 && { archiveDirectory }),
  };
}

const stopKinds = ["etcdStopWriters", "etcdQuarantineData", "etcdStopMember"] as const;

export type StopStep = Extract<EtcdStep, { kind: (typeof stopKinds)[number] }>;

/**
 * Returns the steps of the restore that must be taken before a CA is replaced. A running etcd keeps the CA that it started with, so it
 * would reject Quorate's new client certificate, and the planner does not change a member that it cannot query.
 */
export function stopsBeforeFiles(plan: Plan, files: readonly FilePlan[]): readonly StopStep[] {
  if (!files.some(replacesCa)) return [];
  return plan.etcd?.chain.filter((step): step is StopStep => stopKinds.some((kind) => kind === step.kind)) ?? [];
}

/** Returns the steps that make a node's clients of the API server load a replaced CA. A kubelet that is not running stays so. */
export function restartsAfterFiles(
  declared: NodeDeclaration,
  observed: ObservedNode,
  files: FilePlan,
): readonly ClientRestart[] {
  if (!replacesCa(files) || kubeletOf(observed)?.state !== "running") return [];
  return ["kube-controller-manager", "kube-scheduler", "kubelet"].flatMap((component) =>
    restartClient(declared, observed.node, component, `${component} keeps the CA that it started with`),
  );
}

export type PauseStep = Extract<EtcdStep, { kind: "etcdPauseMember" | "etcdMakeMemberDirectory" }>;

/** Returns the step that keeps a member without data from starting. Missing files may be all that has kept it from serving an empty cluster. */
// guard: restore-files-to-unpaused-member
export function pauseBeforeFiles(plan: Plan, views: readonly EtcdNodeView[], node: string): PauseStep | undefined {
  const etcd = observedViews(views).find((view) => view.node === node)?.etcd;
  const pause = plan.etcd?.boot.pauses[node];
  const isPause = pause?.kind === "etcdPauseMember" || pause?.kind === "etcdMakeMemberDirectory";
  return isPause && etcd !== undefined && isBlank(etcd) ? pause : undefined;
}
