// Reads the Pods of a stack from YAML files: <folder>/<pod>.yaml for every node, <folder>/<node>/<pod>.yaml for one.
// {{name}} and {{<value>}} in any text of a Pod stand for the node's name and its values.

import * as fs from "node:fs";
import * as path from "node:path";
import { isRecoveryError } from "../src/core/errors";
import type { JsonObject } from "../src/core/json";
import { parseDeclaredManifest, readManifestText } from "../src/nodes/declared-manifest";
import { fillTemplate, placeholdersIn, placeholderValue } from "../src/nodes/pod-template";
import type { NodeValues, Pod, PodTemplate } from "../src/resources";

/** The Pods of one folder, or every mistake in it. */
export interface ManifestFolder {
  readonly pods: Readonly<Record<string, PodTemplate>>;
  readonly mistakes: readonly string[];
}

/** Reads <folder>/*.yaml. A folder that does not exist is a mistake unless `isOptional`. */
export function readManifests(folder: string, nodes: readonly NodeValues[], isOptional = false): ManifestFolder {
  if (!fs.existsSync(folder)) {
    return {
      pods: {},
      mistakes: isOptional ? [] : [`${folder} does not exist: it has to hold one <pod>.yaml for each static pod`],
    };
  }
  const files = fs
    .readdirSync(folder)
    .filter((name) => /\.ya?ml$/i.test(name))
    .sort();
  const read = files.map((name) => readManifest(path.join(folder, name), nodes));
  return {
    pods: Object.fromEntries(read.flatMap(({ pod }) => (pod === undefined ? [] : [pod]))),
    mistakes: read.flatMap(({ mistakes }) => mistakes),
  };
}

function readManifest(
  file: string,
  nodes: readonly NodeValues[],
): { readonly pod?: readonly [string, PodTemplate]; readonly mistakes: readonly string[] } {
  if (!/\.ya?ml$/.test(file)) return { mistakes: [`${file}: write the extension in lower case`] };
  let pod: JsonObject;
  try {
    pod = parseDeclaredManifest(file, readManifestText(file)).pod;
  } catch (error) {
    if (isRecoveryError(error)) return { mistakes: [error.message] };
    throw error;
  }
  const name = path.basename(file).replace(/\.ya?ml$/, "");
  const missing = [
    ...new Set(
      nodes.flatMap((node) =>
        placeholdersIn(pod)
          .filter((key) => placeholderValue(node, key) === undefined)
          .map((key) => `${file}: node ${node.name} has no value {{${key}}}: set it under nodes.${node.name}.values`),
      ),
    ),
  ];
  return missing.length > 0
    ? { mistakes: missing }
    : { pod: [name, (node) => fillTemplate(pod, node) as Pod], mistakes: [] };
}
