// Inspects a member's declared Pod: where it stores data on the host, and whether it can start a new member.

import { isJsonList, type JsonObject } from "../core/json";
import { etcdCommand, etcdContainer, isEtcdProgram } from "../nodes/etcd-pod";
import { commandLineOf, flagOf, hostPathOf } from "../nodes/pod";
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
  return separateWalObstacle(flagOf(args, "wal-dir"));
}

/** Returns an obstacle if the Pod's data directory is not the declared one. Such a Pod must not start any member, new or existing. */
export function dataDirectoryMismatch(pod: JsonObject, dataDirectory: string): EtcdObstacle | undefined {
  const directory = dataDirectoryOf(pod);
  if (directory === undefined || directory === dataDirectory) return undefined;
  return {
    detail: `the declared Pod stores etcd's data in ${directory}, but the declared data directory is ${dataDirectory}`,
    nextStep: `set etcd.dataDirectory: ${directory}`,
  };
}

/** Returns the host path of `--data-dir`, resolved through the Pod's hostPath volumes. Undefined if the Pod sets no absolute path. */
export function dataDirectoryOf(pod: JsonObject): string | undefined {
  const path = flagOf(etcdCommand(pod), "data-dir")?.replace(/\/+$/, "");
  if (path === undefined || !path.startsWith("/")) return undefined;
  return hostPathOf(pod, path) ?? path;
}

/**
 * Returns an obstacle if the WAL has its own directory. Replacing a member archives only the data directory, so the old WAL would
 * remain and etcd would start as the old member.
 */
export function separateWalObstacle(walDirectory: string | undefined): EtcdObstacle | undefined {
  if (walDirectory === undefined || walDirectory === "") return undefined;
  return {
    detail: `etcd stores its write-ahead log in ${walDirectory}, separately from its data`,
    nextStep: "replace this member manually, and move its write-ahead log aside together with its data",
  };
}
