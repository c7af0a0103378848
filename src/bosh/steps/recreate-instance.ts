// Recreates one instance: stops its jobs, deletes its VM and creates a new one.

import { fromTask } from "../carry-out";
import { instanceName } from "../deployment";
import { recreateMs } from "../estimate";
import { type BoshStepKind, harm, type InstanceStep, stopsVm } from "./step-kind";

export const recreateInstance: BoshStepKind<InstanceStep<"recreateInstance">> = {
  kind: "recreateInstance",
  effects: ["stopJobs", "detachDisks", "deleteVm", "createVm", "startJobs"],
  disturbs: ({ instance }) => stopsVm(instance),
  remedy: {
    instances: ({ instance }) => [instance],
    harm: () => harm.recreate,
    noun: () => "a recreate",
    order: () => "recreate",
    escalationCondition: () => "if stopping its jobs fails",
  },
  estimateMs: () => recreateMs,
  describe: ({ instance }) => `recreate only ${instanceName(instance)}`,
  carryOut: async ({ deployment, instance }, { director, onProgress }) => {
    const change = { instance, action: "recreate", scope: "one-instance" } as const;
    return fromTask(await director.changeInstance(deployment, change, onProgress));
  },
};
