// Checks a certificate's validity, renewal time, names, issuer and key. Shared by the renewal plan, etcd and the root-cause rules.

import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { memoized } from "../core/memoized";
import { canonicalHost, withoutBrackets } from "../core/url";
import type { ExpiryWarning, KeyFault, NameFault, ValidityFault } from "./fault";
import { encodedName, readPublicKey } from "./pem";
import { daySeconds, daysUntil, lifetimeDays } from "./renewal";

/**
 * The maximum allowed difference between two clocks. A node sets the dates of a new certificate from its own clock, so signing and
 * validation use the same limit. If the signing node's clock is within the limit, the other nodes must accept the new certificate. If the
 * clock is outside the limit, the node must not sign.
 */
const clockSkewSecondsMax = 60;

/** Unix times. A field is absent if it was not observed. */
export interface Validity {
  readonly notBeforeSeconds?: number | undefined;
  readonly notAfterSeconds?: number | undefined;
}

export function exceedsClockSkew(differenceSeconds: number): boolean {
  return Math.abs(differenceSeconds) > clockSkewSecondsMax;
}

/**
 * Checks the validity period. A certificate that becomes valid within the clock-skew limit is accepted, because a short wait fixes it.
 * There is no such tolerance for an expired certificate.
 */
export function checkValidity(validity: Validity, nowSeconds: number): ValidityFault | undefined {
  const { notBeforeSeconds, notAfterSeconds } = validity;
  if (notAfterSeconds !== undefined && nowSeconds > notAfterSeconds) return { kind: "expired", notAfterSeconds };
  if (notBeforeSeconds !== undefined && notBeforeSeconds > nowSeconds + clockSkewSecondsMax)
    return { kind: "not-yet-valid", notBeforeSeconds, nowSeconds };
  return undefined;
}

/**
 * Warns when fewer than `renewBeforeDays` days are left. If a certificate's total lifetime is at most `renewBeforeDays`, this rule would
 * warn as soon as the certificate is issued. For such a certificate, the warning starts in the last quarter of its lifetime instead.
 */
export function checkExpiry(
  validity: Validity,
  nowSeconds: number,
  renewBeforeDays: number,
): ExpiryWarning | undefined {
  const { notBeforeSeconds, notAfterSeconds } = validity;
  if (notAfterSeconds === undefined || nowSeconds > notAfterSeconds) return undefined;
  const isShortLived =
    notBeforeSeconds !== undefined && lifetimeDays({ notBeforeSeconds, notAfterSeconds }) <= renewBeforeDays;
  const noticeSeconds = isShortLived ? (notAfterSeconds - notBeforeSeconds) / 4 : renewBeforeDays * daySeconds;
  if (notAfterSeconds - nowSeconds >= noticeSeconds) return undefined;
  return { kind: "expires-soon", notAfterSeconds, daysLeft: daysUntil(notAfterSeconds, nowSeconds) };
}

/**
 * Checks that the subject alternative names (SANs) cover every host, as Go does: the CN is ignored, an IP address matches only an IP SAN,
 * and a wildcard matches exactly the first label. Source: Go crypto/x509, Certificate.VerifyHostname.
 */
export function checkNames(names: readonly string[], hosts: readonly string[]): NameFault | undefined {
  const missing = [...new Set(hosts)].filter((host) => !names.some((name) => coversHost(name, host)));
  return missing.length === 0 ? undefined : { kind: "name-missing", hosts: missing, names };
}

/** Returns the subject alternative name for a host: DNS:cp-0, IP:10.0.0.10. */
export function altNameOf(host: string): string {
  return canonicalAddress(host) === undefined ? `DNS:${host}` : `IP:${withoutBrackets(host)}`;
}

/** Returns a subject alternative name without its type. */
export function hostOfAltName(name: string): string {
  return name.replace(/^(DNS|IP):/, "");
}

function coversHost(name: string, host: string): boolean {
  const address = canonicalAddress(host);
  if (address !== undefined) return name.startsWith("IP:") && canonicalAddress(hostOfAltName(name)) === address;
  if (!name.startsWith("DNS:")) return false;
  const pattern = hostOfAltName(name).toLowerCase();
  if (pattern === host.toLowerCase()) return true;
  const wanted = host.toLowerCase().replace(/\.$/, "");
  return pattern === wanted || pattern === wanted.replace(/^[a-z0-9_][a-z0-9_-]*\./, "*.");
}

/** Returns one spelling for each address, or undefined for a host name. An IPv4 address equals its IPv4-mapped IPv6 form. */
function canonicalAddress(host: string): string | undefined {
  return isIP(withoutBrackets(host)) === 0 ? undefined : canonicalHost(host);
}

/** Checks whether the CA signed the certificate. Verifies the signature, because two CAs may have the same name. */
export function isSignedBy(certificate: X509Certificate, ca: X509Certificate): boolean {
  return signedBy(ca)(certificate);
}

/** Cached, because each member's certificate is checked against the CA of every other member. */
const signedBy = memoized((ca: X509Certificate) =>
  memoized((certificate: X509Certificate) => certificate.issuer === ca.subject && hasSignatureOf(certificate, ca)),
);

/**
 * Checks whether a CA file has the key that signed some of the certificates, but the issuer's name of none. Go compares the encoded
 * names, so `openssl req -x509 -subj /CN=kubernetes` renames kubeadm's CA too: it writes a UTF8String where kubeadm wrote a
 * PrintableString. Source: Go crypto/x509, CertPool.findPotentialParents.
 */
export function isRenamedCa(cas: readonly X509Certificate[], certificates: readonly X509Certificate[]): boolean {
  const isIssuerOf = (certificate: X509Certificate) =>
    cas.some(
      (ca) => isSignedBy(certificate, ca) && encodedName(certificate, "issuer").equals(encodedName(ca, "subject")),
    );
  if (certificates.some(isIssuerOf)) return false;
  return certificates.some((certificate) => cas.some((ca) => hasSignatureOf(certificate, ca)));
}

function hasSignatureOf(certificate: X509Certificate, ca: X509Certificate): boolean {
  try {
    return certificate.verify(ca.publicKey);
  } catch {
    // The CA's key is damaged, or its algorithm is not supported.
    return false;
  }
}

/** Checks whether a chain leads to one of the CAs. `chain` is the certificate, followed by its intermediate CAs in any order. */
export function isTrusted(chain: readonly X509Certificate[], cas: readonly X509Certificate[]): boolean {
  // Iterating over a Set also visits the entries that are added during the loop, so each intermediate CA is checked once.
  const reached = new Set(chain.slice(0, 1));
  for (const certificate of reached) {
    if (cas.some((ca) => ca.fingerprint256 === certificate.fingerprint256 || isSignedBy(certificate, ca))) return true;
    for (const intermediate of chain) {
      if (intermediate.ca && isSignedBy(certificate, intermediate)) reached.add(intermediate);
    }
  }
  return false;
}

/** Checks that a key matches the certificate. Uses the public key (PEM), because the private key never leaves the node. */
export function checkKey(
  certificate: X509Certificate,
  key: { readonly path: string; readonly publicKey: string },
): KeyFault | undefined {
  const publicKey = readPublicKey(key.publicKey);
  if (publicKey === undefined) return { kind: "key-unreadable", keyPath: key.path };
  return certificate.publicKey.equals(publicKey) ? undefined : { kind: "key-mismatch", keyPath: key.path };
}

/** Checks whether a file has the name that kubeadm or kubespray gives to one of the cluster's own CAs. */
export function isCaCertificatePath(path: string): boolean {
  return /\/(front-proxy-|etcd-)?ca\.(crt|pem)$/.test(path);
}

/** Checks whether a certificate is older than the CA that has its issuer's name. If that CA did not sign it, the CA was replaced. */
export function predatesCa(
  certificate: { readonly issuer: string; readonly notBeforeSeconds: number },
  ca: { readonly subject: string; readonly notBeforeSeconds?: number | undefined },
): boolean {
  return certificate.issuer === ca.subject && certificate.notBeforeSeconds < (ca.notBeforeSeconds ?? 0);
}
