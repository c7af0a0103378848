// Finds the mounts that no longer lead to the host's file or directory. templates/nodes/parts/mounts.hbs prints the inodes.

import type { JsonObject } from "../../../core/json";
import { decodeText, recordsOf, valuesOf } from "../../../core/probe-output";
import type { StaleMount } from "../../container-observation";
import { livePods } from "../../files/mounts";
import { type ObservedNode, seen, unknown } from "../../observation";
import { cleanPath, containersIn, mountsIn, podName } from "../../pod";

/** Adds the stale mounts to the containers. `stdout` is the output of their section. */
export function withStaleMounts(
  { containers, manifests }: Pick<ObservedNode, "containers" | "manifests">,
  stdout: string,
): ObservedNode["containers"] {
  if (containers.kind === "unknown") return containers;
  try {
    const staleMounts = parseStaleMounts(stdout, livePods({ manifests }));
    return staleMounts.length === 0 ? containers : seen({ ...containers.value, staleMounts: [...staleMounts] });
  } catch (error) {
    return unknown(`could not read the containers' mounts: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** A replaced file counts only if its content differs. A missing one is left out. */
function parseStaleMounts(stdout: string, pods: readonly JsonObject[]): readonly StaleMount[] {
  const records = recordsOf(stdout);
  const pathOf = (words: readonly string[]): string => cleanPath(words.join(" "));
  const inodes = new Map(
    valuesOf(records, "inode").map(([inode, mode = "", , ...path]) => [pathOf(path), { inode, type: mode[0] }]),
  );
  const contents = new Map(valuesOf(records, "content").map(([number, ...path]) => [pathOf(path), number]));
  const targets = new Map(
    valuesOf(records, "resolved").map(([path, target]) => [cleanPath(decodeText(path)), decodeText(target)]),
  );
  const keysIn = (file: string): readonly (string | undefined)[] =>
    valuesOf(records, "key")
      .filter(([, ...path]) => pathOf(path) === file)
      .map(([number]) => number);
  const stale = valuesOf(records, "mounter").flatMap(([pid, fullName = "", name]) => {
    const pod = podOf(pods, fullName, name);
    const container = containersIn(pod ?? {}).find((own) => own.name === name);
    if (pod === undefined || container === undefined) return [];
    return mountsIn(pod, container).flatMap(({ mountPath, hostPath: path = "" }): StaleMount[] => {
      const inside = `/proc/${pid}/root${mountPath}`;
      const [mounted, onHost] = [inodes.get(inside), inodes.get(path)];
      if (mounted === undefined || mounted.type !== onHost?.type || mounted.inode === onHost?.inode) return [];
      if (mounted.type === directoryType) return [{ pod: podName(pod), path, isDirectory: true }];
      if (contents.get(inside) === contents.get(path)) return [];
      const target = targets.get(path) || path;
      const hasOtherKey = keysIn(inside).some((key) => !keysIn(path).includes(key));
      return [{ pod: podName(pod), path, ...(target !== path && { target }), ...(hasOtherKey && { hasOtherKey }) }];
    });
  });
  return [...new Map(stale.map((mount) => [`${mount.pod} ${mount.path}`, mount])).values()].sort(byPodAndPath);
}

/** The first hexadecimal digit of a directory's mode. */
const directoryType = "4";

/** The full name ends with the node's name. If it is unknown, the container must have its pod's name. */
function podOf(pods: readonly JsonObject[], fullName: string, container: string | undefined): JsonObject | undefined {
  return pods
    .filter((pod) => (fullName === "-" ? podName(pod) === container : fullName.startsWith(`${podName(pod)}-`)))
    .sort((a, b) => podName(b).length - podName(a).length)[0];
}

function byPodAndPath(a: StaleMount, b: StaleMount): number {
  return `${a.pod} ${a.path}` < `${b.pod} ${b.path}` ? -1 : 1;
}
