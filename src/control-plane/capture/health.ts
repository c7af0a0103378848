// Decides whether a node works well enough to prove a changed file. A fault with a cause of its own does not count against the file.

import { distanceTo } from "../../causes/dependencies";
import { nodeFacts } from "../../causes/node-facts";
import { findLastingApiFailures } from "../../nodes/api/failures";
import { manifestFileName } from "../../nodes/declaration";
import type { FileDeclaration } from "../../nodes/files/declaration";
import { readersOf } from "../../nodes/files/readers";
import type { ObservedNode } from "../../nodes/observation";
import { diffNode } from "../../nodes/plan/drift";
import { mayFailWith } from "../../nodes/plan/failing-readers";
import { isPodStable } from "../../nodes/plan/pod-stability";
import type { ControlPlaneDeclaration } from "../declaration";
import { runsPods } from "../plan/files/components";
import { findEndpointProblem } from "./hosts";

/**
 * Returns what fails on the node, and may do so because of the file. Without a file, every failure counts.
 * `findMemberProblem` returns why the node's etcd member is unhealthy.
 */
export function findNodeProblem(
  controlPlane: ControlPlaneDeclaration,
  node: ObservedNode,
  findMemberProblem: () => string | undefined,
  file?: FileDeclaration,
): string | undefined {
  if (file?.pods !== undefined) return undefined;
  const pods = Object.keys(controlPlane.nodes[node.node]?.staticPods ?? {});
  const idle = pods.filter((pod) => !isPodStable(node, pod, manifestFileName(pod)));
  const describe = (pod: string | undefined) => pod && `${pod} is not running steadily`;
  if (file === undefined) return describe(idle[0]) ?? findMemberProblem();
  const readers = readersOf(file);
  if (readers.length > 0 && readers.every((reader) => reader.includes("etcd"))) return findMemberProblem();
  const explained = idle.length === pods.length ? [] : findOwnFaults(controlPlane, node, idle);
  // Only a running API server shows the effect of a hosts entry, a network or a load balancer.
  const isOfPods = readers.length > 0 && readers.every(runsPods);
  const suspect = idle.find((pod) => !explained.includes(pod) || (!isOfPods && pod === "kube-apiserver"));
  if (suspect !== undefined) return describe(suspect);
  if (!isOfPods) return findMemberProblem() ?? findEndpointProblem(node);
  if (mayFailWith(node, file)) return `${readers.join(" or ")} keeps failing`;
  // A runtime keeps running without its CRI plugin. Only the kubelet fails then.
  if (mayFailWith(node, { kind: "packaged", services: ["kubelet"] })) return "kubelet keeps failing";
  return findLastingApiFailures(node).find(({ response }) => response.check === "kubelet-lease")?.problem;
}

/** Returns the idle pods whose own manifest or files differ, and the pods that depend on them. */
function findOwnFaults(
  { nodes, manifestDirectory, containerStartTimeoutSeconds }: ControlPlaneDeclaration,
  node: ObservedNode,
  idle: readonly string[],
): readonly string[] {
  const declared = nodes[node.node];
  if (declared === undefined || idle.length === 0) return [];
  const changed = diffNode(node, declared, containerStartTimeoutSeconds).flatMap((drift) => {
    if (drift.kind === "file-differs" || drift.kind === "file-missing") return drift.readers;
    const isOfManifest =
      drift.kind === "manifest-differs" || drift.kind === "manifest-missing" || drift.kind === "manifest-unreadable";
    return isOfManifest ? drift.pod : [];
  });
  const facts = nodeFacts(node, new Set(idle), manifestDirectory);
  const broken = idle.filter((pod) => changed.includes(pod));
  return idle
    .filter((pod) => broken.some((other) => distanceTo(pod, other) !== undefined))
    .filter((pod) => (facts.pod(pod)?.runtimeErrors ?? []).length === 0);
}
