// Generates random episodes about people's decisions: changes that were never captured, `--node`, consents and an outdated state.

import type { Prng } from "../../../core/prng";
import type { EpisodeEvent } from "../script";
import { drawRotation, maybe, someOf, upgrade } from "./files";
import { drawOrdinaryFault, fault, type KubeadmSituation, settles } from "./kubeadm";

type Events = readonly EpisodeEvent[];

const up: EpisodeEvent = { kind: "up" };
const write: EpisodeEvent = { kind: "clients-write", revisions: 20 };
const upOnFirst: EpisodeEvent = { kind: "up", nodes: ["cp-0"] };
const consent: EpisodeEvent = { kind: "consent" };
const consents: Events = [up, consent];

function breakScheduler(node: string): EpisodeEvent {
  const typo = { from: "scheduler.conf", to: "scheduler.cnf" };
  return fault({ kind: "manifest-edited", node, fileName: "kube-scheduler.yaml", ...typo });
}

function removeApiServer(node: string): EpisodeEvent {
  return fault({ kind: "manifest-removed", node, fileName: "kube-apiserver.yaml" });
}

function withoutPeers(nodes: readonly string[]): Events {
  return [...nodes.filter((node) => node !== "cp-0").map(removeApiServer), settles];
}

function powerOff(node: string): EpisodeEvent {
  return fault({ kind: "power-lost", node });
}

export function stopEverything(node: string): Events {
  return [fault({ kind: "service-stopped", node, service: "kubelet" }), fault({ kind: "containers-stopped", node })];
}

/** Changes a flag that does not affect access. */
function drawTuning(prng: Prng, nodes: readonly string[]): Events {
  const edit = prng.pick([
    { fileName: "kube-apiserver.yaml", from: "InternalIP,ExternalIP,Hostname", to: "InternalIP,Hostname" },
    { fileName: "etcd.yaml", from: "--snapshot-count=10000", to: "--snapshot-count=5000" },
  ]);
  return nodes.flatMap((node) => [fault({ kind: "manifest-edited", node, ...edit }), settles]);
}

/** Returns what may follow any situation: the state is an old one, or the operator first selects some nodes. */
export function drawEnding(prng: Prng, nodes: readonly string[]): Events {
  return [
    ...(prng.chance(1, 8) ? [{ kind: "state-outdated" } as const] : []),
    ...(prng.chance(1, 5) ? [{ kind: "up", nodes: someOf(prng, prng.shuffle(nodes)) } as const] : []),
  ];
}

/** These situations have declared files. */
export const decisionSituations: Readonly<Record<string, KubeadmSituation>> = {
  "owner-moves-data": (prng, nodes) => {
    const move = { to: prng.pick(["/data/etcd", "/data/etcd", "/var/lib/etcd-new"]), removesOld: prng.chance(1, 5) };
    const moved = prng.chance(3, 4) ? nodes : someOf(prng, nodes);
    return [
      ...moved.flatMap((node) => [fault({ kind: "owner-moved-data", node, ...move }), settles]),
      write,
      ...(prng.chance(3, 4) ? nodes.flatMap(stopEverything) : [drawOrdinaryFault(prng, nodes), settles]),
    ];
  },
  "owner-tunes-pods": (prng, nodes) => [
    ...drawTuning(prng, someOf(prng, nodes)),
    ...prng.pick<Events>([
      nodes.slice(1).map(removeApiServer),
      nodes.slice(1, 2).map(powerOff),
      someOf(prng, nodes).flatMap(stopEverything),
    ]),
    settles,
    ...maybe(prng, [{ kind: "up", nodes: nodes.slice(0, 1) }]),
  ],
  "node-selected-after-rejection": (prng, [node = "cp-0", ...others]) => [
    { kind: "edit-files", from: "level: Metadata", to: "level: Everything" },
    up,
    ...(prng.chance(3, 4) ? others.map(removeApiServer) : []),
    breakScheduler(node),
    settles,
    { kind: "up", nodes: [node] },
    { kind: "edit-files", from: "level: Everything", to: "level: Metadata" },
  ],
  "owner-consents": (prng, nodes) =>
    prng.pick<Events>([
      [
        ...nodes.flatMap((node) => [fault({ kind: "owner-upgraded", node, kubernetes: "v1.33.13" }), settles]),
        ...consents,
      ],
      [...nodes.map((node) => ({ kind: "mark-unverified", node }) as const), ...drawTuning(prng, nodes), ...consents],
      [{ kind: "edit-files", from: "maxPods: 110", to: "maxPods: 110\nclusterDomain: a" }, ...consents],
      [...drawTuning(prng, ["cp-0"]), ...withoutPeers(nodes), upOnFirst, consent, upOnFirst],
      [{ kind: "edit-files", from: "level: Metadata", to: "level: Request" }, ...withoutPeers(nodes), upOnFirst],
      [
        { kind: "edit-files", from: "maxPods: 110", to: "maxPods: 200" },
        ...nodes.slice(1, 2).map(powerOff),
        ...consents,
        up,
      ],
      [...nodes.flatMap((node) => upgrade(node, false)), ...consents, up],
      [...drawRotation(prng, nodes), ...consents, up],
    ]),
};
