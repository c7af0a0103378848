// The public part of files.ts. It has its own file, so that the package's types do not depend on those of the other parts.

import * as path from "node:path";
import * as pulumi from "@pulumi/pulumi";
import { mapValues } from "../src/core/json";
import type { ControlPlaneNodeArgs } from "../src/resources";
import { loadBalancersOf, readNodeFiles } from "./files";
import { configError } from "./stack-config";

/**
 * Returns the nodes with the files of a directory that `quorate init` or `quorate capture` wrote. A relative path starts at the program's
 * directory. The nodes' `values` must be plain strings. Secret texts come from the config key `quorate:secretFiles`.
 * @throws RunError if the directory is invalid, or a node already has `files`.
 */
export function withFiles(
  directory: string,
  nodes: Readonly<Record<string, ControlPlaneNodeArgs>>,
): Readonly<Record<string, ControlPlaneNodeArgs>> {
  const treeNodes = Object.entries(nodes).map(([name, { values = {}, files }]) => {
    if (files !== undefined) throw configError([`node ${name} already has files: add them to ${directory}`]);
    if (!isPlain(values)) throw configError([`node ${name}: withFiles needs values that are plain strings`]);
    return { name, values, sharesCommon: true };
  });
  const secrets = new pulumi.Config("quorate").getObject<Record<string, string>>("secretFiles");
  const found = readNodeFiles(path.resolve(directory), secrets, treeNodes);
  return mapValues(nodes, (node, name) => {
    const loadBalancers = loadBalancersOf(found[name]);
    if (Object.keys(loadBalancers).length === 0) return { ...node, ...found[name] };
    const services = pulumi.output(node.services ?? {}).apply((own) => ({ ...loadBalancers, ...own }));
    return { ...node, ...found[name], services };
  });
}

function isPlain(values: object): values is Record<string, string> {
  const isResolved = !(values instanceof Promise) && !pulumi.Output.isInstance(values);
  return isResolved && Object.values(values).every((value) => typeof value === "string");
}
