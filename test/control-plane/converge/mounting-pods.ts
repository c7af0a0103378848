// Adds static pods that mount the host's files to a simulated cluster.

import type { JsonObject } from "../../../src/core/json";
import { writeManifest } from "../../../src/nodes/world/manifest-files";
import { advance, type World } from "../../../src/simulator";
import { imagesOf } from "../../../src/simulator/create-world";
import { nodeNames, nodeOf, withNode } from "../../../src/simulator/world";

export const adminConf = "/etc/kubernetes/admin.conf";

/** The pod's program has another name than the pod. */
export function mountingPod(name: string, path: string, container: object = {}, spec: object = {}): JsonObject {
  const own = { name, image: `${name}:1`, command: ["manager"], volumeMounts: [{ name: "v", mountPath: "/mnt" }] };
  return {
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "kube-system" },
    spec: { containers: [{ ...own, ...container }], volumes: [{ name: "v", hostPath: { path } }], ...spec },
  };
}

/** Starts the pods on every node, from manifests that no stack would name like this. */
export function withPods(start: World, pods: readonly JsonObject[]): World {
  let world = start;
  for (const node of nodeNames(world)) {
    world = withNode(world, node, { images: [...nodeOf(world, node).images, ...imagesOf(pods)] });
    for (const pod of pods) world = writeManifest(world, node, `site-${pod.metadata.name}.yml`, { kind: "pod", pod });
  }
  return advance(world, 100);
}

/** Returns how often a pod's container was restarted on each node. */
export function restartsOf(world: World, pod: string): readonly number[] {
  return Object.values(world.nodes).map(({ containers }) =>
    Math.max(...containers.filter(({ name }) => name === pod).map(({ attempt }) => attempt)),
  );
}
