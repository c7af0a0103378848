// Finds the API servers on declared nodes that have no etcd member. A restore stops them too, because they would keep serving the
// replaced data from their caches.

import type { EtcdDeclaration } from "../../../etcd/declaration";
import type { EtcdWriter } from "../../../etcd/declared-fields";
import type { SeparateWriters } from "../../../etcd/planning";
import { writersOf } from "../../../etcd/settings";
import type { NodeDeclaration } from "../../../nodes/declaration";
import {
  containersOf,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import type { ControlPlaneDeclaration } from "../../declaration";

/** Returns the API servers that may be running. Only declared ones count, because `up` could not start any other again. */
export function findSeparateWriters(
  nodes: ControlPlaneDeclaration["nodes"],
  etcd: EtcdDeclaration,
  observations: readonly NodeObservation[],
): readonly SeparateWriters[] {
  return Object.entries(nodes).flatMap(([node, declared]) => {
    if (Object.hasOwn(etcd.members, node)) return [];
    const observed = observedNode(observations, node);
    const writers = writersOf(etcd).filter(
      (writer) => isDeclared(writer, declared) && (observed === undefined || mayRun(writer, observed)),
    );
    return writers.length === 0 ? [] : [{ node, writers, isReachable: observed !== undefined }];
  });
}

function isDeclared(writer: EtcdWriter, { staticPods, services }: NodeDeclaration): boolean {
  return writer.kind === "static-pod" ? Object.hasOwn(staticPods, writer.pod) : Object.hasOwn(services, writer.name);
}

function mayRun(writer: EtcdWriter, node: ObservedNode): boolean {
  if (writer.kind === "service") {
    const state = valueIn(node.services)?.find(({ name }) => name === writer.name)?.state ?? "unknown";
    return ["running", "starting", "unknown"].includes(state);
  }
  const hasContainer = containersOf(node, writer.pod)?.some(({ state }) => state === "running") === true;
  return hasContainer || node.manifests.kind === "unknown" || manifestOf(node, writer.pod) !== undefined;
}
