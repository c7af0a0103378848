// Drill faults caused by other users of the director: a failed deploy, an errand, or a deleted VM or instance.

import { z } from "zod";
import { leaveProblemOfDeletedInstance, startDeploy, startErrand } from "../../../bosh/simulated/situations";
import { type DirectorWorld, findInstance, onInstance } from "./site";

export const directorFaults = [
  z.strictObject({
    kind: z.literal("deploy-fails"),
    ...onInstance,
    failsAt: z
      .enum(["create-vm", "pre-start"])
      .default("create-vm")
      .describe("The step at which a stemcell upgrade fails on this instance."),
  }),
  z.strictObject({ kind: z.literal("vm-deleted"), ...onInstance }),
  z.strictObject({
    kind: z.literal("errand-runs"),
    seconds: z.number().int().min(1).max(86_400).describe("How long the errand holds the deployment lock."),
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
      return `a stemcell upgrade starts; it will fail on ${fault.instance}`;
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
      return "a deleted instance leaves an open problem, so the director fails to list problems";
  }
}
