// Recognizes a member whose data was moved on purpose, so that the declared directory has an outdated copy or none.

import { dirname } from "node:path/posix";
import type { EtcdDeclaration } from "../../declaration";
import { answered, type EtcdObservation } from "../../observation";
import { isEmptyStore } from "../adopt";
import { runsAnotherMember } from "./emptied";
import { isServingElsewhere } from "./unused-data";

/** If the declared directory was given up for longer than this, the cluster may have run on other data in between. */
export const gapSecondsMax = 3600;

/** Returns the directory that the member last used, unless it is the declared one, or is known to have none of the cluster's data. */
// guard: revert-moved-data-directory
export function findMovedData(etcd: EtcdObservation, name: string): string | undefined {
  const { data, settings: { running, configured } = {}, status, kubeSystem } = etcd;
  const newer = data.others?.find(({ isNewer }) => isNewer);
  if (newer !== undefined) return dirname(newer.path);
  const settings = running ?? configured;
  // A broken definition still names its directory. Another cluster's data that etcd has not mounted is a restore that never ran.
  const named = data.others?.find(
    ({ isNamed, clusterId }) => isNamed && (settings === undefined || clusterId === data.identity?.clusterId),
  );
  const used = settings?.dataDirectory ?? (named && dirname(named.path));
  if (used === undefined || used === data.directory || runsAnotherMember(etcd, name)) return undefined;
  const other = data.others?.find(({ path }) => path === `${used}/member`);
  const lastUsed = data.writtenAtSeconds;
  if (other !== undefined) {
    const gapSeconds = (other.createdAtSeconds ?? -Infinity) - (lastUsed ?? Infinity);
    const startedEmpty =
      gapSeconds >= 0 && gapSeconds <= gapSecondsMax && other.createdAtSeconds !== data.createdAtSeconds;
    return startedEmpty || other.writtenAtSeconds < (lastUsed ?? 0) ? undefined : used;
  }
  if (running !== undefined || (status.kind === "seen" && !etcd.service.hasProcess)) {
    const isEmpty = isEmptyStore(answered(status)?.revision ?? Infinity, 0);
    return isEmpty || (lastUsed ?? Infinity) <= (kubeSystem?.createdAtSeconds ?? 0) ? undefined : used;
  }
  // etcd falls back to NAME.etcd if its setting is lost.
  const isDefault = used.endsWith(`/${settings?.name}.etcd`);
  const isEmpty = data.emptyPaths?.some((path) => path === used || path === dirname(used));
  return etcd.service.hasProcess || isDefault || isEmpty ? undefined : used;
}

/**
 * Returns the directory that the member last used, if it is a copy from before the last writes in the declared one. Its revision soon
 * passes the recorded one, so only the logs show that. A member with peers gets the missing writes from them.
 */
// guard: take-older-copy-for-moved-data
export function findOlderCopy({ members }: EtcdDeclaration, node: string, etcd: EtcdObservation): string | undefined {
  const member = Object.keys(members).length === 1 ? members[node] : undefined;
  const used = member && findMovedData(etcd, member.name);
  return etcd.data.divergedPaths?.includes(`${used}/member`) ? used : undefined;
}

/** Checks whether a responding member's files are not in its declared directory, and nothing shows that it is meant to use another. */
export function hasNoDataInUse(etcd: EtcdObservation, name: string): boolean {
  const { data, service, settings } = etcd;
  // A running member whose files are incomplete may have its WAL in an undeclared directory.
  const lacksFiles = data.state === "incomplete" ? !service.hasProcess : !["present", "unknown"].includes(data.state);
  // A manifest that mounts no data directory is drift, and is repaired as such.
  const hasOtherFiles = isServingElsewhere(etcd) && !settings?.configured?.unresolved?.includes("data-dir");
  const used = (settings?.running ?? settings?.configured)?.dataDirectory ?? data.directory;
  return (lacksFiles || hasOtherFiles) && used === data.directory && findMovedData(etcd, name) === undefined;
}
