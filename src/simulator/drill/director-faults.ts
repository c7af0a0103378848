// Faults of a drill that come from what others do at the director: a failed deploy, an errand, a deleted VM or instance.

import { z } from "zod";
import { leaveProblemOfDeletedInstance, startDeploy, startErrand } from "../../bosh/simulated/situations";
import { type DirectorWorld, findInstance, onInstance } from "./director-site";

export const directorFaults = [
  z.strictObject({
    kind: z.literal("deploy-fails"),
    ...onInstance,
    failsAt: z
      .enum(["create-vm", "pre-start"])
      .default("create-vm")
      .describe("A stemcell upgrade begins, and fails at this step of the instance."),
  }),
  z.strictObject({ kind: z.literal("vm-deleted"), ...onInstance }),
  z.strictObject({
    kind: z.literal("errand-runs"),
    seconds: z.number().int().min(1).max(86_400).describe("How long it holds the deployment lock."),
  }),
  z.strictObject({ kind: z.literal("stale-problem") }),
] as const;

/** Injects the fault and returns its description. */
export function injectDirectorFault(
  { director, deployment }: DirectorWorld,
  fault: z.infer<(typeof directorFaults)[number]>,
): string {
  switch (fault.kind) {
    case "deploy-fails": {
      const failure = { instance: findInstance(deployment, fault.instance), at: fault.failsAt };
      startDeploy(director, deployment.name, { stemcellVersion: `${deployment.stemcells[0]?.version}.1`, failure });
      return `a stemcell upgrade begins that will fail at ${fault.instance}`;
    }
    case "vm-deleted": {
      const { vm } = findInstance(deployment, fault.instance);
      if (vm !== undefined) director.startDeleteVm(vm.cid, { user: "colleague", contextId: "" });
      return `a colleague runs bosh delete-vm for ${fault.instance}`;
    }
    case "errand-runs":
      startErrand(director, deployment.name, fault.seconds * 1000);
      return `an errand takes the deployment lock for ${fault.seconds} seconds`;
    case "stale-problem":
      leaveProblemOfDeletedInstance(director, deployment.name);
      return "an open problem of a deleted instance makes the director's problem list fail";
  }
}
