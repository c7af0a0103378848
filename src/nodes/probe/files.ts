// Parses the probe's files section: the state of each declared file, and the services that read them.

import { knownFields } from "../../core/known-fields";
import { decodeBytes, decodeText, type ProbeRecord, recordsOf, valuesOf } from "../../core/probe-output";
import { compareVersions, parseVersion } from "../../core/version";
import type { FileDeclaration } from "../files/declaration";
import type { FilesObservation, ObservedFile } from "../files/observation";
import { isPattern, matchesPattern } from "../files/patterns";
import { sha256Of } from "../files/record";
import { parseTimestamp } from "../managers/systemd";
import { ownerName } from "../names";
import { parseLabels } from "./file-labels";
import { parseFileRecords } from "./file-records";
import { describeWriters } from "./file-writers";
import { declaredChecksum, type FilesRequest, hashedBytesMax, textBytesMax } from "./files-request";
import { findProgramDamage } from "./program-damage";

/** By the type bits of the mode. Source: inode(7). */
const fileTypes: Readonly<Record<number, string>> = { 1: "a named pipe", 4: "a directory", 12: "a socket" };
const regularFile = 8;

/** @throws Error if the output is incomplete. */
export function parseFiles(stdout: string, request: FilesRequest): FilesObservation {
  if (!stdout.endsWith("\nend\n")) throw new Error("the output is incomplete");
  const records = recordsOf(stdout);
  const output = indexOutput(Buffer.from(stdout, "latin1").toString("utf8"), records);
  const requested = [...request.depths.keys()].filter((path) => !isPattern(path));
  const paths = [
    ...new Set([...requested, ...output.attributes.keys(), ...output.problems.keys(), ...output.labels.keys()]),
  ].sort();
  const hasLostUnit = (service: string) =>
    [...output.missing].some(
      (path) => path.endsWith(`/${service}.service`) && "content" in (request.declared[path] ?? {}),
    );
  return {
    files: paths.map((path) => {
      const file = {
        path,
        ...describeFile(path, output, request),
        ...knownFields({ target: output.targets.get(path), label: output.labels.get(path) }),
        ...((request.isSearch || hasOtherAttributes(path, output, request)) &&
          knownFields({ modifiedAtSeconds: modificationTime(path, output) })),
      };
      if (file.text === undefined) return file;
      const own = request.readers.filter((reader) => reader.paths.some((other) => matchesPattern(other, path)));
      const units = new Map(own.map(({ service }) => [service, recordsOfReader(service, records)]));
      const modifiedAtSeconds = output.attributes.get(path)?.modifiedAtSeconds ?? 0;
      return { ...file, ...describeWriters(file, { records, hashes: output.hashes, units, modifiedAtSeconds }) };
    }),
    readers: request.readers.map(({ service }) => describeReader(service, records, hasLostUnit(service))),
    records: parseFileRecords(records),
  };
}

/** Returns each kind of fact by path. */
function indexOutput(text: string, records: readonly ProbeRecord[]) {
  const pathsAfter = (key: string) => valuesOf(recordsOf(text), key).map((words) => words.join(" "));
  const pairs = (key: string) =>
    new Map(valuesOf(records, key).map(([path, value]) => [decodeText(path), decodeText(value)]));
  const attributes = new Map(pathsAfter("stat").map(parseAttributes));
  // sha256sum doubles the backslashes in a name.
  const sums = [...text.matchAll(/^\\?([0-9a-f]{64}) {2}(\/.*)$/gm)];
  const contents = new Map<string, Buffer>();
  let rest = decodeBytes(valuesOf(records, "texts")[0]?.[0] ?? "");
  for (const path of pathsAfter("text")) {
    const bytes = attributes.get(path)?.bytes ?? 0;
    contents.set(path, rest.subarray(0, bytes));
    rest = rest.subarray(bytes);
  }
  return {
    attributes,
    contents,
    hashes: new Map(sums.map(([, sum, path = ""]) => [path.replaceAll("\\\\", "\\"), sum])),
    missing: new Set(pathsAfter("missing")),
    removals: pairs("removed"),
    keys: new Set(pathsAfter("key")),
    labels: parseLabels(records, pathsAfter("label")),
    targets: pairs("link"),
    starts: new Map(
      valuesOf(records, "start").map(([path, form, header = ""]) => [
        decodeText(path),
        { form: decodeText(form), header: Buffer.from(decodeText(header), "base64") },
      ]),
    ),
    checksums: new Map([...text.matchAll(/^(\d+ \d+) (\/.*)$/gm)].map(([, sum, path]) => [path, sum])),
    packages: new Map(
      valuesOf(records, "package").map(([path, name, verdict]) => [
        decodeText(path),
        { name: decodeText(name), matches: decodeText(verdict) === "matches" },
      ]),
    ),
    machine: valuesOf(records, "machine").map(([name]) => decodeText(name))[0],
    ran: new Set(valuesOf(records, "ran").map(([path]) => decodeText(path))),
    unchecked: pairs("unchecked"),
    damages: pairs("damaged"),
    problems: pairs("unknown"),
  };
}

function hasOtherAttributes(
  path: string,
  { attributes }: ReturnType<typeof indexOutput>,
  request: FilesRequest,
): boolean {
  const [live, declared] = [attributes.get(path), request.declared[path]];
  if (live === undefined || declared?.kind !== "configuration") return false;
  return (declared.mode ?? live.mode) !== live.mode || (declared.owner ?? live.owner) !== live.owner;
}

function modificationTime(path: string, { attributes, removals }: ReturnType<typeof indexOutput>): number | undefined {
  return Math.floor(attributes.get(path)?.modifiedAtSeconds ?? Number(removals.get(path))) || undefined;
}

function parseAttributes(line: string) {
  const [, bytes, hex = "", time, modified, ids = "", names = "", path] =
    /^(\d+) ([0-9a-f]+) (\d+)[^\s,]*(?:,(\S*))? (\d+:\d+) (.*?) (\/.*)$/s.exec(line) ?? [];
  if (path === undefined) throw new Error("stat printed an unexpected line");
  const bits = Number.parseInt(hex, 16);
  const named = names.split(":").map((name, index) => (name === "UNKNOWN" ? ids.split(":")[index] : name));
  const owner = ownerName.safeParse(named.join(":")).data ?? ids;
  const mode = (bits & 0o7777).toString(8).padStart(4, "0");
  const times = { changedAtSeconds: Number(time), modifiedAtSeconds: Number(modified) };
  return [path, { bytes: Number(bytes), type: bits >> 12, owner, mode, ...times }] as const;
}

function describeFile(
  path: string,
  output: ReturnType<typeof indexOutput>,
  request: FilesRequest,
): Omit<ObservedFile, "path"> {
  const unknown = (detail: string) => ({ state: "unknown", detail }) as const;
  const stat = output.attributes.get(path);
  const declared = request.declared[path];
  if (output.missing.has(path)) return { state: "missing" };
  // Only the label of a manifest is read here.
  if (stat === undefined && output.labels.has(path) && !request.depths.has(path)) return { state: "present" };
  if (stat === undefined) return unknown(output.problems.get(path) || "it changed during the probe");
  if (path.includes("\uFFFD")) return unknown("its name is not valid UTF-8");
  const { bytes, type, modifiedAtSeconds: _modified, ...attributes } = stat;
  if (isMask(path, output.targets.get(path), declared)) return { state: "missing" };
  if (type !== regularFile) return { state: "not-a-file", detail: fileTypes[type] ?? "a device", ...attributes };
  const depth = request.depths.get(path) ?? "text";
  if (depth === "attributes") {
    const start = output.starts.get(path);
    if (start === undefined) return unknown("it could not be read");
    const machine = output.ran.has(path) ? undefined : output.machine;
    const file = {
      path,
      bytes,
      machine,
      mode: stat.mode,
      hasDeclaredMode: declared !== undefined && "mode" in declared,
    };
    const damage = findProgramDamage(file, start) ?? output.damages.get(path);
    if (damage !== undefined) return { state: "present", ...attributes, damage };
    const expected = declaredChecksum(request, path);
    // The checksum of any other file could confirm a guessed password.
    const isSummed = expected !== undefined || (request.isSearch && start.form === "binary");
    const checksum = isSummed ? output.checksums.get(path) : undefined;
    if (isSummed && checksum === undefined) return unknown("its checksum could not be read");
    const owner = output.packages.get(path);
    const isIntact = (expected !== undefined && checksum === expected) || owner?.matches === true;
    const doubt = isIntact ? undefined : output.unchecked.get(path);
    // guard: unchecked-program
    if (doubt !== undefined) return unknown(doubt);
    return { state: "present", ...attributes, ...knownFields({ checksum, package: owner }) };
  }
  if (bytes > hashedBytesMax) return unknown(`it is too large to read: ${bytes} bytes`);
  const sha256 = output.hashes.get(path);
  if (sha256 === undefined) return unknown("it could not be read");
  const present = { state: "present", ...attributes, sha256 } as const;
  if (depth === "hash") return present;
  const content = output.contents.get(path);
  if (content !== undefined && sha256Of(content) === sha256) return { ...present, text: content.toString("utf8") };
  if (declared?.kind === "configuration" && declared.content !== undefined && sha256Of(declared.content) === sha256)
    return { ...present, text: declared.content };
  if (output.keys.has(path)) return { ...present, holdsKey: true, detail: "it contains a key" };
  if (bytes > textBytesMax) return { ...present, detail: `it is too large to compare: ${bytes} bytes` };
  return unknown("it could not be read completely");
}

/** `systemctl mask` puts a link where a site's unit would be. That is a state of the service, which the services section reports. */
function isMask(path: string, target: string | undefined, declared: FileDeclaration | undefined): boolean {
  const isAbsent = declared?.kind === "configuration" && declared.absent === true;
  return isAbsent && path.endsWith(".service") && target === "/dev/null";
}

function recordsOfReader(service: string, records: readonly ProbeRecord[]): readonly ProbeRecord[] {
  const start = records.findIndex(([key, name]) => key === "reader" && name === service);
  const end = records.findIndex(([key], index) => index > start && (key === "reader" || key === "end"));
  return records.slice(start, end);
}

function describeReader(
  service: string,
  records: readonly ProbeRecord[],
  hasLostUnit: boolean,
): FilesObservation["readers"][number] {
  const shown = recordsOfReader(service, records);
  const read = (key: string) => valuesOf(shown, key)[0]?.join(" ");
  const reload = read("NeedDaemonReload");
  if (reload === undefined) throw new Error(`systemctl did not report on ${service}`);
  const isRunning = Number(read("MainPID")) > 0;
  const start = parseTimestamp(read("ExecMainStartTimestamp") ?? "");
  return {
    service,
    ...knownFields({
      version: chooseVersion(
        valuesOf(shown, "version").map(([line]) => decodeText(line)),
        hasLostUnit,
      ),
      startedAtSeconds: isRunning ? start : undefined,
      lastStartAtSeconds: isRunning ? undefined : start,
    }),
    needsDaemonReload: reload === "yes",
  };
}

/** The unit's program comes first. A vendor's unit may stand in for a lost one: if its program is older, that is not a version change. */
function chooseVersion(lines: readonly string[], hasLostUnit: boolean): string | undefined {
  const [ofUnit, declared] = lines.map((line) => /(?<=^|[ /])v?\d+\.\d+\.\d+[\w.+~-]*/.exec(line)?.[0]);
  const [left, right] = [parseVersion(ofUnit ?? ""), parseVersion(declared ?? "")];
  const isOlder = left !== undefined && right !== undefined && compareVersions(left, right) < 0;
  return hasLostUnit && isOlder ? declared : ofUnit;
}
