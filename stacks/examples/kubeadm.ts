// A kubeadm control plane: three nodes with their static pods, services, files and etcd members, certificate renewal and backups.
// `manifests/` has the files of /etc/kubernetes/manifests, with {{name}} and {{address}} for the values of each node.
// `quorate init` writes that directory and `files/`. The config key backupRecipient is your public key from `age-keygen`.

import * as pulumi from "@pulumi/pulumi";
import * as quorate from "quorate";

const recipients = [new pulumi.Config().require("backupRecipient")];
const addresses = { "cp-0": "10.0.0.11", "cp-1": "10.0.0.12", "cp-2": "10.0.0.13" };
const nodes: Record<string, quorate.ControlPlaneNodeArgs> = {};
const members: Record<string, quorate.EtcdMemberArgs> = {};

for (const [name, address] of Object.entries(addresses)) {
  nodes[name] = { access: { kind: "ssh", host: address, user: "ops" }, values: { address } };
  members[name] = { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` };
}

new quorate.ControlPlane("control-plane", {
  nodes: quorate.withFiles("files", nodes),
  staticPods: quorate.readStaticPods("manifests"),
  services: { containerd: {}, kubelet: {} },
  etcd: { runner: { kind: "static-pod" }, members },
  certificates: {},
  backupPolicy: { store: { kind: "directory", path: "/var/backups/quorate" }, recipients },
});
