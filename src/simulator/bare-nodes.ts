// Creates bare nodes, which model only the machine and its etcd member. They are cheap enough to simulate thousands of cases.
// They need no kubelet, because the etcd simulation starts and stops the members itself.

import type { JsonObject } from "../core/json";
import { hostOfUrl } from "../core/url";
import type { EtcdWorld } from "../etcd/world/etcd-world";
import { kubeadmManifestMode, kubeadmManifestOwner } from "../nodes/declaration";
import { type SimulatedFile, type SimulatedNode, type World, worldVersion } from "./world";

/** Returns a world (the state of a simulated cluster) in which nothing has happened yet. */
export function quietWorld(
  seed: string,
  timeMs: number,
  nodes: Readonly<Record<string, SimulatedNode>>,
  etcd: EtcdWorld | undefined,
): World {
  const trace = { digest: "", count: 0, recent: [] };
  const members = etcd === undefined ? {} : { etcd };
  return { version: worldVersion, seed, timeMs, nodes, ...members, interruptions: [], incidents: [], trace };
}

/** Returns a Pod manifest file as kubeadm writes it. */
export function podFile(pod: JsonObject, modifiedAtMs: number): SimulatedFile {
  return { owner: kubeadmManifestOwner, mode: kubeadmManifestMode, modifiedAtMs, content: { kind: "pod", pod } };
}

/** A powered-on machine with nothing installed. */
export const bareNode: Omit<SimulatedNode, "address"> = {
  power: "on",
  bootCount: 1,
  link: { kind: "up" },
  clockSkewMs: 0,
  manifestDirectory: "/etc/kubernetes/manifests",
  manifests: {},
  staged: {},
  archive: {},
  files: {},
  images: [],
  containers: [],
  containerCount: 0,
  kubelet: { events: [], store: {}, fileKeys: {}, workers: {}, terminations: {}, backOffs: {}, ignores: "nothing" },
  services: {},
  unseen: {},
};

/** Returns a world with one bare machine per etcd member. */
export function worldOfMembers(etcd: EtcdWorld, seed: string): World {
  const nodes = Object.values(etcd.nodes).map(({ name, clientUrl, power, link }): readonly [string, SimulatedNode] => {
    const cut = { kind: "down", level: "timeout", message: "Connection timed out" } as const;
    const address = hostOfUrl(clientUrl) ?? name;
    return [name, { ...bareNode, address, power, link: link === "up" ? { kind: "up" } : cut }];
  });
  return quietWorld(seed, etcd.timeSeconds * 1000, Object.fromEntries(nodes), etcd);
}
