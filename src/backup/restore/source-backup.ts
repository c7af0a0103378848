// Downloads the nodes' files of the backup that a restore uses.

import { createHash } from "node:crypto";
import { createReadStream, createWriteStream, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { CopyIdentity } from "../../etcd/identity";
import type { RestoreFiles } from "../../etcd/restore-files";
import { apiServerFlag, readArchive } from "../repository/file-archive";
import { archivedNodes, type BackupSecrets, fetchPart, type NodeBackup } from "../repository/node-backups";
import { identityOfBackup } from "../snapshot/label";

export interface SourceBackup {
  readonly id: string;
  readonly takenAt: string;
  readonly isLatest: boolean;
  readonly identity: CopyIdentity;
  /** The nodes whose files the backup has. */
  readonly nodes: readonly string[];
  /** Writes a node's files to `tarFile`, verified and uncompressed. */
  fetchArchive(node: string, tarFile: string): Promise<void>;
}

export function sourceBackup(backup: NodeBackup, secrets: BackupSecrets, isLatest: boolean): SourceBackup {
  const fetchArchive = (node: string, tarFile: string) => fetchPart(backup, node, secrets, tarFile);
  const { id, record } = backup;
  return {
    id,
    takenAt: record.takenAt,
    isLatest,
    identity: identityOfBackup(record),
    nodes: archivedNodes(backup),
    fetchArchive,
  };
}

/** A node without an archive borrows one from a node with its role. The nodes that are no longer declared come first, one for each. */
export async function fetchArchives(
  { nodes, etcd }: ControlPlaneDeclaration,
  directory: string,
  backup: SourceBackup,
  isFilesOnly = false,
): Promise<RestoreFiles["archives"]> {
  const hasApiServer = (node: string): boolean =>
    "kube-apiserver" in { ...nodes[node]?.staticPods, ...nodes[node]?.services };
  const borrowers = Object.keys(nodes)
    .filter((node) => !backup.nodes.includes(node) && !isFilesOnly)
    .filter((node) => hasApiServer(node) || etcd?.members[node] !== undefined)
    .sort();
  const fetch = async (node: string, index: number) => {
    const tarFile = join(directory, `backup-${index}.tar`);
    await backup.fetchArchive(node, tarFile);
    const isApiServer =
      borrowers.length > 0 && apiServerFlag(await readArchive(tarFile), "--etcd-servers") !== undefined;
    return { node, isApiServer, archive: await compress(tarFile) };
  };
  const wanted = backup.nodes.filter((node) => node in nodes || borrowers.length > 0).sort();
  const fetched = await Promise.all(wanted.map(fetch));
  const own = fetched.filter(({ node }) => node in nodes);
  const archives: RestoreFiles["archives"] = Object.fromEntries(own.map(({ node, archive }) => [node, archive]));
  const unused = new Set(fetched.filter(({ node }) => !(node in nodes)));
  for (const node of borrowers) {
    const lender = [...unused, ...fetched].find(({ isApiServer }) => isApiServer === hasApiServer(node));
    if (lender === undefined) continue;
    unused.delete(lender);
    archives[node] = { ...lender.archive, from: lender.node };
  }
  return archives;
}

async function compress(tarFile: string): Promise<RestoreFiles["archives"][string]> {
  const file = `${tarFile}.gz`;
  const hash = createHash("sha256");
  const gzip = createGzip().on("data", (chunk: Buffer) => hash.update(chunk));
  await pipeline(createReadStream(tarFile), gzip, createWriteStream(file, { mode: 0o600 }));
  rmSync(tarFile);
  return { file, sha256: hash.digest("hex") };
}
