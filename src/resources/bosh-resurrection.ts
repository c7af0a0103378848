// The resource class that programs use to declare BOSH's resurrection. It compares a program's declarations with each other, because the
// plugin sees one at a time.

import * as pulumi from "@pulumi/pulumi";
import type { ResurrectionResource } from "../bosh/plan/resurrection-conflicts";
import * as generated from "./generated";

/** The declarations so far, by the root resource of their stack. One process may run several programs. */
const declaredIn = new WeakMap<pulumi.Resource, readonly ResurrectionResource[]>();

/** Whether a BOSH director recreates lost VMs. Preview shows each switch, config or leftover pause that contradicts the declaration. */
export class BoshResurrection extends generated.BoshResurrection {
  constructor(name: string, args: generated.BoshResurrectionArgs = {}, options?: pulumi.CustomResourceOptions) {
    super(name, args, options);
    const stack = pulumi.runtime.getStackResource();
    // A resource from `get` changes nothing.
    if (stack === undefined || options?.id !== undefined) return;
    const earlier = declaredIn.get(stack) ?? [];
    declaredIn.set(stack, [...earlier, { name, args }]);
    for (const other of earlier) {
      // Loaded on demand, because few programs have two of these resources.
      const { findResurrectionConflict } =
        require("../bosh/plan/resurrection-conflicts") as typeof import("../bosh/plan/resurrection-conflicts");
      pulumi.all([other.args, args]).apply(([otherArgs, ownArgs]) => {
        const conflict = findResurrectionConflict({ name: other.name, args: otherArgs }, { name, args: ownArgs });
        // After the program has finished, the SDK prints an error's stack trace instead of its message, so clear the stack trace.
        if (conflict !== undefined) throw Object.assign(new pulumi.ResourceError(conflict, this, true), { stack: "" });
      });
    }
  }
}
