// Waits for an instance that is starting. Changes nothing.

import { disturbsNothing } from "../../core/disturbance";
import { done } from "../carry-out";
import { instanceName, isSameInstance } from "../deployment";
import type { BoshStepKind, InstanceStep } from "./step-kind";

// Each poll lists the instances, which queries every agent, so poll infrequently.
const pollMs = 15_000;

export const waitForInstance: BoshStepKind<InstanceStep<"waitForInstance"> & { readonly timeoutMs: number }> = {
  kind: "waitForInstance",
  effects: [],
  disturbs: disturbsNothing,
  describe: ({ instance, timeoutMs }) =>
    `wait up to ${inSeconds(timeoutMs)} for ${instanceName(instance)} to be running`,
  variables: ({ timeoutMs }) => ({ timeoutText: inSeconds(timeoutMs) }),
  carryOut: async ({ deployment, instance, timeoutMs }, { director, clock }) => {
    const deadlineMs = clock.nowMs() + timeoutMs;
    for (;;) {
      const listing = await director.observeInstances(deployment);
      const instances = listing.kind === "listed" ? listing.instances : [];
      if (instances.find((listed) => isSameInstance(listed.instance, instance))?.jobState === "running") return done;
      if (clock.nowMs() >= deadlineMs)
        return { kind: "done", note: `${instanceName(instance)} is not running after ${inSeconds(timeoutMs)}` };
      await clock.sleep(pollMs);
    }
  },
};

function inSeconds(ms: number): string {
  return `${Math.round(ms / 1000)} s`;
}
