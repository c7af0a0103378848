// Inspects a member's declared Pod: where it stores data on the host, and whether it can start a new member.

import { isJsonList, type JsonObject, objectsAt, textAt } from "../core/json";
import { etcdCommand, etcdContainer, isEtcdProgram } from "../nodes/etcd-pod";
import { commandLineOf, flagOf, hostPathOf } from "../nodes/pod";
import { directoryMismatch, type EtcdDirectories } from "./directories";
import type { EtcdObstacle } from "./observation";

/**
 * Returns why this Pod cannot start a new member, or undefined if it can. A new member learns from its flags which cluster to join. If
 * the flags do not reach etcd, or etcd ignores them, etcd bootstraps a separate cluster.
 */
export function joinObstacle(pod: JsonObject, podName: string): EtcdObstacle | undefined {
  const container = etcdContainer(pod, podName);
  if (container === undefined) return undefined;
  const program = isJsonList(container.command) ? container.command[0] : undefined;
  const args = commandLineOf(container);
  const nextStep = "change the declared Pod to run etcd directly, with its settings as flags";
  if (program !== undefined && !isEtcdProgram(program))
    return { detail: `the declared Pod runs ${program}, which may not pass flags on to etcd`, nextStep };
  if (flagOf(args, "config-file") !== undefined)
    return { detail: "the declared Pod starts etcd with --config-file, so etcd ignores all other flags", nextStep };
  return walVolumeObstacle(pod, container);
}

/** Returns an obstacle if the Pod's directories are not the declared ones. Such a Pod must not start any member, new or existing. */
export function dataDirectoryMismatch(
  pod: JsonObject,
  member: EtcdDirectories & { readonly node: string },
): EtcdObstacle | undefined {
  const used = { dataDirectory: dataDirectoryOf(pod), walDirectory: walDirectoryOfPod(pod) };
  return directoryMismatch("the declared Pod", used, member);
}

/** Returns the host path of `--data-dir`, resolved through the Pod's hostPath volumes. Undefined if the Pod sets no absolute path. */
export function dataDirectoryOf(pod: JsonObject): string | undefined {
  const path = flagOf(etcdCommand(pod), "data-dir")?.replace(/\/+$/, "");
  if (path === undefined || !path.startsWith("/")) return undefined;
  return hostPathOf(pod, path) ?? path;
}

/** Returns the host path of `--wal-dir`, or undefined if the Pod does not set it. */
export function walDirectoryOfPod(pod: JsonObject): string | undefined {
  const path = walPathOf(pod);
  return path && (hostPathOf(pod, path) ?? path);
}

function walPathOf(pod: JsonObject): string | undefined {
  return flagOf(etcdCommand(pod), "wal-dir")?.replace(/\/+$/, "") || undefined;
}

/** A new member renames a temporary directory to its WAL directory, so both must be inside one hostPath volume. */
function walVolumeObstacle(pod: JsonObject, container: JsonObject): EtcdObstacle | undefined {
  const path = walPathOf(pod);
  if (path === undefined) return undefined;
  const nextStep = `change the declared Pod to mount the parent directory of ${path} from the host`;
  if (hostPathOf(pod, path) === undefined)
    return { detail: `the WAL directory ${path} is not on a hostPath volume of the declared Pod`, nextStep };
  const mountPaths = objectsAt(container, "volumeMounts").map((mount) =>
    textAt(mount, "mountPath")?.replace(/\/+$/, ""),
  );
  if (!mountPaths.includes(path)) return undefined;
  return {
    detail: `the WAL directory ${path} is a mount point in the declared Pod, where etcd cannot create a new log`,
    nextStep,
  };
}
