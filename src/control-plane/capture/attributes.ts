// Decides which owners and modes `quorate capture --update` adopts. A permission that a file has gained stays drift.

import { objectAt } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import type { DeclaredFiles, FileDeclaration } from "../../nodes/files/declaration";
import { describeFileDrift } from "../../nodes/files/drift";
import { settingsIn } from "../../nodes/files/known-readers";
import { livePods } from "../../nodes/files/mounts";
import type { ObservedFile } from "../../nodes/files/observation";
import { observedFile, readersOf, readersOlderThan } from "../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../nodes/observation";
import { findIdleReader } from "../../nodes/plan/failing-readers";
import { diffFiles, entryFor } from "../../nodes/plan/file-drift";
import { podName } from "../../nodes/pod";
import { attributesGoBack } from "../plan/changes/former";
import { runsPods } from "../plan/files/components";
import { type CaptureHistory, hasEditedAttributes } from "./edits";
import { hasUnappliedEdit, type KeptFile, type NodeUpdate, type Objection } from "./node-files";

/** Returns `updated` with the live owners and modes, and the differences that remain. */
export function adoptAttributes(
  update: NodeUpdate,
  updated: DeclaredFiles,
  { lastApplied, lastDeclared = {} }: CaptureHistory,
) {
  const { node, declared, origin } = update;
  const files = { ...updated };
  const kept: KeptFile[] = [];
  const findDrifts = () => diffFiles(node, { ...declared, files }).filter(({ kind }) => kind === "file-attributes");
  for (const { path } of findDrifts()) {
    const [entryPath = path, file] = entryFor(updated, path) ?? [];
    const [live, entry, old] = [observedFile(node, path), files[entryPath], declared.files?.[entryPath]];
    if (live === undefined || file === undefined || entry === undefined || file.kind === "shared") continue;
    const owner = file.owner && live.owner;
    const mode = file.mode && live.mode && tightened(file.mode, live.mode, owner !== file.owner);
    if (owner === file.owner && mode === file.mode) continue;
    const isEdited =
      (hasEditedAttributes(objectAt(lastDeclared, node.node, "files", entryPath), file, live, entryPath !== path) &&
        !attributesGoBack(lastApplied?.[node.node]?.[entryPath], file)) ||
      (old && origin?.isEntryEdited(node.node, entryPath) && hasUnappliedEdit(update, entryPath, old));
    const objection: Objection | undefined = isEdited
      ? { kind: "edited", reason: "its declaration has an edit that is not applied yet" }
      : objectToAccess(node, file, { ...live, ...knownFields({ mode }) });
    const fields = entryPath === path ? { owner, mode } : { keyOwner: owner, keyMode: mode };
    if (objection === undefined) files[entryPath] = { ...entry, ...knownFields(fields) };
    else kept.push({ node: node.node, path, ...objection });
  }
  const left = findDrifts()
    .filter((drift) => !kept.some(({ path }) => path === drift.path))
    .filter(({ path }) => entryFor(files, path) !== undefined)
    .map(
      (drift): KeptFile => ({ node: node.node, path: drift.path, kind: "faulty", reason: describeFileDrift(drift) }),
    );
  return { files, kept: [...kept, ...left] };
}

function bitsOf(mode = "0"): number {
  return Number.parseInt(mode, 8);
}

/**
 * Returns the live mode without the permissions that it has gained. The group may gain read access if the owner is new, or if
 * everyone had it.
 */
function tightened(declared: string, live: string, hasNewOwner: boolean): string {
  const allowed = bitsOf(declared) | (hasNewOwner || bitsOf(declared) & 0o004 ? 0o040 : 0);
  // guard: adopt-loosened-mode
  if ((bitsOf(live) & ~allowed) !== 0) return (bitsOf(live) & allowed).toString(8).padStart(4, "0");
  return live;
}

/** Returns why a reader might not get at the file at its next start. A running process shows nothing: it has already opened the file. */
// guard: adopt-unreadable-file
function objectToAccess(node: ObservedNode, file: FileDeclaration, live: ObservedFile): Objection | undefined {
  const needed = 0o500 & bitsOf(file.kind === "shared" ? undefined : file.mode);
  const isRun = file.kind === "packaged" || live.text?.startsWith("#!") === true;
  const lost = needed & ~bitsOf(live.mode) & (isRun ? 0o500 : 0o400);
  if (lost !== 0) return { kind: "faulty", reason: `with mode ${live.mode}, its owner cannot read or run it` };
  const forOthers = isRun ? needed >> 6 : 0o004;
  if (forOthers !== 0 && (bitsOf(live.mode) & forOthers) === forOthers) return undefined;
  const hasAccess = (reader: string): boolean => {
    if (["root", live.owner?.split(":")[0]].includes(userOf(node, reader) ?? "")) return true;
    const own: FileDeclaration = { kind: "packaged", [file.pods?.includes(reader) ? "pods" : "services"]: [reader] };
    return findIdleReader(node, own) === undefined && readersOlderThan(node, [reader], live).length === 0;
  };
  const reader = readersOf(file).find((name) => !hasAccess(name));
  if (reader === undefined) return undefined;
  return {
    kind: "unloaded",
    reason: `${reader} may not run as root, and has not started with owner ${live.owner} and mode ${live.mode} yet`,
    nextStep: `check that the user of ${reader} can read the file; then restart ${reader}, and run this command again`,
  };
}

/** Returns undefined if the user is not known. */
function userOf(node: ObservedNode, reader: string): string | undefined {
  if (runsPods(reader)) return "root";
  const pod = livePods(node).find((candidate) => podName(candidate) === reader);
  if (pod !== undefined) return /"(runAsUser|runAsNonRoot|drop)":/.test(JSON.stringify(pod)) ? undefined : "root";
  const files = (valueIn(node.files)?.files ?? []).filter(({ state }) => state !== "missing");
  const units = files.filter(({ path }) => path.endsWith(`/${reader}.service`));
  const dropIns = files.filter(({ path }) => path.includes(`/${reader}.service.d/`));
  if ([...units, ...dropIns].some(({ text }) => text === undefined)) return undefined;
  const users = [...units, ...dropIns].flatMap((file) => [
    ...settingsIn(file).matchAll(/^[ \t]*User[ \t]*=[ \t]*(\S+)/gm),
  ]);
  return users.at(-1)?.[1] ?? (units.length > 0 ? "root" : undefined);
}
