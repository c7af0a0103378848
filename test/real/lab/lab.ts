// The lab's API: real hosts with a real control plane, for the duration of a test.

import type { Context } from "mocha";
import { skip } from "../../skip";
import type { LabSkipped } from "./requirements";

export { Authority, type CertificateRequest } from "./certificates";
export type { EtcdLab, EtcdVersion } from "./etcd-lab";
export type { LabHost } from "./host";
export { type KubeadmLab, type LifelikeLab, openKubeadmLab } from "./kubeadm-lab";
export { openPksLab, type PksLab } from "./pks-lab";
export type { LabSkipped } from "./requirements";
export type { ProcessResult } from "./run-process";
export type { Site } from "./site";
export { openSystemdEtcdLab, type SystemdEtcdLab } from "./systemd-etcd-lab";
export { waitUntil } from "./wait-until";

/**
 * Returns the opened lab, or prints the reason and skips the calling hook's tests.
 *
 * ```ts
 * before(async function () {
 *   this.timeout(openTimeoutMs);
 *   lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
 * });
 * ```
 */
export function labOrSkip<L extends { readonly kind: string }>(context: Context, opened: L | LabSkipped): L {
  if (isSkipped(opened)) return skip(context, opened.reason);
  return opened;
}

function isSkipped(opened: { readonly kind: string }): opened is LabSkipped {
  return opened.kind === "skipped";
}

/** The timeout for opening a lab. With a cold cache, Kubernetes is built from source first. */
export const openTimeoutMs = 30 * 60_000;
