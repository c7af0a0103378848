// Generates random episodes (sequences of faults, declaration edits and operator actions) for an etcd cluster. Each episode follows a
// situation: a template that combines events that would rarely coincide by chance.

import { majorityOf } from "../../../core/majority";
import type { Prng } from "../../../core/prng";
import type { etcdRunnerNames } from "../../../etcd/runners";
import type { EtcdFault } from "../../../etcd/simulated/etcd-fault";
import { lateParts } from "../../../etcd/world/etcd-world";
import { drawFault, initialFaultKinds, lostKinds } from "../../rehearsal/draw-scenario";
import type { EpisodeEvent } from "../script";

/** The machines of an episode. `nodes` are the members, in random order. */
export interface EpisodeMachines {
  readonly nodes: readonly string[];
  readonly spares: readonly string[];
}

export interface EtcdSituation {
  /** Cluster sizes to pick from. Default: 3, 3, 5. */
  readonly sizes?: readonly [number, ...number[]];
  /** etcd versions to pick from. Default: any. */
  readonly versions?: readonly [string, ...string[]];
  /** Runners to pick from. Default: any. */
  readonly runners?: typeof etcdRunnerNames;
  draw(prng: Prng, cast: EpisodeMachines): readonly EpisodeEvent[];
}

const fault = (etcdFault: EtcdFault): EpisodeEvent => ({ kind: "etcd-fault", fault: etcdFault });
const recover: EpisodeEvent = { kind: "recover" };
const write = (revisions: number): EpisodeEvent => ({ kind: "clients-write", revisions });
const maybe = (prng: Prng, ...events: readonly EpisodeEvent[]): readonly EpisodeEvent[] =>
  prng.chance(1, 2) ? events : [];

type NodeEventKind = "machine-dies" | "machine-returns" | "retire-node" | "declare-node" | "delete-node";
const each = (kind: NodeEventKind, nodes: readonly string[]): readonly EpisodeEvent[] =>
  nodes.map((node) => ({ kind, node }));

/** Splits the members into a majority and the rest. */
function split(nodes: readonly string[]): { readonly most: readonly string[]; readonly rest: readonly string[] } {
  const count = majorityOf(nodes.length);
  return { most: nodes.slice(0, count), rest: nodes.slice(count) };
}

/** Picks how the owner handles dead machines in the declaration: leave, retire or delete them. */
function giveUp(prng: Prng, nodes: readonly string[]): readonly EpisodeEvent[] {
  return prng.pick([[], each("retire-node", nodes), each("delete-node", nodes), each("delete-node", nodes)]);
}

function loseData(prng: Prng, node: string): EpisodeEvent {
  return fault({ kind: prng.pick(lostKinds), node });
}

function wipe(node: string): EpisodeEvent {
  return fault({ kind: "disk-lost", node });
}

function drawAnyEvent(prng: Prng, { nodes, spares }: EpisodeMachines): EpisodeEvent {
  const [node = "cp-0"] = prng.shuffle(nodes);
  const [spare = node] = prng.shuffle(spares);
  const anyFault = fault(drawFault(prng, prng.pick(initialFaultKinds), nodes));
  return prng.pick<EpisodeEvent>([
    anyFault,
    anyFault,
    anyFault,
    { kind: "machine-dies", node },
    { kind: "retire-node", node },
    { kind: "declare-node", node: spare },
    write(prng.integer(1, 50)),
    { kind: "up", until: prng.pick(["etcdStopMember", "etcdRemoveMember", "etcdAddMember", "etcdStartMember"]) },
    recover,
  ]);
}

type Obstacle = (prng: Prng, node: string, other: string, rest: readonly string[]) => readonly EtcdFault[];

/** Faults that block a node's repair until the operator fixes them. `other` and `rest` are the node's peers. */
const obstacles: Readonly<Record<string, Obstacle>> = {
  "no-room-for-a-snapshot": (_prng, _node, other, rest) =>
    [other, ...rest].map((node) => ({ kind: "disk-tight", node })),
  "a-full-disk": (_prng, node) => [{ kind: "disk-full", node }],
  "its-set-up": (prng, node) => [
    { kind: prng.pick(["etcd-data-stays", "etcd-data-stays", "etcd-flag-wins"] as const), node },
  ],
  certificates: (prng, node) => [{ kind: "certificates", node, state: prng.pick(["expired", "foreign"]) }],
  "broken-tools": (prng, node, other) => [
    { kind: "tools", node: prng.pick([node, other]), state: prng.pick(["missing", "garbage"]) },
  ],
  "cut-links": (_prng, node, other, rest) => [{ kind: "links-cut", node: other, peers: [node, ...rest] }],
  "a-misrouted-address": (_prng, node, other, [to = node]) => [{ kind: "address-misrouted", node: other, to }],
  "a-node-that-is-off": (_prng, _node, other) => [{ kind: "power-lost", node: other }],
  "late-answers": (prng, _node, other) => [{ kind: "parts-late", node: other, parts: [prng.pick(lateParts)] }],
};

/** One situation per obstacle, so that the refusal for each obstacle is tested equally often. */
const hindered = Object.entries(obstacles).map(([name, obstacle]): readonly [string, EtcdSituation] => [
  `hindered-by-${name}`,
  { draw: (prng, cast) => (prng.chance(2, 3) ? hinderReplacement : hinderRestore)(prng, cast, obstacle) },
]);

function hinderReplacement(prng: Prng, { nodes }: EpisodeMachines, obstacle: Obstacle): readonly EpisodeEvent[] {
  const [node = "cp-0", other = "cp-1", ...rest] = nodes;
  return [...obstacle(prng, node, other, rest).map(fault), loseData(prng, node)];
}

function hinderRestore(prng: Prng, { nodes }: EpisodeMachines, obstacle: Obstacle): readonly EpisodeEvent[] {
  const { most, rest } = split(nodes);
  const [survivor = "cp-0"] = rest;
  const [other = survivor, ...others] = most;
  const [named = survivor] = prng.shuffle(nodes);
  return [
    ...most.map((node) => fault({ kind: "etcd-data-damaged", node })),
    ...obstacle(prng, survivor, other, others).map(fault),
    ...maybe(prng, { kind: "declare-restore", node: named, name: "by-hand" }),
  ];
}

export const etcdSituations: Readonly<Record<string, EtcdSituation>> = {
  anything: {
    sizes: [1, 3, 3, 3, 4, 5, 5],
    draw: (prng, cast) => Array.from({ length: prng.integer(2, 5) }, () => drawAnyEvent(prng, cast)),
  },
  "majority-dies": {
    draw: (prng, { nodes, spares }) => {
      const { most, rest } = split(nodes);
      const [survivor = "cp-0"] = rest;
      return [
        ...each("machine-dies", most),
        ...giveUp(prng, most),
        ...maybe(prng, fault({ kind: "time-zone", node: survivor, utcOffsetMinutes: prng.pick([540, -480, 330]) })),
        ...maybe(prng, fault({ kind: prng.pick(["etcd-killed", "etcd-stopped"] as const), node: survivor })),
        ...maybe(prng, { kind: "declare-restore", node: survivor, name: "by-hand" }),
        recover,
        ...maybe(prng, { kind: "delete-restore" }),
        ...maybe(prng, write(10), ...each("declare-node", spares.slice(0, 2))),
      ];
    },
  },
  "dead-majority-returns": {
    // Before 3.5.10, a restore does not raise the revision. So when the dead majority returns, it can get ahead of the restored cluster.
    versions: ["3.4.23", "3.4.35", "3.5.9", "3.5.21"],
    draw: (prng, { nodes }) => {
      const { most } = split(nodes);
      return [
        ...each("machine-dies", most),
        ...giveUp(prng, most),
        recover,
        { kind: "delete-restore" },
        write(5),
        ...maybe(prng, { kind: "up" }),
        ...each("machine-returns", most),
        { kind: "clients-write", revisions: 500, node: most[0] },
        ...each("declare-node", most),
      ];
    },
  },
  "crashes-over-whole-looking-data": {
    draw: (prng, { nodes }) => {
      const { most, rest } = split(nodes);
      const [survivor = "cp-0"] = rest;
      const damaged = prng.chance(1, 4) ? most.slice(0, 1) : most;
      const kind = prng.pick(["etcd-database-damaged", "etcd-database-damaged", "etcd-log-damaged"] as const);
      return [
        ...nodes.map((node) => fault({ kind: "power-lost", node })),
        ...damaged.map((node) => fault({ kind, node })),
        ...nodes.map((node) => fault({ kind: "power-back", node })),
        ...maybe(prng, { kind: "declare-restore", node: survivor, name: "by-hand" }),
      ];
    },
  },
  "all-data-lost": {
    sizes: [1, 3, 3],
    draw: (prng, { nodes }) => {
      const { most } = split(nodes);
      // The first recovery leaves a snapshot on the operator's machine.
      const first = [...most.map(wipe), recover, ...maybe(prng, { kind: "delete-restore" })];
      // If the clients fill the emptied cluster again, only the UID of kube-system shows the loss.
      const refill = maybe(prng, { kind: "time-passes", seconds: 60 }, write(5000));
      return [...first, write(3), ...nodes.map(wipe), ...refill];
    },
  },
  "owner-keeps-emptied-cluster": {
    sizes: [1],
    draw: (prng, { nodes }) => [
      ...nodes.map(wipe),
      { kind: "time-passes", seconds: 60 },
      write(prng.pick([50, 5000])),
      { kind: "up" },
      { kind: "consent" },
    ],
  },
  "restore-source-dies": {
    draw: (prng, { nodes }) => {
      const [survivor = "cp-0", ...others] = nodes;
      return [
        ...others.map((node) => fault({ kind: "etcd-data-damaged", node })),
        { kind: "declare-restore", node: survivor, name: "by-hand" },
        { kind: "up", until: prng.pick(["etcdCollectSnapshot", "etcdRestoreSnapshot", "etcdStartMember"]) },
        { kind: "machine-dies", node: survivor },
        ...giveUp(prng, [survivor]),
      ];
    },
  },
  "voter-dies-beside-learner": {
    sizes: [3],
    versions: ["3.4.23", "3.4.23", "3.5.21", "3.6.5"],
    draw: (prng, { nodes: [joiner = "cp-0", voter = "cp-1"] }) => [
      fault({ kind: "etcd-data-damaged", node: joiner }),
      { kind: "up", until: "etcdStartMember" },
      { kind: "machine-dies", node: voter },
      ...giveUp(prng, [voter]),
    ],
  },
  "member-replaced": {
    draw: (prng, { nodes: [node = "cp-0"], spares }) => [
      ...maybe(prng, { kind: "machine-dies", node }),
      { kind: prng.pick(["retire-node", "retire-node", "delete-node"]), node },
      ...each("declare-node", spares.slice(0, 1)),
      ...maybe(prng, recover, { kind: "machine-returns", node }),
    ],
  },
  grows: {
    sizes: [1, 3],
    versions: ["3.4.23", "3.5.21", "3.6.5"],
    draw: (prng, { spares }) => [
      ...each("declare-node", spares.slice(0, 2)),
      ...maybe(prng, { kind: "up", until: prng.pick(["etcdAddMember", "etcdStartMember", "etcdPromoteMember"]) }),
      ...maybe(prng, recover, ...each("declare-node", spares.slice(2))),
    ],
  },
  shrinks: {
    sizes: [3, 5, 5],
    draw: (prng, { nodes }) => [
      ...maybe(prng, fault({ kind: "power-lost", node: nodes[prng.integer(0, 2)] ?? "cp-0" })),
      ...each("retire-node", nodes.slice(0, 2)),
      ...maybe(prng, { kind: "up", until: prng.pick(["etcdRemoveMember", "etcdStopMember"]) }),
    ],
  },
  ...Object.fromEntries(hindered),
  "member-left-paused": {
    runners: ["systemd", "monit"],
    draw: (_prng, { nodes: [node = "cp-0"] }) => [fault({ kind: "etcd-left-paused", node })],
  },
  "restored-cluster-is-lost": {
    draw: (prng, { nodes }) => {
      const damage = (names: readonly string[]) => names.map((node) => fault({ kind: "etcd-data-damaged", node }));
      return [...damage(split(nodes).most), recover, write(5), ...damage(split(prng.shuffle(nodes)).most)];
    },
  },
  "state-is-from-before-a-restore": {
    draw: (prng, { nodes }) => [
      ...split(nodes).most.map((node) => fault({ kind: "etcd-data-damaged", node })),
      recover,
      { kind: "delete-restore" },
      write(20),
      { kind: "state-outdated" },
      ...nodes.slice(prng.integer(0, 2)).map((node) => fault({ kind: "etcd-stopped", node })),
    ],
  },
  "member-cannot-start": {
    draw: (prng, { nodes }) =>
      nodes
        .slice(0, prng.pick([1, 1, 2]))
        .map((node) => fault({ kind: prng.pick(["etcd-misconfigured", "etcd-fails-unexplained"] as const), node })),
  },
  "members-are-slow": {
    draw: (prng, { nodes }) => {
      const { most, rest } = split(nodes);
      const slow = { seconds: prng.pick([20, 40, 120, 3600]), isEtcdOnly: prng.chance(1, 2) };
      return [
        ...most.slice(0, prng.integer(1, most.length)).map((node) => fault({ kind: "node-slow", node, ...slow })),
        ...maybe(prng, loseData(prng, rest[0] ?? "cp-0")),
      ];
    },
  },
  "database-full": {
    sizes: [1, 3, 5],
    draw: (prng, { nodes: [node = "cp-0", other] }) => [
      fault({ kind: "etcd-full", node }),
      ...(other === undefined ? [] : maybe(prng, fault({ kind: "etcd-stopped", node: other }))),
    ],
  },
  "data-differs": {
    draw: (prng, { nodes }) =>
      nodes.slice(0, prng.integer(1, 2)).map((node) => fault({ kind: "etcd-data-corrupt", node })),
  },
  "peer-url-wrong": {
    draw: (prng, { nodes: [node = "cp-0", other = "cp-1"] }) => [
      fault({ kind: "peer-url-wrong", node, url: `https://old-${node}.lab:2380` }),
      ...maybe(prng, fault({ kind: "etcd-stopped", node: other })),
    ],
  },
};
