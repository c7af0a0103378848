// Finds the services and static pods of a node that fail to start. This needs no diagnostics, so it decides when they are worth a probe.

import { hasExited } from "../nodes/container-diff";
import { componentOfService, manifestFileName, type NodeDeclaration } from "../nodes/declaration";
import { containersOf, type ObservedNode, type ServiceObservation, valueIn } from "../nodes/observation";
import { isAboutOthers } from "../nodes/previous-crash";
import { isPodService } from "../nodes/role";
import { depthOf } from "./dependencies";

export interface FailedStart {
  readonly component: string;
  /** Absent for a static pod. */
  readonly service?: string;
  /** Changes with every start. */
  readonly attempt: string;
  /** Set for a container that has exited and waits for the kubelet's back-off. */
  readonly crash?: { readonly startedAtSeconds: number | undefined; readonly isLongBackOff: boolean };
}

/** A service with a bad configuration exits within this time. */
export const exitsWithinSeconds = 5;

/** A working kubelet has created a pod's containers after this time, unless it pulls their image. */
const createdWithinSeconds = 20;

/** The kubelet's back-off doubles from 10 s, so it is at least 40 s after this many restarts. */
const longBackOffRestarts = 3;

/** Returns the runtime or the kubelet if it fails. If both run, returns the pods that fail although their dependencies work. */
export function findFailedStarts(node: ObservedNode, declared: NodeDeclaration): readonly FailedStart[] {
  const nowSeconds = valueIn(node.host)?.timeSeconds;
  if (nowSeconds === undefined) return [];
  const services = (valueIn(node.services) ?? [])
    .filter(({ name }) => isPodService(name) && Object.hasOwn(declared.services, name))
    .sort((a, b) => depthOf(componentOfService(a.name)) - depthOf(componentOfService(b.name)));
  for (const service of services) {
    const { name, state, restarts = 0 } = service;
    if (isFailing(service, nowSeconds))
      return [{ component: componentOfService(name), service: name, attempt: `${state} ${restarts}` }];
    if (state !== "running") return [];
  }
  const upSeconds = nowSeconds - Math.max(0, ...services.map(({ startedAtSeconds = 0 }) => startedAtSeconds));
  return Object.keys(declared.staticPods).flatMap((pod) => findFailedPod(node, pod, nowSeconds, upSeconds) ?? []);
}

function isFailing({ state, detail, restarts = 0, startedAtSeconds = 0 }: ServiceObservation, nowSeconds: number) {
  if (state === "running") return restarts > 0 && Math.abs(nowSeconds - startedAtSeconds) < exitsWithinSeconds;
  return state === "failed" || (state === "starting" && (restarts > 0 || detail.includes("auto-restart")));
}

function findFailedPod(
  node: ObservedNode,
  pod: string,
  nowSeconds: number,
  upSeconds: number,
): FailedStart | undefined {
  const file = valueIn(node.manifests)?.find(({ fileName }) => fileName === manifestFileName(pod));
  const containers = containersOf(node, pod);
  const [newest] = containers ?? [];
  if (file?.content.kind !== "pod" || containers === undefined || newest?.state === "running") return undefined;
  const { createdAtSeconds, restartCount = 0, message, reason } = newest ?? {};
  const failed = { component: pod, attempt: `${createdAtSeconds} ${restartCount}` };
  const triedSeconds = Math.min(upSeconds, nowSeconds - file.modifiedAtSeconds);
  const isCurrent = (createdAtSeconds ?? nowSeconds) >= Math.floor(file.modifiedAtSeconds);
  // The runtime gives the reason "Unknown" to a container that a reboot ended.
  if (newest === undefined || !hasExited(newest) || !isCurrent || reason === "Unknown")
    return triedSeconds >= createdWithinSeconds ? failed : undefined;
  // The restart count outlasts a restart of the kubelet, but the back-off does not.
  const isLongBackOff = restartCount >= longBackOffRestarts && triedSeconds > 2 * createdWithinSeconds;
  const hasOwnError = message !== undefined && !isAboutOthers(message);
  if (!hasOwnError && !(isLongBackOff && hasDependencies(node, pod))) return undefined;
  return { ...failed, crash: { startedAtSeconds: createdAtSeconds, isLongBackOff } };
}

/** Checks that the servers on this node that a pod needs are working. */
export function hasDependencies(node: ObservedNode, pod: string): boolean {
  if (pod === "etcd") return true;
  const member = valueIn(node.etcd);
  if (member !== undefined && member.read.kind !== "seen") return false;
  return ["etcd", "kube-apiserver"].every((server) => {
    const [newest] = containersOf(node, server) ?? [];
    return server === pod || newest === undefined || (newest.state === "running" && newest.ready !== false);
  });
}
