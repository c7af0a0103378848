// Starts a service that is not running.

import { onNode } from "../../core/disturbance";
import { loadUnits } from "../world/disk";
import * as services from "../world/services";
import { guideServiceStep, managerCommands, type ServiceStep } from "./service-step";
import type { NodeStepKind } from "./step-kind";

export const startService: NodeStepKind<ServiceStep<"startService">, "startService"> = {
  kind: "startService",
  effects: ["startService"],
  needs: ["services", "manifests"],
  subject: (step) => step.service,
  disturbs: (step) => onNode(step, "pods", step.service),
  describe: (step) => `${step.unmasks ? "unmask and " : ""}start ${step.service}`,
  variables: (step) => managerCommands(step, "start"),
  guide: (step) => guideServiceStep(step, "Start"),
  act: (world, step) =>
    services.startService(step.reloadsUnits ? loadUnits(world, step.node) : world, step.node, step.service),
};
