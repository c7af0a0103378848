// Withholds the all-clear from a node until the components that have just started have shown that they work.

import { pendingCode } from "../../../core/inconclusive-codes";
import { apiResultsOf, lastStartFor, startOf, takeoverSeconds } from "../../../nodes/api/failures";
import { findPendingChecks } from "../../../nodes/api/pending";
import { containersOf, type NodeObservation, type ObservedNode } from "../../../nodes/observation";
import type { Blocker } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { IgnoredParts } from "../scope/ignored-parts";

/** Returns one blocker for each node whose API checks prove nothing yet. */
// guard: all-clear-before-evidence
export function pendingBlockers(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly Blocker[] {
  const ignored = new IgnoredParts(controlPlane);
  return observations.flatMap((observation): readonly Blocker[] => {
    const { node } = observation;
    if (observation.kind !== "observed" || controlPlane.nodes[node] === undefined) return [];
    const first = findPendingChecks(observation).find(({ component }) => !ignored.hasComponent(node, component));
    if (first === undefined) return [];
    const started = startedLast(observation, first.component);
    const restarts = containersOf(observation, started)?.[0]?.restartCount ?? 0;
    const again = restarts > 1 ? ` (restart ${restarts})` : "";
    const log = started === "kubelet" ? "journalctl -u kubelet -n 100" : `crictl ps -a --name ${started}`;
    return [
      {
        reason: pendingCode,
        where: node,
        message: `node ${node} is not verified yet: ${started} has just started${again}, and ${first.problem}`,
        nextStep: `run the command again in ${takeoverSeconds} s; if this repeats, ${started} keeps restarting: run \`${log}\` on ${node}`,
      },
    ];
  });
}

function startedLast(node: ObservedNode, component: string): string {
  const startedAt = lastStartFor(node, component, apiResultsOf(node)?.timeSeconds ?? 0);
  return startedAt === startOf(node, component) ? component : "kube-apiserver";
}
