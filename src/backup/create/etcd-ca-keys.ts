// Finds the etcd CAs whose private key is in none of a backup's archives. No setting names such a key, so it is matched by content.

import { readCertificates } from "../../certificates/pem";
import { type Finding, note } from "../../core/finding";
import { oneLine } from "../../core/printable";
import type { EtcdDeclaration } from "../../etcd/declaration";
import type { NodeObservation } from "../../nodes/observation";
import { etcdFilesOf } from "../plan/etcd-files";
import type { PolicyRecord } from "../policy-record";
import type { ArchivedFiles } from "../repository/file-archive";
import { privateKeyIn } from "../verify/certificates";

/** Returns the paths of the CA files without a key. In a chain or bundle, the key of one certificate is enough. */
export function findKeylessCas(
  etcd: EtcdDeclaration,
  observations: readonly NodeObservation[],
  archives: readonly { readonly node: string; readonly files: ArchivedFiles }[],
): readonly string[] {
  // The BOSH director has the key.
  if (etcd.runner.kind === "monit") return [];
  const keys = archives
    .flatMap(({ files }) => [...files.values()])
    .filter((content) => content.includes("PRIVATE KEY-----"))
    .flatMap((content) => privateKeyIn(content) ?? []);
  const paths = archives.flatMap(({ node, files }) =>
    etcdFilesOf(etcd, node, observations).caCertificates.filter((path) => {
      const cas = readCertificates(files.get(path)?.toString("latin1") ?? "");
      return cas.length > 0 && !cas.some((ca) => keys.some((key) => ca.checkPrivateKey(key)));
    }),
  );
  return [...new Set(paths)];
}

export function keylessCaNotes({ keylessEtcdCas = [] }: PolicyRecord): readonly Finding[] {
  const nextStep =
    "if a node has the key, add its path to extraPaths in the backup policy; if it is kept offline or has a passphrase, keep your own copy, because new certificates need it";
  return keylessEtcdCas.map((path) =>
    note("backup-ca-key-missing", "etcd", `the backup has no usable key for the CA ${oneLine(path)}`, {
      path,
      nextStep,
    }),
  );
}
