// Finds certificates that are missing on one node but exist on every other control-plane node, for example after a reinstall. Each new
// certificate is modeled on a peer's, with this node's name and address. A certificate is never reported as missing if only people use
// it, or if only one node has it.

import { isIPv6 } from "node:net";
import { quotePattern } from "../../core/quote";
import { replaceHost } from "../../core/url";
import type { CertificatesObservation, ObservedCertificate } from "../observation";
import { lifetimeDays } from "../renewal";
import { issuingCaOf, type PeerCertificates } from "./ca-comparison";
import type { FaultyCertificate } from "./renewals";

/** The name and address that identify a node in its certificates. */
export interface NodeIdentity {
  readonly name: string;
  readonly address: string;
}

export interface NamedPeer extends PeerCertificates {
  readonly identity: NodeIdentity;
}

const kubeletConf = "/etc/kubernetes/kubelet.conf";
/** kubeadm creates this file only on the first node. */
const superAdminConf = "/etc/kubernetes/super-admin.conf";

/**
 * Returns the missing certificates. `own` is what was observed on this node, plus the CAs that the plan will copy to it from its peers.
 * `isNew` means the machine is still being set up.
 */
export function findMissingCertificates(
  own: CertificatesObservation,
  self: NodeIdentity,
  peers: readonly NamedPeer[],
  isNew = false,
): readonly FaultyCertificate[] {
  // The peers show which certificates this node should have. A single peer may have extra certificates that other nodes do not need. So
  // compare with a single peer only if this node is new or has no certificates.
  if (peers.length < 2 && own.certificates.length > 0 && !isNew) return [];
  const [first, ...others] = peers.map((peer) => expectedBy(peer, self));
  const hasKubeletBundle = own.certificates.some(
    ({ holder, kubeconfig }) => holder === "bundle" && kubeconfig !== undefined,
  );
  return (first ?? [])
    .filter(({ path }) => others.every((expected) => expected.some((other) => other.path === path)))
    .filter(({ path }) => !own.certificates.some((present) => present.path === path))
    .filter(({ path }) => !(path === kubeletConf && hasKubeletBundle))
    .map((wanted) => ({
      path: wanted.path,
      fault: { kind: "missing" },
      isOfAnother: false,
      request: { ...wanted, isMissing: true },
      remedy: remedyOf(wanted, own),
    }));
}

/** Returns the certificates that `self` would have if it were set up like the peer. */
function expectedBy({ certificates: all, identity }: NamedPeer, self: NodeIdentity): readonly Expected[] {
  const localize = (text: string) =>
    replaceWord(replaceWord(text, identity.address, self.address), identity.name, self.name);
  const server = all.certificates.find(({ path }) => path === "/etc/kubernetes/admin.conf")?.kubeconfig?.server;
  return all.certificates
    .filter(({ path }) => path !== superAdminConf && /^\/(etc\/kubernetes|var\/lib\/kubelet)\//.test(path))
    .map((certificate) => {
      const named = { ...certificate, subject: localize(certificate.subject), names: certificate.names.map(localize) };
      // A kubelet starts with a certificate embedded in its kubeconfig, and stores the rotated ones itself.
      if (certificate.holder === "bundle") {
        const serverUrl = certificate.kubeconfig?.server ?? server;
        return {
          ...{ ...named, path: kubeletConf, keyPath: kubeletConf, holder: "kubeconfig" },
          ...(serverUrl === undefined ? {} : { server: localize(serverUrl) }),
        };
      }
      return certificate.kubeconfig === undefined
        ? named
        : { ...named, server: localize(certificate.kubeconfig.server) };
    });
}

interface Expected extends ObservedCertificate {
  readonly server?: string;
}

function remedyOf(wanted: Expected, { authorities, canSign }: CertificatesObservation) {
  const authority = issuingCaOf(wanted, authorities);
  if (!canSign) return { why: "openssl is not installed on the node", needs: "openssl" } as const;
  if (authority?.keyPath === undefined)
    return { why: `no node has the key of the issuing CA (${wanted.issuer})`, needs: "signature" } as const;
  const { path, holder, keyPath, subject, names, usages, server } = wanted;
  if (holder === "kubeconfig" && server === undefined)
    return { why: "no other node has a kubeconfig with the API server URL", needs: "another-node" } as const;
  return {
    path,
    holder,
    keyPath,
    subject,
    names,
    usages,
    isNew: server === undefined ? {} : { server },
    days: Math.max(1, lifetimeDays(wanted)),
    authority: { path: authority.path, keyPath: authority.keyPath },
  };
}

/** Replaces complete names only: cp-1 does not match in cp-10, and 10.0.0.1 does not match in 10.0.0.11. */
export function replaceWord(text: string, from: string, to: string): string {
  if (isIPv6(from)) return replaceHost(text, from, to);
  return text.replace(new RegExp(`(?<![A-Za-z0-9.-])${quotePattern(from)}(?![A-Za-z0-9-]|\\.[A-Za-z0-9])`, "g"), to);
}
