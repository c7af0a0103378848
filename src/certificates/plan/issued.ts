// Compares a node's certificates and kubeconfigs with their declared entries, and plans to issue the damaged ones again. A renewal, a new
// key or an added name is no damage.

import { knownFields } from "../../core/known-fields";
import { hostOfUrl, includesUrl, replaceHost } from "../../core/url";
import type { IssuedEntry } from "../declaration";
import type { CertificateFault } from "../fault";
import { keyIdsIn } from "../key-material";
import { keyPathOf } from "../key-paths";
import {
  type CertificatesObservation,
  isSameCa,
  materialAt,
  type ObservedCertificate,
  sharesFingerprint,
} from "../observation";
import { type CertificateRequest, daysUntil, lifetimeDays, type RenewedCertificate, type Unsignable } from "../renewal";
import { checkNames, hostOfAltName } from "../rules";
import { expiredCa, type FaultyCertificate, missingNames, type WantedCertificates } from "./renewals";

export interface IssuedFacts {
  /** The node's declared entries, by path. */
  readonly entries: Readonly<Record<string, IssuedEntry>>;
  /** Includes the CAs that the plan restores first. */
  readonly seen: CertificatesObservation;
  /** The URL of the node's own API server. */
  readonly ownServer: string | undefined;
  /** The URLs of all declared API servers. `kubeadm upgrade` may point a kubeconfig at one of them. */
  readonly servers: readonly string[];
  /** The certificates of the nodes with the same role. Default: none. */
  readonly ofPeers?: readonly ObservedCertificate[];
}

/** kubeadm's default lifetime. */
const issuedDays = 365;

const kubeadmGroups = ["O=system:masters", "O=kubeadm:cluster-admins"];

export function findDamagedIssued(
  facts: IssuedFacts,
  wanted: WantedCertificates,
  nowSeconds: number,
): readonly FaultyCertificate[] {
  return Object.entries(facts.entries).flatMap(([path, entry]) => {
    const fault = issuedFault(path, entry, facts);
    if (fault === undefined) return [];
    const request = requestOf(entry.certificatePath ?? path, entry, facts, wanted);
    const remedy = remedyOf(path, entry, request, facts, wanted, nowSeconds);
    const hasNoKey = fault.kind === "missing" && !materialAt(facts.seen, request.keyPath, "private-key");
    return [
      {
        path,
        fault,
        isOfAnother: fault.kind === "wrong-issuer",
        request: hasNoKey ? { ...request, isMissing: true } : request,
        remedy,
      },
    ];
  });
}

/** Returns how a file differs from its entry. Expiry is left to `findFaultyCertificates`. */
export function issuedFault(path: string, entry: IssuedEntry, facts: IssuedFacts): CertificateFault | undefined {
  const { seen } = facts;
  const isPresent = (file: string) => seen.credentials?.present.includes(file) === true;
  if (entry.selfSigned === true) {
    // The kubelet creates a new pair if both files are missing.
    if (!isPresent(path)) return isPresent(keyPathOf(path, entry)) ? { kind: "missing" } : undefined;
    return materialAt(seen, path, "certificate") ? keyFault(path, entry, seen) : { kind: "unreadable" };
  }
  if (entry.kubeconfig === true && isPresent(path)) return kubeconfigFault(path, entry, facts);
  const certificate = seen.certificates.find((file) => file.path === path || file.kubeconfig?.path === path);
  if (certificate === undefined) return { kind: isPresent(path) ? "unreadable" : "missing" };
  return contentFault(certificate, entry, seen) ?? keyFault(path, entry, seen);
}

function keyFault(path: string, entry: IssuedEntry, seen: CertificatesObservation): CertificateFault | undefined {
  if (seen.credentials === undefined) return undefined;
  const keyPath = keyPathOf(path, entry);
  if (!seen.credentials.present.includes(keyPath)) return { kind: "key-lost", keyPath };
  if (!seen.canSign) return undefined;
  const key = materialAt(seen, keyPath, "private-key");
  if (key === undefined) return { kind: "key-lost", keyPath };
  return key.ids[0] === materialAt(seen, path, "certificate")?.ids[0] ? undefined : { kind: "key-mismatch", keyPath };
}

function contentFault(
  certificate: ObservedCertificate,
  entry: IssuedEntry,
  seen: CertificatesObservation,
): CertificateFault | undefined {
  if (entry.authority !== undefined && isSignedByDeclaredCa(certificate, entry, seen) === false)
    return { kind: "wrong-issuer", caPath: entry.authority };
  if (!hasDeclaredUser(certificate, entry))
    return { kind: "wrong-subject", subject: certificate.subject, declared: entry.subject };
  // A certificate that lists no usage is valid for all.
  const usage = entry.usages?.find((needed) => certificate.usages.length > 0 && !certificate.usages.includes(needed));
  if (usage !== undefined) return { kind: "usage-missing", usage };
  return checkNames(certificate.names, (entry.names ?? []).map(hostOfAltName));
}

/** Returns undefined while the declared CA is not on the node. */
function isSignedByDeclaredCa(certificate: ObservedCertificate, entry: IssuedEntry, seen: CertificatesObservation) {
  const [declared, signer] = [entry, certificate].map(({ authority }) =>
    seen.authorities.find((ca) => ca.path === authority),
  );
  if (declared === undefined || declared.fingerprints.length === 0) return undefined;
  return signer !== undefined && isSameCa(declared, signer);
}

/** Only a client is identified by its subject. `kubeadm upgrade` takes groups away from the API server and from admin.conf. */
function hasDeclaredUser({ subject, holder }: ObservedCertificate, entry: IssuedEntry): boolean {
  if (entry.usages?.includes("serverAuth") === true) return true;
  const declared = entry.subject.split("/");
  const live = subject.split("/");
  const mayBeUpgraded = live.every((part) => !part.startsWith("O=") || [...declared, ...kubeadmGroups].includes(part));
  const isOptional = (group: string) => mayBeUpgraded && (holder === "file" || group === "O=system:masters");
  const isNeeded = (part: string) => part.startsWith("CN=") || (part.startsWith("O=") && !isOptional(part));
  return declared.filter(isNeeded).every((part) => live.includes(part));
}

function kubeconfigFault(path: string, entry: IssuedEntry, facts: IssuedFacts): CertificateFault | undefined {
  const { seen } = facts;
  const kubeconfig = seen.credentials?.kubeconfigs.find((file) => file.path === path);
  if (kubeconfig === undefined) return { kind: "kubeconfig-unusable", defect: "syntax" };
  if (kubeconfig.isUnchecked === true) return undefined;
  const { defect, server = "", authority = "", certificatePath, keyPath = "" } = kubeconfig;
  if (defect !== undefined) return { kind: "kubeconfig-unusable", defect };
  const declared = entry.server ?? facts.ownServer;
  if (declared !== undefined && !includesUrl([declared, ...facts.servers], server) && !isNewEndpoint(server, facts))
    return { kind: "kubeconfig-wrong-server", server, declared };
  const ca = seen.authorities.find((candidate) => candidate.path === entry.authority);
  if (ca?.keyIds !== undefined && !sharesFingerprint(ca.keyIds, keyIdsIn("certificate", authority)))
    return { kind: "kubeconfig-other-ca", caPath: ca.path };
  const referenced = facts.entries[certificatePath ?? ""];
  // That file has its own entry, which reports its damage.
  if (referenced?.subject === entry.subject && keyPath === keyPathOf(certificatePath ?? "", referenced))
    return undefined;
  const certificate = seen.certificates.find((file) => file.path === (certificatePath ?? path));
  if (certificate === undefined || (certificatePath !== undefined && seen.canSign && keyPath !== certificate.keyPath))
    return { kind: "kubeconfig-unusable", defect: "credentials" };
  return contentFault(certificate, entry, seen);
}

/** Checks whether the host was added to the API server's certificate since the capture. That shows a deliberate move to a new endpoint. */
function isNewEndpoint(server: string, { entries, seen }: IssuedFacts): boolean {
  const covers = (names: readonly string[] = []) => checkNames(names, [hostOfUrl(server) ?? ""]) === undefined;
  return seen.certificates.some(
    ({ path, names }) =>
      /\/apiserver\.\w+$/.test(path) && path in entries && covers(names) && !covers(entries[path]?.names),
  );
}

function requestOf(path: string, own: IssuedEntry, facts: IssuedFacts, wanted: WantedCertificates): CertificateRequest {
  const entry = facts.entries[path] ?? own;
  const live = facts.seen.certificates.find((file) => file.path === path);
  const isOwn = live?.subject === entry.subject && isSignedByDeclaredCa(live, entry, facts.seen) === true;
  const names = [...new Set([...(entry.names ?? []), ...(isOwn ? live.names : [])])];
  const keyPath = keyPathOf(path, entry);
  const isEmbedded = entry.kubeconfig === true && entry.certificatePath === undefined;
  const inFile = keyPath === path ? "bundle" : "file";
  return {
    path,
    holder: isEmbedded ? "kubeconfig" : inFile,
    keyPath,
    subject: entry.subject,
    names: [...names, ...missingNames({ path, names }, wanted)],
    usages: entry.usages ?? [],
  };
}

/**
 * Returns the lifetime in days of the certificate that is replaced. If that is lost, the peers' copies show it, or else the other
 * certificates of the same CA. A lifetime does not count if the new certificate would be due for renewal at once.
 */
function lifetimeToKeep(
  { path, holder }: CertificateRequest,
  caPath: string,
  { seen, ofPeers = [] }: IssuedFacts,
  renewBeforeDays: number,
): number {
  const isSameFile = (file: ObservedCertificate): boolean => file.path === path;
  // The controller manager signs the kubelet's bundle, with a lifetime of its own.
  const isSibling = (file: ObservedCertificate): boolean =>
    file.authority === caPath && (file.holder === "bundle") === (holder === "bundle");
  for (const isModel of [isSameFile, isSibling]) {
    for (const files of [seen.certificates, ofPeers]) {
      const lifetimes = files
        .filter(isModel)
        .map(lifetimeDays)
        .filter((days) => days > renewBeforeDays);
      const median = lifetimes.sort((a, b) => a - b)[Math.floor(lifetimes.length / 2)];
      if (median !== undefined) return median;
    }
  }
  return issuedDays;
}

function remedyOf(
  path: string,
  entry: IssuedEntry,
  request: CertificateRequest,
  facts: IssuedFacts,
  { moves = [], renewBeforeDays }: WantedCertificates,
  nowSeconds: number,
): RenewedCertificate | Unsignable {
  const { seen, entries, ownServer } = facts;
  if (entry.selfSigned === true)
    return { ...request, isSelfSigned: true, days: issuedDays, authority: { path, keyPath: request.keyPath } };
  if (!seen.canSign) return { why: "openssl is not installed on the node", needs: "openssl" };
  const ca = seen.authorities.find((candidate) => candidate.path === entry.authority);
  if (ca === undefined) return { why: `${entry.authority ?? "the issuing CA"} is not on the node`, needs: "copy" };
  // guard: issue-without-ca-key
  if (ca.keyPath === undefined) return { why: `the key of ${ca.path} is not on the node`, needs: "copy" };
  const daysLeft = daysUntil(ca.notAfterSeconds, nowSeconds);
  if (daysLeft < 1) return expiredCa(ca);
  const { owner, mode, keyOwner, keyMode } = entries[request.path] ?? {};
  const signed = {
    ...request,
    days: Math.min(lifetimeToKeep(request, ca.path, facts, renewBeforeDays), daysLeft),
    authority: { path: ca.path, keyPath: ca.keyPath },
  };
  if (entry.kubeconfig !== true) return { ...signed, isNew: knownFields({ owner, mode, keyOwner, keyMode }) };
  const declared = entry.server ?? ownServer;
  if (declared === undefined) return { why: "the API server URL is not declared", needs: "another-node" };
  const server = moves.reduce((url, { from, to }) => replaceHost(url, from, to), declared);
  const kubeconfig = request.path === path ? undefined : path;
  return { ...signed, isNew: knownFields({ server, kubeconfig, owner, mode }) };
}
