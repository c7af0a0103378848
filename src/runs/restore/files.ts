// Compares a backup's files with the nodes' files.

import type { SettingDifference } from "../../backup/plan/restore-settings";
import { compareNode } from "../../backup/restore/compare-files";
import { fetchArchives, type SourceBackup } from "../../backup/restore/source-backup";
import { needsOf, type SnapshotNeeds } from "../../backup/snapshot/needs";
import type { NodeFiles } from "../../control-plane/backup-files";
import { countText } from "../../core/count";
import { knownFields } from "../../core/known-fields";
import type { RestoreFiles } from "../../etcd/restore-files";
import type { NodeObservation } from "../../nodes/observation";
import { type EncryptionKeys, keyStatus } from "../../objects/encryption";
import { selectedPaths } from "./files-source";
import type { RestoreSession } from "./session";
import type { SnapshotData } from "./source";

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
  const paths = selectedPaths(session);
  const archives = backup === undefined ? {} : await fetchSelected(session, backup, paths);
  const { replaceAuthorities } = options;
  const declared = {
    archives,
    mode: options.files,
    ...knownFields({ takenAt: backup?.takenAt, paths, replaceAuthorities }),
  };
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
  const unarchived =
    backup === undefined
      ? []
      : reachable.filter((node) => archives[node] === undefined && (paths === undefined || node in paths));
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

/** Downloads the archives of the nodes that have selected paths, or of all nodes. With --from, they all borrow one node's. */
async function fetchSelected(
  { site: { controlPlane }, directory, options: { from, filesOnly } }: RestoreSession,
  backup: SourceBackup,
  paths: RestoreFiles["paths"],
): Promise<RestoreFiles["archives"]> {
  const all = from === undefined ? backup.nodes : Object.keys(controlPlane.nodes);
  const nodes = all.filter((node) => paths === undefined || node in paths);
  const fetchArchive = (node: string, file: string) => backup.fetchArchive(from ?? node, file);
  const archives = await fetchArchives(controlPlane, directory, { ...backup, nodes, fetchArchive }, filesOnly);
  if (from === undefined) return archives;
  return Object.fromEntries(
    Object.entries(archives).map(([node, own]) => [node, node === from ? own : { ...own, from }]),
  );
}
