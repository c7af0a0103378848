// Checks whether the programs that read a file fail, so that the live file may be the cause.

import { isKubelet, manifestFileName } from "../declaration";
import type { FileDeclaration } from "../files/declaration";
import { observedService, readerStart, readersOf, withoutUnitSuffix } from "../files/readers";
import { intendedPods, type ObservedNode, valueIn } from "../observation";
import { podName } from "../pod";
import { isKubeletLooping } from "./crash-loop";
import { podEvidence } from "./pod-health";
import { isPodStable } from "./pod-stability";

/** A kubelet has started its first static pod by this time. */
const firstPodSeconds = 60;

/** A stopped service does not count, because a package upgrade stops it too. */
export function hasFailingReader(node: ObservedNode, file: FileDeclaration): boolean {
  const failing = (valueIn(node.services) ?? []).filter(
    ({ state, restarts = 0 }) => state === "failed" || state === "missing" || (state === "starting" && restarts > 0),
  );
  return (
    failing.some(({ name }) => readersOf(file).includes(withoutUnitSuffix(name))) ||
    (file.pods ?? []).some((pod) => podEvidence(node, pod) !== undefined)
  );
}

/** Also counts an etcd unit that has failed, and a kubelet that keeps exiting or runs none of its static pods. */
export function mayFailWith(node: ObservedNode, file: FileDeclaration): boolean {
  const readers = readersOf(file);
  const { state, hasProcess, restarts = 0 } = valueIn(node.etcd)?.service ?? {};
  const hasMemberFailed = state === "failed" || (hasProcess === false && restarts > 0);
  return (
    hasFailingReader(node, file) ||
    (hasMemberFailed && readers.some((name) => name.includes("etcd"))) ||
    (readers.some(isKubelet) && (isKubeletLooping(node) || hasDroppedPods(node)))
  );
}

function hasDroppedPods(node: ObservedNode): boolean {
  const pods = intendedPods(node).map(podName);
  const nowSeconds = valueIn(node.host)?.timeSeconds ?? 0;
  const isSettled = nowSeconds - (readerStart(node, "kubelet") ?? nowSeconds) > firstPodSeconds;
  return isSettled && pods.length > 0 && pods.every((pod) => readerStart(node, pod) === undefined);
}

export function findIdleReader(node: ObservedNode, { services = [], pods = [] }: FileDeclaration): string | undefined {
  // An undeclared service, such as etcd's unit, has only a start time.
  const isRunning = (name: string) => {
    const service = observedService(node, name);
    return service === undefined ? readerStart(node, name) !== undefined : service.state === "running";
  };
  return (
    services.map(withoutUnitSuffix).find((name) => !isRunning(name)) ??
    pods.find((pod) => !isPodStable(node, pod, manifestFileName(pod)))
  );
}
