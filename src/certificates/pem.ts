// The only certificate parser. Converts PEM text or probe output into the facts that rules.ts checks.

import { createHash, createPublicKey, type KeyObject, X509Certificate } from "node:crypto";
import { memoizedByText } from "../core/memoized";
import type { ObservedCertificate } from "./observation";

/** Matches each PEM certificate in a string, including its marker lines. */
export const pemCertificate = /-----BEGIN [A-Z ]*CERTIFICATE-----[\s\S]*?-----END [A-Z ]*CERTIFICATE-----/g;

export type CertificateFacts = Pick<
  ObservedCertificate,
  "subject" | "issuer" | "names" | "usages" | "notBeforeSeconds" | "notAfterSeconds"
>;

const usageNames: Readonly<Record<string, CertificateFacts["usages"][number]>> = {
  "1.3.6.1.5.5.7.3.1": "serverAuth",
  "1.3.6.1.5.5.7.3.2": "clientAuth",
};

/** Names go into signing requests, so only plain DNS names and IP addresses are kept. */
export const plainName = /^(DNS:[A-Za-z0-9*_][A-Za-z0-9.*_-]*|IP:[0-9A-Fa-f.:]+)$/;

/** The probe appends this mark to a list of PEM blocks that it truncated. See templates/certificates/parts/public-pem.hbs. */
const truncationMark = "...";

/** The DER tag of a certificate's optional first field. */
const versionTag = 0xa0;

/** "-----BEGIN" in base64. Older probe recordings contain the entire PEM text in base64 instead of blocks. */
const encodedPemStart = "LS0tLS1CRUdJT";

/** Returns the PEM text of a value that templates/certificates/parts/public-pem.hbs printed. */
export function pemOfBlocks(value: string, label: "CERTIFICATE" | "PUBLIC KEY" = "CERTIFICATE"): string {
  if (value.startsWith(encodedPemStart)) return Buffer.from(value, "base64").toString("latin1");
  return value
    .split(",")
    .filter((block) => block !== "" && block !== truncationMark)
    .map((block) => `-----BEGIN ${label}-----\n${block.replace(/.{1,64}/g, "$&\n")}-----END ${label}-----\n`)
    .join("");
}

/** Checks whether the file has more certificates than the probe printed. */
export function isTruncated(value: string): boolean {
  return value.endsWith(truncationMark);
}

const parseCertificate = memoizedByText((text) => new X509Certificate(text));
const parsePublicKey = memoizedByText((text) => createPublicKey(text));

/** Returns the certificates in PEM text, skipping any that cannot be parsed. */
export function readCertificates(pem: string): readonly X509Certificate[] {
  return [...pem.matchAll(pemCertificate)].flatMap(([text]) => {
    try {
      return [parseCertificate(text)];
    } catch {
      return [];
    }
  });
}

/** Returns undefined if the text is not a usable public key. */
export function readPublicKey(pem: string): KeyObject | undefined {
  try {
    return pem === "" ? undefined : parsePublicKey(pem);
  } catch {
    return undefined;
  }
}

export function factsOf(certificate: X509Certificate): CertificateFacts {
  return {
    subject: opensslName(certificate.subject),
    issuer: opensslName(certificate.issuer),
    names: (certificate.subjectAltName ?? "")
      .split(", ")
      .map((name) => name.replace(/^IP Address:/, "IP:"))
      .filter((name) => plainName.test(name)),
    usages: (certificate.keyUsage ?? []).flatMap((usage) => usageNames[usage] ?? []),
    notBeforeSeconds: Math.floor(Date.parse(certificate.validFrom) / 1000),
    notAfterSeconds: Math.floor(Date.parse(certificate.validTo) / 1000),
  };
}

/** Identifies a CA by its public key, as kubeadm's --discovery-token-ca-cert-hash does. A renewal with the same key keeps the ID. */
export function keyIdOf(certificate: X509Certificate): string {
  try {
    return publicKeyIdOf(certificate.publicKey);
  } catch {
    // The key is damaged, or its algorithm is not supported.
    return idOf(certificate.raw);
  }
}

export function publicKeyIdOf(key: KeyObject): string {
  return idOf(key.export({ type: "spki", format: "der" }));
}

export function idOf(bytes: Buffer): string {
  return `sha256:${createHash("sha256").update(bytes).digest("hex")}`;
}

/** Returns the issuer or the subject as it is encoded in the certificate. Source: RFC 5280, section 4.1. */
export function encodedName({ raw }: X509Certificate, field: "issuer" | "subject"): Buffer {
  const contentAt = (start: number) =>
    start + 2 + (raw.readUInt8(start + 1) > 127 ? raw.readUInt8(start + 1) - 128 : 0);
  const endOf = (start: number) => {
    const lengthBytes = contentAt(start) - start - 2;
    return contentAt(start) + (lengthBytes === 0 ? raw.readUInt8(start + 1) : raw.readUIntBE(start + 2, lengthBytes));
  };
  const first = contentAt(contentAt(0));
  const serial = raw.readUInt8(first) === versionTag ? endOf(first) : first;
  const issuer = endOf(endOf(serial));
  const start = field === "issuer" ? issuer : endOf(endOf(issuer));
  return raw.subarray(start, endOf(start));
}

/** Returns the CN of the subject, if it has one. */
export function commonNameOf({ subject }: X509Certificate): string | undefined {
  return /^CN=(.*)$/m.exec(subject ?? "")?.[1];
}

/** Converts Node's format (one RFC 2253 attribute per line; undefined for an empty name) to the `openssl -subj` format. */
function opensslName(text: string | undefined): string {
  return (text ?? "")
    .split("\n")
    .filter((attribute) => attribute !== "")
    .map((attribute) => `/${attribute.replace(/\\(.)/g, "$1").replace(/[/\\+]/g, "\\$&")}`)
    .join("");
}
