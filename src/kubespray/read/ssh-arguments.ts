// Parses the ssh options in `ansible_ssh_common_args`. Only the options needed to reach a host are applied.

import { existsSync } from "node:fs";
import { isAbsolute, join } from "node:path";
import { knownFields } from "../../core/known-fields";
import { withBrackets } from "../../core/url";

/** The connection settings found in the options. */
export type SshConnectionSettings = Partial<
  Record<"configFile" | "jumpHost" | "jumpIdentityFile" | "identityFile" | "user" | "port", string>
>;

/** Maps each supported ssh flag to its setting. Source: ssh(1). */
const flags: Readonly<Record<string, keyof SshConnectionSettings>> = {
  F: "configFile",
  J: "jumpHost",
  i: "identityFile",
  l: "user",
  p: "port",
};

const settings: Readonly<Record<string, keyof SshConnectionSettings>> = {
  proxyjump: "jumpHost",
  identityfile: "identityFile",
  user: "user",
  port: "port",
};

/** Unsupported ssh flags that take a value. */
const unsupportedValueFlags = "BbcDEeIkLmOoPQRSWw";

/** Settings that quorate sets itself for every connection, or that are safe to ignore. */
const harmlessSettings =
  /^(?:controlmaster|controlpersist|controlpath|connecttimeout|serveralive\w+|compression|loglevel)$/;

/** Parses ssh options. `ignored` lists the unsupported options that could affect the connection. */
export function readSshArguments(text: string, ...baseFolders: readonly string[]) {
  const options: SshConnectionSettings = {};
  const ignored: string[] = [];
  const set = (name: keyof SshConnectionSettings, value: string): void => {
    options[name] = name.endsWith("File") ? localPath(value, baseFolders) : value;
  };
  const words = shellWords(text);
  for (let at = 0; at < words.length; at++) {
    const word = words[at] ?? "";
    const flag = /^-([A-Za-z])(.*)$/s.exec(word);
    const [, name = "", rest = ""] = flag ?? [];
    const takesValue = flags[name] !== undefined || unsupportedValueFlags.includes(name);
    if (flag === null || !takesValue) {
      ignored.push(word);
      continue;
    }
    const value = rest === "" ? (words[++at] ?? "") : rest;
    const target = flags[name];
    if (target !== undefined) set(target, value);
    else if (name === "o") readSetting(value, set, ignored);
    else ignored.push(`-${name} ${value}`);
  }
  return { options, ignored };
}

/** Resolves a relative path against the first directory that has it, or else against the last. */
export function localPath(path: string, baseFolders: readonly string[]): string {
  if (isAbsolute(path) || path.startsWith("~") || baseFolders.length === 0) return path;
  const candidates = baseFolders.map((folder) => join(folder, path));
  return candidates.find(existsSync) ?? candidates.at(-1) ?? path;
}

/** Returns the route of a ProxyCommand that only forwards through another ssh host. */
function routeOf(command: string): SshConnectionSettings | undefined {
  const { options, ignored } = readSshArguments(command);
  const [program, destination = "", ...rest] = ignored.filter((word) => !word.startsWith("-"));
  const isForward = program === "ssh" && rest.length === 0 && ignored.some((word) => /^-W \[?%h\]?:%p$/.test(word));
  if (!isForward || !/^\w[\w.@:-]*$/.test(destination) || options.jumpHost !== undefined) return undefined;
  return jumpThrough({ ...options, host: destination });
}

export function jumpThrough(hop: SshConnectionSettings & { readonly host: string }): SshConnectionSettings {
  const [host = "", user = hop.user] = hop.host.split("@").reverse();
  const jumpHost = `${user ? `${user}@` : ""}${withBrackets(host)}${hop.port ? `:${hop.port}` : ""}`;
  return knownFields({ jumpHost, jumpIdentityFile: hop.identityFile });
}

function readSetting(
  text: string,
  set: (name: keyof SshConnectionSettings, value: string) => void,
  ignored: string[],
): void {
  const [, name = "", value = ""] = /^\s*(\w+)\s*[= ]\s*(.*)$/s.exec(text) ?? [];
  const target = settings[name.toLowerCase()];
  const unquoted = value.replace(/^"(.*)"$/s, "$1");
  const route = name.toLowerCase() === "proxycommand" ? routeOf(unquoted) : undefined;
  if (route !== undefined) for (const [key, part] of Object.entries(route)) set(key as keyof typeof route, part);
  else if (target !== undefined) set(target, unquoted);
  else if (!harmlessSettings.test(name.toLowerCase())) ignored.push(`-o ${text}`);
}

/** Splits as a shell does, without expansions. */
function shellWords(text: string): readonly string[] {
  const words = text.match(/(?:[^\s"'\\]|\\.|"(?:[^"\\]|\\.)*"|'[^']*')+/gs) ?? [];
  return words.map((word) =>
    word.replace(/\\(.)|"((?:[^"\\]|\\.)*)"|'([^']*)'/gs, (_all, escaped, double, single) =>
      String(escaped ?? single ?? String(double).replace(/\\(.)/gs, "$1")),
    ),
  );
}
