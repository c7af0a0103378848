// Compares certificates across nodes. A node that was rebuilt with a new CA passes every local check, because that CA signed all of its
// certificates. However, the node and its peers reject each other.

import type { X509Certificate } from "node:crypto";
import { readCertificates } from "../../../certificates/pem";
import { isTrusted } from "../../../certificates/rules";
import { memoized } from "../../../core/memoized";
import type { ObservedView } from "../../assessment";
import { caFileFor } from "../../declared-fields";
import type { EtcdCertificate, EtcdObservation } from "../../observation";

/** Returns one message for each CA mismatch between a member and its peers. */
export function foreignCaFaults(
  own: EtcdObservation,
  peers: readonly Pick<ObservedView, "node" | "etcd">[],
): readonly string[] {
  const trusted = peers.flatMap(({ etcd }) => casOf(etcd));
  const cas = casOf(own);
  const names = [...new Set(trusted.map(describe))].join(", ");
  const ownNames = cas.map(describe).join(", ");
  const [untrustedPeer] = peers.flatMap(({ node, etcd }) => unsignedLeaves(etcd, cas).map((path) => ({ node, path })));
  return [
    ...unsignedLeaves(own, trusted).map(
      (path) => `${path} is not signed by the CA that the quorum members trust (${names})`,
    ),
    ...(untrustedPeer === undefined
      ? []
      : [`${untrustedPeer.path} on ${untrustedPeer.node} is not signed by this node's CA (${ownNames})`]),
  ];
}

/** Returns the paths of the member's certificates that none of these CAs signed. Returns nothing if no CA is known. */
function unsignedLeaves(etcd: EtcdObservation, cas: readonly X509Certificate[]): readonly string[] {
  if (cas.length === 0) return [];
  return leavesOf(etcd)
    .filter(({ chain }) => !isTrusted(chain, cas))
    .map(({ path }) => path);
}

/** Returns the certificates that a member presents to its peers: the peer certificate, or else the server certificate. */
function leavesOf(etcd: EtcdObservation) {
  const shown = (["peer", "server"] as const)
    .map((role) => etcd.certificates.filter((file) => file.role === role))
    .find((files) => files.length > 0);
  return (shown ?? [])
    .map((file) => ({ path: file.path, chain: certificatesIn(file) }))
    .filter(({ chain }) => chain.length > 0);
}

function casOf(etcd: EtcdObservation): readonly X509Certificate[] {
  const ofPeers = caFileFor(etcd.certificates, "peer")?.role;
  return etcd.certificates.filter(({ role }) => role === ofPeers).flatMap(certificatesIn);
}

// An unreadable file is reported separately, through its `state`.
const certificatesIn = memoized(({ pem }: EtcdCertificate) => readCertificates(pem ?? ""));

function describe({ subject, fingerprint256 }: X509Certificate): string {
  return `${subject.replaceAll("\n", ", ")} ${fingerprint256.slice(0, 11)}`;
}
