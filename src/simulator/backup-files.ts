// Simulates the files that a restore takes from a backup: their comparison with a node, and what follows once a step has written files.

import {
  type ArchiveListing,
  deliveredPaths,
  type FileSelection,
  planFiles,
  selectFiles,
  writtenSince,
} from "../backup/plan/restore-files";
import { type BackupFiles, isCaCertificate, type NodeFiles } from "../control-plane/backup-files";
import type { History } from "../control-plane/plan/history";
import type { RestoreFiles } from "../etcd/restore-files";
import type { DeclaredFiles } from "../nodes/files/declaration";
import type { NodeStep } from "../nodes/steps";
import { filesToCopy } from "../nodes/steps/copy-authorities";
import { fileAt, putFile } from "../nodes/world/disk";
import { encryptionFile, keysIn, materialOf } from "./encryption-keys";
import { memberOn } from "./etcd-on-nodes";
import { archiveOf, installArchive } from "./node-archive";
import { isKubeletCertificate, isMemberCertificate, withKubeletFault, withMemberCertificates } from "./renewal";
import { type NodeArchive, nodeOf, type StoredBackup, type World } from "./world";

/** Updates a node after one effect of a step. */
export function followDelivery(world: World, step: NodeStep, effect: string): World {
  const { node } = step;
  if (step.kind !== "deliverPki") return world.backups === undefined ? world : followNewFiles(world, step, effect);
  if (effect !== "installPki") return world;
  const archive = world.backups?.map(({ archives }) => archives[node]).find((own) => own?.sha256 === step.sha256);
  // A copy of a live node has no backup. The planner has checked that the real backup's certificates are valid.
  if (archive === undefined) return withMemberCertificates(world, node, "good");
  const installed = installArchive(world, node, archive, step.paths);
  const written = archive.certificates.certificates.filter(({ path }) => step.paths.includes(path));
  const withKubelet = written.some(isKubeletCertificate) ? withKubeletFault(installed, node, undefined) : installed;
  return written.some(isMemberCertificate) ? withMemberCertificates(withKubelet, node, "good") : withKubelet;
}

/** A world with backups erases the files of a reinstalled node, so the steps that set the node up must create them. */
function followNewFiles(world: World, step: NodeStep, effect: string): World {
  const { node } = step;
  const copy = (from: NodeArchive, paths: readonly string[]): World =>
    Object.entries(from.files)
      .filter(([path]) => paths.includes(path) && nodeOf(world, node).files[path] === undefined)
      .reduce((next, [path, content]) => putFile(next, node, path, content), world);
  if (step.kind === "copyAuthorities" && effect === "installAuthorities")
    return copy(archiveOf(world, step.from), filesToCopy(step));
  if (step.kind !== "renewCertificates" || effect !== "installCertificates") return world;
  const issued = step.certificates.flatMap(({ path, keyPath }) => [path, keyPath]);
  return copy(archiveOf(world, node), issued);
}

/** Data from a backup's snapshot needs the encryption keys of that time. */
export function followRestoredData(world: World, node: string, path: string): World {
  const snapshot = memberOn(world, node)?.snapshots.find((kept) => kept.path === path);
  const backup = world.backups?.find(({ sha256 }) => sha256 === snapshot?.sha256);
  if (backup === undefined || world.encryption === undefined) return world;
  return { ...world, encryption: { ...world.encryption, storedKeys: backup.storedKeys } };
}

/** Returns the comparison that was made for live nodes, without the files that their copies have received since. */
export function remainingFiles(world: World, compared: BackupFiles | undefined): Pick<History, "backupFiles"> {
  if (compared === undefined) return {};
  const nodes = compared.nodes.map((own) =>
    own.delivery?.sha256 === nodeOf(world, own.node).deliveredArchive
      ? { node: own.node, missing: [], replaced: [], kept: own.kept }
      : own,
  );
  return { backupFiles: { ...compared, nodes } };
}

export interface FileRequest extends Omit<FileSelection, "declared"> {
  readonly backup: StoredBackup;
  readonly mode: RestoreFiles["mode"];
  /** Set in a restore of files alone, which leaves the node's declared files to the plan. */
  readonly declared?: DeclaredFiles | undefined;
  /** True once a member has the restored data. */
  readonly isRestored: boolean;
}

const noFiles: NodeArchive["files"] = {};

/** Compares a node with a simulated backup, as backup/restore/compare-files.ts compares real archives. */
export function compareWithBackup(world: World, node: string, request: FileRequest): NodeFiles {
  const { backup, mode, declared, isRestored } = request;
  const archive = backup.archives[node];
  const [archived, own] = [archive?.files ?? noFiles, archiveOf(world, node).files];
  const paths = Object.keys(archived).sort();
  const inBackup = listingOf(archived, () => Date.parse(backup.record.takenAt) / 1000);
  const onNode = listingOf(own, (path) => fileAt(world, node, path).changedAtSeconds ?? 0);
  const kept = planFiles(paths, inBackup, onNode, "missing");
  const otherCas = kept.kept.filter((path) => isCaCertificate(kept, path));
  const all = planFiles(paths, inBackup, onNode, "replace");
  const whole = mode === "replace" && (!isRestored || otherCas.length > 0) ? all : kept;
  const plan = declared === undefined ? whole : selectFiles(all, { ...request, declared });
  const config = archived[encryptionFile];
  const finalKeys = keysIn((plan.kept.includes(encryptionFile) ? undefined : config) ?? own[encryptionFile] ?? {});
  const delivered = deliveredPaths(plan, inBackup);
  return {
    node,
    ...plan,
    delivery: archive && delivered && { ...delivered, localFile: `${node}.tar.gz`, sha256: archive.sha256 },
    otherCas: otherCas.filter((path) => plan.kept.includes(path)),
    lackingKeys: declared === undefined ? backup.storedKeys.filter((key) => !finalKeys.includes(key)) : [],
    writtenAtSeconds: mode === "replace" ? writtenSince(paths, inBackup, onNode) : {},
    ...(config && {
      encryption: { ...materialOf({ ...config, path: encryptionFile, state: "present" }), sha256: config.sha256 },
    }),
  };
}

function listingOf(files: NodeArchive["files"], modifiedAt: (path: string) => number): ArchiveListing {
  return new Map(
    Object.entries(files).map(([path, { sha256 }]) => [
      path,
      { kind: "file", content: sha256, modifiedAtSeconds: modifiedAt(path) },
    ]),
  );
}
