// Generates random episodes for a kubeadm control plane with declared files and encryption at rest.

import type { Prng } from "../../../core/prng";
import { encryptionFile } from "../../encryption-keys";
import { kubeadmPaths as paths } from "../../kubeadm-files";
import type { EpisodeEvent } from "../script";
import { drawOrdinaryFault, fault, type KubeadmSituation, settles } from "./kubeadm";

type Events = readonly EpisodeEvent[];
type Setting = Readonly<Record<"path" | "reader" | "from" | "good" | "bad", string>>;

/** A setting of each file, with a value that works and one that its reader rejects. */
const settings: readonly [Setting, ...Setting[]] = [
  {
    path: paths.kubeletConfiguration,
    reader: "kubelet",
    from: "maxPods: 110",
    good: "maxPods: 200",
    bad: "maxPods: -1",
  },
  { path: paths.kubeletFlags, reader: "kubelet", from: "--v=2", good: "--v=4", bad: "--no-such-flag" },
  {
    path: paths.kubeletDropIn,
    reader: "kubelet",
    from: " --config",
    good: " --v=3 --config",
    bad: " --no-such-flag --config",
  },
  {
    path: paths.runtimeConfiguration,
    reader: "containerd",
    from: "version = 2",
    good: "version = 3",
    bad: "version = 9",
  },
  {
    path: paths.auditPolicy,
    reader: "kube-apiserver",
    from: "level: Metadata",
    good: "level: Request",
    bad: "level: Everything",
  },
];

const restart = (node: string, reader: string): Events => [
  { kind: "time-passes", seconds: 2 },
  fault({ kind: "reader-restarted", node, reader }),
  settles,
];
export const reboot = (node: string): Events => [
  fault({ kind: "power-lost", node }),
  fault({ kind: "power-back", node }),
  settles,
];
export const maybe = (prng: Prng, events: Events): Events => (prng.chance(1, 2) ? events : []);
export const someOf = (prng: Prng, nodes: readonly string[]) => nodes.slice(0, prng.integer(1, nodes.length));

function drawDamage(prng: Prng, node: string): EpisodeEvent {
  const { path, from, bad } = prng.pick(settings);
  return prng.pick([
    fault({ kind: "file-removed", node, path }),
    fault({ kind: "file-emptied", node, path }),
    fault({ kind: "file-edited", node, path, from, to: bad }),
  ]);
}

/** A run that is cancelled part-way. Afterwards the node may reboot, or the state may be lost. */
function drawCancelledUp(prng: Prng, nodes: readonly string[]): Events {
  return maybe(prng, [
    { kind: "up", until: prng.pick(["writeFile", "restartService", "restartPod", "settleFiles"]) },
    ...prng.pick<Events>([[], reboot(prng.pick(["cp-0", ...nodes])), [{ kind: "state-lost" }]]),
  ]);
}

/** Rotates the key in the documented order, and may stop after any node of any stage. */
export function drawRotation(prng: Prng, nodes: readonly string[]): Events {
  const stage = (...keys: string[]) =>
    nodes.map((node) => [fault({ kind: "encryption-keys-set", node, keys }), ...restart(node, "kube-apiserver")]);
  const rewrite = [fault({ kind: "secrets-rewritten", node: "cp-0" })];
  const parts = [...stage("key1", "key2"), ...stage("key2", "key1"), rewrite, ...stage("key2")];
  return parts.slice(0, prng.chance(1, 3) ? parts.length : prng.integer(1, parts.length)).flat();
}

/** The new kubelet has dropped a flag. Source: kubernetes CHANGELOG-1.34 (--register-schedulable). */
export function upgrade(node: string, withControlPlane: boolean): Events {
  const flag = "--register-schedulable=true ";
  return [
    ...(withControlPlane ? [fault({ kind: "owner-upgraded", node, kubernetes: "v1.34.3" }), settles] : []),
    fault({ kind: "file-edited", node, path: paths.kubeletFlags, from: flag, to: "" }),
    fault({ kind: "package-upgraded", node, service: "kubelet", version: "1.34.3", rejects: flag }),
    ...restart(node, "kubelet"),
  ];
}

export const fileSituations: Readonly<Record<string, KubeadmSituation>> = {
  "files-damaged": (prng, nodes) => [
    ...someOf(prng, nodes).flatMap((node) => [
      drawDamage(prng, node),
      ...maybe(prng, [drawDamage(prng, node)]),
      ...maybe(prng, reboot(node)),
    ]),
    ...maybe(prng, [drawOrdinaryFault(prng, nodes), settles]),
    ...drawCancelledUp(prng, nodes),
  ],
  "kubelet-unit-damaged": (prng, [node = "cp-0", ...others]) => {
    const path = paths.kubeletDropIn.replace("10-kubeadm", "90-extra");
    const wiped: Events = [{ kind: "etcd-fault", fault: { kind: "disk-lost", node } }];
    return [
      fault({ kind: "file-written", node, path, text: "[Service]\nEnvironment=KUBELET_EXTRA_ARGS=--no-such-flag\n" }),
      fault({ kind: "file-mode-set", node, path: paths.kubeletProgram, mode: "0644" }),
      ...maybe(prng, [...reboot(node), ...(others.length > 0 ? maybe(prng, wiped) : [])]),
    ];
  },
  "owner-edits-files": (prng, nodes) => {
    const { path, reader, from, good: to } = prng.pick(settings);
    const onNodes = someOf(prng, nodes).flatMap((node) => [
      fault({ kind: "file-edited", node, path, from, to }),
      ...maybe(prng, restart(node, reader)),
    ]);
    return [
      ...prng.pick<Events>([onNodes, [...onNodes, { kind: "update-declaration" }], [{ kind: "edit-files", from, to }]]),
      ...drawCancelledUp(prng, nodes),
    ];
  },
  "declared-file-is-bad": (prng, nodes) => {
    const { from, good, bad } = prng.pick(settings);
    return [
      { kind: "edit-files", from, to: bad },
      ...drawCancelledUp(prng, nodes),
      { kind: "up" },
      ...maybe(prng, [settles, { kind: "up" }]),
      { kind: "edit-files", from: bad, to: prng.pick([from, good]) },
    ];
  },
  "owner-edits-registry": (prng, nodes) => [
    { kind: "edit-files", from: "oom_score = 0", to: 'oom_score = 0\n[plugins.cri.registry]\nconfig_path = "/etc/a"' },
    ...drawCancelledUp(prng, nodes),
    ...maybe(prng, [{ kind: "up" }, ...maybe(prng, [drawDamage(prng, prng.pick(["cp-0", ...nodes]))])]),
  ],
  "upgrade-rewrites-files": (prng, nodes) => {
    const withControlPlane = prng.chance(2, 3);
    return [
      ...someOf(prng, nodes).flatMap((node) => upgrade(node, withControlPlane)),
      ...maybe(prng, [{ kind: "state-lost" }]),
      ...maybe(prng, [drawOrdinaryFault(prng, nodes), settles]),
    ];
  },
  "encryption-key-rotated": (prng, nodes) => [
    ...(prng.chance(3, 4) ? drawRotation(prng, nodes) : []),
    ...prng.pick<Events>([[], [], [{ kind: "update-declaration" }], [{ kind: "state-lost" }]]),
    ...prng
      .shuffle(nodes)
      .slice(0, prng.integer(0, 3))
      .flatMap((node) => [
        fault({ kind: prng.pick(["file-removed", "file-emptied"] as const), node, path: encryptionFile }),
        ...maybe(prng, reboot(node)),
      ]),
  ],
};
