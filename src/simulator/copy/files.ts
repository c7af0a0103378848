// Copies a live node's declared files and their readers to its simulated copy, which exists only in memory. The probe cannot tell which
// content a program accepts. So the copy assumes that a reader that is down fails with its changed files, and works with all others.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { changedPaths, isTakeBack } from "../../control-plane/step";
import { mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { resolveMember } from "../../etcd/settings";
import { changeNode } from "../../etcd/world/etcd-world";
import type { DeclaredFiles } from "../../nodes/files/declaration";
import { isFileDrift } from "../../nodes/files/drift";
import {
  isUnitFile,
  observedFile,
  observedService,
  observedUnit,
  readerStart,
  readersOf,
  withoutUnitSuffix,
} from "../../nodes/files/readers";
import { sha256Of } from "../../nodes/files/record";
import type { NodeObservation, ObservedNode } from "../../nodes/observation";
import { type Disk, type DiskFile, diskOf, withDisk } from "../../nodes/world/disk";
import { findFileError } from "../../nodes/world/file-readers";
import { nodeOf, type World } from "../world";
import { copyProcesses } from "./processes";

export function copyFiles(
  world: World,
  controlPlane: ControlPlaneDeclaration,
  node: NodeObservation,
  plan: Plan,
): World {
  const declared = controlPlane.nodes[node.node]?.files;
  if (node.kind !== "observed" || node.files?.kind !== "seen") return world;
  const { files, records = [], readers: units } = node.files.value;
  if (declared === undefined)
    return records.length === 0 ? world : withDisk(world, node.node, { records: byPath(records) });
  const names = [...new Set(Object.values(declared).flatMap(readersOf))];
  const readers = Object.fromEntries(names.map((name) => [name, copyReader(node, declared, name, plan)]));
  const stale = units
    .filter(({ needsDaemonReload }) => needsDaemonReload)
    .flatMap(({ service }) => Object.keys(readers[withoutUnitSuffix(service)]?.reads ?? {}).filter(isUnitFile));
  const copies = records.flatMap(({ path, archived }) =>
    archived === undefined ? [] : [[archived, { path, state: "present", sha256: sha256Of(archived) }] as const],
  );
  const runner = controlPlane.etcd && resolveMember(controlPlane.etcd, node.node)?.runner;
  const copied = withDisk(copyProcesses(world, node), node.node, {
    files: byPath(files),
    records: byPath(records),
    archive: Object.fromEntries(copies),
    staleUnits: byPath(stale.map((path) => liveFile(node, path))),
    readers,
    credentials: filesWhere(declared, ({ kind }) => kind === "key" || kind === "issued"),
    ...(runner?.kind === "systemd" && { memberUnit: withoutUnitSuffix(runner.unit) }),
  });
  return withFailingMember(copied, node.node);
}

/** Keeps a member's unit from starting before its files are repaired. */
function withFailingMember(world: World, name: string): World {
  const startError = findFileError(nodeOf(world, name), diskOf(world, name).memberUnit ?? "");
  if (world.etcd === undefined || startError === undefined) return world;
  return { ...world, etcd: changeNode(world.etcd, name, { startError }) };
}

function copyReader(node: ObservedNode, declared: DeclaredFiles, name: string, plan: Plan): Disk["readers"][string] {
  const own = filesWhere(declared, (file) => readersOf(file).includes(name));
  const isTakenBack = (path: string) =>
    plan.steps.some((step) => step.node === node.node && isTakeBack(step) && changedPaths(step).includes(path));
  const changed = plan.drifts
    .filter(isFileDrift)
    .filter((drift) => drift.node === node.node && drift.readers.includes(name))
    .filter(({ kind, path }) => kind !== "file-pending" || isTakenBack(path));
  const isFailing = readerStart(node, name) === undefined && observedService(node, name)?.state !== "stopped";
  return {
    ...knownFields({ version: observedUnit(node, name)?.version }),
    reads: mapValues(own, () => "unknown" as const),
    failures: isFailing
      ? changed.map(({ path }) => ({ file: liveFile(node, path), message: `failed to load ${path}` }))
      : [],
  };
}

function liveFile(node: ObservedNode, path: string): DiskFile {
  return observedFile(node, path) ?? { path, state: "missing" };
}

function filesWhere(files: DeclaredFiles, isWanted: (file: DeclaredFiles[string]) => boolean): DeclaredFiles {
  return Object.fromEntries(Object.entries(files).filter(([, file]) => isWanted(file)));
}

function byPath<T extends { readonly path: string }>(list: readonly T[]): Record<string, T> {
  return Object.fromEntries(list.map((item) => [item.path, item]));
}
