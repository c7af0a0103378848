// Generates random episodes for a kubeadm control plane that has a backup policy.

import type { Prng } from "../../../core/prng";
import { encryptionFile } from "../../encryption-keys";
import type { EpisodeEvent, RestoreEvent } from "../script";
import { stopEverything } from "./decisions";
import { drawRotation, maybe, reboot, someOf } from "./files";
import { drawOrdinaryFault, fault, type KubeadmSituation, settles } from "./kubeadm";

type Events = readonly EpisodeEvent[];

const backup: EpisodeEvent = { kind: "backup" };
const up: EpisodeEvent = { kind: "up" };
const write = (revisions: number): EpisodeEvent => ({ kind: "clients-write", revisions });
/** Retention keeps every backup of the last hour. */
const overAnHour: EpisodeEvent = { kind: "time-passes", seconds: 3700 };
const rotateCas: Events = [{ kind: "cas-rotated" }, up];
const undeclaredKeys = ["/etc/kubernetes/pki/sa.key", "/etc/kubernetes/pki/sa.pub"] as const;

export function drawKill(prng: Prng, stepsMax: number): RestoreEvent["killed"] {
  return { step: prng.integer(1, stepsMax), afterEffects: prng.integer(0, 2), script: prng.pick(["dies", "goes-on"]) };
}

/** A restore that is killed up to twice, and run again each time. */
function drawRestore(prng: Prng, options: Omit<RestoreEvent, "kind"> = {}, stepsMax = 24): Events {
  const killed = Array.from({ length: prng.pick([0, 1, 1, 2]) }, () => drawKill(prng, stepsMax));
  return [...killed.map((kill) => ({ ...options, killed: kill })), options].map((run) => ({ kind: "restore", ...run }));
}

function wipe(node: string): Events {
  return [
    { kind: "etcd-fault", fault: { kind: "disk-lost", node } },
    { kind: "etcd-fault", fault: { kind: "etcd-killed", node } },
  ];
}

function drawLostKeys(prng: Prng, nodes: readonly string[]): Events {
  return someOf(prng, nodes).flatMap((node) => [
    fault({ kind: "file-removed", node, path: prng.pick([...undeclaredKeys, encryptionFile]) }),
    ...reboot(node),
  ]);
}

function drawReinstall(prng: Prng, nodes: readonly string[]): Events {
  const kind = prng.pick(["node-made-anew", "node-reset"] as const);
  return [...nodes.map((node) => fault({ kind, node })), settles];
}

const cutOff = (node: string): EpisodeEvent => ({ kind: "etcd-fault", fault: { kind: "unreachable", node } });

export const backupSituations: Readonly<Record<string, KubeadmSituation>> = {
  "keys-lost-after-backup": (prng, nodes) => [
    backup,
    ...(prng.chance(1, 4) ? rotateCas : []),
    write(20),
    ...drawLostKeys(prng, nodes),
    ...prng.pick<Events>([[], [], drawRestore(prng, { filesOnly: true }, 3), drawRestore(prng)]),
  ],
  "nodes-reinstalled-after-backup": (prng, nodes) => [
    backup,
    ...(prng.chance(1, 4) ? rotateCas : []),
    ...maybe(prng, [write(20), prng.pick<EpisodeEvent>([up, backup])]),
    ...drawReinstall(prng, prng.chance(2, 3) ? nodes : someOf(prng, nodes)),
    ...(prng.chance(1, 4) ? [cutOff(nodes[0] ?? "cp-0")] : []),
    ...(prng.chance(1, 4) ? [{ kind: "state-lost" } as const] : []),
    ...maybe(prng, drawRestore(prng)),
  ],
  "rolled-back-to-older-ca": (prng, nodes) => [
    backup,
    ...rotateCas,
    write(20),
    ...prng.pick<Events>([[], [cutOff(nodes[0] ?? "cp-0")], [drawOrdinaryFault(prng, nodes), settles]]),
    ...drawRestore(prng, { rollBack: true, files: prng.pick(["replace", "replace", "missing"]) }),
  ],
  "rolled-back": (prng, nodes) => [
    backup,
    ...maybe(prng, [...drawRotation(prng, nodes), { kind: "update-declaration" }, up]),
    write(20),
    ...maybe(prng, [drawOrdinaryFault(prng, nodes), settles]),
    ...drawRestore(prng, { rollBack: true, files: prng.pick(["missing", "replace"]) }),
    ...maybe(prng, [{ kind: "recover" }, write(5), backup]),
  ],
  "handed-over": (prng, nodes) => [
    backup,
    write(20),
    ...(prng.chance(1, 4) ? [{ kind: "restore", rollBack: true } as const, write(5), backup, write(5)] : []),
    ...(prng.chance(1, 4) ? nodes.slice(1).flatMap(wipe) : []),
    { kind: "restore", rollBack: true, killed: drawKill(prng, 24) },
    { kind: "hand-over", way: prng.pick(["finish", "go-back"]), hasState: prng.chance(1, 2) },
  ],
  "restored-by-another-operator": (prng, nodes) => [
    backup,
    { kind: "restore", rollBack: true },
    { kind: "recover" },
    write(20),
    { kind: "state-outdated" },
    ...(prng.chance(3, 4) ? nodes.flatMap(stopEverything) : []),
    ...(prng.chance(3, 4) ? [{ kind: "restore" } as const, ...maybe(prng, [{ kind: "consent" }])] : []),
  ],
  "emptied-after-backup": (prng, nodes) => [
    backup,
    ...(prng.chance(1, 4) ? rotateCas : []),
    ...nodes.flatMap(wipe),
    settles,
    ...(prng.chance(3, 4) ? [write(50_000)] : []),
    overAnHour,
    backup,
    ...maybe(prng, drawRestore(prng)),
  ],
  "ca-made-anew-after-backup": (prng, nodes) => [
    backup,
    write(20),
    ...nodes.slice(0, prng.integer(1, 2)).map((node) => fault({ kind: "authorities-made-anew", node })),
    ...maybe(prng, drawRestore(prng, { filesOnly: true }, 3)),
  ],
};
