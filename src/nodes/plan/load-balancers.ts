// Finds the static pods through which kubespray's nodes reach the API servers. kubespray writes them to <pod>.yml and Quorate writes
// <pod>.yaml, so declaring one would leave two manifests for one Pod. Source: kubespray roles/kubernetes/node/tasks/loadbalancer.

import type { NodeDrift } from "../drift";
import { type ObservedNode, valueIn } from "../observation";
import { podName } from "../pod";
import { podHealthDrift } from "./drift";

const loadBalancerPods = ["kube-vip", "nginx-proxy", "haproxy"];

/** Returns kubespray's load balancer pods on a node. */
export function loadBalancersOn(node: ObservedNode | undefined) {
  return (valueIn(node?.manifests) ?? []).flatMap((file) => {
    if (file.content.kind !== "pod") return [];
    const { pod } = file.content;
    const name = podName(pod);
    return loadBalancerPods.includes(name) && file.fileName === `${name}.yml` ? [{ name, pod, file }] : [];
  });
}

/** Returns a drift for each of these pods that is not running. */
export function diffLoadBalancers(node: ObservedNode, timeoutSeconds: number): readonly NodeDrift[] {
  return loadBalancersOn(node).flatMap(({ pod, file }) => podHealthDrift(node, pod, file, timeoutSeconds));
}
