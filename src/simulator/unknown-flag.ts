// Injects an unknown flag into a manifest. The simulator has no list of valid flags, so it cannot detect the bad flag by itself. The
// injection therefore also marks the new command as failing on that node.

import { isJsonList, isJsonObject } from "../core/json";
import { containersIn } from "../nodes/pod";
import { readablePod, writeManifest } from "../nodes/world/manifest-files";
import { commandOf, programOf } from "./container-start";
import { nodeOf, type World, withNode } from "./world";

/** Appends the flag to the command of the manifest's first container, which then exits at every start. */
export function addUnknownFlag(world: World, name: string, fileName: string, flag: string): World {
  const { manifests, images } = nodeOf(world, name);
  const file = manifests[fileName];
  const pod = file && readablePod(file);
  const [first, ...others] = containersIn(pod ?? {});
  if (first === undefined || !isJsonObject(pod?.spec) || !isJsonList(first.command)) return world;
  const container = { ...first, command: [...first.command, flag] };
  const failure = { command: commandOf(container), message: flagError(programOf(container), flag) };
  const marked = withNode(world, name, {
    images: [...images, { name: String(first.image), executables: [], failure }],
  });
  const spec = { ...pod.spec, containers: [container, ...others] };
  return writeManifest(marked, name, fileName, { kind: "pod", pod: { ...pod, spec } });
}

/** etcd parses its flags with Go's flag package, Kubernetes with pflag. */
function flagError(program: string, flag: string): string {
  const name = flag.replace(/^-+|=.*$/g, "");
  return program === "etcd" ? `flag provided but not defined: -${name}` : `Error: unknown flag: --${name}`;
}
