// The resource class that programs use to declare a BOSH deployment.

import * as pulumi from "@pulumi/pulumi";
import { controlPlanes } from "./control-plane";
import * as generated from "./generated";

/** A BOSH deployment. Preview shows the problems of each instance; up repairs them, least disruptive remedy first. */
export class BoshDeployment extends generated.BoshDeployment {
  constructor(name: string, args: generated.BoshDeploymentArgs, options?: pulumi.CustomResourceOptions) {
    super(name, args, options);
    // The repairs in `putOff` wait for etcd. The ControlPlane that repairs etcd and then finishes them depends on this resource, and would
    // not run if this resource failed. So this resource succeeds, and the program fails at the end if no ControlPlane has taken over.
    // Do not fail a preview, which shows the plugin's own messages. Do not fail if this resource is from `get`: another stack repairs it.
    if (pulumi.runtime.isDryRun() || options?.id !== undefined) return;
    pulumi.all([this.handover, this.putOff]).apply(([id, texts = []]) => {
      if (id === undefined) return;
      pulumi.all(controlPlanes.map(({ finishedHandovers }) => finishedHandovers)).apply((finished) => {
        // guard: handover-without-control-plane
        if (!finished.flat().includes(id))
          // After the program has finished, the SDK prints an error's stack trace instead of its message, so clear the stack trace.
          throw Object.assign(new pulumi.ResourceError(texts.join("\n"), this, true), { stack: "" });
      });
    });
  }
}
