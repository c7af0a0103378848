// Unpacks a backup's files for the planner, and compares them with the nodes' files.

import { createHash } from "node:crypto";
import { createReadStream, createWriteStream, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGzip } from "node:zlib";
import type { SettingDifference } from "../../backup/plan/restore-settings";
import { apiServerFlag, readArchive } from "../../backup/repository/file-archive";
import { compareNode } from "../../backup/restore/compare-files";
import { needsOf, type SnapshotNeeds } from "../../backup/snapshot/needs";
import type { NodeFiles } from "../../control-plane/backup-files";
import { countText } from "../../core/count";
import { knownFields } from "../../core/known-fields";
import type { RestoreFiles } from "../../etcd/restore-files";
import type { NodeObservation } from "../../nodes/observation";
import { type EncryptionKeys, keyStatus } from "../../objects/encryption";
import type { RestoreSession } from "./session";
import type { SnapshotData, SourceBackup } from "./source";

export type NodeDifference = SettingDifference & { readonly node: string };

export interface FileComparison {
  /** Undefined if no files are written or checked. */
  readonly declared: RestoreFiles | undefined;
  readonly nodes: readonly NodeFiles[];
  /** The keys for encryption at rest in the backup and on the nodes. */
  readonly encryptionKeys: EncryptionKeys;
  /** The key IDs of the CAs in the backup. */
  readonly authorities: readonly string[];
  readonly warnings: readonly string[];
  readonly settings: readonly NodeDifference[];
  /** The Node objects of the machines that were replaced under other names. */
  readonly formerNodes: readonly string[];
}

export const noFiles: FileComparison = {
  declared: undefined,
  nodes: [],
  encryptionKeys: [],
  authorities: [],
  warnings: [],
  settings: [],
  formerNodes: [],
};

/** A node that cannot be compared is left out here, and refused by the planner. */
export async function compareFiles(
  session: RestoreSession,
  { backup, keys }: SnapshotData,
  observations: readonly NodeObservation[],
  isRestored: boolean,
): Promise<FileComparison> {
  const { options, site, etcd } = session;
  if (options.files === "none")
    return {
      ...noFiles,
      warnings: ["With --files none, the CA, the encryption keys and the settings are not checked."],
    };
  const reachable = observations
    .filter(({ kind, node }) => kind === "observed" && node in site.controlPlane.nodes)
    .map(({ node }) => node);
  const archives = backup === undefined ? {} : await fetchArchives(session, backup);
  const declared = { archives, mode: options.files, ...knownFields({ takenAt: backup?.takenAt }) };
  let needs: SnapshotNeeds | undefined;
  const readNeeds = (): SnapshotNeeds => {
    needs ??= needsOf(keys, etcd.keyPrefix);
    return needs;
  };
  const request = {
    controlPlane: site.controlPlane,
    files: declared,
    observations,
    lastApplied: site.history().lastApplied,
    readNeeds: options.filesOnly ? undefined : readNeeds,
  };
  const compared = await Promise.all(reachable.map((node) => compareNode(request, session.nodes, node, isRestored)));
  const found = compared.filter((node) => typeof node !== "string");
  const encrypted = needs?.encrypted ?? [];
  const unarchived = backup === undefined ? [] : reachable.filter((node) => archives[node] === undefined);
  const used = Object.entries(archives).map(([node, { from }]) => from ?? node);
  const unused = options.filesOnly === true ? undefined : backup?.nodes.filter((node) => !used.includes(node));
  const lenders = found.flatMap(({ files }) => files.lender ?? []);
  const former = lenders.filter(({ node }) => !(node in site.controlPlane.nodes));
  return {
    declared,
    settings: found.flatMap(({ files: { node }, settings }) => settings.map((one) => ({ ...one, node }))),
    formerNodes: [...new Set(former.flatMap(({ kubeletName }) => kubeletName ?? []))],
    nodes: found.map(({ files }) => files).filter(({ node }) => archives[node] !== undefined),
    encryptionKeys: found.flatMap(({ encryptionKeys }) => encryptionKeys),
    authorities: [...new Set(found.flatMap(({ authorities }) => authorities))],
    warnings: [
      ...(unused ?? []).map((node) => `No node gets the files of ${node}, so its pods and settings are left out.`),
      ...unarchived.map((node) => `The backup has no files of ${node}.`),
      ...encrypted
        .filter(({ prefix }) => found.some(({ lostKeys }) => lostKeys.includes(prefix)))
        .map(
          ({ prefix, values }) =>
            `${countText(values, "value")} will be unreadable until you add the key for ${prefix} to the encryption configuration.`,
        ),
      ...encrypted
        .filter((values) => keyStatus([], values) === "kms")
        .map(({ prefix, values }) => `${countText(values, "value")} can be read only with the KMS key for ${prefix}.`),
    ],
  };
}

/** A node without an archive borrows one from a node with its role. The nodes that are no longer declared come first, one for each. */
async function fetchArchives(
  { site, directory, etcd, options }: RestoreSession,
  backup: SourceBackup,
): Promise<RestoreFiles["archives"]> {
  const { nodes } = site.controlPlane;
  const hasApiServer = (node: string): boolean =>
    "kube-apiserver" in { ...nodes[node]?.staticPods, ...nodes[node]?.services };
  const borrowers = Object.keys(nodes)
    .filter((node) => !backup.nodes.includes(node) && options.filesOnly !== true)
    .filter((node) => hasApiServer(node) || node in etcd.members)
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
