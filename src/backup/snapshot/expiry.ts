// Removes the copies of etcd's data on the operator's machine once they have expired. A copy that a restore needs is held, and expires
// only after its cluster has had a quorum again.

import { lstatSync, rmdirSync, utimesSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { partialFileMarker } from "../../adapters/local-files";
import { parseBackupFileName } from "../../etcd/assessment";
import { idsRestoredUnder } from "../../etcd/cluster-id";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { type Identity, ownershipOf } from "../../etcd/identity";
import { copyDaysMax } from "../../etcd/local-copy";
import { parseVariantFile } from "../../etcd/variant";
import { removeCopy } from "./copies";
import { identityOfFile, readLabel, writeLabel } from "./label";
import { fileNames } from "./stored";

const dayMs = 24 * 3600 * 1000;

/** Starts the name of the directory with the data that a rollback has replaced. */
export const replacedPrefix = "before-";

/** Lists the files that Quorate has written. A declared directory may have the operator's own files too. */
function copiesIn(directory: string, depth = 2): readonly string[] {
  return fileNames(directory).flatMap((name) => {
    const path = join(directory, name);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats?.isDirectory() === true) return depth > 0 ? copiesIn(path, depth - 1) : [];
    const isCopy =
      (parseBackupFileName(name) ?? parseVariantFile(path)) !== undefined ||
      // The snapshot before the repair of a BOSH deployment, and an interrupted download.
      /^[0-9a-f]{1,16}-r\d+\.db$/.test(name) ||
      name.startsWith(partialFileMarker) ||
      (isReplacedData(path) && /^snapshot(-\d+)?\.db(\.age|\.part)?$/.test(name));
    return isCopy && stats?.isFile() === true ? [path] : [];
  });
}

function isReplacedData(file: string): boolean {
  return basename(dirname(file)).startsWith(replacedPrefix);
}

function isHeld(file: string): boolean {
  const label = readLabel(file);
  if (label !== undefined) return label.heldFor !== undefined;
  // An earlier release has stored it, and has not recorded whether the restore has ended.
  return parseBackupFileName(basename(file)) !== undefined && !isReplacedData(file);
}

/** Never fails: no command depends on it. */
export function removeExpiredCopies(directory: string, nowMs: number): void {
  forEachCopy(directory, (file) => {
    // guard: expire-needed-copy
    if (isHeld(file)) return;
    const days = basename(file).startsWith(partialFileMarker) ? 1 : copyDaysMax;
    if (nowMs - lstatSync(file).mtimeMs < days * dayMs) return;
    removeCopy(file);
    if (dirname(file) !== directory) rmdirSync(dirname(file));
  });
}

/** Lets the copies of a cluster that has a quorum expire. Never fails. */
export function releaseCopies(directory: string, etcd: EtcdDeclaration, cluster: Identity, nowMs: number): void {
  const clusterId = cluster.generations.at(-1)?.clusterId;
  forEachCopy(directory, (file) => {
    if (!isHeld(file)) return;
    const { heldFor, ...label } = readLabel(file) ?? { identity: identityOfFile(file, etcd), heldFor: undefined };
    const { kind } = ownershipOf(label.identity, cluster);
    const isRestored = heldFor !== undefined && idsRestoredUnder(etcd, heldFor).some((id) => id === clusterId);
    const hasSameCa = label.identity.caKeyIds?.some((id) => cluster.caKeyIds.includes(id)) ?? true;
    // A rollback may have replaced another cluster's data.
    const hasEnded =
      kind === "foreign" ? isRestored && isReplacedData(file) : kind === "own" || isRestored || hasSameCa;
    if (hasEnded && heldFor === undefined) writeLabel(file, label);
    else if (hasEnded) releaseCopy(file, nowMs);
  });
}

/** Starts the time after which a held copy expires. Never fails. */
export function releaseCopy(file: string, nowMs: number): void {
  attempt(() => {
    const { heldFor, ...label } = readLabel(file) ?? { identity: {} };
    if (heldFor === undefined) return;
    utimesSync(file, new Date(nowMs), new Date(nowMs));
    writeLabel(file, label);
  });
}

function forEachCopy(directory: string, action: (file: string) => void): void {
  for (const file of attempt(() => copiesIn(directory)) ?? []) attempt(() => action(file));
}

/** The disk may be full or read-only, and another run may remove the same file. */
function attempt<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return undefined;
  }
}
