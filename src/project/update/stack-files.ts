// Reads the files that declare a stack: Pulumi.<stack>.yaml, fleet.yaml and the manifest directory.

import * as fs from "node:fs";
import * as path from "node:path";
import { isJsonObject, type JsonObject, type JsonValue, objectAt, textAt } from "../../core/json";
import { checkedAliases } from "../../core/yaml-text";
import { structureOf } from "../../engine/config-value";
import type { Project } from "../../engine/project";
import { readConfigDocument } from "../../engine/stack-config";
import { fleetFileName, overlay } from "../../fleet/declaration";
import { readFleet } from "../../fleet/read-fleet";
import { readManifestText } from "../../nodes/declared-manifest";
import type { ManifestFiles } from "./manifest-layout";

const prefix = "quorate:";

/** Returns the `quorate:` settings as the stack's program receives them. Secrets stay encrypted. */
export function settingsOf(project: Project, stack: string): JsonObject {
  const file = path.join(project.stackConfigDirectory, `Pulumi.${stack}.yaml`);
  const own = Object.entries(objectAt(readConfigDocument(file).toJS(checkedAliases), "config"))
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, value]) => {
      const structure = structureOf(value);
      return [key.slice(prefix.length), isJsonObject(structure) ? structure : value] as [string, JsonValue];
    });
  return overlay(clustersOf(project).find(({ name }) => name === stack)?.settings ?? {}, Object.fromEntries(own));
}

function clustersOf({ programDirectory }: Project) {
  const file = path.join(programDirectory, fleetFileName);
  return fs.existsSync(file) ? readFleet(file) : [];
}

/** Returns the absolute path of a stack's manifest directory, or undefined if there is none. */
export function manifestDirectoryOf(project: Project, settings: JsonObject): string | undefined {
  const folder = path.resolve(project.programDirectory, textAt(settings, "manifests") ?? "manifests");
  return settings.nodes !== undefined && fs.existsSync(folder) ? folder : undefined;
}

/** Reads the common manifests and the node-specific manifests of the given nodes. */
export function readManifestFiles(folder: string, nodes: readonly string[]): ManifestFiles {
  const files = ["", ...nodes.map((node) => `${node}/`)]
    .filter((inner) => fs.existsSync(path.join(folder, inner)))
    .flatMap((inner) => fs.readdirSync(path.join(folder, inner)).map((name) => `${inner}${name}`))
    .filter((file) => /\.ya?ml$/.test(file));
  return new Map(files.sort().map((file) => [file, readManifestText(path.join(folder, file))]));
}

/** Returns the reason why editing this directory could affect another cluster, or undefined if it is safe to edit. */
export function whyShared(project: Project, stack: string, folder: string, files: ManifestFiles): string | undefined {
  const real = fs.realpathSync(folder);
  const isInside = (parent: string, file: string) => `${file}${path.sep}`.startsWith(`${parent}${path.sep}`);
  const ours = new Set([real, ...[...files.keys()].map((file) => path.join(real, file))]);
  const users = otherStacks(project, stack).filter((name) => {
    const settings = settingsOf(project, name);
    const other = manifestDirectoryOf(project, settings);
    if (other === undefined) return false;
    const theirs = readManifestFiles(other, Object.keys(objectAt(settings, "nodes"))).keys();
    return ["", ...theirs].some((file) => ours.has(fs.realpathSync(path.join(other, file))));
  });
  if (users.length > 0) return `is also used by ${users.length === 1 ? "stack" : "stacks"} ${users.join(", ")}`;
  if (!isInside(fs.realpathSync(project.root), real)) return "is outside the project";
  const linked = [...files.keys()].find((file) => fs.realpathSync(path.join(real, file)) !== path.join(real, file));
  return linked === undefined ? undefined : `reaches ${linked} through a symbolic link`;
}

/** Returns a directory of the stack that does not exist yet. */
export function freeFolder(
  { project, name }: { readonly project: Project; readonly name: string },
  base: string,
): string {
  for (let number = 1; ; number += 1) {
    const folder = path.join(project.programDirectory, name, number === 1 ? base : `${base}-${number}`);
    if (!fs.existsSync(folder)) return folder;
  }
}

export function otherStacks(project: Project, stack: string): readonly string[] {
  const withFile = fs
    .readdirSync(project.stackConfigDirectory)
    .flatMap((name) => /^Pulumi\.(.+)\.yaml$/.exec(name)?.[1] ?? []);
  const all = new Set([...withFile, ...clustersOf(project).map(({ name }) => name)]);
  return [...all].filter((name) => name !== stack).sort();
}
