// Queries about declared files, the observed files and the programs that read them.

import { memoized } from "../../core/memoized";
import { containersOf, type ObservedNode, type ServiceObservation, valueIn } from "../observation";
import type { FileDeclaration } from "./declaration";
import type { ObservedFile } from "./observation";

export function withoutUnitSuffix(service: string): string {
  return service.replace(/\.service$/, "");
}

/** Returns the names of the services and static pods that read a file. */
export function readersOf({ services = [], pods = [] }: FileDeclaration): readonly string[] {
  return [...new Set([...services.map(withoutUnitSuffix), ...pods])];
}

export function mustBeAbsent(file: FileDeclaration): boolean {
  return file.kind === "configuration" && file.absent === true;
}

/** Checks whether systemd reads the file, so that a change needs `systemctl daemon-reload`. */
export function isUnitFile(path: string): boolean {
  return /\/systemd\/system(\.control)?\//.test(path);
}

export function observedFile(node: ObservedNode, path: string): ObservedFile | undefined {
  const files = valueIn(node.files)?.files;
  return files && byPath(files).get(path)?.[0];
}

const byPath = memoized((files: readonly ObservedFile[]) => Map.groupBy(files, ({ path }) => path));

export function observedService(node: ObservedNode, reader: string): ServiceObservation | undefined {
  return valueIn(node.services)?.find(({ name }) => withoutUnitSuffix(name) === reader);
}

export function observedUnit(node: ObservedNode, reader: string) {
  return valueIn(node.files)?.readers.find(({ service }) => withoutUnitSuffix(service) === reader);
}

/** Returns when a service or a pod's newest container started. Undefined if it is not running. */
export function readerStart(node: ObservedNode, reader: string): number | undefined {
  const newest = containersOf(node, reader)?.[0];
  const ofPod = newest?.state === "running" ? (newest.startedAtSeconds ?? newest.createdAtSeconds) : undefined;
  const seconds =
    observedService(node, reader)?.startedAtSeconds ?? observedUnit(node, reader)?.startedAtSeconds ?? ofPod;
  return seconds && Math.floor(seconds);
}

/** Returns the running readers that started before the file was last changed. */
export function readersOlderThan(
  node: ObservedNode,
  readers: readonly string[],
  file: ObservedFile,
): readonly string[] {
  const changedAt = Math.floor(file.changedAtSeconds ?? 0);
  return readers.filter((reader) => (readerStart(node, reader) ?? changedAt) < changedAt);
}
