// A plan is simulated on a copy of the live nodes. This file sets which Pods can start in that copy, based on what was observed on the
// live nodes. Without these observations, the copy assumes that only the declared Pods can start.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import { assessPodHealth } from "../../nodes/plan/pod-health";
import { containersIn } from "../../nodes/pod";
import { commandOf, pathsNeededBy, programOf } from "../container-start";
import { terminateProgram } from "../containers";
import { imagesOf } from "../create-world";
import { nodeOf, type World, withNode } from "../world";

/** Gives a node the images and files of the Pods that run on it, declared or not. */
export function copyRunningPods(world: World, observation: NodeObservation): World {
  if (observation.kind !== "observed") return world;
  const running = (valueIn(observation.manifests) ?? []).flatMap((file) => {
    const { content } = file;
    return content.kind === "pod" && assessPodHealth(observation, content.pod, file, 0).kind === "running"
      ? [content.pod]
      : [];
  });
  const { images, files } = nodeOf(world, observation.node);
  return withNode(world, observation.node, {
    images: [...images, ...imagesOf(running)],
    files: Object.assign({}, files, ...running.map(pathsNeededBy)),
  });
}

/**
 * If a declared Pod fails on one live node, the plan does not update that Pod on the other nodes. This function makes the Pod fail on the
 * same node in the simulated copy, so that the plan for the copy is the same.
 */
export function copyFailedPods(world: World, { nodes }: ControlPlaneDeclaration, plan: Plan): World {
  const heldNodes = plan.blockers.filter(({ reason }) => reason === "manifest-unproven").map(({ where }) => where);
  const isHeld = (pod: string): boolean =>
    plan.drifts.some(
      (drift) => drift.kind === "manifest-differs" && drift.pod === pod && heldNodes.includes(drift.node),
    );
  return plan.problems
    .filter(({ about = "" }) => isHeld(about))
    .reduce((next, { where: node, about: subject = "", cause: message }) => {
      const failing = containersIn(nodes[node]?.staticPods[subject] ?? {}).map((container) => ({
        name: String(container.image),
        executables: [],
        failure: { command: commandOf(container), message },
      }));
      const marked = withNode(next, node, { images: [...nodeOf(next, node).images, ...failing] });
      // The copy's containers are already running, so stop them. They fail when the kubelet starts them again.
      return failing.reduce((now, { failure }) => terminateProgram(now, node, programOf(failure)), marked);
    }, world);
}
