// Parses the output of `systemctl show` and the unit's files, and describes how the unit starts etcd. An environment file overrides
// Environment=, and a later file overrides an earlier one. Source: systemd.exec(5) and systemd.service(5).

import { decodeText, type ProbeRecord, valuesOf } from "../core/probe-output";
import { quotePattern } from "../core/quote";
import { expandWord, splitCommands } from "../core/shell-words";
import { environmentVariables, unquote } from "../nodes/files/formats/environment";
import { isEtcdBinary, isRuntimeClient, parseBind, throughMounts } from "./container-launch";
import { computed, type EtcdLaunch, type Variable } from "./launch";
import { followCommand } from "./wrapper-script";

export type Texts = ReadonlyMap<string, string>;

/** A unit's properties, and the files that it reads. */
export type UnitText = Readonly<ReturnType<typeof unitTextFrom>>;

/** Returns the files that a section printed, by path. */
export function textsOf(records: readonly ProbeRecord[]): Texts {
  return new Map(valuesOf(records, "file").map(([path, content]) => [decodeText(path), decodeText(content)]));
}

/** Parses the values of a `unit` record. Returns undefined if systemctl failed. */
export function readUnitText([exitCode, shown]: readonly string[], texts: Texts): UnitText | undefined {
  const unit = unitTextFrom((exitCode === "0" ? decodeText(shown) : "").split("\n"), texts);
  return unit.property("LoadState") === "" ? undefined : unit;
}

/** `lines` are properties as `systemctl show` prints them. */
export function unitTextFrom(lines: readonly string[], texts: Texts) {
  const all = (name: string) =>
    lines.filter((line) => line.startsWith(`${name}=`)).map((line) => line.slice(name.length + 1));
  const property = (name: string) => all(name).at(-1) ?? "";
  const named = [...all("EnvironmentFile"), ...all("EnvironmentFiles")].map((line) => line.split(" (ignore_errors="));
  const matching = (pattern = "") => {
    const [start = "", end] = pattern.split("*");
    if (end === undefined) return start === "" ? [] : [start];
    const glob = new RegExp(`^${quotePattern(start)}[^/]*${quotePattern(end)}$`);
    return [...texts.keys()].filter((path) => glob.test(path)).sort();
  };
  const required = named.filter(([, optional]) => optional === "no)").flatMap(([path]) => matching(path));
  return {
    property,
    texts,
    /** The unit file and its drop-ins, in the order in which they apply. */
    unitFiles: [property("FragmentPath"), ...property("DropInPaths").split(" ")].filter(
      (path) => path.startsWith("/") && !path.includes("/50-quorate-"),
    ),
    /** In the order in which they are read. */
    environmentFiles: named.flatMap(([path]) => matching(path)),
    /** The unit cannot start without this file. */
    missingFile: required.find((path) => !texts.has(path)),
  };
}

/** `isRecognized` is false if the command could not be followed to etcd. */
export function unitLaunch(unit: UnitText): EtcdLaunch & { readonly isRecognized: boolean } {
  const { property, texts } = unit;
  const environment = environmentOf(unit);
  const directory = property("WorkingDirectory").replace(/^[!-]/, "") || "/";
  const workingDirectory = directory.startsWith("/") ? directory : undefined;
  const start = { environment, workingDirectory, isPartial: unit.missingFile !== undefined };
  const words = commandOf(unit, environment);
  const followed = followCommand(words, start, texts);
  const launch = followed ?? opaqueLaunch(words, start, texts);
  const binds = `${property("BindPaths")} ${property("BindReadOnlyPaths")}`.split(" ").filter((bind) => bind !== "");
  const mounts = [`${property("RootDirectory") || "/"}:/`, ...binds].map((bind) => parseBind(bind.replace(/^-/, "")));
  return {
    ...launch,
    isRecognized: followed !== undefined,
    files: [...new Set([...unit.unitFiles, ...unit.environmentFiles, ...launch.files])].filter((path) =>
      texts.has(path),
    ),
    onHost: (path) => {
      const inUnit = launch.onHost(path);
      return inUnit && throughMounts(mounts, inUnit);
    },
  };
}

/** Assumes that an unknown program passes its flags and environment on. Any etcd setting that its script mentions is unknown. */
function opaqueLaunch(
  [program = "", ...args]: readonly string[],
  start: Pick<EtcdLaunch, "environment" | "workingDirectory">,
  texts: Texts,
): EtcdLaunch {
  const files = [program, ...args].filter((word) => texts.get(word)?.startsWith("#!"));
  const inline = args.filter((arg) => /\s/.test(arg));
  const script = [...inline, ...files.map((file) => withoutComments(texts.get(file) ?? ""))].join("\n");
  const flags = [...script.matchAll(/[\s"'(]--?([a-z][a-z-]+)/g)].map(([, flag]) =>
    flag === "force-new-cluster" ? `--${flag}` : `--${flag}=${computed}`,
  );
  // A container gets only the files that are passed to it.
  const isContained = [program, ...script.split(/\s+/)].some((word) => isRuntimeClient(word.replace(/-compose$/, "")));
  const passed = [...texts].filter(([path, text]) => script.includes(path) && !text.startsWith("#!"));
  const assigned = [...script.matchAll(/\b(ETCD_\w+)=/g)].map(([, name = ""]) => [name, { value: computed }] as const);
  const environment = new Map<string, Variable>([
    ...(isContained ? [] : start.environment),
    ...passed.flatMap(([path, text]) => parseEnvironmentFile(path, text)),
    ...assigned,
  ]);
  return {
    args: [...(isContained ? [] : args), ...flags],
    environment,
    workingDirectory: undefined,
    isPartial: true,
    files: [...files, ...passed.map(([path]) => path)],
    onHost: (path) => (isContained ? undefined : path),
    textOf: (path) => (isContained ? undefined : texts.get(path)),
  };
}

function environmentOf({ property, texts, unitFiles, environmentFiles }: UnitText): EtcdLaunch["environment"] {
  const variables = new Map<string, Variable>();
  const sources = unitFiles.map((path) => ({ path, text: withoutComments(texts.get(path) ?? "") }));
  for (const [word] of property("Environment").matchAll(/"(?:[^"\\]|\\.)*"?|\S+/g)) {
    const [name = "", ...value] = unquote(word.replaceAll("\\x20", " ")).split("=");
    variables.set(name, {
      value: value.join("="),
      from: sources.findLast(({ text }) => text.includes(`${name}=`))?.path,
    });
  }
  for (const file of environmentFiles)
    for (const [name, variable] of parseEnvironmentFile(file, texts.get(file) ?? "")) variables.set(name, variable);
  for (const name of property("UnsetEnvironment").split(" ")) variables.delete(name);
  return variables;
}

function parseEnvironmentFile(from: string, text: string): readonly (readonly [string, Variable])[] {
  return environmentVariables(text).map(([name, value]) => [name, { value, from }]);
}

/** Returns the words of ExecStart, with its variables replaced. `systemctl show` prints them without their quotes. */
function commandOf({ property }: UnitText, environment: EtcdLaunch["environment"]): readonly string[] {
  const [head = "", tail = ""] = property("ExecStart").split(" ; argv[]=");
  const program = head.replace("{ path=", "");
  const [, ...args] = (tail.split(" ; ignore_errors=")[0] ?? "").split(" ");
  const valueOfName = (name: string) => environment.get(name)?.value ?? (name.endsWith("_DIRECTORY") ? computed : "");
  const substitute = (word: string) =>
    word.replace(/\$\$|\$\{(\w+)\}/g, (_, name?: string) => (name === undefined ? "$" : valueOfName(name)));
  const inline = args.findIndex((arg, index) => /^-[a-z]{0,5}c$/.test(arg) && /sh$/.test(args[index - 1] ?? program));
  const script =
    inline < 0
      ? []
      : [
          substitute(
            args
              .splice(inline + 1)
              .join(" ")
              .replaceAll('\\"', '"'),
          ),
        ];
  const words: string[] = [];
  for (const arg of args.slice(0, 500)) {
    // etcd takes only flags, so a plain word after a path is the rest of that path.
    const isContinued = isEtcdBinary(program) && /^[^-$]/.test(arg) && /(^|=)\//.test(words.at(-1) ?? "");
    if (/^\$\w+$/.test(arg)) words.push(...splitValue(valueOfName(arg.slice(1))));
    else words.push(isContinued ? `${words.pop()} ${substitute(arg)}` : substitute(arg));
  }
  return [program, ...words, ...script];
}

function splitValue(value: string): readonly string[] {
  const expansion = { variable: () => computed, unknown: computed };
  return splitCommands(value).flatMap(({ words }) => words.flatMap((word) => expandWord(word, expansion)));
}

export function withoutComments(text: string): string {
  return text.replace(/^[ \t]*[#;].*$/gm, "");
}
