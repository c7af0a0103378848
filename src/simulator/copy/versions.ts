// Gives the simulated copy of live nodes the versions that those nodes run. The versions differ from the declaration when a declared
// upgrade has not been applied yet, or after a manual upgrade.

import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { type JsonObject, objectAt } from "../../core/json";
import { answered } from "../../etcd/observation";
import { changeNode } from "../../etcd/world/etcd-world";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import { isRunningManifest } from "../../nodes/plan/pod-health";
import { containersIn, podName } from "../../nodes/pod";
import { imagesOf } from "../create-world";
import { memberOn } from "../etcd-on-nodes";
import { nodeOf, type World, withNode } from "../world";

/** Returns the declared Pod with the images that run on the node. */
export function withRunningImages(pod: JsonObject, observation: NodeObservation | undefined): JsonObject {
  const live = runningPods(observation).find((running) => podName(running) === podName(pod));
  if (live === undefined) return pod;
  const containers = containersIn(pod).map((container) => {
    const image = containersIn(live).find(({ name }) => name === container.name)?.image;
    return image === undefined ? container : { ...container, image };
  });
  return { ...pod, spec: { ...objectAt(pod, "spec"), containers } };
}

/** Adds the declared images to each node. */
export function withDeclaredImages(world: World, { nodes }: ControlPlaneDeclaration): World {
  return Object.entries(nodes).reduce((next, [node, { staticPods }]) => {
    const { images } = nodeOf(next, node);
    const missing = imagesOf(Object.values(staticPods)).filter(
      ({ name }) => !images.some((image) => image.name === name),
    );
    return withNode(next, node, { images: [...images, ...missing] });
  }, world);
}

/** Sets a member's version to the one that it reports, if that differs from the cluster's. */
export function copyMemberVersion(world: World, observation: NodeObservation): World {
  const version = observation.kind === "observed" ? answered(valueIn(observation.etcd)?.status)?.version : undefined;
  if (world.etcd === undefined || memberOn(world, observation.node) === undefined) return world;
  if (version === undefined || version === world.etcd.version) return world;
  return { ...world, etcd: changeNode(world.etcd, observation.node, { version }) };
}

function runningPods(observation: NodeObservation | undefined): readonly JsonObject[] {
  if (observation?.kind !== "observed") return [];
  return (valueIn(observation.manifests) ?? []).flatMap((file) =>
    file.content.kind === "pod" && isRunningManifest(observation, file) ? [file.content.pod] : [],
  );
}
