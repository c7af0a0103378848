// The public part of manifests.ts. It has its own file, so that the package's types do not depend on those of the other parts.

import * as path from "node:path";
import type { PodTemplate } from "../src/resources";
import { readManifests, refuse } from "./manifests";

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
