// What differs between kubespray's tags, as far as a recovery depends on it.
// Source: kubespray tags v2.13.0 to v2.31.0 and, for v2.32, its development branch of 2026-08: roles/recover_control_plane, roles/etcd.

import type { KubesprayTree } from "../recovery";

/** What a tag needs and does. */
export type TagTraits = Readonly<ReturnType<typeof tagTraits>>;

/** Oldest minor with the `broken_*` groups. */
export const oldestMinor = 13;

/** Newest minor whose playbooks were read for what is said here. */
export const newestMinor = 32;

/** The traits of a tag from v2.13 on. */
export function tagTraits({ minor }: KubesprayTree) {
  return {
    controlPlaneGroup: minor >= 16 ? "kube_control_plane" : "kube-master",
    brokenControlPlaneGroup: minor >= 16 ? "broken_kube_control_plane" : "broken_kube-master",
    /** Does the etcd role read main_access_ip before anything has set it? */
    needsMainAddresses: minor >= 28,
    /**
     * Minors of etcdctl whose `endpoint health` output the tag counts rightly. etcdctl 3.4 prints every line on stderr, 3.5
     * splits them; v2.14 to v2.17 count stderr alone, the others both.
     */
    countsHealthOf: minor >= 18 || minor === 13 ? [5, 6] : [3, 4],
    /** Minor of etcd that the tag installs by default. */
    etcdMinor: minor >= 31 ? 6 : minor >= 18 ? 5 : minor >= 14 ? 4 : 3,
    /** Does the role go on when a broken host cannot be reached? */
    toleratesUnreachable: minor >= 25,
  };
}

export function tagOf({ major, minor, patch }: KubesprayTree): string {
  return `v${major}.${minor}.${patch}`;
}

/** Reads `v2.28.1` or `2.28.1`; undefined when it is not a kubespray version. */
export function parseKubesprayVersion(text: string): KubesprayTree | undefined {
  const match = /^v?(\d+)\.(\d+)\.(\d+)(?:[-+].*)?$/.exec(text.trim());
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]), patch: Number(match[3]) };
}
