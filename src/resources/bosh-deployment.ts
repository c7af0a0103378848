// The resource class that programs use to declare a BOSH deployment.

import * as pulumi from "@pulumi/pulumi";
import * as generated from "./generated";

/** A BOSH deployment. Preview shows the problems of each instance; up repairs them, least disruptive remedy first. */
export class BoshDeployment extends generated.BoshDeployment {
  constructor(name: string, args: generated.BoshDeploymentArgs, options?: pulumi.CustomResourceOptions) {
    super(name, args, options);
    // A repair is deferred (`putOff`) while it waits for a ControlPlane to repair etcd. That ControlPlane depends on this resource and
    // would not run if this resource failed. So this resource succeeds, and the code below fails the program at the end instead.
    // Do not fail a preview, which shows the plugin's own messages. Do not fail if this resource is from `get`: another stack repairs it.
    if (pulumi.runtime.isDryRun() || options?.id !== undefined) return;
    this.putOff.apply((texts) => {
      if (texts === undefined || texts.length === 0) return;
      // After the program has finished, the SDK prints an error's stack trace instead of its message, so clear the stack trace.
      throw Object.assign(new pulumi.ResourceError(texts.join("\n"), this, true), { stack: "" });
    });
  }
}
