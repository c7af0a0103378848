// Waits until the health monitor has read the resurrection configs again. Changes nothing.

import { disturbsNothing } from "../../core/disturbance";
import { done } from "../carry-out";
import { pauseRepeatsMax } from "./resurrection-pause";
import type { BoshStepKind, DeploymentStep } from "./step-kind";

export const waitForMonitor: BoshStepKind<DeploymentStep<"waitForMonitor"> & { readonly waitMs: number }> = {
  kind: "waitForMonitor",
  effects: [],
  disturbs: disturbsNothing,
  repeatsMax: pauseRepeatsMax,
  estimateMs: ({ waitMs }) => waitMs,
  describe: ({ waitMs }) => `wait ${Math.ceil(waitMs / 1000)} s for the health monitor`,
  variables: ({ waitMs }) => ({ waitSeconds: Math.ceil(waitMs / 1000) }),
  carryOut: async ({ waitMs }, { clock }) => {
    await clock.sleep(waitMs);
    return done;
  },
};
