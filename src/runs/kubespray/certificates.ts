// Builds the certificate archive of a kubespray recovery from the node files of a backup.

import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";
import type { ArchivedFiles } from "../../backup/repository/file-archive";
import { advice, quorate } from "../../core/advice";
import { countText } from "../../core/count";
import { blockedError } from "../../core/errors";
import { type EncryptedValues, isEncryptionConfig, keyStatus, parseEncryptionConfig } from "../../objects/encryption";

const etcdCa = ["/etc/ssl/etcd/ssl/ca.pem", "/etc/ssl/etcd/ssl/ca-key.pem"];
/** Some network plugins use these on the workers. */
const nodeCertificate = /^\/etc\/ssl\/etcd\/ssl\/node-[^/]+\.pem$/;
const clusterDirectory = "/etc/kubernetes/ssl";
const clusterKeys = ["ca.crt", "ca.key", "front-proxy-ca.crt", "front-proxy-ca.key", "sa.key", "sa.pub"].map(
  (name) => `${clusterDirectory}/${name}`,
);
const stackedCa = ["ca.crt", "ca.key"].map((name) => `${clusterDirectory}/etcd/${name}`);
const encryptionConfig = `${clusterDirectory}/secrets_encryption.yaml`;

type NodeFiles = ReadonlyMap<string, ArchivedFiles>;

interface CertificateNeeds {
  readonly backupId: string;
  /** The host that receives the cluster's keys. Undefined if the recovery does not place them. */
  readonly firstControlPlane: string | undefined;
  readonly encrypted: readonly EncryptedValues[];
}

/**
 * Returns a tar.gz with etcd's CA and the certificate directory of one control-plane node. They may come from different nodes.
 * @throws RecoveryError "blocked" if the backup lacks a key that the recovery needs.
 */
export async function packCertificates(nodes: NodeFiles, { backupId, firstControlPlane, encrypted }: CertificateNeeds) {
  const [etcd] = [etcdCa, stackedCa].flatMap((paths) => nodesWith(nodes, paths));
  if (etcd === undefined) throw missingError(backupId, "etcd's CA", nodes, etcdCa);
  // Prefer a node that can decrypt the most values, then the host whose own certificates are in the directory.
  const [cluster] = nodesWith(nodes, clusterKeys)
    .map((found) => ({
      ...found,
      unreadable: unreadableWith(found.files, encrypted),
      isFirst: found.node === firstControlPlane,
    }))
    .sort((a, b) => a.unreadable.length - b.unreadable.length || Number(b.isFirst) - Number(a.isFirst));
  if (cluster === undefined && firstControlPlane !== undefined)
    throw missingError(backupId, "the cluster's CAs and service account key", nodes, clusterKeys);

  const archive = pack();
  const entries = [
    ...[...etcd.files].filter(([path]) => etcdCa.includes(path) || nodeCertificate.test(path)),
    ...[...(cluster?.files ?? [])].filter(([path]) => path.startsWith(`${clusterDirectory}/`)),
  ];
  for (const [path, content] of entries)
    archive.entry({ name: path.slice(1), mode: /(\.crt|\/ca\.pem)$/.test(path) ? 0o644 : 0o600 }, content);
  const origins = [`etcd's CA from ${etcd.node}`];
  const warnings = [...differences(nodes, etcd.node, etcdCa)];
  if (cluster !== undefined) {
    archive.entry({ name: "etc/kubernetes/pki", type: "symlink", linkname: "ssl" });
    origins.push(`${clusterDirectory} from ${cluster.node}`);
    warnings.push(
      ...differences(nodes, cluster.node, clusterKeys),
      ...cluster.unreadable.map(
        ({ prefix, values }) =>
          `the backup's ${encryptionConfig} has no key for ${prefix}: the API server needs that key to read ${countText(values, "value")}`,
      ),
    );
  }
  archive.finalize();
  return { archive: gzipSync(await buffer(archive)), origin: origins.join(", "), warnings };
}

function lacking(files: ArchivedFiles, paths: readonly string[]): readonly string[] {
  return paths.filter((path) => (files.get(path)?.length ?? 0) === 0);
}

function nodesWith(nodes: NodeFiles, paths: readonly string[]) {
  return [...nodes].map(([node, files]) => ({ node, files })).filter(({ files }) => lacking(files, paths).length === 0);
}

function unreadableWith(files: ArchivedFiles, encrypted: readonly EncryptedValues[]): readonly EncryptedValues[] {
  const text = files.get(encryptionConfig)?.toString("utf8") ?? "";
  const keys = isEncryptionConfig(text) ? parseEncryptionConfig(text) : [];
  return encrypted.filter((values) => keyStatus(keys, values) === "missing");
}

/** Returns a warning for each file that should be equal on all nodes but is not. */
function differences(nodes: NodeFiles, chosen: string, paths: readonly string[]): readonly string[] {
  return nodesWith(nodes, paths).flatMap(({ node, files }) =>
    paths
      .filter((path) => String(files.get(path)) !== String(nodes.get(chosen)?.get(path)))
      .map((path) => `${path} differs between ${chosen} and ${node} in the backup; the file of ${chosen} is used`),
  );
}

function missingError(backupId: string, subject: string, nodes: NodeFiles, paths: readonly string[]) {
  return blockedError(
    `backup ${backupId} does not contain ${subject}; nothing was written`,
    [...nodes].map(([node, files]) => `the files of ${node} lack ${lacking(files, paths).join(", ")}`),
    {
      hint: advice`choose another backup from ${quorate("backup", "list")}, or pass the certificates with --pki-backup (in a stack: pkiBackup)`,
    },
  );
}
