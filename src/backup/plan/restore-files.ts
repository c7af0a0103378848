// Decides which of a backup's files `quorate restore` writes to a node. By default it writes only missing files, because the node may have
// renewed its certificates or changed its settings since the backup.

import { posix } from "node:path";
import { idOf } from "../../certificates/pem";
import { type Delivery, type FilePlan, isAuthority, isCaCertificate } from "../../control-plane/backup-files";
import type { DeclaredFiles } from "../../nodes/files/declaration";
import { entryFor } from "../../nodes/plan/file-drift";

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

export function isWithin(path: string, roots: readonly string[]): boolean {
  return roots.some((root) => root === "/" || `${path}/`.startsWith(`${root}/`));
}

/** What a restore of files alone may write to one node. */
export interface FileSelection {
  readonly declared: DeclaredFiles;
  /** The files and directories that the operator has named. Default: every file that the declaration does not cover. */
  readonly paths?: readonly string[] | undefined;
  readonly replaceAuthorities?: boolean | undefined;
}

/** Narrows a plan of the mode "replace" to a restore of files alone, which replaces only the CAs, and only on request. */
export function selectFiles(plan: FilePlan, { declared, paths, replaceAuthorities = false }: FileSelection): FilePlan {
  // A named file needs the links that lead to it.
  const isNamed = (path: string) => paths?.some((named) => isWithin(path, [named]) || isWithin(named, [path]));
  const isReplaced = (path: string) => replaceAuthorities && isAuthority(plan, path) && isNamed(path) !== false;
  const isWanted = (path: string) => isNamed(path) ?? (isReplaced(path) || entryFor(declared, path) === undefined);
  // Keys go first. If the step is interrupted, the node still has a wrong certificate, and `preview` reports that.
  const certificatesLast = (a: string, b: string) =>
    Number(isCaCertificate(plan, a)) - Number(isCaCertificate(plan, b));
  return {
    ...plan,
    missing: plan.missing.filter(isWanted),
    replaced: plan.replaced.filter(isReplaced).toSorted(certificatesLast),
    kept: [...plan.kept, ...plan.replaced.filter((path) => !isReplaced(path))].toSorted(),
  };
}

/** Identifies the node's content of these files. */
export function digestOfFiles(paths: readonly string[], onNode: ArchiveListing): string {
  return idOf(Buffer.from(JSON.stringify(paths.map((path) => [path, onNode.get(path)?.content]))));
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
