// Tries the nodes' client certificates in turn. A certificate from the right CA may still lack an etcd user or an allowed name.

import { denialOf } from "../../etcd/login";
import type { EtcdObservation } from "../../etcd/observation";
import { type NodeObservation, valueIn } from "../../nodes/observation";

export interface ClientSearch {
  /** The position in each node's list of client certificates. */
  readonly index: number;
  readonly attempts?: number;
  /** The first position that passed the TLS handshake. It is used if etcd denies every certificate. */
  readonly fallback?: number | undefined;
  readonly isFinished?: boolean;
}

/** Returns the certificate for the next observation, after `observations` were made with the current one. */
export function nextClient(search: ClientSearch, observations: readonly NodeObservation[]): ClientSearch {
  const nodes = observations.filter((node) => node.kind === "observed");
  const members = nodes.flatMap(({ etcd }) => valueIn(etcd) ?? []);
  const isRejected = members.some(rejectsHandshake) && members.every(({ status }) => status.kind !== "seen");
  const isDenied = members.some((member) => /permission|user name|not found/.test(denialOf(member) ?? ""));
  if (search.isFinished === true || !(isRejected || isDenied)) return search;
  const attempts = search.index + 1;
  const fallback = search.fallback ?? (isRejected ? undefined : search.index);
  const hasNext = nodes.some(({ etcdInstallation }) => {
    const { runner, files } = valueIn(etcdInstallation) ?? {};
    // etcd accepts the client certificate from kubeadm or BOSH unless there is a fault, which another certificate would hide.
    return files?.clients[attempts] !== undefined && (isDenied || runner?.kind === "systemd");
  });
  return hasNext ? { index: attempts, attempts, fallback } : { index: fallback ?? 0, attempts, isFinished: true };
}

function rejectsHandshake({ status }: EtcdObservation): boolean {
  return status.kind === "failed" && status.failure === "certificate" && status.message.includes("bad certificate");
}
