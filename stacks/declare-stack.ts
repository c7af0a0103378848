// Selects what to declare, based on `quorate:topology` in the stack configuration. The topology is the type of stack, such as kubeadm.

import * as pulumi from "@pulumi/pulumi";
import { backupStackRemoved } from "../src/core/backup-stack-removed";

/** Each topology's program is loaded on demand. */
const topologies: ReadonlyMap<string, (stacks: string) => void> = new Map([
  ["cloud-foundry", () => (require("./cloud-foundry") as typeof import("./cloud-foundry")).declareCloudFoundry()],
  ["kubeadm", (stacks: string) => (require("./kubeadm") as typeof import("./kubeadm")).declareKubeadm(stacks)],
  ["kubespray", (stacks: string) => (require("./kubespray") as typeof import("./kubespray")).declareKubespray(stacks)],
  ["pks", () => (require("./pks") as typeof import("./pks")).declarePks()],
]);

/**
 * Declares the resources that the stack configuration (Pulumi.<stack>.yaml, fleet.yaml) describes: a control plane,
 * a kubespray recovery or a Cloud Foundry. `stacks` is the base directory for relative paths, normally the program's directory.
 * @throws RunError that lists every error in the configuration.
 */
export function declareStack(stacks: string): void {
  const isInFleet = (require("./fleet") as typeof import("./fleet")).configureFromFleet(stacks);
  const topology = new pulumi.Config("quorate").get("topology");
  if (topology === "backup") throw new pulumi.RunError(backupStackRemoved);
  const declare = topology === undefined ? undefined : topologies.get(topology);
  if (declare === undefined) {
    const known = [...topologies.keys()].join(", ");
    const found = topology === undefined ? "it is not set" : `it is ${JSON.stringify(topology)}`;
    const next = isInFleet
      ? "correct `topology` in fleet.yaml"
      : "set it with, for example, `quorate config set quorate:topology kubeadm`";
    throw new pulumi.RunError(`quorate:topology must be one of ${known}, but ${found}; ${next}`);
  }
  declare(stacks);
}
