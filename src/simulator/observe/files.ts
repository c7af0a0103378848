// Simulates the files section of the node probe.

import { knownFields } from "../../core/known-fields";
import type { DeclaredFiles } from "../../nodes/files/declaration";
import { comparedPaths } from "../../nodes/files/issued-keys";
import type { FilesObservation, ObservedFile } from "../../nodes/files/observation";
import { isPattern, matchesPattern } from "../../nodes/files/patterns";
import { withoutUnitSuffix } from "../../nodes/files/readers";
import type { FileRecord } from "../../nodes/files/record";
import { diskOf, fileAt } from "../../nodes/world/disk";
import { retryMs } from "../../nodes/world/services";
import { memberOn } from "../etcd-on-nodes";
import { nodeOf, nodeTimeMs, type World } from "../world";
import { seconds } from "./containers";

export function observeFiles(world: World, name: string, declared: DeclaredFiles): FilesObservation {
  const { files, records } = diskOf(world, name);
  const existing = Object.keys(files).filter((path) => files[path]?.state !== "missing");
  const paths = comparedPaths(declared).flatMap((pattern) =>
    isPattern(pattern) ? existing.filter((path) => matchesPattern(pattern, path)) : [pattern],
  );
  const services = Object.values(declared).flatMap((file) => file.services ?? []);
  return {
    files: [...new Set(paths)].sort().map((path) => {
      const file = fileAt(world, name, path) as ObservedFile;
      const { text: _text, ...withoutText } = file;
      const kind = declared[path]?.kind ?? "configuration";
      return kind === "configuration" || kind === "shared" ? file : withoutText;
    }),
    records: Object.values(records).sort((a, b) => (a.path < b.path ? -1 : 1)) as FileRecord[],
    readers: [...new Set(services)].sort().map((service) => observeReader(world, name, service)),
  };
}

function observeReader(world: World, name: string, service: string): FilesObservation["readers"][number] {
  const { readers, staleUnits, memberUnit } = diskOf(world, name);
  const { services } = nodeOf(world, name);
  const unit = withoutUnitSuffix(service);
  const { version, reads = {} } = readers[unit] ?? {};
  const isDown = unit === memberUnit && memberOn(world, name)?.isRunning === false;
  const { startedByClockMs, crashes, retryAtMs } = services[unit] ?? services[`${unit}.service`] ?? {};
  const startedMs = isDown ? undefined : startedByClockMs;
  const lastStartAtSeconds =
    crashes && retryAtMs !== undefined
      ? seconds(nodeTimeMs(world, name) - world.timeMs + retryAtMs - retryMs)
      : undefined;
  const isRead = (path: string) => Object.keys(reads).some((pattern) => matchesPattern(pattern, path));
  return {
    service,
    ...knownFields({
      version,
      startedAtSeconds: startedMs === undefined ? undefined : seconds(startedMs),
      lastStartAtSeconds,
    }),
    needsDaemonReload: Object.keys(staleUnits).some(isRead),
  };
}
