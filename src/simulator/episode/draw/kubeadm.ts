// Generates random episodes (sequences of faults, declaration edits and operator actions) for a kubeadm control plane. Its nodes are
// modelled with kubelets and manifests.

import type { Prng } from "../../../core/prng";
import { controlPlaneComponents } from "../../../nodes/pod";
import type { EpisodeEvent } from "../script";

type NodeFault = Extract<EpisodeEvent, { kind: "node-fault" }>["fault"];
export type KubeadmSituation = (
  prng: Prng,
  nodes: readonly string[],
  spares: readonly string[],
) => readonly EpisodeEvent[];

export const fault = (nodeFault: NodeFault): EpisodeEvent => ({ kind: "node-fault", fault: nodeFault });
/** Long enough for a kubelet to act on a changed manifest. */
export const settles: EpisodeEvent = { kind: "time-passes", seconds: 180 };

export function drawOrdinaryFault(prng: Prng, nodes: readonly string[]): EpisodeEvent {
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

/** The image tags of stacks/demo/manifests. */
const declared = { kubernetes: "v1.33.0", etcd: "3.5.21-0" };

/**
 * Returns events in which the cluster's owner changes the nodes by hand, one by one, and may stop halfway. Afterwards, a fault may occur
 * or the Pulumi state may be lost.
 */
function drawOwnerChange(
  prng: Prng,
  nodes: readonly string[],
  change: (node: string) => NodeFault,
): readonly EpisodeEvent[] {
  const changed = prng.chance(1, 4) ? nodes.slice(0, 1) : nodes;
  return [
    ...changed.flatMap((node) => [fault(change(node)), settles]),
    ...(prng.chance(1, 4) ? [{ kind: "state-lost" } as const] : []),
    ...(prng.chance(2, 3) ? [drawOrdinaryFault(prng, nodes), settles] : []),
  ];
}

/** Returns events that pull the images of these versions on every node, and then put the versions in the declaration. */
function declareVersions(nodes: readonly string[], { kubernetes, etcd }: typeof declared): readonly EpisodeEvent[] {
  const images = [...controlPlaneComponents.map((pod) => `${pod}:${kubernetes}`), `etcd:${etcd}`].map(
    (name) => `registry.k8s.io/${name}`,
  );
  return [
    ...nodes.map((node) => fault({ kind: "images-pulled", node, images })),
    { kind: "edit-manifests", from: declared.kubernetes, to: kubernetes },
    { kind: "edit-manifests", from: declared.etcd, to: etcd },
  ];
}

export const kubeadmSituations: Readonly<Record<string, KubeadmSituation>> = {
  "ordinary-faults": (prng, nodes) => [drawOrdinaryFault(prng, nodes), drawOrdinaryFault(prng, nodes), settles],
  "kubelet-stopped-over-wiped-data": (prng, nodes) => {
    // Prefer cp-0: only the first node of a kubeadm cluster bootstraps an empty etcd cluster after it has lost its data.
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
  "owner-upgrades": (prng, nodes) => {
    const versions = prng.pick([
      { kubernetes: "v1.34.3", etcd: "3.6.5-0" },
      { kubernetes: "v1.34.3", etcd: "3.6.5-0" },
      { kubernetes: "v1.33.13", etcd: "3.5.24-0" },
    ]);
    return drawOwnerChange(prng, nodes, (node) => ({ kind: "owner-upgraded", node, ...versions }));
  },
  "owner-encrypts": (prng, nodes) =>
    drawOwnerChange(prng, nodes, (node) => ({ kind: "owner-enabled-encryption", node })),
  "declared-upgrade": (prng, nodes) => [
    ...declareVersions(nodes, {
      kubernetes: prng.pick(["v1.33.13", "v1.34.3", "v1.34.3"]),
      etcd: prng.pick([declared.etcd, "3.5.24-0", "3.6.5-0"]),
    }),
    ...prng.pick<readonly EpisodeEvent[]>([
      [],
      [{ kind: "up", until: prng.pick(["etcdStartMember", "writeManifest"]) }],
      [{ kind: "etcd-fault", fault: { kind: "power-lost", node: nodes[0] ?? "cp-0" } }],
      [drawOrdinaryFault(prng, nodes), settles],
    ]),
  ],
  "declared-rollback": (prng, nodes) => {
    const newer = { kubernetes: "v1.34.3", etcd: prng.pick(["3.5.24-0", "3.6.5-0"]) };
    const part = prng.pick(["kubernetes", "etcd"] as const);
    return [
      ...declareVersions(nodes, newer),
      { kind: "recover" },
      { kind: "edit-manifests", from: newer[part], to: declared[part] },
    ];
  },
  "declared-upgrade-skips-a-minor": (_prng, nodes) => declareVersions(nodes, { ...declared, kubernetes: "v1.35.0" }),
  "nodes-change": (prng, nodes, spares) => {
    const leaving = nodes.slice(0, nodes.length === 1 ? 1 : prng.integer(1, 2));
    const isDead = nodes.length > 1 && prng.chance(1, 2);
    return [
      ...spares
        .slice(0, nodes.length === 1 ? 2 : leaving.length)
        .map((node) => ({ kind: "declare-node", node }) as const),
      ...leaving.map((node) => ({ kind: isDead ? "machine-dies" : "retire-node", node }) as const),
    ];
  },
  "node-is-busy": (prng, [node = "cp-0"]) => [
    fault({ kind: "manifest-owned", node, fileName: "kube-scheduler.yaml", owner: "ops:ops" }),
    ...prng.pick([
      [fault({ kind: "locked", node, holder: "second", host: "jump", seconds: 600 })],
      [fault({ kind: "power-lost", node }), fault({ kind: "power-back", node })],
    ]),
  ],
  "certificates-in-doubt": (prng, [node = "cp-0", other]) => {
    if (other === undefined) return [fault({ kind: "service-stopped", node, service: "kubelet" })];
    return prng.pick([
      [fault({ kind: "certificates-expired", node }), fault({ kind: "clock-skewed", node, seconds: 3600 })],
      [fault({ kind: "authorities-made-anew", node }), fault({ kind: "power-lost", node: other })],
    ]);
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
  "renewed-without-restart": (prng, [node = "cp-0"]) => [
    fault({ kind: "credentials-replaced", node, pod: prng.pick(["kube-scheduler", "kube-controller-manager"]) }),
  ],
  "unit-disabled": (prng, [node = "cp-0"]) => [
    fault({ kind: "service-disabled", node, service: prng.pick(["kubelet", "containerd"]) }),
    ...(prng.chance(1, 2) ? [fault({ kind: "power-lost", node }), fault({ kind: "power-back", node }), settles] : []),
  ],
  "kubelet-stuck": (prng, [node = "cp-0"]) => [
    fault({ kind: "manifest-removed", node, fileName: "kube-scheduler.yaml" }),
    settles,
    fault({ kind: "kubelet-ignores", node, what: prng.pick(["changes", "starts"]) }),
  ],
};
