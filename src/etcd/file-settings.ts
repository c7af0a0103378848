// Works out the settings with which a member would start from a given set of files, before these files are on its node.

import { posix } from "node:path";
import type { JsonObject } from "../core/json";
import { wordsOf } from "../nodes/files/formats/flags";
import { unitLines } from "../nodes/files/formats/unit";
import { isUnitFile } from "../nodes/files/readers";
import { computed, type EtcdLaunch, type LaunchSettings, readLaunch } from "./launch";
import { podLaunch } from "./pod-launch";
import { fullUnitName } from "./runners/systemd";
import { type Texts, type UnitText, unitLaunch, unitTextFrom } from "./unit-text";

export interface MemberFiles {
  /** The member's files by host path. */
  readonly texts: Texts;
  /** The files that etcd also reads, but whose text is unknown. */
  readonly unread: readonly string[];
  /** The configuration file that etcd uses now. */
  readonly configurationFile: string | undefined;
}

export interface FileSettings extends LaunchSettings {
  /** A file that etcd needs in order to start, and that is not among the texts. */
  readonly missingFile: string | undefined;
}

export function settingsOfPod(pod: JsonObject, { texts }: MemberFiles): FileSettings {
  const launch = podLaunch(pod);
  return settingsOf({ ...launch, textOf: (path) => texts.get(launch.onHost(path) ?? "") }, undefined);
}

export function settingsOfUnit(unit: string, environmentFile: string, files: MemberFiles): FileSettings {
  const text = loadUnit(fullUnitName(unit), environmentFile, files);
  const launch = unitLaunch(text);
  const isUnknown = files.unread.length > 0 || !text.unitFiles.some((path) => isUnitOf(unit, path));
  return settingsOf({ ...launch, isPartial: launch.isPartial === true || isUnknown }, text.missingFile);
}

/** Checks whether the path is the unit's own file, or its template. */
export function isUnitOf(unit: string, path: string): boolean {
  const name = fullUnitName(unit);
  return isUnitFile(path) && [name, name.replace(/@.*\./, "@.")].includes(posix.basename(path));
}

function settingsOf(launch: EtcdLaunch, missingFile: string | undefined): FileSettings {
  const settings = readLaunch(launch);
  const { path, text } = settings.configuration ?? {};
  return { ...settings, missingFile: missingFile ?? (text === undefined ? path : undefined) };
}

/** Returns what `systemctl show` would print for these files. Source: systemd.unit(5). */
function loadUnit(unit: string, environmentFile: string, files: MemberFiles): UnitText {
  const { texts } = files;
  // Sorted by path, /etc comes before /lib, /run and /usr, whose units it overrides.
  const paths = [...texts.keys()].sort();
  const fragment = paths.find((path) => isUnitOf(unit, path));
  const dropIns = paths
    .filter((path) => path.endsWith(".conf") && isUnitOf(unit, posix.dirname(path).replace(/\.d$/, "")))
    .sort((a, b) => Number(posix.basename(a) > posix.basename(b)) - Number(posix.basename(a) < posix.basename(b)));
  const base = fragment === undefined ? assumedUnit(environmentFile, files) : texts.get(fragment);
  const lines = [base, ...dropIns.map((path) => texts.get(path))].flatMap((text = "") => unitLines(text));
  const valuesOf = (key: string): readonly string[] => {
    const all = lines
      .map(({ line }) => /^(\w+)[ \t]*=[ \t]*(.*)$/s.exec(line) ?? [])
      .flatMap(([, name, value = ""]) => (name === key ? [withSpecifiers(value, unit)] : []));
    // An empty value resets the list.
    return all.slice(all.lastIndexOf("") + 1);
  };
  const wordsIn = (key: string): readonly string[] => valuesOf(key).flatMap(wordsOf).map(withoutQuotes);
  const [start = "", ...args] = wordsIn("ExecStart");
  const program = start.replace(/^[-+!:]+/, "");
  const shown = [
    `FragmentPath=${fragment ?? ""}`,
    `DropInPaths=${dropIns.join(" ")}`,
    `ExecStart={ path=${program} ; argv[]=${[program, ...args].join(" ")} ; ignore_errors=no }`,
    ["Environment=", ...wordsIn("Environment").map((word) => `"${word}"`)].join(" "),
    ...valuesOf("EnvironmentFile").map(
      (path) => `EnvironmentFiles=${path.replace(/^-/, "")} (ignore_errors=${path.startsWith("-") ? "yes" : "no"})`,
    ),
    ...["WorkingDirectory", "RootDirectory"].map((key) => `${key}=${valuesOf(key).at(-1) ?? ""}`),
    ...["UnsetEnvironment", "BindPaths", "BindReadOnlyPaths"].map((key) => `${key}=${wordsIn(key).join(" ")}`),
  ];
  return unitTextFrom(shown, texts);
}

/** Stands for a package's unit, whose text is not declared. Debian's passes DAEMON_ARGS to etcd. */
function assumedUnit(environmentFile: string, { configurationFile }: MemberFiles): string {
  const args = configurationFile === undefined ? "$DAEMON_ARGS" : `--config-file=${configurationFile}`;
  return `EnvironmentFile=-${environmentFile}\nExecStart=/usr/bin/etcd ${args}`;
}

function withSpecifiers(value: string, unit: string): string {
  const name = unit.replace(/\.service$/, "");
  const [prefix = "", instance = ""] = name.split("@");
  const known: Readonly<Record<string, string>> = { n: unit, N: name, p: prefix, i: instance, "%": "%" };
  return value.replace(/%([a-zA-Z%])/g, (_, letter: string) => known[letter] ?? computed);
}

function withoutQuotes(word: string): string {
  return word.replace(
    /"((?:[^"\\]|\\.)*)"|'([^']*)'/gs,
    (_, double?: string, single?: string) => double ?? single ?? "",
  );
}
