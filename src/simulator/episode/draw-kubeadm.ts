// Draws the episodes of a kubeadm control plane, whose nodes are modelled with their kubelets and manifests.

import type { Prng } from "../../core/prng";
import type { EpisodeEvent } from "./script";

type NodeFault = Extract<EpisodeEvent, { kind: "node-fault" }>["fault"];
export type KubeadmSituation = (prng: Prng, nodes: readonly string[]) => readonly EpisodeEvent[];

const fault = (nodeFault: NodeFault): EpisodeEvent => ({ kind: "node-fault", fault: nodeFault });
/** Long enough for a kubelet to act on a changed manifest. */
const settles: EpisodeEvent = { kind: "time-passes", seconds: 180 };

function drawOrdinaryFault(prng: Prng, nodes: readonly string[]): EpisodeEvent {
  const [node = "cp-0"] = prng.shuffle(nodes);
  const fileName = `${prng.pick(["kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd"])}.yaml`;
  return fault(
    prng.pick<NodeFault>([
      { kind: "manifest-edited", node, fileName: "kube-scheduler.yaml", from: "scheduler.conf", to: "scheduler.cnf" },
      { kind: "manifest-removed", node, fileName },
      { kind: "manifest-owned", node, fileName, owner: "ops:ops" },
      { kind: "manifest-copied", node, fileName: "kube-scheduler.yaml", to: "kube-scheduler.yaml.bak" },
      { kind: "service-stopped", node, service: prng.pick(["kubelet", "containerd"]) },
      { kind: "certificates-expired", node },
    ]),
  );
}

export const kubeadmSituations: Readonly<Record<string, KubeadmSituation>> = {
  "ordinary-faults": (prng, nodes) => [drawOrdinaryFault(prng, nodes), drawOrdinaryFault(prng, nodes), settles],
  "kubelet-stopped-over-wiped-data": (prng, nodes) => {
    // Only the first node of a kubeadm cluster bootstraps an empty one.
    const node = prng.pick(["cp-0", "cp-0", nodes[0] ?? "cp-0"]);
    const path = `/etc/kubernetes/pki/${prng.pick(["front-proxy-client", "apiserver-kubelet-client"])}.crt`;
    return [
      fault({ kind: "certificate-expired", node, path }),
      fault({ kind: "service-stopped", node, service: "kubelet" }),
      { kind: "etcd-fault", fault: { kind: "disk-lost", node } },
      { kind: "time-passes", seconds: 5 },
    ];
  },
  "machine-reinstalled": (prng, [node = "cp-0", ...others]) => {
    const kind = prng.pick(["node-made-anew", "authorities-made-anew"] as const);
    return others.length === 0
      ? [fault({ kind: "certificates-expired", node }), settles]
      : [fault({ kind, node }), settles];
  },
  "declared-typo": (prng) => [
    {
      kind: "edit-manifests",
      from: "--kubeconfig=/etc/kubernetes/scheduler.conf",
      to: "--kubeconfig=/etc/kubernetes/scheduler.cnf",
    },
    { kind: "up" },
    ...(prng.chance(1, 2) ? [settles, { kind: "up" } as const] : []),
    { kind: "edit-manifests", from: "scheduler.cnf", to: "scheduler.conf" },
  ],
  "kubelet-stuck": (prng, [node = "cp-0"]) => [
    fault({ kind: "manifest-removed", node, fileName: "kube-scheduler.yaml" }),
    settles,
    fault({ kind: "kubelet-ignores", node, what: prng.pick(["changes", "starts"]) }),
  ],
};
