// Finds the components that have cached other data than a lone etcd member now serves. For example, an operator has switched etcd to
// another directory, or has restored a snapshot by hand. An API server that kept running answers lists from the old data.

import type { EtcdAssessment } from "../../../etcd/assessment";
import { leaderElectedPods } from "../../../nodes/api/checks";
import type { NodeDrift } from "../../../nodes/drift";
import { readerStart } from "../../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import type { ControlPlaneDeclaration } from "../../declaration";

/** The API server comes first, because the others fill their caches from it. */
const cachingComponents = ["kube-apiserver", ...leaderElectedPods, "kubelet"];

/** Returns nothing until etcd's data is verified: next to an emptied etcd, the old caches keep the workers' pods running. */
export function findStaleCaches(
  { etcd }: ControlPlaneDeclaration,
  node: ObservedNode,
  assessment: EtcdAssessment | undefined,
): readonly NodeDrift[] {
  // A directory that was written while this etcd ran was never served, such as the result of a trial `etcdutl snapshot restore`.
  const served = valueIn(node.etcd)?.data.abandonedAtSeconds?.filter((time) => time <= etcdStart(node)) ?? [];
  // A declared restore orders its own restarts.
  if (served.length === 0 || etcd?.restore !== undefined) return [];
  const leftAt = Math.max(...served);
  // guard: drop-caches-of-lost-data
  if (assessment?.clusterState.kind !== "healthy") return [];
  const stale = cachingComponents.filter((component) => (readerStart(node, component) ?? leftAt) < leftAt);
  return stale.map((component) => ({ kind: "restore-not-loaded", node: node.node, component }));
}

/** If the start is unknown, any directory may have been served. */
function etcdStart(node: ObservedNode): number {
  const nowSeconds = valueIn(node.host)?.timeSeconds;
  const ageSeconds = valueIn(node.etcd)?.service.processAgeSeconds;
  // The clock and the age are read at slightly different times.
  const ofProcess = nowSeconds === undefined || ageSeconds === undefined ? Infinity : nowSeconds - ageSeconds + 2;
  return readerStart(node, "etcd") ?? ofProcess;
}
