// For etcd as a systemd unit, finds which source provides the `initial-cluster` setting, and whether Quorate can write a new value there.
// A configuration file overrides everything else. Without one, flags override the environment. Source: etcd server/etcdmain/config.go.

import { isJsonList, isJsonObject } from "../../../core/json";
import { parseYamlText } from "../../../core/yaml-text";
import { flagOf } from "../../../nodes/pod";
import type { EtcdObstacle } from "../../observation";
import type { ReadSetting } from "./definition";
import { settingOf, type UnitText, variableOf } from "./unit-text";

/** The source of the etcd settings for a unit. */
export interface MembershipSource {
  readonly read: ReadSetting;
  /** Why etcd would ignore a newly written initial cluster, and how to fix that. */
  readonly obstacle: EtcdObstacle | undefined;
}

export function membershipFromEnvironment(text: UnitText, environmentFile: string): MembershipSource {
  return { read: (flag) => settingOf(text, flag), obstacle: environmentObstacle(text, environmentFile) };
}

function environmentObstacle(text: UnitText, environmentFile: string): EtcdObstacle | undefined {
  const { unit } = text;
  const flag = (["initial-cluster", "initial-cluster-state", "force-new-cluster", ...discoveryFlags] as const).find(
    (name) => {
      const value = flagOf(text.words, name);
      if (value === undefined || value === "false" || isVariable(value, variableOf(name))) return false;
      return !(name === "initial-cluster-state" && value === "existing");
    },
  );
  if (flag !== undefined)
    return {
      detail: `${unit} starts etcd with the flag --${flag}, which overrides ${environmentFile}`,
      nextStep: `remove --${flag} from the unit's ExecStart (\`systemctl edit --full ${unit}\`), so that ${environmentFile} takes effect`,
    };
  const discovery = discoveryFlags.find((name) => (text.variables.get(variableOf(name))?.value ?? "") !== "");
  if (discovery !== undefined)
    return {
      detail: `${unit} sets ${variableOf(discovery)}, so etcd uses discovery instead of an initial cluster`,
      nextStep: `remove ${variableOf(discovery)} from ${text.variables.get(variableOf(discovery))?.from ?? "the unit"}`,
    };
  if (!text.environmentFiles.includes(environmentFile)) {
    const [last] = text.environmentFiles.slice(-1);
    return {
      detail: `${unit} does not read ${environmentFile}`,
      nextStep:
        last === undefined
          ? `add EnvironmentFile=${environmentFile} to the unit, or set etcd.runner.environmentFile to the file that the unit reads`
          : `use the file that the unit reads: set etcd.runner.environmentFile: ${last}`,
    };
  }
  if (!text.texts.has(environmentFile))
    return {
      detail: `${unit} needs ${environmentFile}, which is missing or unreadable`,
      nextStep: `restore ${environmentFile}, using a healthy node's file as a template`,
    };
  if (unterminatedValues.some((pattern) => pattern.test(text.texts.get(environmentFile) ?? "")))
    return {
      detail: `${environmentFile} has a multi-line value, so the initial cluster cannot be written safely`,
      nextStep: `put each variable in ${environmentFile} on one line, and close all quotes`,
    };
  const later = ["initial-cluster", "initial-cluster-state", "force-new-cluster"]
    .map((name) => text.variables.get(variableOf(name))?.from)
    .find((from) => from !== undefined && isAfter(text.environmentFiles, from, environmentFile));
  if (later === undefined) return undefined;
  return {
    detail: `${unit} reads ${later} after ${environmentFile}, so the cluster settings in ${later} take precedence`,
    nextStep: `set etcd.runner.environmentFile: ${later}`,
  };
}

/** Matches a cluster setting that continues on the next line, or a trailing backslash or open quote that would swallow appended lines. */
const unterminatedValues = [
  /^[ \t]*(?:export[ \t]+)?ETCD_(?:INITIAL_CLUSTER\w*|FORCE_NEW_CLUSTER)[ \t]*=(?:.*\\|[ \t]*(["'])(?:(?!\1).)*)$/m,
  /\\\n?$/,
  /(?:^|\n)[^#;=\n]*=[ \t]*(["'])(?:(?!\1)[\s\S])*$/,
];

export function membershipFromFile(text: UnitText, path: string): MembershipSource {
  const content = text.texts.get(path);
  // Detect force-new-cluster even in a file that cannot be parsed, because such a member must not be started.
  const isForcing = /force-new-cluster["']?[ \t]*:[ \t]*["']?(1|t|true)\b/i.test(content ?? "");
  const refuse = (why: string): MembershipSource => ({
    read: (flag) => (isForcing && flag === "force-new-cluster" ? "true" : undefined),
    obstacle: {
      detail: `${text.unit} starts etcd with the configuration file ${path}, ${why}`,
      nextStep: `rewrite ${path} as plain YAML with one setting per line, like etcd's sample config`,
    },
  });
  if (content === undefined) return refuse("which cannot be read");
  const isOneBlock = !/^(\s*[[{]|---\s*\S|\.\.\.)/m.test(content) && (content.match(/^---/gm)?.length ?? 0) < 2;
  const values = isOneBlock ? tryParseYaml(content) : undefined;
  // The step that starts the member edits this file with sed, which finds only keys at the start of a line. A key anywhere else would
  // stay unchanged, or the edit would break the file.
  const found = new Set([...content.matchAll(/^["']?([\w-]+)["']?[ \t]*:/gm)].map(([, key]) => key));
  // sed also cannot safely replace a setting that is a list (its items may be unindented) or that a YAML alias may refer to.
  const isEntangled = /:[ \t]+\*\S/.test(content) || (isJsonObject(values) && isJsonList(values["initial-cluster"]));
  if (isEntangled || !isJsonObject(values) || !Object.keys(values).every((key) => found.has(key)))
    return refuse("which cannot be edited safely");
  const read = (flag: string) => {
    const value = values[flag];
    return value === undefined || value === null ? undefined : String(value);
  };
  const discovery = discoveryFlags.find((flag) => (read(flag) ?? "") !== "");
  if (discovery === undefined) return { read, obstacle: undefined };
  const nextStep = `remove ${discovery} from ${path}`;
  const detail = `${path} sets ${discovery}, so etcd uses discovery instead of an initial cluster`;
  return { read, obstacle: { detail, nextStep } };
}

/** Parses YAML. Returns undefined if it is invalid. */
function tryParseYaml(content: string): unknown {
  try {
    return parseYamlText(content);
  } catch {
    return undefined;
  }
}

const discoveryFlags = ["discovery", "discovery-srv"] as const;

function isVariable(value: string, name: string): boolean {
  return value === `$${name}` || value === `\${${name}}`;
}

function isAfter(files: readonly string[], file: string, other: string): boolean {
  return files.lastIndexOf(file) > files.lastIndexOf(other);
}
