// Parses a systemd unit from the probe output: the unit's command and the files that the unit reads. Flags override the environment,
// and a later environment file overrides an earlier one. Source: systemd.exec(5), EnvironmentFile=.

import { decodeText, type ProbeRecord, valuesOf } from "../../../core/probe-output";
import { flagOf } from "../../../nodes/pod";

/** A unit's command and environment, and the files that it reads. */
export type UnitText = Readonly<NonNullable<ReturnType<typeof readUnitText>>>;

/** Parses a unit from the definition section of the probe output. Returns undefined if systemctl failed. */
export function readUnitText(unit: string, environmentFile: string, records: readonly ProbeRecord[]) {
  const [[exitCode, shown] = []] = valuesOf(records, "unit");
  const text = exitCode === "0" ? decodeText(shown) : "";
  const loadState = /^LoadState=(\S+)$/m.exec(text)?.[1];
  if (loadState === undefined) return undefined;
  const files = valuesOf(records, "file").map(([path, content]) => [decodeText(path), decodeText(content)] as const);
  const texts = new Map(files);
  const commands = [...text.matchAll(/^ExecStart=\{ path=(.*?) ; argv\[\]=(.*) ; ignore_errors=/gm)];
  const scripts = commands.map(([, program = ""]) => withoutComments(texts.get(program) ?? ""));
  const named = [...text.matchAll(/^EnvironmentFiles?=(.*) \(ignore_errors=[a-z]*\)$/gm)].map(([, path = ""]) => path);
  // The unit may not list the environment file itself. Its wrapper script may pass the file to a container that runs etcd.
  const isPassedOn = !named.includes(environmentFile) && scripts.some((script) => script.includes(environmentFile));
  const environmentFiles = isPassedOn ? [...named, environmentFile] : named;
  const variables = new Map<string, { value: string; from: string }>();
  for (const [, line = ""] of text.matchAll(/^Environment=(.*)$/gm))
    for (const [, quoted, plain] of line.matchAll(/"((?:[^"\\]|\\.)*)"|(\S+)/g)) set(quoted ?? plain ?? "", unit);
  for (const file of environmentFiles)
    for (const line of withoutComments(texts.get(file) ?? "").split("\n")) set(line, file);
  // Flags may come from a variable, such as Debian's DAEMON_ARGS.
  const line = commands.map(([, , argv = ""]) => argv).join("\n");
  const used = [...variables].filter(([name]) => new RegExp(`\\$\\{?${name}\\b`).test([line, ...scripts].join("\n")));
  const flags = used.map(([, { value }]) => value).filter((value) => value.startsWith("-"));
  const command = [line, ...flags].flatMap(splitWords);
  return {
    unit,
    loadState,
    command,
    /** The words of the command and of any wrapper script. In a script, --name may be the name of a container, not of the etcd member. */
    words: [...command, ...scripts.flatMap(splitWords)],
    /** Each variable's final value, and the source that set it. */
    variables,
    /** The environment files, in the order in which they are read. */
    environmentFiles,
    texts,
  };

  function set(assignment: string, from: string): void {
    const match = /^\s*(?:export\s+)?([A-Za-z_][A-Za-z0-9_]*)\s*=(.*)$/.exec(assignment);
    if (match?.[1] !== undefined) variables.set(match[1], { value: unquote((match[2] ?? "").trim()), from });
  }
}

function withoutComments(text: string): string {
  return text.replace(/^[^\S\n]*[#;].*$/gm, "");
}

function splitWords(text: string): readonly string[] {
  return text
    .split(/\s+/)
    .map((word) => word.replace(/^[\\"']+|(?<![\\"'])[\\"']+$/g, "").replace(/=[\\"']+/, "="))
    .filter((word) => word !== "");
}

function unquote(value: string): string {
  return /^(["'])(.*)\1$/.exec(value)?.[2] ?? value;
}

/** Returns the value that etcd uses for a setting when it has no configuration file. */
export function settingOf(text: UnitText, flag: string): string | undefined {
  const value = flagOf(flag === "name" || flag === "data-dir" ? text.command : text.words, flag);
  const variable = /^\$\{?([A-Z0-9_]+)\}?$/i.exec(value ?? "")?.[1] ?? (value === undefined ? variableOf(flag) : "");
  return variable === "" ? value : text.variables.get(variable)?.value;
}

export function variableOf(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;
}
