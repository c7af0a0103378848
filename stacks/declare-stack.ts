// Picks what is declared by the stack's configuration: `quorate:topology`.

import * as pulumi from "@pulumi/pulumi";

/** Each program is loaded when it is the one. */
const topologies: ReadonlyMap<string, (stacks: string) => void> = new Map([
  ["backup", () => (require("./backup") as typeof import("./backup")).declareBackup()],
  ["cloud-foundry", () => (require("./cloud-foundry") as typeof import("./cloud-foundry")).declareCloudFoundry()],
  ["kubeadm", (stacks: string) => (require("./kubeadm") as typeof import("./kubeadm")).declareKubeadm(stacks)],
  ["kubespray", (stacks: string) => (require("./kubespray") as typeof import("./kubespray")).declareKubespray(stacks)],
  ["pks", () => (require("./pks") as typeof import("./pks")).declarePks()],
]);

/**
 * Declares what the configuration of the stack (Pulumi.<stack>.yaml, fleet.yaml) says: a control plane, its backups, a recovery, a foundation.
 * `stacks`: the folder that its paths start at, the program's own.
 * @throws RunError that lists every mistake in the configuration.
 */
export function declareStack(stacks: string): void {
  const isOfFleet = (require("./fleet") as typeof import("./fleet")).configureFromFleet(stacks);
  const topology = new pulumi.Config("quorate").get("topology");
  const declare = topology === undefined ? undefined : topologies.get(topology);
  if (declare === undefined) {
    const known = [...topologies.keys()].join(", ");
    const found = topology === undefined ? "it is not set" : `it is ${JSON.stringify(topology)}`;
    const next = isOfFleet ? "correct `topology` in fleet.yaml" : "quorate config set quorate:topology kubeadm";
    throw new pulumi.RunError(`quorate:topology must be one of ${known}, and ${found}: ${next}`);
  }
  declare(stacks);
}
