// Decides which files a backup takes from a node: the usual paths of its distribution, etcd's files, those that its pods, units and
// kubelet refer to, and its declared files.

import { posix } from "node:path";
import { usualKeyPaths } from "../../certificates/key-paths";
import type { CollectPkiStep, FileReferences } from "../../certificates/steps/collect-pki";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { etcdRunnerKinds } from "../../etcd/runners";
import type { PkiPaths } from "../../etcd/runners/runner-kind";
import type { DeclaredFiles } from "../../nodes/files/declaration";
import { containerPaths, normalized, usablePaths, usualUnits } from "../../nodes/files/references";
import { intendedPod, type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { etcdFilesOf } from "./etcd-files";

export interface NodeLayout {
  readonly etcd: EtcdDeclaration;
  readonly manifestDirectory: string;
  /** Paths to archive in addition. Default: none. */
  readonly extraPaths?: readonly string[] | undefined;
  /** The declared files of each node. Default: none. */
  readonly nodes?: Readonly<Record<string, { readonly files?: DeclaredFiles | undefined }>>;
}

/** Returns the step that archives exactly these paths. */
export function collectPaths(node: string, { paths, excluded }: PkiPaths): CollectPkiStep {
  const reason = "without the CA keys, every certificate in the cluster would need to be reissued";
  return { kind: "collectPki", node, reason, paths, excluded };
}

/** Returns the step that archives every file which the node's control plane needs in order to start. */
export function collectNodeFiles(
  { etcd, manifestDirectory, extraPaths = [], nodes }: NodeLayout,
  node: string,
  observations: readonly NodeObservation[],
): CollectPkiStep {
  const manifests = valueIn(observedNode(observations, node)?.manifests) ?? [];
  const containers = manifests.flatMap(({ content }) => containerPaths(intendedPod(content) ?? {}));
  const logs = containers.flatMap((container) => container.logs);
  const usual = etcdRunnerKinds[etcd.runner.kind].pki;
  const ofEtcd = etcdFilesOf(etcd, node, observations);
  // With an external etcd, a control-plane node may be the only one that has the key of etcd's CA.
  const ofPods = containers
    .flatMap(({ files }) => files)
    .flatMap(({ flag, path }) => [path, ...(flag === "--etcd-cafile" ? usualKeyPaths(path) : [])]);
  const references: FileReferences = {
    manifestDirectory,
    units: [...usualUnits, ...(etcd.runner.kind === "systemd" ? [etcd.runner.unit] : [])],
    files: [...new Set([...ofPods, ...usablePaths(ofEtcd.wanted)])].sort(),
    declared: usablePaths(withContent(nodes?.[node]?.files ?? {})),
    required: usablePaths(ofEtcd.required),
    mounts: containers.flatMap(({ mounts }) => mounts).filter(({ inContainer, onHost }) => inContainer !== onHost),
    unwanted: [...usual.excluded, ...usablePaths(ofEtcd.dataDirectories), ...logs],
  };
  const paths = [...usual.paths, ...extraPaths.map(normalized)];
  const excluded = [...usual.excluded, ...logs.flatMap(withRotatedLogs)];
  return { ...collectPaths(node, { paths: outermostPaths(paths), excluded }), references };
}

/** Returns why the search for a node's files may have missed some. */
export function unreadGap({ manifests, etcd }: ObservedNode): string | undefined {
  const gap = (part: string): string => `${part} could not be read, so files that they name may be missing`;
  if (valueIn(manifests) === undefined) return gap("the manifests");
  const isUnread = etcd?.kind === "unknown" || valueIn(etcd)?.unseen?.includes("definition");
  return isUnread ? gap("etcd's settings") : undefined;
}

/** Returns which of etcd's files the step's archive lacks. */
export function requiredGap({ references }: CollectPkiStep, has: (path: string) => boolean): string | undefined {
  const missing = references?.required.filter((path) => !has(path)) ?? [];
  return missing.length === 0 ? undefined : `etcd needs files that were not found: ${missing.join(", ")}`;
}

/** A hosts file is left out, because a restore would replace the entries of another machine with it. */
function withContent(files: DeclaredFiles): readonly string[] {
  return Object.entries(files)
    .filter(([, file]) => file.kind !== "packaged" && file.kind !== "shared" && !("absent" in file && file.absent))
    .map(([path]) => path);
}

/** Removes duplicates, and the paths that are inside another path of the list. */
export function outermostPaths(paths: readonly string[]): readonly string[] {
  const all = new Set(paths);
  const hasListedParent = (path: string): boolean => {
    const parent = posix.dirname(path);
    return parent !== path && (all.has(parent) || hasListedParent(parent));
  };
  return [...all].filter((path) => !hasListedParent(path));
}

/** Returns tar patterns for a log and its rotated copies, such as audit-2026-01-02T03-04-05.000.log.gz. Source: lumberjack, backupName. */
function withRotatedLogs(path: string): readonly string[] {
  const stem = path.slice(0, path.length - posix.extname(path).length);
  return [path, `${stem}-[0-9][0-9][0-9][0-9]-[0-9][0-9]-*`];
}
