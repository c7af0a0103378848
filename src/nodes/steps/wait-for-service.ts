// Waits until a service is running. Changes nothing.

import { disturbsNothing } from "../../core/disturbance";
import { guideServiceStep, managerCommands, type ServiceStep } from "./service-step";
import type { NodeStepKind } from "./step-kind";

export interface WaitForServiceStep extends ServiceStep<"waitForService"> {
  readonly timeoutSeconds: number;
}

export const waitForService: NodeStepKind<WaitForServiceStep, never> = {
  kind: "waitForService",
  effects: [],
  needs: ["services"],
  subject: (step) => step.service,
  disturbs: disturbsNothing,
  describe: (step) => `wait for ${step.service} to be running (timeout ${step.timeoutSeconds} s)`,
  variables: (step) => ({ timeoutText: `${step.timeoutSeconds} s`, ...managerCommands(step, "await") }),
  guide: (step) => guideServiceStep(step, "Wait for"),
  act: (world) => ({ world }),
};
