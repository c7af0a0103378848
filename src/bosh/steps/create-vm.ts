// Creates a VM from the instance's last applied spec and starts its jobs. This uses `start`, because
// `recreate --no-converge` fails without a VM to delete, and a plain `recreate` deploys to every instance.
// Source: cloudfoundry/bosh director lib/bosh/director/jobs/update_instance.rb, start_instance.

import { instanceName } from "../deployment";
import { recreateMs } from "../estimate";
import { startOneInstance } from "./start-instance";
import { type BoshStepKind, harm, type InstanceStep, startsJobs, voteOf } from "./step-kind";

export const createVm: BoshStepKind<InstanceStep<"createVm">> = {
  kind: "createVm",
  effects: ["createVm", "startJobs"],
  disturbs: ({ instance }) => [startsJobs(instance), voteOf(instance)],
  remedy: {
    instances: ({ instance }) => [instance],
    harm: () => harm.create,
    noun: () => "a new VM",
    order: () => "create the VM",
    escalationCondition: () => "if that fails",
  },
  estimateMs: () => recreateMs,
  describe: ({ instance }) => `create the VM of ${instanceName(instance)}`,
  carryOut: startOneInstance,
};
