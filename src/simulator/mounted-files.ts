// Simulates the files that containers mount directly. A container keeps the inode: it sees an edit in place, but not a file that is
// renamed into place, as Quorate's steps do.

import type { StaleMount } from "../nodes/container-observation";
import { type NodeObservation, valueIn } from "../nodes/observation";
import { nodeOf, type SimulatedContainer, type SimulatedNode, type World, withNode } from "./world";

/** The content of a file or directory that a live container was seen with. */
const unknownContent = "unknown";

/** Returns undefined if the file is missing, or its content is not simulated. */
function contentOf({ disk, certificates }: SimulatedNode, path: string): string | undefined {
  const certificate = certificates?.certificates.find((own) => own.path === path);
  return certificate ? `${certificate.notBeforeSeconds} ${certificate.notAfterSeconds}` : disk?.files[path]?.sha256;
}

function withFormerFiles(
  world: World,
  name: string,
  find: (container: SimulatedContainer) => readonly (readonly [string, string])[],
): World {
  const { containers } = nodeOf(world, name);
  const changed = containers.map((container) => {
    const added = container.state === "running" ? find(container) : [];
    return added.length === 0
      ? container
      : { ...container, formerFiles: { ...Object.fromEntries(added), ...container.formerFiles } };
  });
  return changed.every((container, index) => container === containers[index])
    ? world
    : withNode(world, name, { containers: changed });
}

/** Leaves the running containers with the files that were replaced or removed between two worlds. */
export function followRenames(before: World, after: World, name: string): World {
  return withFormerFiles(after, name, ({ hostPaths }) =>
    hostPaths.flatMap((path) => {
      const former = contentOf(nodeOf(before, name), path);
      return former === undefined || former === contentOf(nodeOf(after, name), path) ? [] : [[path, former] as const];
    }),
  );
}

export function copyStaleMounts(world: World, observation: NodeObservation): World {
  const stale = (observation.kind === "observed" && valueIn(observation.containers)?.staleMounts) || [];
  return withFormerFiles(world, observation.node, ({ podName }) =>
    stale.filter(({ pod }) => podName === `${pod}-${observation.node}`).map(({ path }) => [path, unknownContent]),
  );
}

export function staleMountsOn(world: World, name: string): StaleMount[] {
  const node = nodeOf(world, name);
  return node.containers.flatMap(({ state, podName, formerFiles = {} }) =>
    Object.entries(state === "running" ? formerFiles : {})
      .filter(([path, former]) => former === unknownContent || (contentOf(node, path) ?? former) !== former)
      .map(([path]) => ({
        pod: podName.slice(0, -name.length - 1),
        path,
        ...(node.files[path]?.kind === "directory" && { isDirectory: true as const }),
      })),
  );
}
