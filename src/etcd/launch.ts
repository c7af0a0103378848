// Reads etcd's effective settings from a launch: a process, or a unit, manifest or job that would start one. A configuration file replaces
// all flags and variables. Without one, a flag overrides its ETCD_* variable, and an empty variable is ignored.
// Source: etcd server/etcdmain/config.go, server/embed/config.go and pkg/flags/flag.go.

import { posix } from "node:path";
import { isJsonObject, type JsonObject } from "../core/json";
import { knownFields } from "../core/known-fields";
import { parseYamlText } from "../core/yaml-text";
import { parseQuota } from "./database-size";
import type { EffectiveSettings } from "./effective-settings";

/** Stands for text that is known only at run time, such as the output of a command. No argument or variable can contain it. */
export const computed = "\0";

export interface Variable {
  readonly value: string;
  /** The file that sets the variable, if it is known. */
  readonly from?: string | undefined;
}

/** How etcd is started. Paths are as etcd sees them, except in `files` and `program`. */
export interface EtcdLaunch {
  /** The arguments after the program. */
  readonly args: readonly string[];
  readonly environment: ReadonlyMap<string, Variable>;
  /** Undefined if it is unknown. */
  readonly workingDirectory: string | undefined;
  /** The etcd binary. Undefined if it is unknown or in a container. */
  readonly program?: string | undefined;
  /** True if etcd may get more flags or variables than these. A setting that is not given is then unknown, and has no default. */
  readonly isPartial?: boolean;
  readonly files: readonly string[];
  /** Returns undefined if the path is not on the host. */
  onHost(path: string): string | undefined;
  /** Returns undefined if the file could not be read. */
  textOf(path: string): string | undefined;
}

export interface LaunchSettings {
  /** The settings that are given, by flag name. A value may contain `computed`. */
  readonly given: ReadonlyMap<string, string>;
  /** Returns a setting by its flag name, or undefined if it is not given or is computed. */
  read(flag: string): string | undefined;
  /** `text` is undefined if the file could not be read. */
  readonly configuration: { readonly path: string; readonly text: string | undefined } | undefined;
  readonly effective: EffectiveSettings;
}

export function readLaunch(launch: EtcdLaunch): LaunchSettings {
  const direct = new Map([...environmentSettings(launch), ...parseFlags(launch.args)]);
  const named = direct.get("config-file") || launch.environment.get("ETCD_CONFIG_FILE")?.value;
  const path = named ? absoluteIn(launch, named) : undefined;
  const text = path && launch.textOf(path);
  const fromFile = parseConfiguration(text);
  const given = named ? fileSettings(fromFile ?? {}) : direct;
  const hostPath = path && launch.onHost(path);
  const isPartial = named ? fromFile === undefined : launch.isPartial === true || direct.has(computed);
  const files = [...new Set([...launch.files, ...(hostPath ? [hostPath] : [])])];
  return {
    given,
    read: (flag) => known(given.get(flag)),
    configuration: named ? { path: hostPath ?? named.replaceAll(computed, "..."), text } : undefined,
    effective: withDefaults(given, { ...launch, isPartial, files }),
  };
}

/** Parses flags as Go does: one dash is the same as two, and the last value wins. etcd takes no other arguments. */
export function parseFlags(args: readonly string[]): ReadonlyMap<string, string> {
  const flags = new Map<string, string>();
  for (let index = 0; index < args.length; index += 1) {
    const arg = args[index] ?? "";
    const [, name, value] = /^--?([a-z][a-z0-9-]*)(?:=(.*))?$/s.exec(arg) ?? [];
    const next = args[index + 1];
    if (name === undefined) {
      if (arg.includes(computed)) flags.set(computed, computed);
    } else if (value !== undefined || next === undefined || /^--?[a-z]/.test(next) || name === "force-new-cluster") {
      flags.set(name, value ?? "true");
    } else {
      flags.set(name, next);
      index += 1;
    }
  }
  return flags;
}

/** Reads a boolean setting as Go does. */
export function isTrue(value: string | undefined): boolean {
  return /^(1|t|true)$/i.test(value ?? "");
}

export function variableOf(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;
}

/** Returns the value unless it is computed. */
export function known(value: string | undefined): string | undefined {
  return value?.includes(computed) ? undefined : value;
}

/** Resolves a path against the working directory. Undefined if the result is unknown. */
export function absoluteIn(
  { workingDirectory }: Pick<EtcdLaunch, "workingDirectory">,
  path: string,
): string | undefined {
  const base = path.startsWith("/") ? "/" : workingDirectory;
  return base === undefined || path.includes(computed) ? undefined : posix.resolve("/", base, path);
}

/** Parses a configuration file, which is YAML or JSON. Undefined if it is invalid. */
export function parseConfiguration(text: string | undefined): JsonObject | undefined {
  try {
    const value = text === undefined ? undefined : parseYamlText(text);
    return isJsonObject(value) ? value : undefined;
  } catch {
    return undefined;
  }
}

function environmentSettings({ environment }: EtcdLaunch): readonly (readonly [string, string])[] {
  return [...environment]
    .filter(([name, { value }]) => /^ETCD_[A-Z0-9_]+$/.test(name) && value !== "")
    .map(([name, { value }]) => [name.slice("ETCD_".length).toLowerCase().replaceAll("_", "-"), value]);
}

/** etcd reads the TLS settings of a file only from these two blocks, and ignores them at the top level. */
function fileSettings(file: JsonObject): ReadonlyMap<string, string> {
  const scalars = (block: unknown, prefix: string) =>
    Object.entries(isJsonObject(block) ? block : {})
      .filter(([, value]) => typeof value !== "object" && value !== "")
      .map(([key, value]) => [prefix + key, String(value)] as const);
  return new Map([
    ...scalars(file, "").filter(([key]) => !/(cert|key|ca)-file$|cert-auth$|auto-tls$/.test(key)),
    ...scalars(file["client-transport-security"], ""),
    ...scalars(file["peer-transport-security"], "peer-"),
  ]);
}

function withDefaults(given: ReadonlyMap<string, string>, launch: EtcdLaunch): EffectiveSettings {
  const unresolved: string[] = [];
  const text = (flag: string, fallback?: string) => {
    const value = given.get(flag) || (launch.isPartial === true ? computed : fallback);
    if (value?.includes(computed)) unresolved.push(flag);
    return known(value);
  };
  const path = (flag: string, fallback?: string) => {
    const value = text(flag, fallback);
    const absolute = value && absoluteIn(launch, value);
    const onHost = absolute && launch.onHost(absolute);
    if (value !== undefined && onHost === undefined) unresolved.push(flag);
    return onHost;
  };
  const urls = (flag: string, fallback?: string) =>
    (text(flag, fallback)?.split(",") ?? []).map((url) => url.trim()).filter((url) => url !== "");
  const tls = (prefix: string) =>
    knownFields({
      // etcd 3.3 also accepts --ca-file.
      ca: path(`${prefix}trusted-ca-file`, given.get(`${prefix}ca-file`)),
      certificate: path(`${prefix}cert-file`),
      key: path(`${prefix}key-file`),
    });
  // etcd advertises the address of its default route in place of localhost if it listens on all addresses.
  const advertised = (flag: string, [listener = ""]: readonly string[], fallback: string) =>
    urls(flag, listener.includes("//0.0.0.0:") ? computed : fallback);
  const name = text("name", "default");
  const listenPeerUrls = urls("listen-peer-urls", defaultPeerUrl);
  const listenClientUrls = urls("listen-client-urls", defaultClientUrl);
  const quotaBytes = parseQuota(text("quota-backend-bytes"));
  const settings = {
    ...knownFields({
      name,
      dataDirectory: path("data-dir", `${name ?? computed}.etcd`),
      walDirectory: path("wal-dir"),
      quotaBytes,
    }),
    peerUrls: advertised("initial-advertise-peer-urls", listenPeerUrls, defaultPeerUrl),
    listenPeerUrls,
    clientUrls: advertised("advertise-client-urls", listenClientUrls, defaultClientUrl),
    listenClientUrls,
    serverTls: tls(""),
    peerTls: tls("peer-"),
    files: [...launch.files],
  };
  return unresolved.length === 0 ? settings : { ...settings, unresolved };
}

const defaultPeerUrl = "http://localhost:2380";
const defaultClientUrl = "http://localhost:2379";

/** Checks whether a site has set this etcd up. A package's own unit, or one that has lost its settings, has etcd's default URLs. */
export function hasOwnUrls({ peerUrls, listenClientUrls }: EffectiveSettings): boolean {
  return peerUrls.join() !== defaultPeerUrl || listenClientUrls.join() !== defaultClientUrl;
}
