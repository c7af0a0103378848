// Template variables for a member's directories, and for the other paths that a repair writes to.

import { basename, dirname } from "node:path";
import { walDirectoryOf } from "../directories";
import { etcdRunnerKinds } from "../runners";
import type { EtcdMemberSettings } from "../settings";
import type { DiskPurpose } from "../storage-observation";

/** `separateWal` is empty if the write-ahead log is in its default place. */
export function walVariables(settings: EtcdMemberSettings) {
  const walDirectory = walDirectoryOf(settings);
  return {
    walDirectory,
    separateWal: settings.walDirectory ?? "",
    walParent: dirname(walDirectory),
    walName: basename(walDirectory),
    // etcd uses the same name, and deletes a leftover.
    stagedWal: `${basename(walDirectory)}.tmp`,
  };
}

/** Returns the variables of templates/etcd/parts/member-disks.hbs and obstacles.hbs. */
export function storageVariables(settings: EtcdMemberSettings) {
  const { runner, owner, dataDirectory, walDirectory, archiveDirectory, snapshotDirectory } = settings;
  const paths: Partial<Record<DiskPurpose, readonly string[]>> = {
    data: [dataDirectory],
    wal: walDirectory === undefined ? [] : [walDirectory],
    archive: [archiveDirectory],
    snapshots: [snapshotDirectory],
    ...etcdRunnerKinds[runner.kind].writtenPaths(runner, settings.podManifests ?? []),
  };
  return {
    archiveDirectory,
    snapshotDirectory,
    ownerGroup: owner.split(":")[1] ?? "root",
    memberUnit: runner.kind === "systemd" ? runner.unit : "",
    writtenPaths: Object.entries(paths).flatMap(([purpose, list]) => list.map((path) => ({ purpose, path }))),
  };
}
