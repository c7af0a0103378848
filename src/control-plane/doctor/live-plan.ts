// Runs the planner with each node's own manifests in place of the declared ones. That plan shows what is broken, not what differs.

import { gateReasons } from "../../core/gate";
import { type JsonObject, mapValues } from "../../core/json";
import { podNameOf } from "../../etcd/runners";
import { changeReasons } from "../../nodes/change-reasons";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { canonicalPod } from "../../nodes/plan/canonical-pod";
import { podName } from "../../nodes/pod";
import { manifestPods } from "../capture/pods";
import type { Blocker, Plan } from "../control-plane-plan";
import type { ControlPlaneWithRoles } from "../discover/roles";
import { withDeclaredServer } from "../plan/certificates/declared-credentials";
import type { History } from "../plan/history";
import { planOnce } from "../plan/planner";
import { noHistory } from "../plan/propose/etcd";
import { mergeBlockers, unsafeStartBlockers } from "../plan/propose/unsafe-starts";

/** Returns that plan, with only the blockers that report a fault. Its advice is not worded yet. */
export function planLive(
  controlPlane: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
  history: History = noHistory,
): Plan {
  // A part that `up` leaves alone can still be broken.
  const { ignoreChanges: _ignored, ...live } = withLivePods(controlPlane, observations);
  const plan = planOnce({ controlPlane: live, observations, history, audience: "unknown" });
  // Doctor runs no step, so it also reports the settings that the plan would correct.
  const blockers = mergeBlockers(plan.blockers, unsafeStartBlockers(live, observations));
  return { ...plan, blockers: blockers.filter((blocker) => reportsFault(blocker, controlPlane)) };
}

/** The refusal of a change is no fault: the component may work. `findFileFaults` reports the files that differ. */
function reportsFault({ reason, where }: Blocker, controlPlane: ControlPlaneWithRoles): boolean {
  if (reason === "former-host-declared" || reason === "etcd-data-moved") return false;
  if (reason === "etcd-pod-undeclared") return !declaresEtcdPod(controlPlane, where);
  return (
    !reason.startsWith("file-") &&
    !reason.startsWith("manifest-") &&
    !Object.hasOwn({ ...changeReasons, ...gateReasons }, reason)
  );
}

/** Declares the manifests that are on the nodes. */
export function withLivePods(
  controlPlane: ControlPlaneWithRoles,
  observations: readonly NodeObservation[],
): ControlPlaneWithRoles {
  const nodes = mapValues(controlPlane.nodes, (node, name) => ({
    ...withDeclaredServer(node),
    staticPods: podsOn(name, observations),
  }));
  return { ...controlPlane, nodes };
}

function declaresEtcdPod({ nodes, etcd }: ControlPlaneWithRoles, node: string): boolean {
  const name = etcd && podNameOf(etcd.runner);
  return name !== undefined && nodes[node]?.staticPods[name] !== undefined;
}

export function podsOn(name: string, observations: readonly NodeObservation[]): Record<string, JsonObject> {
  const node = observedNode(observations, name);
  const pods = node === undefined ? [] : manifestPods(node);
  return Object.fromEntries(pods.map((pod) => [podName(pod), canonicalPod(pod)]));
}
