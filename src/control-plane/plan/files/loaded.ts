// Records which process has loaded the declared files, so that a repair does not restart a process that never loaded the damage. A
// file's timestamp cannot show that: the process may have loaded an earlier edit.

import { type Finding, note } from "../../../core/finding";
import { sortKeys } from "../../../core/json";
import { memoized } from "../../../core/memoized";
import type { NodeDeclaration } from "../../../nodes/declaration";
import type { NodeDrift } from "../../../nodes/drift";
import { podsMounting } from "../../../nodes/files/mounts";
import { observedFile, readerStart, readersOf, readersOlderThan } from "../../../nodes/files/readers";
import { sha256Of } from "../../../nodes/files/record";
import type { LastApplied } from "../../../nodes/live-change";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../../nodes/observation";
import { diffFiles, unreadFiles } from "../../../nodes/plan/file-drift";
import type { ControlPlaneDeclaration } from "../../declaration";

type Applied = LastApplied | undefined;

/** Identifies the declared configuration of a node, or of one reader. */
export function configurationDigest(declared: NodeDeclaration, reader?: string): string {
  return digestsOf(declared).getOrInsertComputed(reader, () => digestOf(declared, reader));
}

// Each change of a file asks for these.
const digestsOf = memoized((_declared: NodeDeclaration) => new Map<string | undefined, string>());

function digestOf({ files = {} }: NodeDeclaration, reader: string | undefined): string {
  const entries = Object.entries(files)
    .filter(([, file]) => reader === undefined || readersOf(file).includes(reader))
    .flatMap(([path, file]) => {
      if (file.kind === "shared" && reader === undefined) return JSON.stringify([path, sortKeys(file.entries)]);
      return file.kind === "configuration" ? JSON.stringify([path, file.content, file.owner, file.mode]) : [];
    });
  return sha256Of(entries.sort().join("\n")).slice(0, 16);
}

/** Checks whether an earlier `up` saw this same process run with the files that are declared now. */
export function runsDeclaredFiles(
  node: ObservedNode,
  declared: NodeDeclaration,
  reader: string,
  applied: Applied,
): boolean {
  const recorded = applied?.[node.node]?.[keyOf(reader)];
  return (
    recorded?.started === String(Math.floor(readerStart(node, reader) ?? -1)) &&
    recorded.files === configurationDigest(declared, reader)
  );
}

/** Adds the readers that started before a file was lost. It has no timestamp, and a reader may also have started without it. */
export function withEarlierReaders(
  drift: NodeDrift,
  node: ObservedNode,
  declared: NodeDeclaration,
  applied: Applied,
): NodeDrift {
  if (drift.kind !== "file-missing" || declared.files?.[drift.path]?.kind === "shared") return drift;
  return {
    ...drift,
    notLoadedBy: drift.readers.filter((reader) => runsDeclaredFiles(node, declared, reader, applied)),
  };
}

/** Checks whether an earlier `up` saw any process of the reader run with the files that are declared now. */
export function hasRunDeclaredFiles(
  node: string,
  declared: NodeDeclaration,
  reader: string,
  applied: Applied,
): boolean {
  return applied?.[node]?.[keyOf(reader)]?.files === configurationDigest(declared, reader);
}

/** Adds an entry for each reader that started after its files were last changed. The others keep their `previous` entry. */
export function recordLoaded(
  applied: Applied,
  previous: Applied,
  { nodes }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): Applied {
  let record = applied;
  for (const [name, declared] of Object.entries(nodes)) {
    const node = observedNode(observations, name);
    for (const reader of configuredReaders(declared)) {
      const entry = (node && loadedEntry(node, declared, reader)) ?? previous?.[name]?.[keyOf(reader)];
      if (entry !== undefined) record = { ...record, [name]: { ...record?.[name], [keyOf(reader)]: entry } };
    }
  }
  return record;
}

/**
 * Notes the files that match the declaration, but are newer than their reader. They may only have been touched. A pod that mounts a
 * certificate or key counts as its reader: it keeps the old one in memory, even if the file was rewritten in place.
 */
export function noteNewerFiles(node: ObservedNode, declared: NodeDeclaration, applied: Applied): readonly Finding[] {
  const configured = configuredReaders(declared)
    .filter((reader) => !runsDeclaredFiles(node, declared, reader, applied))
    .flatMap((reader) => newerFiles(node, declared, reader).map((path) => ({ reader, path })));
  const mounted = Object.entries(declared.files ?? {}).flatMap(([path, file]) => {
    const live = observedFile(node, path);
    if (live?.state !== "present" || file.kind === "packaged" || file.kind === "shared") return [];
    const others = podsMounting(node, path).filter(
      (pod) => file.kind !== "configuration" || !readersOf(file).includes(pod),
    );
    return readersOlderThan(node, others, live).map((reader) => ({ reader, path }));
  });
  // kubespray rewrites the membership settings after it has started etcd.
  const newer = [...configured, ...mounted].filter(
    ({ path }) => !/initial.cluster/i.test(observedFile(node, path)?.text ?? ""),
  );
  return [...new Set(newer.map(({ reader }) => reader))]
    .filter((reader) => isInSync(node, declared, reader))
    .map((reader) => {
      const paths = newer.filter((file) => file.reader === reader).map(({ path }) => path);
      const cause = `${reader} started before the last change to ${paths.join(", ")}; restart it if the content changed`;
      return note("file-newer-than-reader", node.node, cause, { variant: reader });
    });
}

function keyOf(reader: string): string {
  return `reader ${reader}`;
}

function configuredReaders({ files = {} }: NodeDeclaration): readonly string[] {
  const configuration = Object.values(files).filter(({ kind }) => kind === "configuration");
  return [...new Set(configuration.flatMap(readersOf))];
}

function loadedEntry(node: ObservedNode, declared: NodeDeclaration, reader: string) {
  const started = readerStart(node, reader);
  if (started === undefined || newerFiles(node, declared, reader).length > 0 || !isInSync(node, declared, reader))
    return undefined;
  return { started: String(Math.floor(started)), files: configurationDigest(declared, reader) };
}

function isInSync(node: ObservedNode, declared: NodeDeclaration, reader: string): boolean {
  const isPending = valueIn(node.files)?.records?.some(({ state }) => state !== "rejected") === true;
  if (isPending || unreadFiles(node, declared).length > 0) return false;
  return !diffFiles(node, declared).some(({ readers }) => readers.includes(reader));
}

function newerFiles(node: ObservedNode, { files = {} }: NodeDeclaration, reader: string): readonly string[] {
  return Object.entries(files)
    .filter(([, file]) => file.kind === "configuration" && readersOf(file).includes(reader))
    .map(([path]) => path)
    .filter((path) => {
      const live = observedFile(node, path);
      return live?.state === "present" && readersOlderThan(node, [reader], live).length > 0;
    });
}
