// Decides whether a plan depends on a node's containers.

import type { NodeDeclaration } from "../../../nodes/declaration";
import type { ObservedNode } from "../../../nodes/observation";

/** False for a PKS master or a dedicated etcd host: neither has static pods, and neither needs a container runtime. */
export function needsContainers(node: ObservedNode, { staticPods, services }: NodeDeclaration): boolean {
  if (Object.keys(staticPods).length > 0) return true;
  return node.etcd === undefined && Object.values(services).some(({ manager }) => manager !== "monit");
}
