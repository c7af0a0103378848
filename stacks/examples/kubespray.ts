// Recovers the lost host m1 of a kubespray cluster. `up` writes the recovery inventory to recovery/ and checks it.

import * as pulumi from "@pulumi/pulumi";
import * as quorate from "quorate";

const recovery = new quorate.KubesprayRecovery("recovery", {
  inventory: "inventory/hosts.ini",
  kubesprayVersion: "v2.31.0",
  brokenEtcd: ["m1"],
  brokenControlPlane: ["m1"],
  output: "recovery",
  // After `pulumi config set run true`, `up` also runs the playbooks. Set KUBESPRAY_DIR to your kubespray checkout first.
  run: new pulumi.Config().getBoolean("run") ?? false,
});

export const script = recovery.inventory.script;
