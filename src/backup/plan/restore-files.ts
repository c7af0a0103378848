// Decides which of a backup's files `quorate restore` writes to a node. By default it writes only missing files, because the node may have
// renewed its certificates or changed its settings since the backup.

import { posix } from "node:path";
import type { Delivery, FilePlan } from "../../control-plane/backup-files";

/** An entry of an archive. Two entries are equal if they have the same `kind` and `content`. */
export interface ArchiveEntry {
  readonly kind: "file" | "link" | "other";
  /** A file's SHA-256, or a symbolic link's target. */
  readonly content: string;
  readonly modifiedAtSeconds: number;
}

/** Absolute path -> entry. */
export type ArchiveListing = ReadonlyMap<string, ArchiveEntry>;

export type FileMode = "missing" | "replace" | "none";

/** Returns the files and links that may be written. Manifests are left to the planner, which starts etcd only once its data is there. */
export function restorablePaths(backup: ArchiveListing, manifestDirectory: string): readonly string[] {
  return [...backup]
    .filter(([path, { kind }]) => kind !== "other" && !path.startsWith(`${manifestDirectory}/`))
    .map(([path]) => path)
    .sort();
}

export function planFiles(
  paths: readonly string[],
  backup: ArchiveListing,
  onNode: ArchiveListing,
  mode: FileMode,
): FilePlan {
  const differing = paths.filter((path) => {
    const [old, current] = [backup.get(path), onNode.get(path)];
    return current !== undefined && (current.kind !== old?.kind || current.content !== old.content);
  });
  const fits = (path: string): boolean =>
    backup.get(path)?.kind === "file" && (onNode.get(path)?.kind ?? "file") === "file";
  const isReplaced = (path: string): boolean => {
    if (mode !== "replace") return false;
    const target = linkTarget(backup, path);
    // A link, such as the kubelet's current certificate, is changed only if the backup also has its target.
    return target === undefined
      ? fits(path)
      : onNode.get(path)?.kind === "link" && paths.includes(target) && fits(target);
  };
  return {
    missing: paths.filter((path) => !onNode.has(path)),
    replaced: differing.filter(isReplaced),
    kept: differing.filter((path) => !isReplaced(path)),
  };
}

/** Returns the absolute target if the path is a symbolic link. */
function linkTarget(listing: ArchiveListing, path: string): string | undefined {
  const entry = listing.get(path);
  return entry?.kind === "link" ? posix.resolve(posix.dirname(path), entry.content) : undefined;
}

/** Returns what to write, or undefined if there is nothing. A link is replaced together with its target. */
export function deliveredPaths(
  { missing, replaced }: FilePlan,
  backup: ArchiveListing,
): Pick<Delivery, "paths" | "links"> | undefined {
  const links = replaced.filter((path) => linkTarget(backup, path) !== undefined);
  const paths = [...new Set([...missing, ...replaced.map((path) => linkTarget(backup, path) ?? path)])];
  return paths.length === 0 ? undefined : { paths, links };
}

/** Returns when the node's files got the backup's content again. A file that was missing comes back with its old time. */
export function writtenSince(
  paths: readonly string[],
  backup: ArchiveListing,
  onNode: ArchiveListing,
): Readonly<Record<string, number>> {
  const written = paths.flatMap((path) => {
    const [old, current] = [backup.get(path), onNode.get(path)];
    if (old?.kind !== "file" || current?.content !== old.content) return [];
    return current.modifiedAtSeconds > old.modifiedAtSeconds ? [[path, current.modifiedAtSeconds] as const] : [];
  });
  return Object.fromEntries(written);
}
