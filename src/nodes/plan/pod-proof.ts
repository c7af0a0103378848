// Has a pod proved itself since its manifest was written? Asked before anything else is changed, so that a declaration that
// does not work, or a kubelet that is slow, is never found out on all nodes at once.

import { objectsAt } from "../../core/json";
import { containersOf, type ManifestFile, type NodeObservation, type ObservedNode, observedNode } from "../observation";
import { containersIn } from "../pod";
import { judgePod } from "./pod-health";

/**
 * How long a pod has to run from a manifest that was just written before anything else is changed, seconds, where the
 * kubelet's own readiness is not known or means nothing: an API server that does not find its etcd ends after 20.
 */
export const provenAfterSeconds = 30;

/**
 * By when a kubelet has taken a manifest up, seconds after it was written: it reads its folder every 20 s, and has 30 to end the old
 * containers. What then still runs it made from the same text: one that was put back before the kubelet had seen another.
 */
const takenUpAfterSeconds = 60;

/** Do containers made since the manifest was written run, and are they ready or have run for long enough? */
export function hasProved(node: ObservedNode, podName: string, fileName: string): boolean {
  if (node.manifests.kind === "unknown" || node.host.kind === "unknown") return false;
  const nowSeconds = node.host.value.timeSeconds;
  const file = node.manifests.value.find((candidate) => candidate.fileName === fileName);
  const oldestFirst = [...(containersOf(node, podName) ?? [])].reverse();
  const initContainers = file?.content.kind === "pod" ? objectsAt(file.content.pod, "spec", "initContainers") : [];
  const servers = oldestFirst.filter(({ name }) => !initContainers.some((init) => init.name === name));
  const newest = new Map(servers.map((container) => [container.name, container]));
  if (file === undefined || newest.size === 0) return false;
  const isTakenUp =
    nowSeconds - file.modifiedAtSeconds >= takenUpAfterSeconds &&
    file.content.kind === "pod" &&
    judgePod(node, file.content.pod, file, 0).kind === "running";
  return [...newest.values()].every((container) => {
    // Whole seconds of a runtime against fractions of a file system.
    const isNew = isTakenUp || (container.createdAtSeconds ?? 0) >= Math.floor(file.modifiedAtSeconds);
    const startedAt = container.startedAtSeconds ?? container.createdAtSeconds ?? nowSeconds;
    const isAnswering = container.ready === true && isProbed(file, container.name);
    const hasLasted = container.ready !== false && nowSeconds - startedAt >= provenAfterSeconds;
    return isNew && container.state === "running" && (isAnswering || hasLasted);
  });
}

/**
 * Does the kubelet ask the container whether it is ready? One that it does not ask it calls ready as soon as it runs.
 * Source: kubernetes pkg/kubelet/prober/prober_manager.go, UpdatePodStatus.
 */
function isProbed({ content }: ManifestFile, name: string): boolean {
  const containers = content.kind === "pod" ? containersIn(content.pod) : [];
  const declared = containers.find((container) => container.name === name);
  return declared?.startupProbe !== undefined || declared?.readinessProbe !== undefined;
}

/** Does the pod run on that node? undefined: that was not seen. */
export function isPodRunning(
  observations: readonly NodeObservation[],
  node: string,
  podName: string,
): boolean | undefined {
  const observed = observedNode(observations, node);
  const containers = observed && containersOf(observed, podName);
  return containers && containers[0]?.state === "running";
}

/** Does it run, or is that not known? Nothing there may be lost. */
export function mayPodRun(observations: readonly NodeObservation[], node: string, podName: string): boolean {
  return isPodRunning(observations, node, podName) !== false;
}
