// Reads a stack's Pods from YAML files: <dir>/<pod>.yaml applies to all nodes, <dir>/<node>/<pod>.yaml to one node.
// In any string of a Pod, {{name}} is replaced with the node's name and {{<key>}} with one of the node's values.

import * as fs from "node:fs";
import * as path from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { isRecoveryError } from "../src/core/errors";
import { type JsonObject, mapStrings } from "../src/core/json";
import { parseDeclaredManifest, readManifestText } from "../src/nodes/declared-manifest";
import { fillTemplate, placeholdersIn, placeholderValue } from "../src/nodes/pod-template";
import { plainCredentialsOf, type SecretValues, secretNamesIn, withSecretValues } from "../src/nodes/secret-values";
import type { NodeValues, Pod, PodTemplate } from "../src/resources";

/** The Pods in one directory, and all errors found there. */
export interface ParsedManifests {
  readonly pods: Readonly<Record<string, PodTemplate>>;
  readonly mistakes: readonly string[];
  /** The files that hold a credential in plain text. */
  readonly exposed: readonly string[];
}

/** Reads the YAML files in a directory. A missing directory is an error unless `isOptional` is set. */
export function readManifests(
  folder: string,
  nodes: readonly NodeValues[],
  isOptional = false,
  secrets: SecretValues = {},
): ParsedManifests {
  if (!fs.existsSync(folder)) {
    return {
      pods: {},
      exposed: [],
      mistakes: isOptional ? [] : [`${folder} not found: it must contain one <pod>.yaml for each static pod`],
    };
  }
  const files = fs
    .readdirSync(folder)
    .filter((name) => /\.ya?ml$/i.test(name))
    .sort();
  const read = files.map((name) => readManifest(path.join(folder, name), nodes, secrets));
  return {
    pods: Object.fromEntries(read.map(({ pod }) => pod).filter((pod) => pod !== undefined)),
    mistakes: read.flatMap(({ mistakes }) => mistakes),
    exposed: read.flatMap(({ exposed }) => exposed ?? []),
  };
}

function readManifest(
  file: string,
  nodes: readonly NodeValues[],
  secrets: SecretValues,
): { readonly pod?: readonly [string, PodTemplate]; readonly mistakes: readonly string[]; readonly exposed?: string } {
  if (!/\.ya?ml$/.test(file)) return { mistakes: [`${file}: the file extension must be lower case`] };
  let pod: JsonObject;
  try {
    pod = parseDeclaredManifest(file, readManifestText(file)).pod;
  } catch (error) {
    if (isRecoveryError(error)) return { mistakes: [error.message] };
    throw error;
  }
  const name = path.basename(file).replace(/\.ya?ml$/, "");
  const keys = [...new Set(placeholdersIn(pod))].filter((key) => !Object.hasOwn(secrets, key));
  const missingOn = (node: NodeValues) =>
    keys
      .filter((key) => placeholderValue(node, key) === undefined)
      .map((key) => {
        const place = key.startsWith("secret-") ? "secretValues, as a secret" : `nodes.${node.name}.values`;
        return `${file}: node ${node.name} has no value for {{${key}}}; set it under ${place}`;
      });
  const template = (node: NodeValues) => {
    refuse(missingOn(node));
    // A program's own values may record which of them are read, so they are copied only if necessary.
    if (secretNamesIn(pod, secrets).length === 0) return fillTemplate(pod, node) as Pod;
    const own = withSecretValues(node, secrets);
    const fill = (text: string) =>
      secretNamesIn(text, secrets).length === 0 ? fillTemplate(text, own) : pulumi.secret(fillTemplate(text, own));
    return mapStrings(pod, fill as (text: string) => string) as Pod;
  };
  const mistakes = nodes.flatMap(missingOn);
  if (mistakes.length > 0) return { mistakes };
  return { pod: [name, template], mistakes, ...(plainCredentialsOf(pod, secrets).length > 0 && { exposed: file }) };
}

export function refuse(mistakes: readonly string[]): void {
  if (mistakes.length > 0) throw new pulumi.RunError(mistakes.join("\n"));
}
