// Starts a stopped instance that should be running.

import { fromTask, type StepAccess, type StepEnd } from "../carry-out";
import { instanceName } from "../deployment";
import { recreateMs } from "../estimate";
import { type BoshStepKind, harm, type InstanceStep, startsJobs } from "./step-kind";

export const startInstance: BoshStepKind<InstanceStep<"startInstance">> = {
  kind: "startInstance",
  effects: ["createVm", "startJobs"],
  disturbs: ({ instance }) => [startsJobs(instance)],
  remedy: {
    instances: ({ instance }) => [instance],
    harm: () => harm.start,
    noun: () => "a start",
    order: () => "start",
    escalationCondition: () => "if that fails",
  },
  estimateMs: () => recreateMs,
  describe: ({ instance }) => `start ${instanceName(instance)}`,
  carryOut: startOneInstance,
};

export async function startOneInstance(
  { deployment, instance }: InstanceStep<string>,
  { director, onProgress }: StepAccess,
): Promise<StepEnd> {
  const change = { instance, action: "start", scope: "one-instance" } as const;
  return fromTask(await director.changeInstance(deployment, change, onProgress));
}
