// Parses fleet.yaml, which declares many clusters. Each cluster is a stack and uses the stack settings without the `quorate:` prefix.

import { dirname, resolve } from "node:path";
import { z } from "zod";
import { countText } from "../core/count";
import { inputError } from "../core/errors";
import {
  isJsonObject,
  type JsonObject,
  type JsonValue,
  mapValues,
  objectAt,
  ownValue,
  textAt,
  valueAt,
} from "../core/json";
import { limits } from "../core/limits";
import { plainMessages } from "../core/mistake";
import { parseUserYaml } from "../core/user-yaml";

/** The fleet file is stored in the same directory as the stack's program. */
export const fleetFileName = "fleet.yaml";

/**
 * The environment variable in which `quorate fleet` passes a cluster to the stack's program, as JSON. The program then does not parse
 * fleet.yaml again, so `up` uses the same settings as the preview.
 */
export const clusterVariable = "QUORATE_CLUSTER";

export interface Cluster {
  /** The stack name. */
  readonly name: string;
  readonly settings: JsonObject;
}

/** Settings that are only allowed in the stack config file: secrets, and decisions about a single incident. */
const stackOnlySettings = [
  "clientSecret",
  "director.clientSecret",
  "passphrase",
  "etcd.restore",
  "accept",
  "massRecovery",
  "snapshot",
  "sourceSurvivor",
];
/** Settings that identify a cluster. As defaults, they would point several stacks at the same cluster. */
const perClusterSettings = [
  "nodes",
  "deployment",
  "inventory",
  "output",
  "backups",
  "directory",
  "etcd.identity",
  "etcd.members",
  "etcd.retired",
  "etcd.storedSnapshots",
  "etcd.keptSnapshots",
];

function settingsSchema(notShared: readonly string[] = []) {
  return z
    .record(z.string(), z.json())
    .nullish()
    .transform((given, context): JsonObject => {
      const settings = given ?? {};
      const has = (path: string) => valueAt(settings, ...path.split(".")) !== undefined;
      const refuse = (paths: readonly string[], message: string) => {
        for (const path of paths) context.addIssue({ code: "custom", path: [path], message });
      };
      const nodeSecrets = Object.keys(objectAt(settings, "nodes"))
        .filter((node) => valueAt(settings, "nodes", node, "access", "director", "clientSecret") !== undefined)
        .map((node) => `nodes.${node}.access.director.clientSecret`);
      refuse(
        [...stackOnlySettings.filter(has), ...nodeSecrets],
        "must be set in the stack config file, Pulumi.<cluster>.yaml",
      );
      refuse(notShared.filter(has), "must be set per cluster, not under defaults");
      refuse(
        Object.keys(settings).filter((key) => key.includes(":")),
        "must be written without the `quorate:` prefix",
      );
      // The stack's program would parse a string that starts with "{" as JSON, which would bypass the checks above.
      refuse(
        Object.keys(settings).filter((key) => textAt(settings, key)?.trimStart().startsWith("{")),
        "must be a map, not a quoted string",
      );
      return settings;
    });
}

const fleetSchema = z.strictObject({
  defaults: settingsSchema(perClusterSettings),
  clusters: z.record(z.string(), settingsSchema()).superRefine((clusters, context) => {
    const names = Object.keys(clusters);
    if (names.length === 0) context.addIssue({ code: "custom", message: "must contain at least one cluster" });
    // Names must start with a letter. JavaScript sorts numeric keys first, which would change the order of the clusters.
    for (const name of names.filter((candidate) => !/^[A-Za-z][\w.-]{0,99}$/.test(candidate)))
      context.addIssue({
        code: "custom",
        path: [name],
        message: 'must start with a letter and contain only letters, digits, "_", "-" and "."',
      });
  }),
});

/** Returns the clusters in file order, with the defaults applied. @throws RecoveryError "input" that lists every error. */
export function parseFleet(file: string, text: string): readonly Cluster[] {
  const data = parseUserYaml(file, text, {
    limits: { tokens: limits.fleetTokens },
    invalid: " is not valid YAML",
  });
  const parsed = fleetSchema.safeParse(data ?? {}, plainMessages);
  if (!parsed.success) {
    const problems = parsed.error.issues.map(({ path, message }) => `${path.join(".") || "top level"}: ${message}`);
    throw inputError(`${file} has ${countText(problems.length, "error")}`, {
      problems,
      hint: "see docs/how-to/fleet.md for an example",
    });
  }
  const { defaults, clusters } = parsed.data;
  const all = Object.entries(clusters).map(([name, own]) => ({ name, settings: overlay(defaults, own) }));
  refuseShared(file, all);
  return all;
}

/**
 * Rejects clusters that share a node. This happens when a user copies a cluster's entry and edits only part of it. `up` for the copy
 * would then overwrite the other cluster's node.
 */
function refuseShared(file: string, clusters: readonly Cluster[]): void {
  const owners = new Map<string, string>();
  for (const { name, settings } of clusters) {
    // A leftover backup stack has the nodes of its cluster. Its own run fails, and must not stop the others' from being read.
    if (settings.topology === "backup") continue;
    const places = [
      settings.deployment && deploymentOf(settings),
      ...machinesIn(objectAt(settings, "nodes"), dirname(file)),
    ];
    for (const place of places.filter((candidate) => typeof candidate === "string")) {
      const owner = owners.get(place) ?? name;
      if (owner !== name)
        throw inputError(`${file}: ${owner} and ${name} both declare ${place}`, {
          hint: "correct one of the two clusters",
        });
      owners.set(place, name);
    }
  }
}

/**
 * Returns a string that identifies each node's machine, regardless of the ssh user or key. Two names for the same host are not detected.
 * `folder` is the base directory for relative paths.
 */
export function machinesIn(nodes: Readonly<Record<string, unknown>>, folder: string): readonly string[] {
  return Object.entries(nodes as JsonObject).flatMap(([node, declared]) => {
    const access = objectAt(declared, "access");
    const { kind, host, port = 22, jumpHost, configFile, world, instance } = access;
    const pathOf = (given: JsonValue | undefined) => resolve(folder, String(given));
    if (kind === "simulated") return [`${node} of ${pathOf(world)}`];
    if (kind === "bosh") return [`${instance} of ${deploymentOf(access)}`];
    if (kind === "local") return ["this machine"];
    if (host === undefined) return [];
    const behind = jumpHost === undefined ? "" : ` behind ${jumpHost}`;
    return [
      `the node at ${String(host).toLowerCase()}:${port}${behind}${configFile ? ` of ${pathOf(configFile)}` : ""}`,
    ];
  });
}

function deploymentOf(settings: JsonObject): string {
  return `the deployment ${settings.deployment} at ${textAt(settings, "director", "environment") ?? "the default director"}`;
}

/** Merges maps recursively. Any other value in `overrides` replaces the value in `base`. */
export function overlay(base: JsonObject, overrides: JsonObject): JsonObject {
  const merged = mapValues(overrides, (value, key): JsonValue => {
    const other = ownValue(base, key);
    return isJsonObject(other) && isJsonObject(value) ? overlay(other, value) : value;
  });
  return { ...base, ...merged };
}
