// Parses the output of templates/nodes/parts/file-writers.hbs: the evidence that another program writes a file.

import { posix } from "node:path";
import { knownFields } from "../../core/known-fields";
import { decodeText, type ProbeRecord, valuesOf } from "../../core/probe-output";
import type { ObservedFile } from "../files/observation";
import { withoutUnitSuffix } from "../files/readers";

/** File times come from a clock that advances in ticks of up to 10 ms. */
const tickSeconds = 0.01;
/** The programs that prepare a node have run by this time after its boot. */
const bootSeconds = 60;

export interface WriterEvidence {
  readonly records: readonly ProbeRecord[];
  /** By path, also of the archived copies. */
  readonly hashes: ReadonlyMap<string, string | undefined>;
  /** The records of each unit that reads the file. */
  readonly units: ReadonlyMap<string, readonly ProbeRecord[]>;
  readonly modifiedAtSeconds: number;
}

export function describeWriters(
  file: ObservedFile,
  evidence: WriterEvidence,
): Pick<ObservedFile, "writtenBy" | "changedBack" | "template"> {
  const copies = archivedCopies(file.path, evidence.hashes);
  const template = valuesOf(evidence.records, "hosts-template").find(([path]) => decodeText(path) === file.path);
  return knownFields({
    writtenBy: findWriter(evidence, copies[0]),
    changedBack: findChangeBack(file, copies),
    template: template && { path: decodeText(template[1]), text: decodeText(template[2]) },
  });
}

interface Copy {
  readonly sha256: string | undefined;
  readonly archivedAtSeconds: number;
}

/** Returns the newest copy first. */
function archivedCopies(path: string, hashes: WriterEvidence["hashes"]): readonly Copy[] {
  return [...hashes]
    .flatMap(([copy, sha256]) => {
      const [, directory = "", stamp = "", name = ""] = /^(.*)\/(\d{8}T\d{6}Z)-([^/]*)$/.exec(copy) ?? [];
      if (!posix.join(directory, name).endsWith(`/files${path}`)) return [];
      const time = stamp.replace(/(....)(..)(..)T(..)(..)/, "$1-$2-$3T$4:$5:");
      return [{ sha256, archivedAtSeconds: Date.parse(time) / 1000 }];
    })
    .sort((a, b) => b.archivedAtSeconds - a.archivedAtSeconds);
}

/** A step that ends between archiving and writing leaves an equal copy too, but then the file is older than that copy. */
function findChangeBack({ sha256, changedAtSeconds = 0 }: ObservedFile, [newest, before]: readonly Copy[]) {
  if (newest === undefined || newest.sha256 !== sha256 || changedAtSeconds <= newest.archivedAtSeconds)
    return undefined;
  return { isRepeated: before?.sha256 === sha256, afterSeconds: changedAtSeconds - newest.archivedAtSeconds };
}

/** A first boot writes every file, so a write during the boot counts only if a step wrote the file in an earlier boot. */
function findWriter(
  { records, units, modifiedAtSeconds }: WriterEvidence,
  newest: Copy | undefined,
): string | undefined {
  const invocationOf = (unit: string): number =>
    Number(valuesOf(records, "invoked").find(([, link]) => link?.endsWith(`:${unit}.service`))?.[0]);
  const isWithin = (from: number, to: number): boolean =>
    modifiedAtSeconds >= from - tickSeconds && modifiedAtSeconds <= to + tickSeconds;
  const boot = invocationOf("systemd-journald");
  for (const [service, shown] of units) {
    const unit = withoutUnitSuffix(service);
    const seconds = (key: string): number => Number(valuesOf(shown, `${key}TimestampMonotonic`)[0]?.[0]) / 1e6;
    const invoked = invocationOf(unit);
    const started = invoked + seconds("ExecMainStart") - seconds("Condition");
    const programs = [...new Set(valuesOf(shown, "prepares").map(([program]) => decodeText(program)))];
    if (programs.length > 0 && modifiedAtSeconds >= invoked && isWithin(invoked, started))
      return `an ExecStartPre command of ${unit} (${programs.join(", ")})`;
    if (
      newest !== undefined &&
      newest.archivedAtSeconds < boot - 1 &&
      isWithin(boot, Math.min(started, boot + bootSeconds))
    )
      return `a program that runs at boot, before ${unit}`;
  }
  return undefined;
}
