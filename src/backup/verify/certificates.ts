// Checks that the certificates and keys in a backup belong together, and that they belong to the cluster in its snapshot.

import { createPrivateKey, createPublicKey, type KeyObject, type X509Certificate } from "node:crypto";
import { usualKeyPaths } from "../../certificates/key-paths";
import { readCertificates, readPublicKey } from "../../certificates/pem";
import { advice, quorate } from "../../core/advice";
import { isoTimeText } from "../../core/duration";
import { type Finding, fault, note } from "../../core/finding";
import type { KeySpace } from "../../etcd-data/key-space";
import { dataOf, decodeObject } from "../../objects/decode";
import { decryptValue, type EncryptionKeys } from "../../objects/encryption";
import { type ArchivedFiles, apiServerFile } from "../repository/file-archive";

export interface CertificateCheck {
  /** How many certificates match their private keys. */
  readonly pairs: number;
  /** True if an API server's certificate was issued by the CA that the snapshot gives to pods. */
  readonly matchesSnapshot: boolean;
  readonly findings: readonly Finding[];
}

/** The API server's flags for a certificate and its key. */
const pairFlags = [
  ["--tls-cert-file", "--tls-private-key-file"],
  ["--kubelet-client-certificate", "--kubelet-client-key"],
  ["--etcd-certfile", "--etcd-keyfile"],
  ["--proxy-client-cert-file", "--proxy-client-key-file"],
] as const;
const caFlags = ["--client-ca-file", "--etcd-cafile", "--requestheader-client-ca-file"];
const tokenFlags = ["--service-account-signing-key-file", "--service-account-key-file"] as const;

const nextStep = advice`run ${quorate("doctor")} to check the node's certificates, then take a new backup`;

/** Returns the CAs that the controller manager publishes for pods. Empty before Kubernetes 1.20, or if they cannot be decrypted. */
export function publishedCas(keySpace: KeySpace, keys: EncryptionKeys, etcdPrefix: string): readonly X509Certificate[] {
  const entry = keySpace.get(`${etcdPrefix}/configmaps/kube-system/kube-root-ca.crt`);
  const opened = entry && decryptValue(keys, entry.key, entry.value);
  const object = opened?.kind === "plain" ? decodeObject(opened.value) : undefined;
  return certificatesIn(object && dataOf(object).get("ca.crt"));
}

export function checkCertificates(
  nodes: ReadonlyMap<string, ArchivedFiles>,
  clusterCas: readonly X509Certificate[],
  nowMs: number,
): CertificateCheck {
  const findings: Finding[] = [];
  let pairs = 0;
  let matchesSnapshot = false;
  for (const [node, files] of nodes) {
    findings.push(...missingFiles(node, files), ...checkTokenKeys(node, files));
    for (const [path, keyPath] of pairsIn(files)) {
      const [certificate] = certificatesIn(files.get(path));
      const key = privateKeyIn(files.get(keyPath));
      if (certificate === undefined || key === undefined || !certificate.checkPrivateKey(key)) {
        // The API server cannot start without the pairs in its flags. Any other pair may be a leftover.
        const finding = flaggedPairs(files).has(path) || certificate?.ca === true ? fault : note;
        findings.push(finding("backup-key-mismatch", node, `${path} does not match ${keyPath}`, { path, nextStep }));
        continue;
      }
      pairs += 1;
      const endMs = Date.parse(certificate.validTo);
      if (endMs < nowMs && flaggedPairs(files).has(path)) {
        const details = { path, nextStep: advice`after a restore, renew it with ${quorate("up")}` };
        findings.push(note("backup-certificate-expired", node, `${path} expired at ${isoTimeText(endMs)}`, details));
      }
    }
    const serving = apiServerFile(files, "--tls-cert-file");
    const chain = certificatesIn(serving?.content);
    if (serving === undefined || chain.length === 0 || clusterCas.length === 0) continue;
    if (leadsTo(chain, clusterCas)) matchesSnapshot = true;
    else {
      const cause = `${serving.path} was not issued by the cluster's CA, which is in the ConfigMap kube-root-ca.crt`;
      findings.push(fault("backup-foreign-certificate", node, cause, { path: serving.path, nextStep }));
    }
  }
  return { pairs, matchesSnapshot, findings };
}

function missingFiles(node: string, files: ArchivedFiles): readonly Finding[] {
  return [...pairFlags.flat(), ...caFlags, ...tokenFlags].flatMap((flag) => {
    const file = apiServerFile(files, flag);
    // A path that a unit builds from variables cannot be looked up.
    if (file === undefined || file.content !== undefined || !/^\/[^$%]*$/.test(file.path)) return [];
    const details = { path: file.path, nextStep: "check that the file exists on the node, then take a new backup" };
    return [fault("backup-file-missing", node, `${file.path} is not in the backup, but ${flag} names it`, details)];
  });
}

function checkTokenKeys(node: string, files: ArchivedFiles): readonly Finding[] {
  const [signing, verifying] = tokenFlags.map((flag) => apiServerFile(files, flag));
  if (signing?.content === undefined || verifying?.content === undefined) return [];
  const key = privateKeyIn(signing.content);
  if (key === undefined)
    return [
      fault("backup-key-mismatch", node, `${signing.path} is not a private key`, { path: signing.path, nextStep }),
    ];
  // The flag can be repeated and its file can hold several keys, so any public key in the archive counts.
  const wanted = createPublicKey(key);
  const candidates = [...files].filter(([path]) => path === verifying.path || path.endsWith(".pub"));
  const blocks = candidates.flatMap(([, content]) => content.toString("latin1").split(/^(?=-----BEGIN)/m));
  if (blocks.some((block) => readPublicKey(block)?.equals(wanted) === true)) return [];
  const cause = `${verifying.path} does not match ${signing.path}, so service account tokens would be rejected`;
  return [fault("backup-key-mismatch", node, cause, { path: verifying.path, nextStep })];
}

/** Returns certificate path -> key path for the pairs in the API server's flags. */
export function flaggedPairs(files: ArchivedFiles): ReadonlyMap<string, string> {
  const pairs = new Map<string, string>();
  for (const flags of pairFlags) {
    const [certificate, key] = flags.map((flag) => apiServerFile(files, flag));
    if (certificate?.content !== undefined && key?.content !== undefined) pairs.set(certificate.path, key.path);
  }
  return pairs;
}

/** Returns certificate path -> key path, by the API server's flags and by the usual file names. */
export function pairsIn(files: ArchivedFiles): ReadonlyMap<string, string> {
  const named = new Map<string, string>();
  for (const path of files.keys()) {
    const [likely = "", ...others] = usualKeyPaths(path);
    // A key under a less common name may belong to another certificate, so it counts only if it matches.
    const keyPath = files.has(likely) ? likely : others.find((other) => isPair(files, path, other));
    if (keyPath !== undefined) named.set(path, keyPath);
  }
  return new Map([...named, ...flaggedPairs(files)]);
}

function isPair(files: ArchivedFiles, path: string, keyPath: string): boolean {
  const key = privateKeyIn(files.get(keyPath));
  return key !== undefined && certificatesIn(files.get(path))[0]?.checkPrivateKey(key) === true;
}

/** Checks whether each certificate was issued by the next one, until one was issued by a CA or is a CA itself. */
function leadsTo(chain: readonly X509Certificate[], cas: readonly X509Certificate[]): boolean {
  const [first, next] = chain;
  if (first === undefined) return false;
  if (cas.some((ca) => first.raw.equals(ca.raw) || first.verify(ca.publicKey))) return true;
  return next !== undefined && first.verify(next.publicKey) && leadsTo(chain.slice(1), cas);
}

function certificatesIn(content: Buffer | undefined): readonly X509Certificate[] {
  return readCertificates(content?.toString("latin1") ?? "");
}

export function privateKeyIn(content: Buffer | undefined): KeyObject | undefined {
  try {
    return content && createPrivateKey(content);
  } catch {
    return undefined;
  }
}
