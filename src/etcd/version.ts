// Feature checks for versions of etcd and its tools.

import { compareVersions, minorsAhead, parseVersion, type Version } from "../core/version";
import type { EtcdTools } from "./observation";

/** The tool for database files: etcdutl since 3.5, etcdctl before. */
export type EtcdFileTool = "etcdctl" | "etcdutl";

/** Checks whether this version supports learners. False for an unknown version. Source: CHANGELOG-3.4 (Raft learner). */
export function hasLearners(version: string): boolean {
  return isAtLeast(version, [3, 4, 0]);
}

/** Returns the lower of two versions. An invalid version counts as the lowest. */
export function lowerVersion(left: string, right: string): string {
  return compareVersions(read(left), read(right)) <= 0 ? left : right;
}

/** Returns the file tool for this server version, or undefined if it is not installed. */
export function fileToolFor(serverVersion: string, tools: EtcdTools): EtcdFileTool | undefined {
  if (isAtLeast(serverVersion, [3, 5, 0]) && tools.etcdutl !== undefined) return "etcdutl";
  if (isAtLeast(serverVersion, [3, 6, 0])) return undefined;
  // etcdctl 3.6 has neither `snapshot restore` nor `snapshot status`.
  return tools.etcdctl !== undefined && !isAtLeast(tools.etcdctl, [3, 6, 0]) ? "etcdctl" : undefined;
}

/** Checks whether the tool supports --bump-revision. Source: etcd tags 3.4.27, 3.5.10 and every 3.6. */
export function canBumpRevision(tool: EtcdFileTool, tools: EtcdTools): boolean {
  const version = read(tools[tool] ?? "");
  if (compareVersions(version, [3, 5, 0]) < 0) return compareVersions(version, [3, 4, 27]) >= 0;
  return compareVersions(version, [3, 5, 10]) >= 0;
}

/** Returns the distance between two minor versions, or 0 if either version is invalid. */
export function minorsApart(left: string, right: string): number {
  const [first, second] = [parseVersion(left), parseVersion(right)];
  return first === undefined || second === undefined ? 0 : Math.abs(minorsAhead(first, second));
}

/** Checks whether `version` is at least `wanted`. False for an invalid version. */
export function isAtLeast(version: string, wanted: Version): boolean {
  return compareVersions(read(version), wanted) >= 0;
}

function read(text: string): Version {
  return parseVersion(text) ?? [0, 0, 0];
}
