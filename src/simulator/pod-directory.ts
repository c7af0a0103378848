// Reads Pods for simulated nodes from a stack's manifest directory. The manifests contain placeholders such as {{name}}. This file does
// not use the Pulumi program that declares the Pods, so that the simulated nodes do not depend on the code under test.

import * as fs from "node:fs";
import * as path from "node:path";
import { inputError } from "../core/errors";
import { type JsonObject, mapStrings } from "../core/json";
import { packageRoot } from "../core/package-root";
import { parseDeclaredManifest, readManifestText } from "../nodes/declared-manifest";

const demoManifests = path.join(packageRoot, "stacks/demo/manifests");

/**
 * Returns the Pod of every <pod>.yaml in a directory, sorted by file name, with one node's values filled in.
 * @throws RecoveryError "input" if a file does not contain an object or a placeholder has no value.
 */
export function readPodDirectory(directory: string, values: Readonly<Record<string, string>>): readonly JsonObject[] {
  const names = fs.readdirSync(directory).filter((name) => name.endsWith(".yaml"));
  return names.sort().map((name) => {
    const file = path.join(directory, name);
    const { pod } = parseDeclaredManifest(file, readManifestText(file));
    return mapStrings(pod, (text) => fill(text, values, file)) as JsonObject;
  });
}

/** By node index. Parsing the manifests takes longer than a simulated repair. */
const demoPods: (readonly JsonObject[])[] = [];

/** Returns nodes cp-0, cp-1, ... of a kubeadm control plane, with the Pods of the demo stack. */
export function kubeadmNodes(count: number) {
  return Array.from({ length: count }, (_, index) => {
    const values = { name: `cp-${index}`, address: `10.0.0.${11 + index}` };
    demoPods[index] ??= readPodDirectory(demoManifests, values);
    return { ...values, pods: demoPods[index] };
  });
}

function fill(text: string, values: Readonly<Record<string, string>>, file: string): string {
  return text.replace(/\{\{(\w+)\}\}/g, (_text, key: string) => {
    const filled = values[key];
    if (filled === undefined) throw inputError(`${file}: no value for {{${key}}}`);
    return filled;
  });
}
