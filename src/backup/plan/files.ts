// Decides which files a backup takes from a node: the usual paths of its distribution, etcd's files, and those that its pods, units and
// kubelet refer to. This module reads the pods, which need a YAML parser. The node follows the other references.

import { posix } from "node:path";
import { usualKeyPaths } from "../../certificates/key-paths";
import type { CollectPkiStep, FileReferences } from "../../certificates/steps/collect-pki";
import { type JsonObject, objectsAt, textAt } from "../../core/json";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { etcdRunnerKinds } from "../../etcd/runners";
import type { PkiPaths } from "../../etcd/runners/runner-kind";
import { intendedPod, type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { commandLineOf, containersIn, hostPathOf } from "../../nodes/pod";
import { etcdFilesOf } from "./etcd-files";

export interface NodeLayout {
  readonly etcd: EtcdDeclaration;
  readonly manifestDirectory: string;
  /** Paths to archive in addition. Default: none. */
  readonly extraPaths?: readonly string[] | undefined;
}

/** The units that may run a part of the control plane. A node has only some of them. */
const usualUnits = ["kubelet", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];

/** The flags that name a file which the server writes to. */
const logFlags = ["--audit-log-path", "--log-file", "--log-outputs"];

/** Returns the step that archives exactly these paths. */
export function collectPaths(node: string, { paths, excluded }: PkiPaths): CollectPkiStep {
  const reason = "without the CA keys, every certificate in the cluster would need to be reissued";
  return { kind: "collectPki", node, reason, paths, excluded };
}

/** Returns the step that archives every file which the node's control plane needs in order to start. */
export function collectNodeFiles(
  { etcd, manifestDirectory, extraPaths = [] }: NodeLayout,
  node: string,
  observations: readonly NodeObservation[],
): CollectPkiStep {
  const manifests = valueIn(observedNode(observations, node)?.manifests) ?? [];
  const containers = manifests.flatMap(({ content }) => containerPaths(intendedPod(content) ?? {}));
  const logs = containers.flatMap((container) => container.logs);
  const usual = etcdRunnerKinds[etcd.runner.kind].pki;
  const ofEtcd = etcdFilesOf(etcd, node, observations);
  const usable = (paths: readonly string[]) => paths.filter(isUsablePath).map(normalized);
  const references: FileReferences = {
    manifestDirectory,
    units: [...usualUnits, ...(etcd.runner.kind === "systemd" ? [etcd.runner.unit] : [])],
    files: [...new Set([...containers.flatMap(({ files }) => files), ...usable(ofEtcd.wanted)])].sort(),
    required: usable(ofEtcd.required),
    mounts: containers.flatMap(({ mounts }) => mounts).filter(({ inContainer, onHost }) => inContainer !== onHost),
    unwanted: [...usual.excluded, ...usable(ofEtcd.dataDirectories), ...logs],
  };
  const paths = [...usual.paths, ...extraPaths.map(normalized)];
  const excluded = [...usual.excluded, ...logs.flatMap(withRotatedLogs)];
  return { ...collectPaths(node, { paths: outermostPaths(paths), excluded }), references };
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

/** Returns, for each container, its hostPath mounts and the host paths that its arguments name. */
function containerPaths(pod: JsonObject) {
  const onHost = (path: string): readonly string[] =>
    [hostPathOf(pod, path) ?? ""].filter(isUsablePath).map(normalized);
  return containersIn(pod).map((container) => {
    const named = namedPaths(commandLineOf(container));
    const mountPaths = objectsAt(container, "volumeMounts").map((mount) => textAt(mount, "mountPath") ?? "");
    return {
      mounts: mountPaths
        .filter(isUsablePath)
        .flatMap((path) => onHost(path).map((found) => ({ inContainer: normalized(path), onHost: found }))),
      files: [
        ...named.filter(({ flag }) => !logFlags.includes(flag)).flatMap(({ path }) => onHost(path)),
        // With an external etcd, a control-plane node may be the only one that has the key of etcd's CA.
        ...named
          .filter(({ flag }) => flag === "--etcd-cafile")
          .flatMap(({ path }) => onHost(path).flatMap(usualKeyPaths)),
      ],
      logs: named.filter(({ flag }) => logFlags.includes(flag)).flatMap(({ path }) => onHost(path)),
    };
  });
}

/** Finds the paths in `--flag=PATH` and `--flag PATH`. A value may be a list, as in `--tls-sni-cert-key=CERT,KEY:NAME`. */
function namedPaths(args: readonly string[]): readonly { readonly flag: string; readonly path: string }[] {
  return args.flatMap((arg, index) => {
    const [, flag = args[index - 1] ?? "", value = arg] = /^(--?[^=]+)=(.*)$/s.exec(arg) ?? [];
    const paths = [...new Set([value, ...value.split(/[,:]/)])].filter(isUsablePath);
    return paths.map((path) => ({ flag, path: normalized(path) }));
  });
}

/** Returns tar patterns for a log and its rotated copies, such as audit-2026-01-02T03-04-05.000.log.gz. Source: lumberjack, backupName. */
function withRotatedLogs(path: string): readonly string[] {
  const stem = path.slice(0, path.length - posix.extname(path).length);
  return [path, `${stem}-[0-9][0-9][0-9][0-9]-[0-9][0-9]-*`];
}

/** Checks whether a path is absolute, is not the root, and fits on one line, as the node's script requires. */
function isUsablePath(path: string): boolean {
  return path.startsWith("/") && !/\p{Cc}/u.test(path) && normalized(path) !== "";
}

function normalized(path: string): string {
  return posix.normalize(path).replace(/\/$/, "");
}
