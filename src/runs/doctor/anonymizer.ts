// Anonymizes a support bundle: replaces real names and addresses with consistent placeholders.

import { X509Certificate } from "node:crypto";
import { isIP, isIPv6 } from "node:net";
import { pemCertificate } from "../../certificates/pem";
import { quotePattern } from "../../core/quote";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";

/** Replaces names and addresses with placeholders. */
export interface Anonymizer {
  /** Replaces names and addresses, and replaces each certificate with a summary. */
  inText(text: string): string;
  /** Replaces names only. For text whose addresses have already been replaced. */
  inKeys(text: string): string;
}

/** Well-known domains, which reveal nothing about a site. */
const publicNames =
  /(^|\.)(local|svc|localhost|kubernetes|k8s\.io|docker\.io|quay\.io|ghcr\.io|gcr\.io|mcr\.microsoft\.com|example)$/;

/** Creates an anonymizer. `text` is the complete content of the bundle, which is scanned for host names. */
export function createAnonymizer(observations: readonly NodeObservation[], text: string): Anonymizer {
  const content = text.replaceAll("\\n", "\n").replace(pemCertificate, summarizeCertificate);
  const names = new Map<string, string>();
  observations.forEach(({ node }, index) => {
    const host = valueIn(observedNode(observations, node)?.host);
    const own = [node, host?.hostName ?? "", host?.kubeletNodeName ?? ""].flatMap((name) => [
      name,
      name.split(".")[0] ?? "",
    ]);
    for (const name of own) if (name !== "" && !names.has(name)) names.set(name, `node-${index + 1}`);
  });
  const hosts = [
    ...content.matchAll(/(?:https?:\/\/|DNS:|CN=|@)((?:[\w-]+\.)+[a-z][\w-]*)/gi),
    ...content.matchAll(/"(?:requestedImage|image(?:Ref)?)": ?"((?:[\w-]+\.)+[a-z][\w-]*)(?::\d+)?\//gi),
    ...(content.match(/"imageNames": ?\[(?:\s*"[^"]*",?)*/g) ?? []).flatMap((list) => [
      ...list.matchAll(/"((?:[\w-]+\.)+[a-z][\w-]*)(?::\d+)?\//gi),
    ]),
  ].map(([, host = ""]) => host);
  const privateHosts = [...new Set(hosts)].filter(
    (host) => isIP(host) === 0 && !publicNames.test(host) && !names.has(host),
  );
  for (const [index, host] of privateHosts.entries()) names.set(host, `host-${index + 1}.example`);
  const anyName = longestFirst([...names.keys()]);
  const rename = (input: string) => input.replace(anyName, (name) => names.get(name) ?? name);
  const addresses = new Map<string, string>();
  const addressFor = (address: string): string => {
    const known = addresses.get(address) ?? placeholderAddress(address, addresses.size + 1);
    addresses.set(address, known);
    return known;
  };
  return {
    inKeys: rename,
    inText: (input) =>
      rename(input.replace(pemCertificate, summarizeCertificate))
        .replace(/(?<![\w.])\d{1,3}(?:\.\d{1,3}){3}(?![\w.]*\d)/g, (found) =>
          isIP(found) === 4 && !/^(127|0)\./.test(found) ? addressFor(found) : found,
        )
        // In a certificate's names, the address follows "IP:" or "IP Address:".
        .replace(/(?:(?<![\w:])|(?<=\bIP:|\bIP Address:))[0-9a-f]{0,4}(?::[0-9a-f]{0,4}){2,7}(?![\w:])/gi, (found) =>
          isIPv6(found) && !/^(::1?|fe80:.*)$/.test(found) ? addressFor(found) : found,
        ),
  };
}

/** Returns an address from the ranges reserved for documentation (RFC 5737 and RFC 3849). */
function placeholderAddress(address: string, next: number): string {
  if (isIPv6(address)) return `2001:db8::${next.toString(16)}`;
  return `198.51.${100 + Math.floor(next / 250)}.${next % 250}`;
}

/** Returns a pattern for the names. It also matches inside longer names, because the kubelet appends the node name to pod names. */
function longestFirst(names: readonly string[]): RegExp {
  const sorted = [...names].sort((a, b) => b.length - a.length).map(quotePattern);
  return new RegExp(`(?<![A-Za-z0-9])(?:${sorted.join("|")})(?![A-Za-z0-9])`, "g");
}

/** Summarizes a certificate as plain text, because PEM encoding would hide its names from the anonymizer. */
function summarizeCertificate(pem: string): string {
  try {
    const { subject, issuer, subjectAltName = "no alternative names", validFrom, validTo } = new X509Certificate(pem);
    const fields = [subject, `issued by ${issuer}`, subjectAltName, `valid from ${validFrom} to ${validTo}`];
    return `[certificate: ${fields.join("; ").replaceAll("\n", ", ")}]`;
  } catch {
    return "[unreadable certificate]";
  }
}
