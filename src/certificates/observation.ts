// The schema for a node's observed certificates: subject, issuer and whether the key matches. No private key leaves the node.

import { z } from "zod";

const path = z.string().describe("Absolute path on the node.");
const seconds = z.number().int().describe("Unix time, seconds.");
const fingerprints = z
  .array(z.string())
  .describe("SHA-256 of each certificate in the file. There are several during a CA rotation.");

const authoritySchema = z.object({
  path,
  keyPath: path
    .optional()
    .describe("Path of the key for the file's first certificate. If absent, this CA cannot sign on this node."),
  subject: z.string().describe("In openssl format, such as /CN=kubernetes."),
  fingerprints,
  keyIds: z.array(z.string()).optional().describe("SHA-256 of each certificate's public key, as sha256:HEX."),
  notBeforeSeconds: seconds.optional(),
  notAfterSeconds: seconds,
});

const certificateSchema = z.object({
  path,
  holder: z
    .enum(["file", "kubeconfig", "bundle"])
    .describe(
      "The file type: a certificate only, a kubeconfig with embedded certificate and key, or a PEM bundle of both.",
    ),
  keyPath: path.describe("Path of the key. For a kubeconfig or a bundle, this is the file itself."),
  isPair: z.boolean().optional().describe("Whether the key matches the certificate. Absent if it was not checked."),
  subject: z.string().describe("In openssl format, such as /O=system:masters/CN=kubernetes-admin."),
  issuer: z.string().describe("The subject of the issuing CA."),
  names: z.array(z.string()).describe("Subject alternative names in openssl format, such as DNS:cp-0, IP:10.0.0.10."),
  usages: z.array(z.enum(["serverAuth", "clientAuth"])),
  notBeforeSeconds: seconds,
  notAfterSeconds: seconds,
  kubeconfig: z
    .object({ path, server: z.string(), trusts: fingerprints })
    .optional()
    .describe(
      "The kubeconfig that embeds or references the certificate, with its server URL and the CAs that it trusts.",
    ),
  authority: path.optional().describe("Path of the CA that signed the certificate. Absent if no CA on the node did."),
});

export const keyContentSchema = z.enum(["certificate", "private-key", "public-key", "encryption"]);

const materialSchema = z.object({
  path,
  contains: keyContentSchema,
  ids: z.array(z.string()).describe("SHA-256 of each public key, or of an encryption configuration, as sha256:HEX."),
  commonName: z.string().optional().describe("Of the first certificate."),
  isRenamed: z.literal(true).optional().describe("Set for a CA whose certificates all name another issuer."),
  publicKey: z.string().optional().describe("The public part of a private key, as PEM."),
  keyNames: z.array(z.string()).optional().describe("The keys of an encryption configuration, as PROVIDER:NAME."),
  keyDigests: z
    .array(z.string())
    .optional()
    .describe("Its keys that have a secret, as PROVIDER:NAME:DIGEST. Read only if the file is not as declared."),
  otherResources: z
    .record(z.string(), z.array(z.string()))
    .optional()
    .describe("Its resources other than Secrets, each with its keys as PROVIDER:NAME or `identity`."),
  swappedAtSeconds: z
    .number()
    .optional()
    .describe("The latest time at which a link or directory on the way to it may have been swapped."),
});

const kubeconfigSchema = z.object({
  path,
  defect: z.enum(["syntax", "context", "credentials"]).optional().describe("The part that a client cannot use."),
  isUnchecked: z.boolean().optional().describe("The file is JSON, or does not use its first cluster and user."),
  server: z.string().optional(),
  authority: z.string().optional().describe("The trusted CAs, as PEM."),
  certificatePath: z.string().optional().describe("Absent if the certificate is embedded."),
  keyPath: z.string().optional(),
});

const credentialsSchema = z.object({
  present: z.array(path).describe("The declared files and their keys, if they exist."),
  materials: z.array(materialSchema).describe("The valid certificates, keys and encryption configurations."),
  kubeconfigs: z.array(kubeconfigSchema),
  storedKeys: z
    .array(z.string())
    .optional()
    .describe(
      "The encryption keys that occur in the node's etcd database, as PROVIDER:NAME. Absent if it was not read.",
    ),
});

export const certificatesSchema = z.object({
  canSign: z.boolean().describe("Whether openssl is installed on the node."),
  authorities: z.array(authoritySchema),
  certificates: z.array(certificateSchema).describe("All certificates other than CAs."),
  credentials: credentialsSchema.optional().describe("Only if the node declares keys or certificates as files."),
});

export type CertificatesObservation = z.infer<typeof certificatesSchema>;
export type ObservedCa = z.infer<typeof authoritySchema>;
export type ObservedCertificate = z.infer<typeof certificateSchema>;
export type KeyMaterial = z.infer<typeof materialSchema>;
export type ObservedKubeconfig = z.infer<typeof kubeconfigSchema>;

/** Returns undefined if the file is missing, or has no valid content of that type. */
export function materialAt(seen: CertificatesObservation, file: string, contains: KeyMaterial["contains"]) {
  return seen.credentials?.materials.find((material) => material.path === file && material.contains === contains);
}

/** Checks whether two lists of fingerprints have a certificate in common. */
export function sharesFingerprint(left: readonly string[], right: readonly string[]): boolean {
  return left.some((fingerprint) => right.includes(fingerprint));
}

/** Checks whether two CA files have a CA in common. One that was extended keeps its subject and key, and verifies the same certificates. */
export function isSameCa(left: ObservedCa, right: ObservedCa): boolean {
  if (sharesFingerprint(left.fingerprints, right.fingerprints)) return true;
  return left.subject === right.subject && sharesFingerprint(left.keyIds ?? [], right.keyIds ?? []);
}

/** The key IDs of the cluster's CAs, by path. */
export const recordedCasSchema = z.record(z.string(), z.array(z.string()));

export type RecordedCas = z.infer<typeof recordedCasSchema>;
