// Parses the certificates section of the probe output: the certificate files of an etcd member and its clients.

import type { X509Certificate } from "node:crypto";
import { factsOf, isTruncated, pemOfBlocks, readCertificates } from "../../certificates/pem";
import { hostOfAltName, isTrusted } from "../../certificates/rules";
import { knownFields } from "../../core/known-fields";
import { caFileFor, certificateSchema, isCaRole } from "../declared-fields";
import type { EtcdCertificate } from "../observation";
import type { ToolOutput } from "./tool-output";

const roles = certificateSchema.shape.role.options;

interface CertificateFile extends Pick<EtcdCertificate, "role" | "path"> {
  readonly isMissing: boolean;
  /** Undefined if the file was too large and was truncated. */
  readonly pem: string | undefined;
  readonly chain: readonly X509Certificate[];
}

/** Parses a `file ROLE PATH` line for each file. The next line is `missing` or `pem BLOCKS`. An unreadable file has no such line. */
export function parseCertificates(output: ToolOutput | undefined): EtcdCertificate[] {
  if (output?.exitCode !== 0) return [];
  const files = output.stdout.split(/^(?=file )/m).flatMap((text) => parseFile(text) ?? []);
  return files.map((file): EtcdCertificate => {
    const { role, path, chain, pem } = file;
    const ca = caFileFor(files, role);
    const trusted = ca?.pem === undefined ? [] : ca.chain;
    const certificate = isCaRole(role) ? caInUse(chain, files) : chain[0];
    if (certificate === undefined) return { role, path, state: file.isMissing ? "missing" : "unreadable", names: [] };
    const { names, notBeforeSeconds, notAfterSeconds } = factsOf(certificate);
    return {
      role,
      path,
      state: "readable",
      names: names.map(hostOfAltName),
      altNames: names,
      // Report no validity dates for a truncated CA bundle, because the CA in use may be in the part that was cut off.
      ...(pem === undefined && isCaRole(role) ? {} : { notBeforeSeconds, notAfterSeconds }),
      ...knownFields({ isSignedByCa: trusted.length === 0 ? undefined : isTrusted(chain, trusted), pem }),
    };
  });
}

function parseFile(text: string): CertificateFile | undefined {
  const [, word, path] = /^file (\S+) (\S.*)/.exec(text) ?? [];
  const role = roles.find((known) => known === word);
  if (role === undefined || path === undefined) return undefined;
  const blocks = /^pem (\S+)$/m.exec(text)?.[1] ?? "";
  const pem = pemOfBlocks(blocks);
  return {
    role,
    path: path.trim(),
    isMissing: /^missing$/m.test(text),
    pem: isTruncated(blocks) ? undefined : pem,
    chain: readCertificates(pem),
  };
}

/**
 * Picks the CA in use from a bundle, which has several CAs during a rotation. Prefers the CAs that signed one of the member's
 * certificates, and returns the one that expires last.
 */
function caInUse(bundle: readonly X509Certificate[], files: readonly CertificateFile[]): X509Certificate | undefined {
  if (bundle.length < 2) return bundle[0];
  const signers = bundle.filter((ca) => files.some(({ role, chain }) => !isCaRole(role) && isTrusted(chain, [ca])));
  const candidates = signers.length > 0 ? signers : [...bundle];
  return candidates.sort((a, b) => factsOf(b).notAfterSeconds - factsOf(a).notAfterSeconds)[0];
}
