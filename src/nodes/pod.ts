// Helpers that read common fields from any Pod, valid or not.

import { posix } from "node:path";
import { type JsonObject, objectsAt, stringsAt, textAt } from "../core/json";
import { memoized } from "../core/memoized";

/** Returns the Pod's name, or an empty string if it has none. */
export function podName(pod: JsonObject): string {
  return textAt(pod, "metadata", "name") ?? "";
}

export function podIdentity(pod: JsonObject): { readonly name: string; readonly namespace: string } {
  return { name: podName(pod), namespace: textAt(pod, "metadata", "namespace") ?? "default" };
}

/** Returns the Pod's containers, excluding init containers. */
export function containersIn(pod: JsonObject): readonly JsonObject[] {
  return objectsAt(pod, "spec", "containers");
}

export function commandLineOf(container: JsonObject): readonly string[] {
  return (stringsAt(container, "command") ?? []).concat(stringsAt(container, "args") ?? []);
}

/** Removes repeated and trailing slashes, and dots. */
export function cleanPath(path: string): string {
  const normal = /^$|^\.|\/[./]/.test(path) ? posix.normalize(path) : path;
  return normal.length > 1 && normal.endsWith("/") ? normal.slice(0, -1) : normal;
}

/** A volume mount of a container. */
export interface Mount {
  readonly mountPath: string;
  /** Includes the `subPath`. Undefined for another kind of volume, or if a variable is part of the path. */
  readonly hostPath: string | undefined;
}

export function mountsIn(pod: JsonObject, container: JsonObject): readonly Mount[] {
  const volumes = objectsAt(pod, "spec", "volumes");
  return objectsAt(container, "volumeMounts").flatMap((mount) => {
    const mountPath = textAt(mount, "mountPath");
    if (mountPath === undefined) return [];
    const volume = volumes.find(({ name }) => name === mount.name);
    const root = mount.subPathExpr ? undefined : textAt(volume, "hostPath", "path");
    const hostPath = root && cleanPath(`${root}/${textAt(mount, "subPath") ?? ""}`);
    return [{ mountPath: cleanPath(mountPath.startsWith("/") ? mountPath : `/${mountPath}`), hostPath }];
  });
}

/** A nested mount hides the outer mount's files, so the longest path comes first. */
const innermostFirst = memoized((pod: JsonObject) =>
  containersIn(pod)
    .flatMap((container) => mountsIn(pod, container))
    .map(({ mountPath, hostPath }) => ({ at: mountPath.replace(/\/$/, ""), from: hostPath }))
    .sort((a, b) => b.at.length - a.at.length),
);

/** Maps a path inside the Pod to its path on the host. Returns undefined if no hostPath volume provides it. */
export function hostPathOf(pod: JsonObject, path: string): string | undefined {
  const mount = innermostFirst(pod).find(({ at }) => path === at || path.startsWith(`${at}/`));
  return mount?.from === undefined ? undefined : mount.from.replace(/\/$/, "") + path.slice(mount.at.length) || "/";
}

const argumentsOf = memoized((pod: JsonObject) => containersIn(pod).flatMap(commandLineOf));

/** Returns the value of `--flag=value` from the first container that has the flag, or undefined if none does. */
export function containerFlag(pod: JsonObject, flag: string): string | undefined {
  const prefix = `${flag}=`;
  return argumentsOf(pod)
    .find((arg) => arg.startsWith(prefix))
    ?.slice(prefix.length);
}

/** Returns the value of a flag in etcd's arguments. As in Go, the last occurrence wins, and one dash is the same as two. */
export function flagOf(args: readonly string[], flag: string): string | undefined {
  const found = args.flatMap((arg, index) => {
    const match = /^--?([a-z-]+)(?:=(.*))?$/s.exec(arg);
    if (match?.[1] !== flag) return [];
    return [match[2] ?? (flag === "force-new-cluster" ? "true" : (args[index + 1] ?? ""))];
  });
  return found.at(-1);
}

/**
 * The components that a control-plane node runs in addition to etcd. They run as static pods, or on a PKS master as monit jobs with
 * the same names. A node that has none of them is not a control-plane node.
 */
export const controlPlaneComponents: readonly string[] = [
  "kube-apiserver",
  "kube-controller-manager",
  "kube-scheduler",
];

/** The fields of a container that hold a health probe. */
export const probeKinds = ["startupProbe", "livenessProbe", "readinessProbe"] as const;
