// Helpers that read common fields from any Pod, valid or not.

import { type JsonObject, objectsAt, stringsAt, textAt } from "../core/json";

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

/** Maps a path inside the Pod to its path on the host. Returns undefined if no hostPath volume provides it. */
export function hostPathOf(pod: JsonObject, path: string): string | undefined {
  const volumes = new Map(
    objectsAt(pod, "spec", "volumes").map((volume) => [textAt(volume, "name"), textAt(volume, "hostPath", "path")]),
  );
  const [mount] = containersIn(pod)
    .flatMap((container) => objectsAt(container, "volumeMounts"))
    .flatMap((volumeMount) => {
      const at = textAt(volumeMount, "mountPath")?.replace(/\/+$/, "");
      const isAbove = at !== undefined && (path === at || path.startsWith(`${at}/`));
      return isAbove ? [{ at, from: volumes.get(textAt(volumeMount, "name")) }] : [];
    })
    // A nested mount hides the outer mount's files, so the longest path wins.
    .sort((a, b) => b.at.length - a.at.length);
  return mount?.from === undefined ? undefined : mount.from.replace(/\/+$/, "") + path.slice(mount.at.length) || "/";
}

/** Returns the value of `--flag=value` from the first container that has the flag, or undefined if none does. */
export function containerFlag(pod: JsonObject, flag: string): string | undefined {
  const arg = containersIn(pod)
    .flatMap(commandLineOf)
    .find((candidate) => candidate.startsWith(`${flag}=`));
  return arg?.slice(flag.length + 1);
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
