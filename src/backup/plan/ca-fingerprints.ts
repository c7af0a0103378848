// Compares the CAs in a backup with the CAs on the nodes. If a cluster has only one node, there is no peer to compare with, so only the
// backup can show that the node created a new CA.

import { type RecordedCas, sharesFingerprint } from "../../certificates/observation";
import { keyIdOf, readCertificates } from "../../certificates/pem";
import { advice, quorate } from "../../core/advice";
import type { Finding } from "../../core/finding";
import { isCaRole } from "../../etcd/declared-fields";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import type { VerifiedBackup } from "./backup";

/** Returns, for each path, the CA fingerprints that all nodes share. The list is empty if the nodes disagree. */
export function sharedCaFingerprints(observations: readonly NodeObservation[]): Record<string, string[]> {
  const all = observations.flatMap(authoritiesOf);
  const isShared = (path: string, print: string) =>
    all.every((ca) => ca.path !== path || ca.fingerprints.includes(print));
  return Object.fromEntries(
    all.map(({ path, fingerprints }) => [path, fingerprints.filter((print) => isShared(path, print))]),
  );
}

/** Returns the fingerprints of the etcd CA certificates on the nodes. An empty list means unknown, and not that etcd has no CA. */
export function etcdCaFingerprints(observations: readonly NodeObservation[]): readonly string[] {
  const certificates = etcdCaFiles(observations).flatMap(([, pem]) => readCertificates(pem));
  return [...new Set(certificates.map(({ fingerprint256 }) => fingerprint256))].sort();
}

type PemFile = readonly [path: string, pem: string | Buffer];

/** Returns the etcd CA files that could be read. */
export function etcdCaFiles(observations: readonly NodeObservation[]) {
  return observations
    .filter((observation) => observation.kind === "observed")
    .flatMap(({ etcd }) => valueIn(etcd)?.certificates ?? [])
    .flatMap(({ role, path, pem }) => (isCaRole(role) && pem !== undefined ? [[path, pem] as const] : []));
}

/** Returns the key IDs of the certificates at each path. Several nodes may have the same path. */
export function keyIdsByPath(files: readonly PemFile[]): RecordedCas {
  const ids: RecordedCas = {};
  for (const [path, pem] of files)
    ids[path] = [...new Set([...(ids[path] ?? []), ...readCertificates(pem.toString()).map(keyIdOf)])];
  return ids;
}

/** Reports nodes whose CAs differ from the backup. These are notes, not faults: a CA may have been rotated on purpose. */
export function findBackupCaMismatches(
  { folder, record }: VerifiedBackup,
  observations: readonly NodeObservation[],
): readonly Finding[] {
  // If several nodes agree on their CAs, trust them over the backup.
  const nodesAgree =
    observations.filter((observation) => authoritiesOf(observation).length > 0).length > 1 &&
    Object.values(sharedCaFingerprints(observations)).every((shared) => shared.length > 0);
  return observations.flatMap((observation): readonly Finding[] => {
    const { node } = observation;
    const paths = authoritiesOf(observation)
      .filter(({ path, fingerprints }) => {
        const recorded = record.authorities?.[path] ?? [];
        return recorded.length > 0 && !sharesFingerprint(recorded, fingerprints);
      })
      .map(({ path }) => path);
    if (paths.length === 0) return [];
    const passphrase = record.isEncrypted ? ["--passphrase-file", "FILE"] : [];
    const restore = quorate("restore", folder, "--files-only", "--replace-authorities", ...passphrase);
    return [
      {
        kind: "backup-ca-differs",
        severity: "note",
        where: node,
        cause: `CA differs from the newest backup: ${paths.join(", ")}`,
        nextStep: nodesAgree
          ? "check that the backup directory belongs to this cluster, then take a new backup"
          : advice`if the CA was replaced on purpose, take a new backup; otherwise, if you trust this backup and it belongs to this cluster, run ${restore}`,
      },
    ];
  });
}

function authoritiesOf(observation: NodeObservation) {
  return (observation.kind === "observed" && valueIn(observation.certificates)?.authorities) || [];
}
