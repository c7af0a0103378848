// Reads a stack's Pods from YAML files: <dir>/<pod>.yaml applies to all nodes, <dir>/<node>/<pod>.yaml to one node.
// In any string of a Pod, {{name}} is replaced with the node's name and {{<key>}} with one of the node's values.

import * as fs from "node:fs";
import * as path from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { isRecoveryError } from "../src/core/errors";
import type { JsonObject } from "../src/core/json";
import { parseDeclaredManifest, readManifestText } from "../src/nodes/declared-manifest";
import { fillTemplate, placeholdersIn, placeholderValue } from "../src/nodes/pod-template";
import type { NodeValues, Pod, PodTemplate } from "../src/resources";

/** The Pods in one directory, and all errors found there. */
export interface ParsedManifests {
  readonly pods: Readonly<Record<string, PodTemplate>>;
  readonly mistakes: readonly string[];
}

/**
 * Returns a Pod template for each <pod>.yaml in a directory, for `staticPods`. A relative path starts at the program's directory.
 * {{name}} is replaced with the node's name, and any other {{key}} with one of its `values`. Subdirectories are not read.
 * @throws RunError if the directory has no manifest or an invalid one.
 */
export function readStaticPods(directory: string): Readonly<Record<string, PodTemplate>> {
  const folder = path.resolve(directory);
  const { pods, mistakes } = readManifests(folder, []);
  refuse(mistakes);
  if (Object.keys(pods).length === 0) refuse([`${folder} has no <pod>.yaml: copy the static pod manifests there`]);
  return pods;
}

/** Reads the YAML files in a directory. A missing directory is an error unless `isOptional` is set. */
export function readManifests(folder: string, nodes: readonly NodeValues[], isOptional = false): ParsedManifests {
  if (!fs.existsSync(folder)) {
    return {
      pods: {},
      mistakes: isOptional ? [] : [`${folder} not found: it must contain one <pod>.yaml for each static pod`],
    };
  }
  const files = fs
    .readdirSync(folder)
    .filter((name) => /\.ya?ml$/i.test(name))
    .sort();
  const read = files.map((name) => readManifest(path.join(folder, name), nodes));
  return {
    pods: Object.fromEntries(read.map(({ pod }) => pod).filter((pod) => pod !== undefined)),
    mistakes: read.flatMap(({ mistakes }) => mistakes),
  };
}

function readManifest(
  file: string,
  nodes: readonly NodeValues[],
): { readonly pod?: readonly [string, PodTemplate]; readonly mistakes: readonly string[] } {
  if (!/\.ya?ml$/.test(file)) return { mistakes: [`${file}: the file extension must be lower case`] };
  let pod: JsonObject;
  try {
    pod = parseDeclaredManifest(file, readManifestText(file)).pod;
  } catch (error) {
    if (isRecoveryError(error)) return { mistakes: [error.message] };
    throw error;
  }
  const name = path.basename(file).replace(/\.ya?ml$/, "");
  const keys = [...new Set(placeholdersIn(pod))];
  const missingOn = (node: NodeValues) =>
    keys
      .filter((key) => placeholderValue(node, key) === undefined)
      .map((key) => `${file}: node ${node.name} has no value for {{${key}}}; set it under nodes.${node.name}.values`);
  const template = (node: NodeValues) => {
    refuse(missingOn(node));
    return fillTemplate(pod, node) as Pod;
  };
  const mistakes = nodes.flatMap(missingOn);
  return mistakes.length > 0 ? { mistakes } : { pod: [name, template], mistakes };
}

function refuse(mistakes: readonly string[]): void {
  if (mistakes.length > 0) throw new pulumi.RunError(mistakes.join("\n"));
}
