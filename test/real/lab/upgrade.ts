// Upgrades a kubeadm lab of Kubernetes 1.33.

import * as fs from "node:fs";
import * as path from "node:path";
import type { LabHost } from "./lab";

export const newerRelease = "1.34.3";

export const kubernetesAt = (tag: string) => ({
  "kube-apiserver": tag,
  "kube-controller-manager": tag,
  "kube-scheduler": tag,
});

/** The image tags of the newer release, in the order of an upgrade. */
export const newerImages = { etcd: "3.6.5-0", ...kubernetesAt(`v${newerRelease}`) };

/** Puts the newer kubeadm and its images on the node. `directory` is the result of `buildUpgrade`. */
export async function provideRelease(host: LabHost, directory: string): Promise<void> {
  for (const name of fs.readdirSync(directory)) {
    fs.copyFileSync(path.join(directory, name), path.join(host.diskDirectory, "root", name));
    if (name.endsWith(".tar")) await host.run(`ctr -n k8s.io images import /root/${name} && rm /root/${name}`);
  }
  // The lab has no registry.
  await host.run("grep -q registry.k8s.io /etc/hosts || echo '127.0.0.1 registry.k8s.io dl.k8s.io' >> /etc/hosts");
}

/** Sets the image tags of these pods in a project's manifests. */
export function declareImages(stacks: string, tags: Readonly<Record<string, string>>): void {
  for (const name of fs.readdirSync(stacks, { recursive: true, encoding: "utf8" })) {
    const tag = name.endsWith(".yaml") ? tags[path.basename(name, ".yaml")] : undefined;
    if (tag === undefined) continue;
    const file = path.join(stacks, name);
    fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(/(image: \S+:)\S+/, `$1${tag}`));
  }
}
