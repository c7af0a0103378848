// Decides which deleted files `quorate capture --update` removes from the declaration. The node must work without each file.

import { posix } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { type JsonObject, mapValues } from "../../core/json";
import type { NodeDeclaration } from "../../nodes/declaration";
import type { DeclaredFiles, FileDeclaration } from "../../nodes/files/declaration";
import { cniDirectory, settingsIn } from "../../nodes/files/known-readers";
import { livePods, mountsDirectly, namedHostPaths } from "../../nodes/files/mounts";
import {
  isUnitFile,
  mustBeAbsent,
  observedFile,
  observedUnit,
  readerStart,
  readersOf,
} from "../../nodes/files/readers";
import { valueIn } from "../../nodes/observation";
import { findIdleReader } from "../../nodes/plan/failing-readers";
import { podName } from "../../nodes/pod";
import { findUpgrades } from "../plan/changes/file-changes";
import { withVersions } from "../plan/changes/file-versions";
import { hasUnappliedEdit, isCredential, type KeptFile, type NodeUpdate, type Objection } from "./node-files";

type Pods = NodeDeclaration["staticPods"];

/** `updated` and `pods` have the other adopted changes, and `kept` lists the files that were not adopted so far. */
export function adoptDeletions(update: NodeUpdate, updated: DeclaredFiles, pods: Pods, kept: readonly KeptFile[]) {
  const { node, declared, found, comparison } = update;
  const files = withoutRemovedPods(updated, declared.staticPods, pods);
  const isDeleted = (path: string, file: FileDeclaration): boolean =>
    observedFile(node, path)?.state === "missing" &&
    !mustBeAbsent(file) &&
    !hasUnappliedEdit(update, path, declared.files?.[path] ?? file) &&
    !kept.some((other) => other.path === path && other.kind === "edited") &&
    !valueIn(node.files)?.records?.some((record) => record.path === path && record.state === "pending");
  const judge = () =>
    Object.entries(files)
      .filter(([path, file]) => isDeleted(path, file))
      .map(([path, file]) => ({ path, objection: objectToDeletion(update, path, file, files, pods) }));
  const findNext = () => judge().find(({ objection }) => objection === undefined)?.path;
  // One deleted file may have named another.
  for (let path = findNext(); path !== undefined; path = findNext()) {
    const absent = found[path];
    if (absent !== undefined && mustBeAbsent(absent)) files[path] = withVersions(node, path, absent, comparison.places);
    else delete files[path];
  }
  const left = judge();
  const isDeclared = (file: FileDeclaration | undefined): boolean => file !== undefined && !mustBeAbsent(file);
  const isSettled = ({ path = "" }: KeptFile): boolean => isDeclared(updated[path]) && !isDeclared(files[path]);
  const explained = kept
    .filter((file) => !isSettled(file))
    .map((file) => ({
      ...file,
      ...left.find(({ path }) => path === file.path && !isCredential(files[path]))?.objection,
    }));
  return { files, kept: explained };
}

/** A file that only removed pods read is no longer the control plane's. */
function withoutRemovedPods(files: DeclaredFiles, before: Pods, after: Pods): Record<string, FileDeclaration> {
  const isRemoved = (pod: string): boolean => pod in before && !(pod in after);
  const pruned = mapValues(files, (file): FileDeclaration => {
    if (!file.pods?.some(isRemoved)) return file;
    const { pods, ...rest } = file;
    return pods.every(isRemoved) ? rest : { ...rest, pods: pods.filter((pod) => !isRemoved(pod)) };
  });
  // Keys and certificates may have uses that no manifest shows.
  const isUnread = (path: string, file: FileDeclaration): boolean =>
    file !== files[path] && readersOf(file).length === 0 && !isCredential(file);
  return Object.fromEntries(Object.entries(pruned).filter(([path, file]) => !isUnread(path, file)));
}

/** Returns why the file counts as lost. */
// guard: adopt-lost-file
function objectToDeletion(
  update: NodeUpdate,
  path: string,
  file: FileDeclaration,
  files: DeclaredFiles,
  pods: Pods,
): Objection | undefined {
  const { node, declared } = update;
  const lost = (why?: string): Objection => ({ kind: "faulty", reason: `it is missing${why ? `, and ${why}` : ""}` });
  // Stored data may need the encryption keys, whatever the flags say.
  if (file.kind === "shared" || (file.kind === "key" && file.contains === "encryption")) return lost();
  const { files: liveFiles = [], search } = valueIn(node.files) ?? {};
  const live = liveFiles.map(({ path: own, text = "" }) => [
    own,
    { ...files[own], kind: "configuration", content: text },
  ]);
  const user =
    findUser(path, file, Object.fromEntries(live), livePods(node)) ?? findUser(path, file, files, Object.values(pods));
  if (user !== undefined) return lost(`${user} names it`);
  if (search?.found.some((other) => other.path === path && other.role !== "optional") && !isCredential(file))
    return lost("a unit needs it");
  const idle = findIdleReader(node, file);
  if (idle !== undefined) return lost(`${idle} is not running steadily`);
  // The change that ended its use has been proven.
  const wasNamed = findUser(path, file, declared.files ?? {}, Object.values(declared.staticPods)) !== undefined;
  if (wasNamed || wasMoved(update, path, file)) return undefined;
  // A runtime starts without runc, and fails only at the next container.
  const isProgram = file.kind === "packaged" && !isUnitFile(path) && !/^0[0246]/.test(file.mode ?? "");
  if (isCredential(file) || isProgram) return lost();
  const problem = update.findProblem(file);
  if (problem !== undefined) return lost(problem);
  if (path.startsWith(`${cniDirectory}/`)) {
    const hasOther = liveFiles.some((other) => other.path.startsWith(`${cniDirectory}/`) && other.state === "present");
    if (!hasOther) return lost("the node has no other network configuration");
    const registration = valueIn(node.registration);
    if (registration?.kind === "present" && registration.unready !== undefined) return lost("the Node is not ready");
  }
  const removedBy = Math.floor(observedFile(node, path)?.modifiedAtSeconds ?? Number.POSITIVE_INFINITY);
  const stale = readersOf(file).find(
    (reader) =>
      (readerStart(node, reader) ?? 0) < removedBy ||
      (isUnitFile(path) && observedUnit(node, reader)?.needsDaemonReload === true),
  );
  if (stale === undefined) return undefined;
  return { kind: "unloaded", reason: `it is missing, and ${stale} has not shown that it starts without it` };
}

/** Returns the pod or the file that names a path. */
function findUser(
  path: string,
  file: FileDeclaration,
  files: DeclaredFiles,
  pods: readonly JsonObject[],
): string | undefined {
  const pod = pods.find((candidate) => namedHostPaths(candidate).includes(path) || mountsDirectly(candidate, path));
  if (pod !== undefined) return podName(pod);
  const name = posix.basename(path);
  const names = (other: FileDeclaration): boolean => {
    if (other.kind === "issued") return [other.authority, other.certificatePath, other.keyPath].includes(path);
    if (other.kind !== "configuration") return false;
    // systemd skips these files if they are missing, but a kubelet loses its node's flags with kubeadm's.
    const text = settingsIn({ text: other.content }).replace(/^[ \t]*EnvironmentFile=-(?!.*kubeadm-flags).*/gm, "");
    const words: readonly string[] = text.match(/[\w./+@][\w./+@-]*/g) ?? [];
    if (words.includes(path)) return true;
    // A path may also be relative, or as a container sees it.
    const isRelated = file.kind !== "packaged" && readersOf(other).some((reader) => readersOf(file).includes(reader));
    return isRelated && words.some((word) => posix.basename(word) === name && (other.pods || !word.startsWith("/")));
  };
  return Object.entries(files).find(([own, other]) => own !== path && names(other))?.[0];
}

/** Detects a file that a package upgrade has moved, such as a drop-in from /etc to /usr/lib. */
function wasMoved({ node, declared, found, comparison }: NodeUpdate, path: string, old: FileDeclaration): boolean {
  const isSuccessor = ([other, file]: [string, FileDeclaration]): boolean =>
    declared.files?.[other] === undefined &&
    !mustBeAbsent(file) &&
    posix.basename(other) === posix.basename(path) &&
    isDeepStrictEqual(file.services, old.services);
  const captured = declared.files?.[path] ?? old;
  return Object.entries(found).some(isSuccessor) && findUpgrades(node, path, captured, comparison).length > 0;
}
