// Derives the parameters of a node's API checks from its manifests.

import type { JsonObject } from "../../core/json";
import { isWildcardHost, withBrackets } from "../../core/url";
import { containersOf, type ObservedNode, valueIn } from "../observation";
import { commandLineOf, containersIn, flagOf, hostPathOf, podName } from "../pod";
import { type ApiCheckRequest, type LeaderElectedPod, leaderElectedPods } from "./checks";

/** Returns undefined unless an API server is running in a static pod on the node. */
export function apiCheckRequest(node: ObservedNode): ApiCheckRequest | undefined {
  const nodeName = valueIn(node.host)?.kubeletNodeName;
  const server = staticPod(node, "kube-apiserver");
  const isRunning = containersOf(node, "kube-apiserver")?.some(({ state }) => state === "running") === true;
  if (nodeName === undefined || server === undefined || !isRunning) return undefined;
  const localServer = `${localAddress(podFlag(server, "bind-address"))}:${podFlag(server, "secure-port") ?? 6443}`;
  return { nodeName, localServer, clients: leaderElectedPods.flatMap((name) => clientOf(node, name) ?? []) };
}

/** Checks whether the pod's flags show that it takes part in a leader election. A configuration file could turn that off. */
export function mustHoldLease(node: ObservedNode, name: LeaderElectedPod): boolean {
  const pod = staticPod(node, name);
  if (pod === undefined) return false;
  const flag = podFlag(pod, "leader-elect");
  return flag === undefined ? podFlag(pod, "config") === undefined : flag !== "false";
}

function clientOf(node: ObservedNode, name: LeaderElectedPod): ApiCheckRequest["clients"][number] | undefined {
  const pod = staticPod(node, name);
  const inPod = pod && podFlag(pod, "kubeconfig");
  const kubeconfig = pod === undefined || inPod === undefined ? undefined : hostPathOf(pod, inPod);
  if (pod === undefined || kubeconfig === undefined) return undefined;
  const namespace = podFlag(pod, "leader-elect-resource-namespace") ?? "kube-system";
  const lease = `${namespace}/leases/${podFlag(pod, "leader-elect-resource-name") ?? name}`;
  return { check: `${name}-lease`, listCheck: `${name}-list`, kubeconfig, lease };
}

function localAddress(bound = "0.0.0.0"): string {
  return isWildcardHost(bound) ? "127.0.0.1" : withBrackets(bound);
}

function staticPod({ manifests }: ObservedNode, name: string): JsonObject | undefined {
  const pods = (valueIn(manifests) ?? []).flatMap(({ content }) => (content.kind === "pod" ? [content.pod] : []));
  return pods.find((pod) => podName(pod) === name);
}

function podFlag(pod: JsonObject, flag: string): string | undefined {
  return flagOf(containersIn(pod).flatMap(commandLineOf), flag);
}
