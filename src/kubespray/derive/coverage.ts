// Lists what a recovery checks on the live hosts, and what it does not check. The scripts in templates/kubespray/scripts do the checking.

import type { Situation } from "./situation";

/** Returns what the preflight checks before the first change. */
export function liveChecks({ hasQuorum }: Situation): readonly string[] {
  return [
    "The hosts listed as broken are broken, and the others are intact.",
    hasQuorum
      ? "The other etcd members form a quorum, and the member list has no unknown member."
      : "etcd has lost quorum, starting its members would not bring quorum back, and the source can be restored.",
    "The hosts are reachable, and have the programs, mounts and disk space for the preparation.",
    "The CAs, the service account key and any encryption key are available, and belong to this cluster.",
  ];
}

/** What neither the rules, the preflight nor verify.yml check. */
export const uncheckedSubjects: readonly string[] = [
  "That the variables and the kubespray release are the ones that deployed the cluster.",
  "That the hosts meet kubespray's own requirements, and can download its packages and images.",
  "The pod network, DNS and workloads after the recovery.",
];
