// Compares the files in a backup with those on a node, and with what the restored data needs. Changes nothing on the node.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { identifyKeyFile, keyIdsIn } from "../../certificates/key-material";
import { usualKeyPaths } from "../../certificates/key-paths";
import { sharesFingerprint } from "../../certificates/observation";
import { idOf } from "../../certificates/pem";
import { type FilePlan, isCaCertificate, keptCaKeys, type NodeFiles } from "../../control-plane/backup-files";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { flaggedPath } from "../../control-plane/plan/certificates/declared-credentials";
import { knownFields } from "../../core/known-fields";
import type { RestoreFiles } from "../../etcd/restore-files";
import { encryptionFlag } from "../../nodes/encryption";
import type { LastApplied } from "../../nodes/live-change";
import type { NodeObservation } from "../../nodes/observation";
import { type EncryptionKeys, isEncryptionConfig, keyStatus, parseEncryptionConfig } from "../../objects/encryption";
import { etcdFilesOf } from "../plan/etcd-files";
import {
  deliveredPaths,
  digestOfFiles,
  isWithin,
  planFiles,
  restorablePaths,
  selectFiles,
  writtenSince,
} from "../plan/restore-files";
import {
  compareSettings,
  contradicts,
  podsIn,
  type SettingDifference,
  summarize,
  uncomparedManifests,
} from "../plan/restore-settings";
import { type ArchivedFiles, encryptionConfigIn, encryptionKeysIn, withKeptFiles } from "../repository/file-archive";
import type { SnapshotNeeds } from "../snapshot/needs";
import { finalCertificates } from "./final-certificates";
import { type Archive, openNodeArchive, unpack } from "./node-archives";
import { unborrowedFiles, uncheckedKeys } from "./unchecked-files";

export interface FileRequest {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly files: RestoreFiles;
  /** Undefined if no snapshot is restored. Declared files are then left to the plan, which checks their versions. */
  readonly readNeeds: (() => SnapshotNeeds) | undefined;
  readonly lastApplied?: LastApplied | undefined;
  /** They show the names that the kubelets use. Default: the declared names. */
  readonly observations?: readonly NodeObservation[];
}

export interface NodeComparison {
  readonly files: NodeFiles;
  /** The keys for encryption at rest in the backup and on the node. */
  readonly encryptionKeys: EncryptionKeys;
  /** The key IDs of the CAs in the backup. */
  readonly authorities: readonly string[];
  /** The prefixes whose key is neither on the node nor in its backup. */
  readonly lostKeys: readonly string[];
  readonly settings: readonly SettingDifference[];
}

const noArchive: Archive = { listing: new Map(), contents: new Map() };

/**
 * Returns a sentence if the node's files could not be read. `isRestored` is true once a member has the restored data.
 * @throws RecoveryError "input" if the backup's archive is damaged.
 */
export async function compareNode(
  { controlPlane, files: requested, readNeeds, lastApplied, observations = [] }: FileRequest,
  nodes: Pick<NodeAccess, "collect">,
  node: string,
  isRestored = false,
): Promise<NodeComparison | string> {
  const { archives, mode, takenAt, replaceAuthorities } = requested;
  const { manifestDirectory } = controlPlane;
  const declaration = controlPlane.nodes[node];
  const { staticPods = {}, files: declared = {} } = declaration ?? {};
  const archive = await openNodeArchive(controlPlane, archives, node, observations);
  const backup = archive ?? noArchive;
  const original = archive?.original ?? noArchive.contents;
  // The plan writes the declared version of these files.
  const overruled = [...original]
    .filter((file) => declaration && contradicts(declaration, ...file))
    .map(([path]) => path);
  const paths = restorablePaths(backup.listing, manifestDirectory).filter((path) => !overruled.includes(path));
  const manifests = [...podsIn(original, manifestDirectory).keys()];
  const compared = [...paths, ...overruled, ...manifests];
  const configPath = flaggedPath(staticPods["kube-apiserver"], encryptionFlag);
  const rootCaPath = flaggedPath(staticPods["kube-controller-manager"], "--root-ca-file");
  const used = readNeeds === undefined ? [] : [configPath, rootCaPath].filter((path) => path !== undefined);
  const [own, linked] = await Promise.all([collect(nodes, node, compared), collect(nodes, node, used, true)]);
  if (typeof own === "string") return own;
  if (typeof linked === "string") return linked;

  const cas = controlPlane.etcd === undefined ? [] : etcdFilesOf(controlPlane.etcd, node, []).caCertificates;
  const etcdCas = {
    certificates: withLinkTargets(backup.contents, cas),
    keys: withLinkTargets(backup.contents, cas.flatMap(usualKeyPaths)),
  };
  const kept = { ...planFiles(paths, backup.listing, own.listing, "missing"), etcdCas };
  const isOtherCa = (path: string) => isCaCertificate(kept, path) && areOtherKeys(backup, own, path);
  const otherCas = [...kept.kept.filter(isOtherCa), ...keptCaKeys(kept)];
  // The restore may have renewed the backup's certificates since it wrote them.
  const replaces = mode === "replace" && (!isRestored || otherCas.length > 0);
  const all = { ...planFiles(paths, backup.listing, own.listing, "replace"), etcdCas };
  const named = requested.paths?.[node];
  let plan: FilePlan = replaces ? all : kept;
  if (readNeeds === undefined) {
    // A CA that was renewed with its key since the backup stays.
    const isRenewed = (path: string) => isCaCertificate(kept, path) && sharesKey(backup, own, path);
    const linkTargets = withLinkTargets(
      backup.contents,
      [...backup.contents.keys()].filter((path) => isWithin(path, named ?? [])),
    );
    plan = selectFiles(
      {
        ...all,
        replaced: all.replaced.filter((path) => !isRenewed(path)),
        kept: [...all.kept, ...all.replaced.filter(isRenewed)],
      },
      { declared, replaceAuthorities, paths: named && [...named, ...linkTargets] },
    );
  }
  // The operator has chosen these files. The plan then repairs the certificates that do not fit them.
  const isChosen = named !== undefined || replaceAuthorities === true;
  const final = withKeptFiles(backup.contents, own.contents, plan.kept);
  const finalAt = (path: string | undefined) => path && (final.get(path) ?? linked.contents.get(path));

  const config = encryptionConfigIn(backup.contents);
  const isApiServer = "kube-apiserver" in staticPods || config !== undefined;
  const backupKeys = encryptionKeysIn(backup.contents);
  // The restore writes the declared Pod, so its flag counts.
  const finalKeys = keysIn(String(finalAt("kube-apiserver" in staticPods ? configPath : config?.path) ?? ""));
  const { encrypted = [], rootCas = [] } = isApiServer ? (readNeeds?.() ?? {}) : {};
  const lacking = encrypted.filter((values) => keyStatus(finalKeys, values) === "missing");
  const lost = lacking.filter((values) => archive !== undefined && keyStatus(backupKeys, values) === "missing");
  const rootCa = keyIdsIn("certificate", String(finalAt(rootCaPath) ?? ""));
  const isOtherRoot = rootCa.length > 0 && rootCas.length > 0 && !sharesFingerprint(rootCa, rootCas);
  const delivered = deliveredPaths(plan, backup.listing);
  const isAfterBackup = (path: string): boolean =>
    (own.listing.get(path)?.modifiedAtSeconds ?? 0) > Date.parse(takenAt ?? "") / 1000;
  // A backup's CAs can be put on a new installation, but its manifests never are.
  const witnesses = manifests.length > 0 ? manifests : paths.filter((path) => isCaCertificate(kept, path));
  const isSameInstallation =
    otherCas.length === 0 && witnesses.some((path) => own.listing.has(path) && !isAfterBackup(path));
  const isNewer = (path: string): boolean => {
    // guard: take-new-installation-for-newer-settings
    if (!isSameInstallation) return false;
    return isAfterBackup(path);
  };
  const facts = { manifestDirectory, backup: original, live: own.contents, isNewer, applied: lastApplied?.[node] };
  const settings =
    declaration && archive && readNeeds && !isRestored
      ? compareSettings({ ...facts, declared: declaration, renames: archive.renames })
      : [];
  const needs = isRestored ? undefined : readNeeds?.();
  const hasArchivedCa = [...backup.contents.keys()].some((path) => isCaCertificate(plan, path));
  const files: NodeFiles = {
    node,
    unchecked: [
      ...(needs && declaration ? uncheckedKeys(declaration, needs, { isApiServer, hasArchivedCa, rootCa }) : []),
      ...uncomparedManifests(original, manifestDirectory),
      ...(archive === undefined ? [] : unborrowedFiles(archive, manifestDirectory, declared)),
    ],
    settings: settings.map(summarize),
    ...plan,
    delivery: archive && delivered && { ...delivered, localFile: archive.file, sha256: archive.sha256 },
    otherCas: [
      ...new Set([...otherCas.filter((path) => plan.kept.includes(path)), ...(isOtherRoot ? [rootCaPath ?? ""] : [])]),
    ],
    lackingKeys: lacking.filter((values) => !lost.includes(values)).map(({ prefix }) => prefix),
    writtenAtSeconds: mode === "replace" ? writtenSince(paths, backup.listing, own.listing) : {},
    ...knownFields({
      lender: archive?.lender,
      encryption: config && describeConfig(config),
      certificates: archive && !isChosen ? finalCertificates(final, plan.replaced) : undefined,
      replacedDigest: replaceAuthorities ? digestOfFiles(plan.replaced, own.listing) : undefined,
    }),
  };
  const authorities = [...backup.contents]
    .filter(([path]) => isCaCertificate(plan, path))
    .flatMap(([, content]) => keyIdsIn("certificate", content.toString()));
  const lostKeys = lost.map(({ prefix }) => prefix);
  return { files, encryptionKeys: [...backupKeys, ...finalKeys], authorities, lostKeys, settings };
}

function keysIn(config: string): EncryptionKeys {
  return isEncryptionConfig(config) ? parseEncryptionConfig(config) : [];
}

function describeConfig({ path, content }: { readonly path: string; readonly content: Buffer }) {
  const version = identifyKeyFile("encryption", content);
  return version && { ...version, path, sha256: sha256Of(content) };
}

function sha256Of(content: Buffer): string {
  return idOf(content).replace("sha256:", "");
}

function keyIdsAt({ contents }: Archive, path: string): readonly string[] {
  return keyIdsIn("certificate", String(contents.get(path) ?? ""));
}

function sharesKey(left: Archive, right: Archive, path: string): boolean {
  return sharesFingerprint(keyIdsAt(left, path), keyIdsAt(right, path));
}

function areOtherKeys(left: Archive, right: Archive, path: string): boolean {
  return [left, right].every((archive) => keyIdsAt(archive, path).length > 0) && !sharesKey(left, right, path);
}

/** Returns every path under which the archive has one of these files. A file shares its buffer with the links that lead to it. */
function withLinkTargets(files: ArchivedFiles, paths: readonly string[]): readonly string[] {
  const contents = paths.map((path) => files.get(path));
  return [...files].filter(([, content]) => contents.includes(content)).map(([path]) => path);
}

/** Downloads the paths that exist on the node. Returns a sentence if that fails. */
async function collect(
  nodes: Pick<NodeAccess, "collect">,
  node: string,
  paths: readonly string[],
  followsLinks?: true,
): Promise<Archive | string> {
  if (paths.length === 0) return noArchive;
  const reason = "the node's files are compared with the files that the restore needs";
  // The step fails if none of its paths exists, as on a reinstalled machine.
  const step = { kind: "collectPki", node, reason, paths: [...paths, "/dev/null"], excluded: [] } as const;
  const directory = scratchDirectory();
  try {
    const path = join(directory.path, "files.tar.gz");
    const outcome = await nodes.collect({ ...step, ...knownFields({ followsLinks }) }, { path });
    return outcome.kind === "done" ? await unpack(readFileSync(path), `the files of ${node}`) : outcome.message;
  } finally {
    directory.remove();
  }
}
