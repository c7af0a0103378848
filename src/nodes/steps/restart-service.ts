// Restarts a service.

import { onNode } from "../../core/disturbance";
import { loadUnits } from "../world/disk";
import * as services from "../world/services";
import { guideServiceStep, managerCommands, type ServiceStep } from "./service-step";
import type { NodeStepKind } from "./step-kind";

export const restartService: NodeStepKind<ServiceStep<"restartService">, "restartService"> = {
  kind: "restartService",
  effects: ["restartService"],
  needs: ["services", "manifests"],
  subject: (step) => step.service,
  disturbs: (step) => [...onNode(step, "process", step.service), ...onNode(step, "pods", step.service)],
  describe: (step) => `restart ${step.service}`,
  variables: (step) => managerCommands(step, "restart"),
  guide: (step) => guideServiceStep(step, "Restart"),
  act: (world, step) =>
    services.restartService(step.reloadsUnits ? loadUnits(world, step.node) : world, step.node, step.service),
};
