// The directories that hold a member's files, and the check that etcd uses the declared ones.

import { posix } from "node:path";
import type { EtcdObstacle } from "./observation";

/** Paths on the host. */
export interface EtcdDirectories {
  readonly dataDirectory: string;
  /** Undefined if the write-ahead log is in its default place, member/wal in the data directory. */
  readonly walDirectory?: string | undefined;
}

/** Returns the directory with the member's WAL files, whether or not it is a separate one. */
export function walDirectoryOf({ dataDirectory, walDirectory }: EtcdDirectories): string {
  return walDirectory || `${dataDirectory}/member/wal`;
}

/** Returns the WAL directory, or undefined if it is the default one. */
export function separateWalOf(directories: EtcdDirectories): string | undefined {
  const path = plain(walDirectoryOf(directories));
  return path === plain(`${directories.dataDirectory}/member/wal`) ? undefined : path;
}

/**
 * Returns an obstacle if etcd does not use the declared directories. A repair would archive the wrong files, and etcd would start as
 * the old member. `subject` names what starts etcd. An unknown data directory is not compared.
 */
export function directoryMismatch(
  subject: string,
  used: { readonly dataDirectory: string | undefined; readonly walDirectory: string | undefined },
  declared: EtcdDirectories & { readonly node: string },
): EtcdObstacle | undefined {
  const fix = (field: string, path: string) =>
    `set etcd.${field}: ${path}, or etcd.members.${declared.node}.${field} if the nodes differ`;
  const dataDirectory = plain(used.dataDirectory ?? declared.dataDirectory);
  if (dataDirectory !== plain(declared.dataDirectory))
    return {
      detail: `${subject} stores etcd's data in ${dataDirectory}, but the declared data directory is ${declared.dataDirectory}`,
      nextStep: fix("dataDirectory", dataDirectory),
    };
  const walDirectory = plain(walDirectoryOf({ ...used, dataDirectory }));
  if (walDirectory === plain(walDirectoryOf(declared))) return undefined;
  const instead =
    declared.walDirectory === undefined
      ? "no WAL directory is declared"
      : `the declared WAL directory is ${declared.walDirectory}`;
  return {
    detail: `${subject} stores etcd's write-ahead log in ${walDirectory}, but ${instead}`,
    nextStep: fix("walDirectory", walDirectory),
  };
}

function plain(path: string): string {
  return posix.normalize(path).replace(/(?<=.)\/$/, "");
}
