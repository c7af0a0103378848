// Reduces a node's files to their public parts, from which the planner checks the certificates that a restore would leave there.

import { createPublicKey } from "node:crypto";
import { readCertificates } from "../../certificates/pem";
import { type CertificateFiles, describeCertificates } from "../../certificates/probe/certificates";
import type { FinalCertificates } from "../../control-plane/backup-files";
import { type ArchivedFiles, apiServerFile } from "../repository/file-archive";
import { flaggedPairs, pairsIn, privateKeyIn } from "../verify/certificates";

export function finalCertificates(files: ArchivedFiles, replaced: readonly string[]): FinalCertificates {
  const certificates = [...files].map(([path, content]) => ({
    path,
    pem: readCertificates(content.toString()).join(""),
  }));
  const keys = [...files].flatMap(([path, content]) => {
    const key = content.includes("PRIVATE KEY") ? privateKeyIn(content) : undefined;
    return key ? [{ path, publicKey: createPublicKey(key).export({ type: "spki", format: "pem" }).toString() }] : [];
  });
  const kubeconfigs = [...files].map(([path, content]) => readKubeconfig(path, content.toString()));
  // A file shares its buffer with the links that lead to it.
  const isReplaced = (path: string) => replaced.some((other) => files.get(other) === files.get(path));
  return {
    observation: describeCertificates({ certificates, keys, hasKeys: true, kubeconfigs }),
    pems: Object.fromEntries(certificates.map(({ path, pem }) => [path, pem])),
    publicKeys: Object.fromEntries(keys.map(({ path, publicKey }) => [path, publicKey])),
    pairs: Object.fromEntries(pairsIn(files)),
    replacedOfApiServer: [...flaggedPairs(files)].filter((pair) => pair.some(isReplaced)).map(([path]) => path),
    servingPath: apiServerFile(files, "--tls-cert-file")?.path,
  };
}

/** Reads the first value of each key, as the probe does. A file that is not a kubeconfig has no server. */
function readKubeconfig(path: string, text: string): CertificateFiles["kubeconfigs"][number] {
  const value = (key: string) => new RegExp(`^[ -]*${key}: *["']?([^\\s"']*)`, "m").exec(text)?.[1] ?? "";
  const embedded = (key: string) => Buffer.from(value(key), "base64").toString();
  return {
    path,
    server: value("server"),
    certificatePath: value("client-certificate"),
    authority: embedded("certificate-authority-data"),
    certificate: embedded("client-certificate-data"),
  };
}
