// The authorities of one node beside those of the others. A machine that was set up anew makes its own: its files fit each other, and
// every other node refuses them.

import {
  type CertificatesObservation,
  type ObservedAuthority,
  type ObservedCertificate,
  sharesOne,
} from "../observation";

/** What another node shows. */
export interface PeerCertificates {
  readonly node: string;
  readonly certificates: CertificatesObservation;
}

export interface ForeignAuthority {
  /** Where it lies, or should. */
  readonly path: string;
  /** The node has none there. */
  readonly isMissing: boolean;
  /** The nodes that agree on another one; the first has its key. */
  readonly others: readonly string[];
  /** What they have there, with its key. */
  readonly right: ObservedAuthority & { readonly keyPath: string };
}

/**
 * Authorities that differ from those of two other nodes that agree, as of two nodes nobody can tell which is right; and those that the node
 * lacks and every other has. `peers`: nodes that are set up for the same.
 */
export function findForeignAuthorities(
  own: CertificatesObservation,
  peers: readonly PeerCertificates[],
): readonly ForeignAuthority[] {
  const paths = [own, ...peers.map(({ certificates }) => certificates)].flatMap(({ authorities }) =>
    authorities.map(({ path }) => path),
  );
  return [...new Set(paths)].flatMap((path) => {
    const present = own.authorities.find((one) => one.path === path);
    const theirs = peers.flatMap(({ node, certificates }) => {
      const authority = certificates.authorities.find((one) => one.path === path);
      return authority === undefined ? [] : [{ node, authority }];
    });
    const [first] = theirs;
    // While an authority is being replaced, nodes have the old and the new one beside each other.
    if (
      first === undefined ||
      theirs.some(({ authority }) => sharesOne(authority.fingerprints, present?.fingerprints ?? []))
    )
      return [];
    const isAgreed = theirs.every(({ authority }) => sharesOne(authority.fingerprints, first.authority.fingerprints));
    const isMissing = present === undefined && path.startsWith("/etc/kubernetes/");
    const isKnown = isMissing ? theirs.length === peers.length : present !== undefined && theirs.length > 1;
    const giver = theirs.find(({ authority }) => authority.keyPath !== undefined);
    if (!isAgreed || !isKnown || giver?.authority.keyPath === undefined) return [];
    const others = [giver, ...theirs.filter((one) => one !== giver)].map(({ node }) => node);
    return [{ path, isMissing, others, right: { ...giver.authority, keyPath: giver.authority.keyPath } }];
  });
}

/** Where a node has an authority that no other has, and the others have another. `own`: with those that it is going to have. */
export function findDisputedAuthorities(
  own: CertificatesObservation,
  peers: readonly PeerCertificates[],
): readonly string[] {
  return own.authorities.flatMap(({ path, fingerprints }) => {
    const theirs = peers.flatMap(({ certificates }) => certificates.authorities.filter((one) => one.path === path));
    return theirs.length === 0 || theirs.some((one) => sharesOne(one.fingerprints, fingerprints)) ? [] : [path];
  });
}

/** The node as it is once it has their authorities: what its own had signed is then signed by none. */
export function withAuthorities(
  own: CertificatesObservation,
  foreign: readonly ForeignAuthority[],
): CertificatesObservation {
  const isForeign = (path: string) => foreign.some((one) => one.path === path);
  return {
    ...own,
    authorities: [...own.authorities.filter(({ path }) => !isForeign(path)), ...foreign.map(({ right }) => right)],
    certificates: own.certificates.map((one) => {
      const { authority, ...rest } = one;
      return authority === undefined || !isForeign(authority) ? one : rest;
    }),
  };
}

/**
 * The one that signed it, else the one that should have: that was made anew, or the certificate came from elsewhere. Old versions of kubeadm
 * gave all their authorities one name.
 */
export function authorityOf(
  { path, authority, issuer }: Pick<ObservedCertificate, "path" | "authority" | "issuer">,
  all: readonly ObservedAuthority[],
): ObservedAuthority | undefined {
  const signer = all.find((one) => one.path === authority);
  const namesakes = all.filter(({ subject }) => subject === issuer);
  if (signer !== undefined || namesakes.length < 2) return signer ?? namesakes[0];
  return namesakes.find((one) => one.path.endsWith(usualAuthority(path)));
}

/** Source: kubernetes cmd/kubeadm/app/phases/certs/certlist.go. */
function usualAuthority(path: string): string {
  if (path.includes("/etcd/") || path.endsWith("/apiserver-etcd-client.crt")) return "/etcd/ca.crt";
  return path.endsWith("/front-proxy-client.crt")
    ? "/front-proxy-ca.crt"
    : /\/ssl\//.test(path)
      ? "/ssl/ca.crt"
      : "/pki/ca.crt";
}
