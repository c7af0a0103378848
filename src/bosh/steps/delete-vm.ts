// Deletes a VM without asking its agent.

import { fromTask } from "../carry-out";
import { instanceName, isSameInstance } from "../deployment";
import { type BoshStepKind, harm, type InstanceStep } from "./step-kind";

export interface DeleteVmStep extends InstanceStep<"deleteVm"> {
  /** From the observation that the plan was made of; read again right before the deletion, another one stops it. */
  readonly vmCid: string;
}

// Half a minute in seed 000.
const deleteVmMs = 30_000;

export const deleteVm: BoshStepKind<DeleteVmStep> = {
  kind: "deleteVm",
  effects: ["deleteVm"],
  remedy: {
    instances: ({ instance }) => [instance],
    harm: () => harm.deleteVm,
    noun: ({ vmCid }) => `the deletion of its VM ${vmCid}`,
    order: ([{ vmCid }]) => `delete-vm ${vmCid}, and create a new one`,
    ifVain: () => "if that fails",
  },
  estimateMs: () => deleteVmMs,
  describe: ({ vmCid, instance }) => `delete the VM ${vmCid} of ${instanceName(instance)}`,
  carryOut: async ({ deployment, instance, vmCid }, { director, onProgress }) => {
    // The id is read again: deleting needs no lock, and an unknown id would count as deleted.
    const placements = await director.observePlacements(deployment);
    const nowCid = placements.find((placed) => isSameInstance(placed.instance, instance))?.vmCid;
    if (nowCid === vmCid) return fromTask(await director.deleteVm(vmCid, onProgress));
    const now = nowCid === undefined ? "has no VM" : `has another VM, ${nowCid}`;
    return { kind: "failed", message: `${instanceName(instance)} ${now} by now, so ${vmCid} was not deleted` };
  },
};
