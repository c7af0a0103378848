// Waits for a task started by another user, or by an interrupted quorate run, to finish. Changes nothing.

import { disturbsNothing } from "../../core/disturbance";
import { done } from "../carry-out";
import type { BoshStepKind, DeploymentStep } from "./step-kind";

export const waitForTask: BoshStepKind<DeploymentStep<"waitForTask"> & { readonly taskId: number }> = {
  kind: "waitForTask",
  effects: [],
  disturbs: disturbsNothing,
  repeatsMax: Number.POSITIVE_INFINITY,
  describe: ({ taskId }) => `wait for task ${taskId}`,
  carryOut: async ({ taskId }, { director, onProgress }) => {
    // The task's result does not matter: the deployment is observed again afterwards.
    await director.followTask(taskId, onProgress);
    return done;
  },
};
