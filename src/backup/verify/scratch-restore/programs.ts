// Finds the programs for a scratch restore on this machine.

import { accessSync, constants, realpathSync, statSync } from "node:fs";
import { delimiter, dirname, resolve } from "node:path";
import { runProcess, textOf } from "../../../adapters/run-process";
import { inputError, unsupportedError } from "../../../core/errors";
import { minorText, parseVersion } from "../../../core/version";
import { isAtLeast } from "../../../etcd/version";

export interface Program {
  readonly path: string;
  readonly version: string;
}

export interface ScratchPrograms {
  readonly etcd: Program;
  /** etcdutl, or etcdctl before etcd 3.6. */
  readonly restorer: string;
  /** Only needed if the backup has Kubernetes objects. */
  readonly apiServer: Program | undefined;
  readonly unshare: string;
  readonly ip: string;
}

/** `given` has absolute paths. Other programs are searched in `searchPath`. @throws RecoveryError if one is missing. */
export async function findScratchPrograms(
  given: { readonly etcd?: string | undefined; readonly apiServer?: string | undefined },
  searchPath: string,
): Promise<ScratchPrograms> {
  const directories = searchPath.split(delimiter).filter((directory) => directory.startsWith("/"));
  const system = [...directories, "/usr/bin", "/usr/sbin", "/sbin"];
  const unshare = findIn(system, "unshare");
  const ip = findIn(system, "ip");
  if (process.platform !== "linux" || unshare === undefined || ip === undefined) {
    throw unsupportedError("--restore needs Linux with unshare and ip, to keep the scratch servers off the network", {
      hint: "install util-linux and iproute2, or run this command on a Linux machine",
    });
  }
  const etcdPath = given.etcd ?? findIn(directories, "etcd");
  if (etcdPath === undefined) {
    throw unsupportedError("--restore needs etcd, which is not on PATH", {
      hint: "install the cluster's etcd release on this machine, and pass its path with --etcd",
    });
  }
  const etcd = await describeProgram(etcdPath, "etcd", /^etcd Version: (\S+)/);
  // The tool next to etcd belongs to the same release.
  const tools = isAtLeast(etcd.version, [3, 6, 0]) ? ["etcdutl"] : ["etcdutl", "etcdctl"];
  const places = [dirname(etcdPath), dirname(realpathSync(etcdPath)), ...directories];
  const restorer = places.flatMap((place) => tools.map((tool) => resolve(place, tool))).find(isProgram);
  if (restorer === undefined) {
    throw unsupportedError(`--restore needs ${tools.join(" or ")} of etcd ${etcd.version}`, {
      hint: `put it in ${dirname(etcdPath)} or on PATH`,
    });
  }
  const apiPath = given.apiServer ?? findIn(directories, "kube-apiserver");
  const apiServer =
    apiPath === undefined ? undefined : await describeProgram(apiPath, "kube-apiserver", /^Kubernetes v(\S+)/);
  return { etcd, restorer, apiServer, unshare, ip };
}

/** @throws RecoveryError if this machine's etcd is too old for a backup, so that the failure is not blamed on the backup. */
export function requireEtcdFor({ etcd }: ScratchPrograms, backupVersion: string | undefined): void {
  const wanted = parseVersion(backupVersion ?? "");
  if (wanted === undefined || isAtLeast(etcd.version, [wanted[0], wanted[1], 0])) return;
  throw unsupportedError(`${etcd.path} is etcd ${etcd.version}, but the backup is from etcd ${backupVersion}`, {
    hint: `install etcd ${minorText(wanted)} on this machine, and pass its path with --etcd`,
  });
}

async function describeProgram(path: string, name: string, pattern: RegExp): Promise<Program> {
  const run = await runProcess(path, ["--version"], { timeoutMs: 60_000 });
  const version = pattern.exec(textOf(run))?.[1];
  if (version !== undefined) return { path, version };
  const problem = isProgram(path) ? `does not report a version of ${name}` : "is not an executable file";
  throw inputError(`${path} ${problem}`, { hint: `pass the path of the ${name} program with --${name}` });
}

function findIn(directories: readonly string[], name: string): string | undefined {
  return directories.map((directory) => resolve(directory, name)).find(isProgram);
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
