// Restarts one process on an instance with monit.

import { quoteWord } from "../../core/quote";
import { done } from "../carry-out";
import { etcdProcess } from "../condition";
import { instanceName } from "../deployment";
import { type BoshStepKind, harm, type InstanceStep, voteOf } from "./step-kind";

export const restartProcess: BoshStepKind<InstanceStep<"restartProcess"> & { readonly process: string }> = {
  kind: "restartProcess",
  effects: ["restartProcess"],
  disturbs: ({ instance, process }) => [
    { kind: "process", where: instanceName(instance), subject: process },
    ...(process === etcdProcess ? [voteOf(instance)] : []),
  ],
  remedy: {
    instances: ({ instance }) => [instance],
    harm: () => harm.restartProcess,
    noun: ({ process }) => `a restart of ${process}`,
    order: (steps) => `restart ${steps.map(({ process }) => process).join(", ")}`,
    escalationCondition: () => "if it still fails",
  },
  describe: ({ process, instance }) => `restart ${process} on ${instanceName(instance)}`,
  variables: ({ process }) => ({ restartCommand: `sudo /var/vcap/bosh/bin/monit restart ${quoteWord(process)}` }),
  carryOut: async ({ deployment, instance, process }, { instances }) => {
    await instances.restartProcess(deployment, instance, process);
    return done;
  },
};
