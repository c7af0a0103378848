// Suggests the command that declares etcd when an undeclared etcd is unhealthy. Quorate does not assess or repair an undeclared etcd.

import { setKey } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import type { NodeObservation } from "../../../nodes/observation";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { etcdOfPods } from "../../discover/etcd";
import { findMissingEtcdHosts } from "../../discover/external-etcd";

/** Returns a note if etcd is external, or runs as static pods and is unhealthy. Call this only if etcd is not declared. */
export function undeclaredEtcdNotes(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  { drifts, blockers, problems }: Pick<Plan, "drifts" | "blockers" | "problems">,
): readonly Finding[] {
  const external = findMissingEtcdHosts(controlPlane, observations);
  if (external !== undefined) return [external];
  const isEtcd = (node: string, pod: string) => {
    const declared = controlPlane.nodes[node]?.staticPods[pod];
    return declared !== undefined && isEtcdPod(declared);
  };
  const unhealthy = [
    ...drifts.flatMap((drift) => (drift.kind === "pod-not-running" && isEtcd(drift.node, drift.pod) ? drift.node : [])),
    ...problems.flatMap(({ where, about = "" }) => (isEtcd(where, about) ? where : [])),
    ...blockers.flatMap(({ reason, where }) => (/^etcd-data-/.test(reason) ? where : [])),
  ];
  const [node] = unhealthy.sort();
  const etcd = node === undefined ? undefined : etcdOfPods(controlPlane, observations);
  if (node === undefined || etcd === undefined) return [];
  const text = `etcd on ${node} is unhealthy, but Quorate cannot check or replace members until etcd is declared`;
  return [
    note("etcd-undeclared", node, text, {
      nextStep: setKey("etcd", etcd),
    }),
  ];
}
