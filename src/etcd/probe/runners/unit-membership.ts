// For etcd as a systemd unit, finds where a new initial cluster must be written so that etcd reads it.

import { isJsonList } from "../../../core/json";
import { quoteWord } from "../../../core/quote";
import {
  computed,
  type EtcdLaunch,
  type LaunchSettings,
  parseConfiguration,
  parseFlags,
  readLaunch,
  variableOf,
} from "../../launch";
import type { EtcdDefinition, EtcdObstacle } from "../../observation";
import { type UnitText, unitLaunch, withoutComments } from "../../unit-text";
import type { RunnerOf } from "./runner-reader";

/** Empty if the initial cluster belongs in the declared environment file. */
type MembershipPlace = Pick<EtcdDefinition, "obstacle" | "configurationFile" | "inlineMembership">;

const membershipFlags = ["initial-cluster", "initial-cluster-state", "initial-cluster-token"] as const;
const discoveryFlags = ["discovery", "discovery-srv", "discovery-token"] as const;

export function findMembershipPlace(
  runner: RunnerOf<"systemd">,
  text: UnitText,
  launch: EtcdLaunch,
  settings: LaunchSettings,
): MembershipPlace {
  const { configuration, given } = settings;
  const { unit } = runner;
  const discovery = discoveryFlags.find((flag) => given.get(flag));
  const missing = text.missingFile === undefined ? undefined : missingFile(unit, text.missingFile);
  if (configuration !== undefined) {
    const { path } = configuration;
    const obstacle =
      configurationObstacle(unit, path, configuration.text) ??
      (discovery && usesDiscovery(path, discovery, path)) ??
      missing;
    return { configurationFile: path, obstacle };
  }
  if (missing !== undefined) return { obstacle: missing };
  if (discovery !== undefined) {
    const variable = launch.environment.get(variableOf(discovery));
    const setting = variable === undefined ? `--${discovery}` : variableOf(discovery);
    return { obstacle: usesDiscovery(unit, setting, variable?.from ?? "the unit") };
  }
  const obstacle = environmentObstacle(runner, text, launch);
  if (obstacle === undefined) return {};
  const inlineMembership = findInline(text, launch, settings);
  return inlineMembership === undefined ? { obstacle } : { inlineMembership };
}

/** Checks that etcd would get the values that the start step writes to the environment file, by reading the unit with that change. */
function environmentObstacle(
  { unit, environmentFile }: RunnerOf<"systemd">,
  text: UnitText,
  launch: EtcdLaunch,
): EtcdObstacle | undefined {
  const content = text.texts.get(environmentFile);
  const written = "written-by-quorate";
  const edited = [
    (content ?? "").replace(
      /^[ \t]*(export[ \t]+)?ETCD_(INITIAL_CLUSTER(_STATE|_TOKEN)?|FORCE_NEW_CLUSTER)[ \t]*=.*/gm,
      "",
    ),
    ...membershipFlags.map((flag) => `${variableOf(flag)}=${written}`),
  ].join("\n");
  const next = unitLaunch({ ...text, texts: new Map([...text.texts, [environmentFile, edited]]) });
  const { given } = readLaunch(next);
  const ignored = [
    ...membershipFlags.filter((flag) => given.get(flag) !== written),
    ...(mayForce(given) ? ["force-new-cluster"] : []),
  ];
  // etcd 3.4 and later also refuse to start if a setting is both a flag and a variable.
  const flag = ignored.find((name) => parseFlags(next.args).has(name));
  if (flag !== undefined)
    return {
      detail: `${unit} starts etcd with the flag --${flag}, which overrides ${environmentFile}`,
      nextStep: `remove --${flag} from the unit's ExecStart (\`systemctl edit --full ${quoteWord(unit)}\`), so that ${environmentFile} takes effect`,
    };
  if (!next.files.includes(environmentFile)) {
    const last = environmentFileOf(text, launch);
    return {
      detail: `${unit} does not read ${environmentFile}`,
      nextStep:
        last === undefined
          ? `add EnvironmentFile=${environmentFile} to the unit, or set etcd.runner.environmentFile to the file that the unit reads`
          : `use the file that the unit reads: set etcd.runner.environmentFile: ${last}`,
    };
  }
  if (content === undefined) return missingFile(unit, environmentFile);
  if (unterminatedValues.some((pattern) => pattern.test(content)))
    return {
      detail: `${environmentFile} has a multi-line value, so the initial cluster cannot be written safely`,
      nextStep: `put each variable in ${environmentFile} on one line, and close all quotes`,
    };
  // A member that joins does not use the token.
  const lost = ignored.find((name) => name !== "initial-cluster-token");
  if (lost === undefined && !hidesMembershipFlag(text, next)) return undefined;
  const later = lost && next.environment.get(variableOf(lost))?.from;
  if (later !== undefined && text.environmentFiles.includes(later))
    return {
      detail: `${unit} reads ${later} after ${environmentFile}, so the cluster settings in ${later} take precedence`,
      nextStep: `set etcd.runner.environmentFile: ${later}`,
    };
  return {
    detail: `${unit} may not pass ${variableOf(lost ?? "initial-cluster")} from ${environmentFile} on to etcd`,
    nextStep: `change the unit or its script so that etcd takes its initial cluster only from ${environmentFile}`,
  };
}

/** Checks for a script that computes its arguments, and mentions a membership flag that may be one of them. */
function hidesMembershipFlag({ texts }: UnitText, { args, files, isPartial }: EtcdLaunch): boolean {
  const mentions = (file: string) =>
    /-(initial-cluster|force-new-cluster|config-file)/.test(withoutComments(texts.get(file) ?? ""));
  return (
    (isPartial === true || args.some((arg) => arg.includes(computed) && !arg.startsWith("-"))) && files.some(mentions)
  );
}

/** Returns the environment file to declare: the last one with cluster settings, or else the last one that the unit reads. */
export function environmentFileOf(text: UnitText, launch: EtcdLaunch): string | undefined {
  const sources = membershipFlags.map((flag) => launch.environment.get(variableOf(flag))?.from);
  const isPlain = (path: string) => !text.unitFiles.includes(path) && !text.texts.get(path)?.startsWith("#!");
  const own = launch.files.filter(isPlain);
  const hasSettings = (path: string) => /^[ \t]*ETCD_/m.test(text.texts.get(path) ?? "");
  return own.findLast((path) => sources.includes(path)) ?? own.findLast(hasSettings) ?? text.environmentFiles.at(-1);
}

/** Finds the one file that has the membership as plain values, which the start step can replace where they stand. */
function findInline(
  text: UnitText,
  launch: EtcdLaunch,
  { given, read }: LaunchSettings,
): MembershipPlace["inlineMembership"] {
  const flags = parseFlags(launch.args);
  if (read("initial-cluster") === undefined || mayForce(given) || launch.isPartial || flags.has(computed))
    return undefined;
  const contentOf = (path: string) => withoutComments(text.texts.get(path) ?? "");
  const command = text.unitFiles.findLast((path) => /^[ \t]*ExecStart[ \t]*=/m.test(contentOf(path)));
  const inEffect = launch.files.filter((path) => path === command || !text.unitFiles.includes(path));
  const sourcesOf = (flag: string) => {
    if (!flags.has(flag)) return [launch.environment.get(variableOf(flag))?.from];
    const found = inEffect.filter((path) => new RegExp(`-${flag}[=\\s]`).test(contentOf(path)));
    return found.length === 0 ? [undefined] : found;
  };
  const present = ["initial-cluster", "initial-cluster-state"].filter((flag) => given.has(flag));
  const [path, ...others] = new Set(present.flatMap(sourcesOf));
  // A package or a generator owns these files, and all instances of a template share it.
  if (path === undefined || others.length > 0 || /^\/(usr\/lib|lib|run)\/|@\.service/.test(path)) return undefined;
  const content = contentOf(path);
  const count = (pattern: string) => content.match(new RegExp(pattern, "gm"))?.length ?? 0;
  const plainValue = String.raw`["']?(?!-)(?:[\w=:,./%[\]$-]|(?<=\$)\{\w+\})+["']{0,2}(?=\s|$)`;
  const isPlain = (flag: string) =>
    count(`-${flag}(?![\\w-])|\\b${variableOf(flag)}[ \\t]*=`) ===
    count(`(?<![^\\s"'=])(?:--?${flag}(?:=|[ \\t]+)|${variableOf(flag)}=)${plainValue}`);
  if (!membershipFlags.every(isPlain) || present.some((flag) => read(flag) === undefined)) return undefined;
  if (given.has("initial-cluster-state")) return { path, addsState: false };
  const canAdd =
    count(String.raw`(?<!\S)--?initial-cluster[= \t]`) > 0 && !launch.environment.has("ETCD_INITIAL_CLUSTER_STATE");
  return canAdd ? { path, addsState: true } : undefined;
}

function mayForce(given: LaunchSettings["given"]): boolean {
  return !/^(0|f|false)$/i.test(given.get("force-new-cluster") ?? "false");
}

export function missingFile(unit: string, path: string): EtcdObstacle {
  return {
    detail: `${unit} needs ${path}, which is missing or unreadable`,
    nextStep: `restore ${path}, using a healthy node's file as a template`,
  };
}

function usesDiscovery(subject: string, setting: string, place: string): EtcdObstacle {
  return {
    detail: `${subject} sets ${setting}, so etcd uses discovery instead of an initial cluster`,
    nextStep: `remove ${setting} from ${place}`,
  };
}

/** Matches a cluster setting that continues on the next line, or a trailing backslash or open quote that would swallow appended lines. */
const unterminatedValues = [
  /^[ \t]*(?:export[ \t]+)?ETCD_(?:INITIAL_CLUSTER\w*|FORCE_NEW_CLUSTER)[ \t]*=(?:.*\\|[ \t]*(["'])(?:(?!\1).)*)$/m,
  /\\\n?$/,
  /(?:^|\n)[^#;=\n]*=[ \t]*(["'])(?:(?!\1)[\s\S])*$/,
];

function configurationObstacle(unit: string, path: string, content: string | undefined): EtcdObstacle | undefined {
  const refuse = (why: string): EtcdObstacle => ({
    detail: `${unit} starts etcd with the configuration file ${path}, ${why}`,
    nextStep: `rewrite ${path} as plain YAML with one setting per line, like etcd's sample config`,
  });
  if (content === undefined) return refuse("which cannot be read");
  const isOneBlock = !/^(\s*[[{]|---[ \t]*\S|\.\.\.)/m.test(content) && (content.match(/^---/gm)?.length ?? 0) < 2;
  const values = isOneBlock ? parseConfiguration(content) : undefined;
  // The step that starts the member edits this file with sed, which finds only keys at the start of a line. A key anywhere else would
  // stay unchanged, or the edit would break the file.
  const found = new Set([...content.matchAll(/^["']?([\w-]+)["']?[ \t]*:/gm)].map(([, key]) => key));
  // sed also cannot safely replace a setting that is a list (its items may be unindented) or that a YAML alias may refer to.
  const isEntangled = /:[ \t]+\*\S/.test(content) || isJsonList(values?.["initial-cluster"]);
  const isEditable = values !== undefined && !isEntangled && Object.keys(values).every((key) => found.has(key));
  return isEditable ? undefined : refuse("which cannot be edited safely");
}
