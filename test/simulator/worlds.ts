// Worlds and declarations for tests: the kubeadm control plane of the demo stack, with any number of nodes.

import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../src/control-plane/declaration";
import { recordApplied } from "../../src/control-plane/plan/changes/last-applied";
import { createWorld, kubeadmNodes, kubeadmTopology, observeNode, type World } from "../../src/simulator";
import { declarationOf } from "../../src/simulator/drill/kubeadm-drill";

/** Returns a fault that misspells the scheduler's executable, as in the broken-static-pods drill. */
export function misspeltScheduler(node: string) {
  const path = ["spec", "containers", 0, "command", 0];
  return { kind: "manifest-set", node, fileName: "kube-scheduler.yaml", path, value: "kube-schedulerrrr" } as const;
}

// Worlds are immutable, so tests can share them.
const worlds = new Map<string, World>();

/** A healthy kubeadm world. */
export function kubeadmWorld(count = 3, seed = "test"): World {
  const key = `${count} ${seed}`;
  const world = worlds.get(key) ?? createWorld(kubeadmTopology(kubeadmNodes(count)), seed);
  worlds.set(key, world);
  return world;
}

const declared = new Map<number, ControlPlaneDeclaration>();

/** Returns the declaration for that world. Cached, because property tests request it in every case. */
export function kubeadmDeclaration(count = 3): ControlPlaneDeclaration {
  const known = declared.get(count) ?? declarationOf(kubeadmNodes(count));
  declared.set(count, known);
  return known;
}

/** Returns the same declaration with etcd. `etcd` overrides settings of the etcd declaration. */
export function etcdDeclaration(etcd: object = {}, count = 3): ControlPlaneDeclaration {
  const declared = declarationOf(kubeadmNodes(count), { declaresEtcd: true });
  return controlPlaneSchema.parse({ ...declared, etcd: { ...declared.etcd, ...etcd } });
}

/** Returns what an `up` records about the manifests and files of this world. */
export function appliedIn(world: World, controlPlane: ControlPlaneDeclaration) {
  const observations = Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));
  return recordApplied(undefined, controlPlane, observations);
}
