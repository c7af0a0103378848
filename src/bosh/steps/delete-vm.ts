// Deletes a VM without contacting its agent.

import { fromTask } from "../carry-out";
import { instanceName, isSameInstance } from "../deployment";
import { type BoshStepKind, harm, type InstanceStep, stopsVm } from "./step-kind";

export interface DeleteVmStep extends InstanceStep<"deleteVm"> {
  /** The VM id at planning time. It is read again just before the deletion, and the step fails if it has changed. */
  readonly vmCid: string;
}

// Measured in the recovery of a failed PKS master.
const deleteVmMs = 30_000;

export const deleteVm: BoshStepKind<DeleteVmStep> = {
  kind: "deleteVm",
  effects: ["deleteVm"],
  disturbs: ({ instance }) => stopsVm(instance),
  remedy: {
    instances: ({ instance }) => [instance],
    harm: () => harm.deleteVm,
    noun: ({ vmCid }) => `the deletion of its VM ${vmCid}`,
    order: ([{ vmCid }]) => `delete-vm ${vmCid} and create a new VM`,
    escalationCondition: () => "if that fails",
  },
  estimateMs: () => deleteVmMs,
  describe: ({ vmCid, instance }) => `delete the VM ${vmCid} of ${instanceName(instance)}`,
  carryOut: async ({ deployment, instance, vmCid }, { director, onProgress }) => {
    // Read the VM id again. The deletion takes no deployment lock, so another task may have replaced the VM. The director would not
    // report that: it reports success even for an unknown id.
    const placements = await director.observePlacements(deployment);
    const nowCid = placements.find((placed) => isSameInstance(placed.instance, instance))?.vmCid;
    if (nowCid === vmCid) return fromTask(await director.deleteVm(vmCid, onProgress));
    const current = nowCid === undefined ? "no longer has a VM" : `now has a different VM (${nowCid})`;
    return { kind: "failed", message: `${instanceName(instance)} ${current}, so ${vmCid} was not deleted` };
  },
};
