// Code shared by the steps that replace or remove a declared file.

import { basename, dirname, join } from "node:path";
import { type Disturbance, onNode } from "../../core/disturbance";
import { knownFields } from "../../core/known-fields";
import type { ObservedFile } from "../files/observation";
import { copyDirectory, type FileRecordNote, recordDirectory, recordPath } from "../files/record";
import type { NodeWorld } from "../simulated-node";
import { diskOf, fileAt, nodeSeconds, withDisk } from "../world/disk";
import { archiveName } from "../world/manifest-files";
import type { NodeStepBase } from "./step-kind";

export interface FileStep<Kind extends string = string> extends NodeStepBase {
  /** `reason` without its subject, if that is the file: "is missing". */
  readonly problem?: string | undefined;
  readonly kind: Kind;
  readonly path: string;
  /** A service that keeps retrying, and may start by itself once the file is repaired. */
  readonly wakes?: string;
}

export function disturbsFile(step: FileStep): readonly Disturbance[] {
  return [...onNode(step, "settings", step.path), ...onNode(step, "pods", step.wakes)];
}

export interface FileChangeStep<Kind extends string = string> extends FileStep<Kind> {
  readonly archiveDirectory: string;
  /** The file as it was observed. If it has changed since, the step changes nothing. */
  readonly expected: Pick<ObservedFile, "state" | "sha256">;
  /** Written first, so after a crash the file may still be the old one. Default: an existing record stays as it is. */
  readonly record?: FileRecordNote;
}

/** Returns a step's `expected`, which leaves out the file's text. */
export function asObserved({ state, sha256 }: ObservedFile): FileChangeStep["expected"] {
  return sha256 === undefined ? { state } : { state, sha256 };
}

export function archiveOf(step: FileChangeStep): string {
  return dirname(join(copyDirectory(step.archiveDirectory), step.path));
}

type RecordingStep = Pick<FileChangeStep, "node" | "path" | "archiveDirectory" | "record">;

/** Returns the variables of templates/nodes/parts/file-change.hbs and write-record.hbs. */
export function fileChangeVariables(step: FileChangeStep) {
  return {
    ...recordVariables(step),
    expectsFile: step.expected.state === "present",
    expectedSha256: step.expected.sha256,
    privateDirectory: copyDirectory(step.archiveDirectory),
    archiveDirectory: archiveOf(step),
    fileName: basename(step.path),
  };
}

export function recordVariables({ record, path, archiveDirectory }: RecordingStep) {
  return {
    archiveRoot: archiveDirectory,
    recordDirectory: recordDirectory(archiveDirectory),
    recordPath: recordPath(archiveDirectory, path),
    recordState: record?.state,
    recordFields: record && JSON.stringify({ ...record, path, state: undefined, archived: undefined }),
  };
}

/** Simulates the script's check that the file is as observed. */
export function findFileChange(world: NodeWorld, { node, path, expected }: FileChangeStep): string | undefined {
  const file = fileAt(world, node, path);
  const isSame =
    expected.state === "present"
      ? file.state === "present" && (expected.sha256 ?? file.sha256) === file.sha256
      : file.state !== "present";
  return isSame ? undefined : `${path} has changed since it was observed`;
}

export function archiveOldFile<W extends NodeWorld>(world: W, step: FileChangeStep): W {
  const file = fileAt(world, step.node, step.path);
  if (file.state !== "present") return world;
  const { archive } = diskOf(world, step.node);
  const pathOf = (name: string) => `${archiveOf(step)}/${name}`;
  const name = archiveName(world, step.node, basename(step.path), (taken) => pathOf(taken) in archive);
  return withDisk(world, step.node, { archive: { ...archive, [pathOf(name)]: file } });
}

export function recordFileChange<W extends NodeWorld>(world: W, step: RecordingStep): W {
  const { node, path } = step;
  if (step.record === undefined) return world;
  const { archive, records } = diskOf(world, node);
  const earlier = records[path];
  const copies = Object.keys(archive).filter((copy) => archive[copy]?.path === path);
  const copy = fileAt(world, node, path).state === "present" ? copies.at(-1) : undefined;
  const archived = earlier === undefined || earlier.state === "rejected" ? copy : earlier.archived;
  const record = { ...step.record, path, ...knownFields({ archived }), writtenAtSeconds: nodeSeconds(world, node) };
  return withDisk(world, node, { records: { ...records, [path]: record } });
}
