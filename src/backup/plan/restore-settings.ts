// Compares the manifests and the declared configuration files in a node's backup with the declaration.

import { createHash } from "node:crypto";
import { posix } from "node:path";
import { type NodeIdentity, replaceWord } from "../../certificates/plan/missing";
import { valuesOfPods } from "../../control-plane/capture/pods";
import { isAppliedContent } from "../../control-plane/plan/changes/applied-files";
import { guardedSettingsOf } from "../../control-plane/plan/changes/last-applied";
import { type JsonObject, mapStrings } from "../../core/json";
import type { PropertyChange } from "../../core/property-diff";
import { manifestFileName, type NodeDeclaration, podSchema } from "../../nodes/declaration";
import type { FileDeclaration } from "../../nodes/files/declaration";
import { diffFile, isMembershipChange } from "../../nodes/files/formats";
import { entryDigest } from "../../nodes/files/tree/checksums";
import type { LastApplied } from "../../nodes/live-change";
import { parseManifest } from "../../nodes/manifest-reader";
import type { ManifestContent } from "../../nodes/observation";
import { alignPod, canonicalPod } from "../../nodes/plan/canonical-pod";
import { podChanges } from "../../nodes/plan/drift";
import { entryFor } from "../../nodes/plan/file-drift";
import { podName } from "../../nodes/pod";

/** Absolute path on the node -> content. */
type Files = ReadonlyMap<string, Buffer>;

export interface Rename {
  readonly from: string;
  readonly to: string;
}

/** The values are not masked. In `changes`, `observed` is the backup's value. They are empty if only the backup has the pod or file. */
export type SettingDifference = { readonly changes: readonly PropertyChange[] } & (
  | { readonly kind: "pod"; readonly name: string; readonly manifest: JsonObject }
  | { readonly kind: "file"; readonly name: string; readonly entry: FileDeclaration }
);

export interface SettingsInput {
  readonly declared: NodeDeclaration;
  readonly manifestDirectory: string;
  readonly backup: Files;
  /** The names and addresses that have changed since the backup. */
  readonly renames?: readonly Rename[];
  readonly applied?: LastApplied[string] | undefined;
  /** What the node has now. */
  readonly live?: Files;
  /** Checks whether the cluster itself got the node's file after the backup. A new installation proves nothing. */
  readonly isNewer?: (path: string) => boolean;
}

/** Returns what a restore with the declared settings would lose. */
export function compareSettings(input: SettingsInput): readonly SettingDifference[] {
  return [...comparePods(input), ...compareConfiguration(input)];
}

/** Returns the Pods that the kubelet would run, by path. */
export function podsIn(files: Files, manifestDirectory: string): ReadonlyMap<string, JsonObject> {
  return new Map(
    manifestsIn(files, manifestDirectory).flatMap(([path, content]) =>
      content.kind === "pod" ? [[path, content.pod] as const] : [],
    ),
  );
}

/** Describes the backup's manifests that a kubelet may have run, but that cannot be compared or declared. */
export function uncomparedManifests(files: Files, manifestDirectory: string): readonly string[] {
  return manifestsIn(files, manifestDirectory).flatMap(([path, content]) => {
    const isInvalid = content.kind === "pod" && !podSchema.safeParse(canonicalPod(content.pod)).success;
    const why = "reason" in content ? content.reason : isInvalid ? "Quorate cannot declare this Pod" : undefined;
    return why === undefined ? [] : [`the backup's ${path} is neither compared nor restored: ${why}`];
  });
}

function manifestsIn(files: Files, manifestDirectory: string): readonly (readonly [string, ManifestContent])[] {
  return [...files]
    .filter(([path]) => posix.dirname(path) === manifestDirectory && /\/[^./][^/]*\.(ya?ml|json|manifest)$/.test(path))
    .map(([path, bytes]) => [path, parseManifest(bytes)]);
}

/** Returns the name and address of the node that these files come from. */
export function identityIn(files: Files, manifestDirectory: string, name: string): Partial<NodeIdentity> {
  return { name, ...valuesOfPods([...podsIn(files, manifestDirectory).values()]) };
}

export function renamed(text: string, renames: readonly Rename[] = []): string {
  return renames.reduce((result, { from, to }) => replaceWord(result, from, to), text);
}

/** Names what differs, without any value. */
export function summarize({ name, changes }: SettingDifference): string {
  const keys = [...new Set(changes.map(({ flag, path }) => flag ?? path))];
  const shown = [...keys.slice(0, 5), ...(keys.length > 5 ? ["..."] : [])];
  return `${name} (${keys.length === 0 ? "only in the backup" : shown.join(", ")})`;
}

function comparePods(input: SettingsInput): readonly SettingDifference[] {
  const { declared, manifestDirectory, backup, renames, applied, live = new Map(), isNewer } = input;
  const running = podsIn(live, manifestDirectory);
  return [...podsIn(backup, manifestDirectory)].flatMap(([path, archived]): readonly SettingDifference[] => {
    const name = podName(archived);
    const pod = mapStrings(archived, (text) => renamed(text, renames)) as JsonObject;
    const wanted = declared.staticPods[name];
    if (!podSchema.safeParse(canonicalPod(pod)).success) return [];
    // A restore leaves an undeclared manifest where it is.
    if (wanted === undefined)
      return live.has(path) ? [] : [{ kind: "pod", name, manifest: canonicalPod(pod), changes: [] }];
    const usualPath = posix.join(manifestDirectory, manifestFileName(name));
    if ((path !== usualPath && backup.has(usualPath)) || podChanges(archived, wanted).length === 0) return [];
    const changes = podChanges(pod, wanted);
    const current = running.get(path);
    if (current !== undefined && isNewer?.(path) === true && podChanges(current, wanted).length === 0) return [];
    const [old, next] = [guardedSettingsOf(pod, name), guardedSettingsOf(wanted, name)];
    // The record has only some settings. If one of them is as in the backup, the declared value is a later edit.
    const isEdit = ({ flag, path: property }: PropertyChange): boolean => {
      const keys = Object.keys(old).filter((key) =>
        property.endsWith(".image") ? key.startsWith("image ") : key === flag,
      );
      const edited = keys.filter((key) => old[key] !== next[key]);
      return edited.length > 0 && edited.every((key) => applied?.[name]?.[key] === old[key]);
    };
    return changes.every(isEdit) ? [] : [{ kind: "pod", name, manifest: alignPod(pod, wanted), changes }];
  });
}

function compareConfiguration(input: SettingsInput): readonly SettingDifference[] {
  const { declared, backup, renames, applied, live, isNewer } = input;
  return [...backup].flatMap(([path, bytes]): readonly SettingDifference[] => {
    const file = entryFor(declared.files ?? {}, path)?.[1];
    if (file?.kind !== "configuration" || !contradicts(declared, path, bytes) || bytes.includes(0)) return [];
    const { absent: _absent, versions: _versions, ...rest } = file;
    const entry = { ...rest, content: renamed(bytes.toString(), renames) };
    const record = applied?.[path];
    const content = { sha256: createHash("sha256").update(bytes).digest("hex"), text: bytes.toString() };
    // The declaration was edited after the last `up`, and the backup has what that `up` applied.
    if (isAppliedContent(record, content, path) && record?.declared !== entryDigest(file)) return [];
    if (file.content === undefined) return [{ kind: "file", name: path, entry, changes: [] }];
    const current = live?.get(path);
    if (current !== undefined && isNewer?.(path) === true && !contradicts(declared, path, current)) return [];
    const difference = diffFile(path, entry.content, file.content);
    const changes = difference.kind === "differs" ? difference.changes.filter((one) => !isMembershipChange(one)) : [];
    return changes.length === 0 ? [] : [{ kind: "file", name: path, entry, changes }];
  });
}

/** Checks whether the plan would rewrite or archive a file with this content. */
export function contradicts({ files = {} }: NodeDeclaration, path: string, bytes: Buffer): boolean {
  const file = entryFor(files, path)?.[1];
  if (file?.kind !== "configuration") return false;
  return file.content === undefined || diffFile(path, bytes.toString(), file.content).kind !== "equal";
}
