// Lists the host paths that a static pod refers to. From these, templates/nodes/parts/file-references.hbs finds further files on the node.

import { posix } from "node:path";
import { type JsonObject, objectsAt, textAt } from "../../core/json";
import { commandLineOf, containersIn, controlPlaneComponents, hostPathOf, podName } from "../pod";

/** The units that may run a part of the control plane. A node has only some of them. */
export const usualUnits = ["kubelet", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];

/** The flags that name a file which the server writes to. */
const logFlags = ["--audit-log-path", "--log-file", "--log-outputs"];

/** Returns, for each container, its hostPath mounts and the host paths that its arguments name. */
export function containerPaths(pod: JsonObject) {
  const onHost = (path: string): readonly string[] =>
    [hostPathOf(pod, path) ?? ""].filter(isUsablePath).map(normalized);
  return containersIn(pod).map((container) => {
    const named = namedPaths(commandLineOf(container));
    const mountPaths = objectsAt(container, "volumeMounts").map((mount) => textAt(mount, "mountPath") ?? "");
    return {
      mounts: mountPaths
        .filter(isUsablePath)
        .flatMap((path) => onHost(path).map((found) => ({ inContainer: normalized(path), onHost: found }))),
      files: named
        .filter(({ flag }) => !logFlags.includes(flag))
        .flatMap(({ flag, path }) => onHost(path).map((found) => ({ flag, path: found }))),
      logs: named.filter(({ flag }) => logFlags.includes(flag)).flatMap(({ path }) => onHost(path)),
    };
  });
}

/** These pods only read the files that they are given. */
const knownPods = [...controlPlaneComponents, "etcd", "kube-vip", "haproxy", "nginx", "keepalived"];

/** Checks for a host path that an unknown pod can write to. It may keep its state there. */
export function mayBeState(pod: JsonObject, path: string): boolean {
  if (knownPods.includes(podName(pod))) return false;
  return containersIn(pod)
    .flatMap((container) => objectsAt(container, "volumeMounts"))
    .filter(({ readOnly }) => readOnly !== true)
    .flatMap((mount) => hostPathOf(pod, textAt(mount, "mountPath") ?? "") ?? [])
    .some((mount) => `${path}/`.startsWith(posix.join(mount, "/")));
}

/** Finds the paths in `--flag=PATH` and `--flag PATH`. A value may be a list, as in `--tls-sni-cert-key=CERT,KEY:NAME`. */
export function namedPaths(args: readonly string[]): readonly { readonly flag: string; readonly path: string }[] {
  return args.flatMap((arg, index) => {
    const [, flag = args[index - 1] ?? "", value = arg] = /^(--?[^=]+)=(.*)$/s.exec(arg) ?? [];
    const paths = [...new Set([value, ...value.split(/[,:]/)])].filter(isUsablePath);
    return paths.map((path) => ({ flag, path: normalized(path) }));
  });
}

/** Returns the paths that the node's script can take, normalized. */
export function usablePaths(paths: readonly string[]): readonly string[] {
  return paths.filter(isUsablePath).map(normalized);
}

/** Checks whether a path is absolute, is not the root, and fits on one line, as the node's script requires. */
function isUsablePath(path: string): boolean {
  return path.startsWith("/") && !/\p{Cc}/u.test(path) && normalized(path) !== "";
}

export function normalized(path: string): string {
  return posix.normalize(path).replace(/\/$/, "");
}
