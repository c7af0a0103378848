// Keeps track of an ignored pod whose manifest is missing or unusable. The engine replaces such a pod with its live value, so the
// declaration no longer has it. Only its name is left, in the output `status`.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { DeclaredPodNames } from "../../control-plane/inputs/live-inputs";
import { IgnoredParts } from "../../control-plane/plan/scope/ignored-parts";
import { leftAlone } from "../../control-plane/plan/scope/leave-alone";
import { type JsonObject, mapValues } from "../../core/json";
import { type NodeObservation, observedNode } from "../../nodes/observation";
import { manifestOf } from "../../nodes/plan/drift";
import { podNamesOf } from "../../runs/state/control-plane-outputs";

/** Returns the names that an update records: the declared pods, and the ignored ones among `known`. */
export function keptPodNames(controlPlane: ControlPlaneDeclaration, known: DeclaredPodNames): DeclaredPodNames {
  const ignored = new IgnoredParts(controlPlane);
  return mapValues(controlPlane.nodes, ({ staticPods }, node) =>
    (known[node] ?? []).filter((pod) => Object.hasOwn(staticPods, pod) || ignored.leavesPod(node, pod)),
  );
}

/** Adds a note for each such pod. `outputs` are the recorded ones. */
export function noteLostPods(
  plan: Plan,
  controlPlane: ControlPlaneDeclaration,
  outputs: JsonObject,
  observations: readonly NodeObservation[],
): Plan {
  const notes = Object.entries(keptPodNames(controlPlane, podNamesOf(controlPlane, outputs))).flatMap(
    ([node, pods]) => {
      const seen = observedNode(observations, node);
      if (seen?.manifests.kind !== "seen") return [];
      return pods
        .filter(
          (pod) =>
            controlPlane.nodes[node]?.staticPods[pod] === undefined && manifestOf(seen, pod)?.content.kind !== "pod",
        )
        .map((pod) => leftAlone(node, `${pod} has no usable manifest`));
    },
  );
  return notes.length === 0 ? plan : { ...plan, notes: [...plan.notes, ...notes] };
}
