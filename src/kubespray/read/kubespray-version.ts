// Describes the differences between kubespray releases that affect a recovery.
// Source: kubespray tags v2.13.0 to v2.32.0: roles/recover_control_plane, roles/etcd and roles/kubernetes/control-plane.

import type { KubesprayTree } from "../recovery";

/** The requirements and behaviour of a kubespray release. */
export type TagTraits = Readonly<ReturnType<typeof tagTraits>>;

/** The oldest minor version that supports the `broken_*` groups. */
export const oldestMinor = 13;

/** The newest kubespray minor version whose playbooks were reviewed for the differences described in this file. */
export const newestMinor = 32;

/** Returns the traits of a release (v2.13 or later). */
export function tagTraits({ minor, defaultsRole }: KubesprayTree) {
  return {
    controlPlaneGroup: minor >= 16 ? "kube_control_plane" : "kube-master",
    brokenControlPlaneGroup: minor >= 16 ? "broken_kube_control_plane" : "broken_kube-master",
    /** True if the etcd role reads main_access_ip before any task has set it. */
    needsMainAddresses: minor >= 28,
    defaultsRole: defaultsRole ?? (minor >= 28 ? "kubespray_defaults" : "kubespray-defaults"),
    /** True if the workers get etcd certificates only for some network plugins. */
    hasOptionalWorkerKeys: minor >= 20,
    /** True if every Ansible version that this release accepts has the `timeout` keyword, which came with 2.10. */
    hasTaskTimeout: minor >= 20,
    /** True if a control-plane host runs `kubeadm reset` after its first join has failed. */
    resetsAfterFailedJoin: minor >= 32,
  };
}

export function tagOf({ major, minor, patch }: KubesprayTree): string {
  return `v${major}.${minor}.${patch}`;
}

/** Parses `v2.28.1` or `2.28.1`. Returns undefined for an invalid version. */
export function parseKubesprayVersion(text: string): KubesprayTree | undefined {
  const match = /^v?(\d+)\.(\d+)\.(\d+)(?:[-+].*)?$/.exec(text.trim());
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]), patch: Number(match[3]) };
}
