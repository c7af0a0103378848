// The resource quorate:index:ControlPlane. The whole cluster is one resource, not one per node, for two reasons: the order in which nodes
// are repaired depends on what is broken, and the previewed plan must be the plan that runs.

import { controlPlaneSchema } from "../../control-plane/declaration";
import { declaredOnly } from "../../control-plane/inputs/declared-inputs";
import { alignInputs } from "../../control-plane/inputs/live-inputs";
import { diffPods } from "../../nodes/plan/pod-diff";
import type { OpenNodes } from "../../runs/open/nodes";
import { controlPlanePodPath } from "../../runs/record/plan-secrets";
import type { ResourceType } from "../resource";
import { controlPlanePart } from "./part";

export function controlPlaneResource(openNodes: OpenNodes): ResourceType {
  return controlPlanePart(
    {
      name: "ControlPlane",
      schema: controlPlaneSchema,
      diff(recorded, news) {
        const { observed, desired } = alignInputs(recorded, news);
        return diffPods(observed, desired);
      },
      declaredInputs: declaredOnly,
      toControlPlane: (inputs) => inputs,
      fromControlPlane: (_inputs, controlPlane) => controlPlane,
      podPath: controlPlanePodPath,
    },
    openNodes,
  );
}
