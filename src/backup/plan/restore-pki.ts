// Plans `quorate restore-pki`: selects the certificates and keys to copy from a backup to a node that lost them.

import type { Plan } from "../../control-plane/control-plane-plan";
import { knownFields } from "../../core/known-fields";
import type { StepOutcome } from "../../core/step";
import type { NodeObservation } from "../../nodes/observation";
import type { DeliverPkiStep } from "../../nodes/steps/deliver-pki";
import { isSudoFailure, sudoNextStep } from "../../nodes/sudo-failure";

/**
 * The paths to restore on the first control-plane node before kubeadm or kubespray runs on it. Without these files, either tool creates
 * a new CA. Source: kubespray roles/etcd (etcd_cert_dir) and roles/kubernetes/control-plane (kube_cert_dir and its link).
 */
export const defaultPkiPaths = ["/etc/kubernetes/ssl", "/etc/kubernetes/pki", "/etc/ssl/etcd"];

/**
 * The files that all control-plane nodes share. They are replaced in this order: each key before its certificate. If the restore is
 * interrupted between a key and its certificate, the node still has the wrong certificate, and `preview` reports that.
 */
const caPaths = [
  ...["/etc/kubernetes/ssl", "/etc/kubernetes/pki"].flatMap((directory) =>
    ["sa.key", "sa.pub", ...["etcd/ca", "front-proxy-ca", "ca"].flatMap((name) => [`${name}.key`, `${name}.crt`])].map(
      (name) => `${directory}/${name}`,
    ),
  ),
  "/etc/ssl/etcd/ssl/ca-key.pem",
  "/etc/ssl/etcd/ssl/ca.pem",
];

export interface PkiRestore {
  readonly node: string;
  /** The archive on the operator's machine. */
  readonly localFile: string;
  /** SHA-256 of the archive before encryption, hex. */
  readonly sha256: string;
  /** Absolute paths. Empty: the default paths. */
  readonly paths: readonly string[];
  /** If set, only the node's CAs are restored, and they replace the existing CAs. The old files are moved to this directory. */
  readonly archiveDirectory?: string | undefined;
}

/** Returns the restore step. It needs no observation, so `--preview-only` can print it without connecting to the node. */
export function restorePkiStep({ node, localFile, sha256, paths, archiveDirectory }: PkiRestore): DeliverPkiStep {
  const reason = "without these files a new CA would be created, and no other node would trust it";
  const step = { kind: "deliverPki", node, reason, localFile, sha256 } as const;
  return { ...step, paths: pathsToRestore({ paths, archiveDirectory }), ...knownFields({ archiveDirectory }) };
}

export function pathsToRestore({ paths, archiveDirectory }: Pick<PkiRestore, "paths" | "archiveDirectory">) {
  if (archiveDirectory !== undefined) return caPaths;
  return paths.length > 0 ? paths : defaultPkiPaths;
}

/**
 * Plans the restore. `outcome` is the result of this run's attempt, if any. The probe does not read private keys, so an observation
 * cannot show whether the files are correct. Instead, the step's script compares the files and verifies the result.
 */
export function planPkiRestore(
  restore: PkiRestore,
  observation: NodeObservation | undefined,
  outcome?: StepOutcome,
): Plan {
  const nothing = { drifts: [], steps: [], blockers: [], problems: [], notes: [] };
  if (outcome !== undefined || observation === undefined) return nothing;
  // A node whose probe timed out may still run the step.
  if (observation.kind === "observed" || observation.isSlow === true)
    return { ...nothing, steps: [restorePkiStep(restore)] };
  const nextStep = isSudoFailure(observation) ? sudoNextStep : "make the node reachable, then run the command again";
  return {
    ...nothing,
    blockers: [{ reason: "node-unreachable", where: restore.node, message: observation.message, nextStep }],
  };
}
