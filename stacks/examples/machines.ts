// A control plane on machines that another resource provides. Their addresses are unknown until that resource has been created.

import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import * as quorate from "quorate";

const config = new pulumi.Config();
// pulumi config set --secret sshKey < id_ed25519
const privateKey = config.requireSecret("sshKey");

// Any resource works here, such as the VMs of a cloud provider. This command prints {"cp-0": "10.0.0.11", ...}.
const machines = new local.Command("machines", { create: config.get("list") ?? "terraform output -json addresses" });
const addresses = machines.stdout.apply((text): Record<string, string> => JSON.parse(text));

function node(address: string): quorate.ControlPlaneNodeArgs {
  return { access: { kind: "ssh", host: address, user: "ops", privateKey }, values: { address } };
}

const controlPlane = new quorate.ControlPlane("control-plane", {
  nodes: addresses.apply((all) =>
    quorate.withFiles("files", Object.fromEntries(Object.entries(all).map(([name, ip]) => [name, node(ip)]))),
  ),
  staticPods: quorate.readStaticPods("manifests"),
  services: { containerd: {}, kubelet: {} },
  certificates: {},
});

export const status = controlPlane.status;
