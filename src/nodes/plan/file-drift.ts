// Compares a node's files with their declaration. The certificate plan compares the content of keys and certificates.

import { advice, quorate } from "../../core/advice";
import { type Finding, note } from "../../core/finding";
import { mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { manifestFileName, type NodeDeclaration } from "../declaration";
import type { DeclaredFiles, FileDeclaration } from "../files/declaration";
import type { FileDrift } from "../files/drift";
import { diffFile, type FileDifference, isMembershipChange } from "../files/formats";
import { diffHosts } from "../files/formats/hosts";
import { comparedPaths, issuedKeysOf } from "../files/issued-keys";
import { findWantedType, isDoubtful, isLabelUnknown } from "../files/labels";
import type { ObservedFile } from "../files/observation";
import { isPattern, matchesPattern } from "../files/patterns";
import { mustBeAbsent, observedFile, observedUnit, readersOf, readersOlderThan } from "../files/readers";
import { type ObservedNode, valueIn } from "../observation";
import { mayFailWith } from "./failing-readers";

/** Returns the drift of the files that could be read. `unreadFiles` lists the others. */
export function diffFiles(node: ObservedNode, { files = {}, staticPods = {} }: NodeDeclaration): readonly FileDrift[] {
  return (valueIn(node.files)?.files ?? []).flatMap((live): readonly FileDrift[] => {
    const entry = entryFor(files, live.path);
    if (entry === undefined) return diffManifestLabel(node, live, Object.keys(staticPods));
    if (live.state === "unknown") return [];
    const [pattern, file] = entry;
    const subject = { node: node.node, path: live.path, readers: readersOf(file) };
    if (live.state !== "present") {
      if (!isMissed(file)) return [];
      const detail = live.state === "not-a-file" ? live.detail : undefined;
      return [{ kind: "file-missing", ...subject, ...knownFields({ detail }) }];
    }
    const notLoadedBy = () =>
      file.kind === "shared" || file.kind === "packaged" ? [] : staleReaders(node, subject.readers, live, file);
    if (mustBeAbsent(file)) return [{ kind: "file-stray", ...subject, pattern, notLoadedBy: notLoadedBy() }];
    const changes = attributeChanges(live, file);
    const attributes = changes.length === 0 ? [] : [{ kind: "file-attributes", ...subject, changes } as const];
    const content = diffContent(node, live, file);
    if (content.kind === "equal" || isLeftToWriter(node, live, file, content)) return attributes;
    const loading = { notLoadedBy: notLoadedBy(), ...(isReloaded(live) && ({ isReloaded: true } as const)) };
    return [{ changes: [], ...content, kind: "file-differs", ...subject, ...loading }, ...attributes];
  });
}

/** Returns the readers that started before the content changed. A `chmod` or `chown` after their start does not count. */
export function staleReaders(
  node: ObservedNode,
  readers: readonly string[],
  live: ObservedFile,
  file?: FileDeclaration,
) {
  const hasNewAttributes = file !== undefined && attributeChanges(live, file).length > 0;
  // Without that explanation, an old modification time may have come with `mv` or `cp -p`.
  const changedAtSeconds = (hasNewAttributes ? live.modifiedAtSeconds : undefined) ?? live.changedAtSeconds;
  return readersOlderThan(node, readers, { ...live, changedAtSeconds });
}

/** A change after the readers' start is not the writer's. A stopped reader is started with the live file. */
function isLeftToWriter(
  node: ObservedNode,
  live: ObservedFile,
  file: FileDeclaration,
  content: FileDifference,
): boolean {
  if (file.kind !== "configuration" || file.writtenBy === undefined || content.kind !== "differs") return false;
  const readers = readersOf(file);
  const isLoaded =
    live.writtenBy !== undefined || (readers.length > 0 && readersOlderThan(node, readers, live).length === 0);
  return isLoaded && !mayFailWith(node, file) && !content.changes.some(isMembershipChange);
}

/** Returns the declaration with which the changes of other writers count as drift too. */
export function withoutWriters(declared: NodeDeclaration): NodeDeclaration {
  const files = mapValues(declared.files ?? {}, (file) =>
    file.kind === "configuration" ? { ...file, writtenBy: undefined } : file,
  );
  return { ...declared, files };
}

/** Returns why the declared files are not fully known. Such a node is never in sync. */
export function unreadFiles(node: ObservedNode, { files = {} }: NodeDeclaration): readonly string[] {
  const paths = comparedPaths(files);
  if (paths.length === 0) return node.files?.kind === "unknown" ? [`the records of changes: ${node.files.reason}`] : [];
  if (node.files?.kind !== "seen") return [`the declared files: ${node.files?.reason ?? "they were not observed"}`];
  const unknown = node.files.value.files.filter((live) => {
    const file = entryFor(files, live.path)?.[1];
    const lacksText = file?.kind === "shared" && live.state === "present" && live.text === undefined;
    return file !== undefined && (live.state === "unknown" || lacksText);
  });
  const unlabelled = node.files.value.files.filter((live) => {
    const file = files[live.path];
    return file !== undefined && file.kind !== "shared" && isLabelUnknown(live, file.label);
  });
  const unlisted = paths.filter((path) => !isPattern(path) && observedFile(node, path) === undefined);
  return [
    ...unknown.map(({ path, detail = "no reason was given" }) => `${path}: ${detail}`),
    ...unlabelled.slice(0, 1).map(({ path }) => `the SELinux label of ${path}: stat or matchpathcon failed`),
    ...unlisted.map((path) => `${path}: it was not observed`),
  ];
}

/** Returns the declared path or pattern that covers a file, with its entry. */
export function entryFor(files: DeclaredFiles, path: string): readonly [string, FileDeclaration] | undefined {
  const own = files[path];
  if (own !== undefined) return [path, own];
  const key = issuedKeysOf(files).find((candidate) => candidate.path === path);
  if (key !== undefined) return [key.certificatePath, key.entry];
  return Object.entries(files).find(([pattern]) => isPattern(pattern) && matchesPattern(pattern, path));
}

function isMissed(file: FileDeclaration): boolean {
  if (file.kind === "shared") return diffHosts("", file.entries).length > 0;
  return file.kind === "packaged" || (file.kind === "configuration" && !mustBeAbsent(file));
}

/** Checks for a program with other bytes that no upgrade explains. Its package, another size, or a reader's version shows an upgrade. */
export function isAlteredProgram(node: ObservedNode, path: string, file: FileDeclaration): boolean {
  const { checksum: live, package: owner } = observedFile(node, path) ?? {};
  if (file.kind !== "packaged" || file.checksum === undefined || live === undefined || owner?.matches) return false;
  const isUpgraded = Object.entries(file.versions ?? {}).some(([reader, captured]) => {
    const version = observedUnit(node, reader)?.version;
    return version !== undefined && version !== captured;
  });
  return live !== file.checksum && live.split(" ")[1] === file.checksum.split(" ")[1] && !isUpgraded;
}

function diffContent(
  node: ObservedNode,
  { path, text, detail, damage, package: owner }: ObservedFile,
  file: FileDeclaration,
): FileDifference {
  const verdict = owner === undefined ? "no package lists" : `the package ${owner.name} does not list`;
  // guard: altered-program
  if (isAlteredProgram(node, path, file))
    return { kind: "invalid", reason: `it has the same size, but another checksum, which ${verdict}` };
  // guard: damaged-program
  if (file.kind === "packaged" && damage !== undefined)
    return { kind: "invalid", reason: `it cannot be executed: ${damage}` };
  if (file.kind === "configuration") {
    if (text === undefined) return { kind: "invalid", reason: detail ?? "its content was not read" };
    return diffFile(path, text, file.content ?? "");
  }
  const changes = file.kind === "shared" && text !== undefined ? diffHosts(text, file.entries) : [];
  return changes.length === 0 ? { kind: "equal" } : { kind: "differs", changes };
}

function attributeChanges(live: ObservedFile, file: FileDeclaration) {
  if (file.kind === "shared") return labelChanges(live, undefined);
  const changes = (["owner", "mode"] as const)
    .map((path) => ({ path, observed: live[path], desired: file[path] }))
    .filter(({ observed, desired }) => desired !== undefined && observed !== desired);
  return [...changes, ...labelChanges(live, file.label)];
}

function labelChanges(live: ObservedFile, declared: string | undefined) {
  const desired = findWantedType(live, declared);
  return desired === undefined ? [] : [{ path: "label", observed: live.label?.type, desired }];
}

function diffManifestLabel({ node }: ObservedNode, live: ObservedFile, pods: readonly string[]): readonly FileDrift[] {
  const changes = labelChanges(live, undefined);
  const isManifest = pods.some((pod) => live.path.endsWith(`/${manifestFileName(pod)}`));
  return isManifest && changes.length > 0
    ? [{ kind: "file-attributes", node, path: live.path, readers: [], changes }]
    : [];
}

/** Notes the labels that differ from the policy, where the declaration does not say whether that is on purpose. */
export function noteLabels(node: ObservedNode, { files = {} }: NodeDeclaration): readonly Finding[] {
  return (valueIn(node.files)?.files ?? []).flatMap((live) => {
    const { path, label } = live;
    const file = files[path];
    if (file === undefined || file.kind === "shared" || !isDoubtful(live, file.label)) return [];
    const cause = `${path} has the SELinux label ${label?.type}, and the policy has ${label?.policy}`;
    const nextStep = advice`if that is on purpose, run ${quorate("capture", "--update")}; otherwise run \`restorecon ${quoteWord(path)}\` on the node`;
    return [note("file-label-undeclared", node.node, cause, { path, variant: path, nextStep })];
  });
}

/** The API server reloads its structured authentication and authorization settings while it runs. */
function isReloaded(file: { readonly text?: string | undefined } | undefined): boolean {
  return /\bAuth\w+Configuration\b/.test(file?.text ?? "");
}
