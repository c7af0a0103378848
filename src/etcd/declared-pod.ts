// Inspects a member's declared Pod: where it stores data on the host, and whether it can start a new member.

import { isJsonList, type JsonObject, objectsAt, textAt } from "../core/json";
import { etcdContainer, isEtcdProgram } from "../nodes/etcd/pod";
import { hostPathOf } from "../nodes/pod";
import { directoryMismatch, type EtcdDirectories } from "./directories";
import { absoluteIn, computed, type LaunchSettings } from "./launch";
import type { EtcdObstacle } from "./observation";
import { podLaunch, podSettings } from "./pod-launch";

/**
 * Returns why this Pod cannot start a new member, or undefined if it can. A new member learns from its flags which cluster to join. If
 * the flags do not reach etcd, or etcd ignores them, etcd bootstraps a separate cluster.
 */
export function joinObstacle(pod: JsonObject, podName: string): EtcdObstacle | undefined {
  const container = etcdContainer(pod, podName);
  if (container === undefined) return undefined;
  const program = isJsonList(container.command) ? container.command[0] : undefined;
  const nextStep = "change the declared Pod to run etcd directly, with its settings as flags";
  if (program !== undefined && !isEtcdProgram(program))
    return { detail: `the declared Pod runs ${program}, which may not pass flags on to etcd`, nextStep };
  const { configuration, given } = podSettings(pod);
  if (configuration !== undefined)
    return { detail: "the declared Pod starts etcd with --config-file, so etcd ignores all other flags", nextStep };
  // etcd refuses to start if a setting is both a flag and a variable.
  const variable = [...podLaunch(pod).environment.keys()].find((name) =>
    /^ETCD_(INITIAL_CLUSTER|FORCE_NEW_CLUSTER)/.test(name),
  );
  if (variable !== undefined)
    return { detail: `the declared Pod sets ${variable}, which conflicts with a new member's flags`, nextStep };
  const discovery = [...given.keys()].find((flag) => /^discovery(-srv|-token)?$/.test(flag));
  if (discovery !== undefined)
    return {
      detail: `the declared Pod sets ${discovery}, so etcd uses discovery instead of an initial cluster`,
      nextStep: `remove ${discovery} from the declared Pod`,
    };
  return walVolumeObstacle(pod, container);
}

/** Returns an obstacle if the Pod's directories are not the declared ones. Such a Pod must not start any member, new or existing. */
export function dataDirectoryMismatch(
  pod: JsonObject,
  member: EtcdDirectories & { readonly node: string },
): EtcdObstacle | undefined {
  const { configuration } = podSettings(pod);
  const walDirectory = configuration === undefined ? walDirectoryOfPod(pod) : member.walDirectory;
  const used = { dataDirectory: dataDirectoryOf(pod), walDirectory };
  return directoryMismatch("the declared Pod", used, member);
}

/** Returns the data directory on the host, or as the Pod names it if no volume provides it. Undefined if the Pod sets no absolute path. */
export function dataDirectoryOf(pod: JsonObject): string | undefined {
  const { effective, read } = podSettings(pod);
  return effective.dataDirectory ?? absoluteIn({ workingDirectory: undefined }, read("data-dir") ?? "");
}

/** Returns an obstacle if etcd has a WAL directory that is neither readable from its settings nor declared. A repair would leave it behind. */
export function unknownWalObstacle(
  subject: string,
  { given, effective }: LaunchSettings,
  member: EtcdDirectories,
): EtcdObstacle | undefined {
  if (!given.get("wal-dir") || (effective.walDirectory ?? member.walDirectory) !== undefined) return undefined;
  return {
    detail: `${subject} sets wal-dir, but its path on the host could not be determined`,
    nextStep: "set etcd.walDirectory to that path",
  };
}

/** Returns the host path of `--wal-dir`, or undefined if the Pod does not set it. */
export function walDirectoryOfPod(pod: JsonObject): string | undefined {
  const path = walPathOf(pod);
  return path && (hostPathOf(pod, path) ?? path);
}

function walPathOf(pod: JsonObject): string | undefined {
  return podSettings(pod).given.get("wal-dir")?.replaceAll(computed, "...").replace(/\/+$/, "") || undefined;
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
