// Pods for simulated nodes, from a folder of manifests with {{name}} and other placeholders, as stacks keep them. Read here
// apart from the program that declares them, so that a world does not depend on the code that it is to test.

import * as fs from "node:fs";
import * as path from "node:path";
import { inputError } from "../core/errors";
import { type JsonObject, mapTexts } from "../core/json";
import { packageFolder } from "../core/package-folder";
import { parseDeclaredManifest, readManifestText } from "../nodes/declared-manifest";

const demoManifests = path.join(packageFolder, "stacks/demo/manifests");

/**
 * The Pods of every <pod>.yaml in a folder, sorted by file name, with the placeholders of one node filled in.
 * @throws RecoveryError "input" for a file that holds no object and a placeholder without a value.
 */
export function readPodFolder(folder: string, values: Readonly<Record<string, string>>): readonly JsonObject[] {
  const names = fs.readdirSync(folder).filter((name) => name.endsWith(".yaml"));
  return names.sort().map((name) => {
    const file = path.join(folder, name);
    const { pod } = parseDeclaredManifest(file, readManifestText(file));
    return mapTexts(pod, (text) => fill(text, values, file)) as JsonObject;
  });
}

/** Nodes cp-0, cp-1, ... of a kubeadm control plane, with the Pods of the demo stack. */
export function kubeadmNodes(count: number) {
  return Array.from({ length: count }, (_, index) => {
    const values = { name: `cp-${index}`, address: `10.0.0.${11 + index}` };
    return { ...values, pods: readPodFolder(demoManifests, values) };
  });
}

function fill(text: string, values: Readonly<Record<string, string>>, file: string): string {
  return text.replace(/\{\{(\w+)\}\}/g, (_text, key: string) => {
    const filled = values[key];
    if (filled === undefined) throw inputError(`${file}: there is no value for {{${key}}}`);
    return filled;
  });
}
