// Compares the files in a backup with those on the nodes, and checks that the nodes will be able to use the restored data.

import { createHash } from "node:crypto";
import { createReadStream, createWriteStream } from "node:fs";
import { join, posix } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { etcdFilesOf } from "../../backup/plan/etcd-files";
import {
  deliverFilesStep,
  type FilePlan,
  isCaCertificate,
  keptCaKeys,
  planFiles,
  restorablePaths,
} from "../../backup/plan/restore-files";
import {
  type ArchivedFiles,
  apiServerFlag,
  encryptionConfigIn,
  encryptionKeysIn,
  readArchive,
  withKeptFiles,
} from "../../backup/store/file-archive";
import { listArchive } from "../../backup/store/restore-archive";
import { usualKeyPaths } from "../../certificates/key-paths";
import { keyIdOf, readCertificates } from "../../certificates/pem";
import type { DeliverPkiStep } from "../../certificates/steps/deliver-pki";
import { countText } from "../../core/count";
import { blockedError, convergenceError } from "../../core/errors";
import { type EncryptedValues, type EncryptionKeys, keyStatus, surveyEncryption } from "../../objects/encryption";
import type { RestoreSession } from "./session";
import type { SnapshotData, SourceBackup } from "./source";

export interface NodeFiles extends FilePlan {
  readonly node: string;
  /** Undefined if there is nothing to write. */
  readonly step: DeliverPkiStep | undefined;
}

export interface FileComparison {
  readonly nodes: readonly NodeFiles[];
  /** Node -> what the backup's paths would hold after the files are written. */
  readonly finalFiles: ReadonlyMap<string, ArchivedFiles>;
  /** The keys for encryption at rest in the backup and on the nodes. */
  readonly encryptionKeys: EncryptionKeys;
  /** The API servers' encryption configurations in the backup. */
  readonly encryptionConfigs: readonly { readonly node: string; readonly path: string; readonly content: Buffer }[];
  /** The key IDs of the CAs in the backup. */
  readonly authorities: readonly string[];
  readonly warnings: readonly string[];
}

export const noFiles: FileComparison = {
  nodes: [],
  finalFiles: new Map(),
  encryptionKeys: [],
  encryptionConfigs: [],
  authorities: [],
  warnings: [],
};

/** @throws RecoveryError "blocked" if a node would keep another CA, or an encryption configuration that cannot read the backup. */
export async function compareFiles(
  session: RestoreSession,
  { backup, keys }: SnapshotData,
  reachable: readonly string[],
): Promise<FileComparison> {
  if (backup === undefined || session.options.files === "none") return noFiles;
  const compared = await Promise.all(reachable.map((node, index) => compareNode(session, backup, node, index)));
  const found = compared.filter((node) => node !== undefined);
  const encrypted = surveyEncryption(keys);
  const lacks = (held: EncryptionKeys, values: EncryptedValues): boolean => keyStatus(held, values) === "missing";
  const problems = found.flatMap(({ files, backupKeys, finalKeys }) => [
    ...keptCaKeys(files).map((path) => `${files.node}: ${path} is not the CA key in the backup`),
    ...encrypted
      .filter((values) => lacks(finalKeys, values) && !lacks(backupKeys, values))
      .map(({ prefix }) => `${files.node}: the encryption configuration no longer has the key for ${prefix}`),
  ]);
  // guard: restore-with-other-keys
  if (problems.length > 0)
    throw blockedError("the files on the nodes do not fit the backup; nothing was changed", problems, {
      hint: "pass --files replace to use the backup's files, or --files none to keep the nodes' files",
    });
  // An etcd host without an API server decrypts nothing.
  const servers = found.filter(({ finalFiles }) => apiServerFlag(finalFiles, "--etcd-servers") !== undefined);
  const readers = servers.length > 0 ? servers : found;
  const unreadable = encrypted.filter((values) => readers.some(({ finalKeys }) => lacks(finalKeys, values)));
  const unarchived = reachable.filter((_, index) => compared[index] === undefined);
  return {
    nodes: found.map(({ files }) => files),
    finalFiles: new Map(found.map(({ files, finalFiles }) => [files.node, finalFiles])),
    encryptionKeys: found.flatMap(({ backupKeys, finalKeys }) => [...backupKeys, ...finalKeys]),
    encryptionConfigs: found.flatMap(({ files, config }) => (config ? [{ node: files.node, ...config }] : [])),
    authorities: [...new Set(found.flatMap(({ authorities }) => authorities))],
    warnings: [
      ...unarchived.map((node) => `The backup has no files of ${node}.`),
      ...unreadable.map(
        ({ prefix, values }) =>
          `${countText(values, "value")} will be unreadable until you add the key for ${prefix} to the encryption configuration.`,
      ),
      ...encrypted
        .filter((values) => keyStatus([], values) === "kms")
        .map(({ prefix, values }) => `${countText(values, "value")} can be read only with the KMS key for ${prefix}.`),
    ],
  };
}

/** Returns undefined if the backup has no files of this node. */
async function compareNode(session: RestoreSession, backup: SourceBackup, node: string, index: number) {
  if (!backup.nodes.includes(node)) return undefined;
  const { manifestDirectory, archiveDirectory } = session.site.controlPlane;
  const backupTar = join(session.directory, `backup-${index}.tar`);
  await backup.fetchArchive(node, backupTar);
  const inBackup = await listArchive(createReadStream(backupTar), `the files of ${node} in backup ${backup.id}`);
  const paths = restorablePaths(inBackup, manifestDirectory);
  const nodeTar = await collectFiles(session, node, paths, join(session.directory, `node-${index}.tar`));
  const onNode = await listArchive(createReadStream(nodeTar), `the files of ${node}`);
  const plan = planFiles(paths, inBackup, onNode, session.options.files);
  const step = deliverFilesStep(node, plan, inBackup, await compress(backupTar), archiveDirectory);

  const contents = await readArchive(backupTar);
  const current = await readArchive(nodeTar);
  const config = encryptionConfigIn(contents);
  // The path may be a link, so the node's file is found by the content of the backup's.
  const keptPath = plan.kept.find((path) => config !== undefined && contents.get(path)?.equals(config.content));
  const keptConfig = keptPath === undefined ? undefined : current.get(keptPath);
  const final = config && keptConfig ? new Map([...contents, [config.path, keptConfig]]) : contents;
  const { caCertificates } = etcdFilesOf(session.etcd, node, []);
  const etcdCas = {
    certificates: withLinkTargets(contents, caCertificates),
    keys: withLinkTargets(contents, caCertificates.flatMap(usualKeyPaths)),
  };
  const files: NodeFiles = { node, ...plan, etcdCas, step };
  const authorities = [...contents]
    .filter(([path]) => isCaCertificate(files, path))
    .flatMap(([, content]) => readCertificates(content.toString()).map(keyIdOf));
  const finalFiles = withKeptFiles(contents, current, plan.kept);
  return {
    files,
    finalFiles,
    authorities,
    config,
    backupKeys: encryptionKeysIn(contents),
    finalKeys: encryptionKeysIn(final),
  };
}

/** Returns every path under which the archive has one of these files. A file shares its buffer with the links that lead to it. */
function withLinkTargets(files: ArchivedFiles, paths: readonly string[]): readonly string[] {
  const contents = paths.map((path) => files.get(path));
  return [...files].filter(([, content]) => contents.includes(content)).map(([path]) => path);
}

/** Downloads the paths that exist on the node into `tarFile`. Changes nothing on the node. */
async function collectFiles({ nodes }: RestoreSession, node: string, paths: readonly string[], tarFile: string) {
  const reason = "the node's files are compared with those in the backup";
  // The step fails if none of its paths exists, as on a reinstalled machine.
  const step = { kind: "collectPki", node, reason, paths: [...paths, "/dev/null"], excluded: [] } as const;
  const outcome = await nodes.collect(step, { path: `${tarFile}.gz` });
  if (outcome.kind !== "done") throw convergenceError(`could not read the files on ${node}: ${outcome.message}`, []);
  await pipeline(createReadStream(`${tarFile}.gz`), createGunzip(), createWriteStream(tarFile, { mode: 0o600 }));
  return tarFile;
}

async function compress(tarFile: string): Promise<Pick<DeliverPkiStep, "localFile" | "sha256">> {
  const localFile = `${tarFile}.gz`;
  const hash = createHash("sha256");
  const gzip = createGzip().on("data", (chunk: Buffer) => hash.update(chunk));
  await pipeline(createReadStream(tarFile), gzip, createWriteStream(localFile, { mode: 0o600 }));
  return { localFile, sha256: hash.digest("hex") };
}

/** Lists every file that would be written, by directory, so that the operator can review what a backup puts on a node. */
export function fileLines({ nodes, warnings }: FileComparison): readonly string[] {
  const section = (heading: string, paths: readonly string[]): readonly string[] => {
    const directories = [...new Set(paths.map((path) => posix.dirname(path)))];
    const namesIn = (directory: string) =>
      paths.filter((path) => posix.dirname(path) === directory).map((path) => posix.basename(path));
    const lines = directories.map((directory) => `  ${directory}: ${namesIn(directory).join(" ")}`);
    return paths.length === 0 ? [] : [heading, ...lines];
  };
  const lines = nodes.flatMap(({ node, missing, replaced, kept }) => [
    ...section(`${node}: put back ${countText(missing.length, "missing file")}`, missing),
    ...section(`${node}: archive and replace ${countText(replaced.length, "file")}`, replaced),
    ...section(
      `${node}: keep ${countText(kept.length, "file that differs", "files that differ")} from the backup`,
      kept,
    ),
  ]);
  return [...lines, ...warnings];
}
