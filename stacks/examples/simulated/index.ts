// The program of ../kubeadm.ts on simulated nodes. `npm run simulate` creates them and breaks them.

import * as pulumi from "@pulumi/pulumi";
import * as quorate from "quorate";

const recipients = [new pulumi.Config().require("backupRecipient")];
const addresses = { "cp-0": "10.0.0.11", "cp-1": "10.0.0.12", "cp-2": "10.0.0.13" };
const nodes: Record<string, quorate.ControlPlaneNodeArgs> = {};
const members: Record<string, quorate.EtcdMemberArgs> = {};

for (const [name, address] of Object.entries(addresses)) {
  nodes[name] = { access: { kind: "simulated", world: "world.json" }, values: { address } };
  members[name] = { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` };
}

new quorate.ControlPlane("control-plane", {
  nodes: quorate.withFiles("../../demo/files", nodes),
  staticPods: quorate.readStaticPods("../../demo/manifests"),
  services: { containerd: {}, kubelet: {} },
  etcd: { runner: { kind: "static-pod" }, members },
  certificates: {},
  backupPolicy: { store: { kind: "directory", path: "/var/backups/quorate" }, recipients },
});
