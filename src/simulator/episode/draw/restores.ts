// Generates random episodes in which one outage follows another. An outage, the first answer to it, what others do meanwhile and what
// is left over from earlier are drawn separately, so that they meet in any combination.

import { majorityOf } from "../../../core/majority";
import type { Prng } from "../../../core/prng";
import type { EtcdFault } from "../../../etcd/simulated/etcd-fault";
import type { EpisodeEvent, RestoreEvent, SiteEvent } from "../script";
import { drawKill } from "./backups";

type Events = readonly SiteEvent[];

/** What a situation draws from. `nodes` are in random order, and the last one suffers least. */
export interface Cast {
  readonly prng: Prng;
  readonly nodes: readonly string[];
  readonly hasBackups: boolean;
}

const fault = (etcdFault: EtcdFault): SiteEvent => ({ kind: "etcd-fault", fault: etcdFault });
const settles: SiteEvent = { kind: "time-passes", seconds: 180 };
const doctor: SiteEvent = { kind: "doctor" };
const recover: SiteEvent = { kind: "recover" };

function sometimes<T>({ prng }: Cast, inFour: number, events: readonly T[]): readonly T[] {
  return prng.chance(inFour, 4) ? events : [];
}

function write({ prng }: Cast): SiteEvent {
  return { kind: "clients-write", revisions: prng.pick([5, 20, 300]) };
}

function backup(cast: Cast, inFour: number): Events {
  return cast.hasBackups ? sometimes(cast, inFour, [{ kind: "backup" }, write(cast)]) : [];
}

function most({ nodes }: Cast): readonly string[] {
  return nodes.slice(0, majorityOf(nodes.length));
}

function makeUnreadable({ prng }: Cast, node: string): Events {
  const overwritten = "etcd-files-overwritten";
  const kind = prng.pick([overwritten, overwritten, "etcd-log-overwritten", "etcd-database-damaged"] as const);
  return [fault({ kind, node })];
}

function wipe(node: string): Events {
  return [fault({ kind: "disk-lost", node })];
}

function loseData(cast: Cast, node: string): Events {
  return cast.prng.pick([makeUnreadable(cast, node), [fault({ kind: "etcd-data-damaged", node })], wipe(node)]);
}

/** The machines stop answering the operator. Unless they are off, they still serve, and the other members are cut off from them. */
function silence({ prng, nodes }: Cast, silent: readonly string[], ways: readonly [Silence, ...Silence[]]): Events {
  const way = prng.pick(ways);
  if (way === "off") return silent.map((node) => fault({ kind: "power-lost", node }));
  const cuts = nodes.filter((node) => !silent.includes(node));
  return [
    ...cuts.map((node) => fault({ kind: "links-cut", node, peers: [...silent] })),
    ...silent.map(
      (node): SiteEvent => (way === "partitioned" ? fault({ kind: "unreachable", node }) : { kind: way, node }),
    ),
  ];
}

type Silence = "off" | "partitioned" | "sshd-stopped";

function loseQuorum(cast: Cast): Events {
  return [...most(cast).flatMap((node) => loseData(cast, node)), settles];
}

function drawOutage(cast: Cast): Events {
  const { prng, nodes } = cast;
  const [first = "cp-0"] = nodes;
  const outage = prng.pick<Events>([
    loseQuorum(cast),
    loseQuorum(cast),
    loseData(cast, first),
    nodes.flatMap((node) => loseData(cast, node)),
    silence(cast, most(cast), ["off", "off", "partitioned", "sshd-stopped"]),
    nodes.map((node) => fault({ kind: "power-lost", node })),
  ]);
  return [...outage, settles];
}

function bringBack({ nodes }: Cast): Events {
  const kinds = ["power-back", "reachable", "links-mended"] as const;
  return [...nodes.flatMap((node) => kinds.map((kind) => fault({ kind, node }))), settles];
}

function fromSurvivor({ nodes }: Cast): RestoreEvent {
  return { kind: "restore", survivor: nodes.at(-1) ?? "cp-0" };
}

/** An outage with its restore, or a rollback of the healthy cluster. */
function drawRestore(cast: Cast, killed: RestoreEvent["killed"]): Events {
  const { prng, hasBackups } = cast;
  if (hasBackups && prng.chance(5, 6)) return [{ kind: "restore", rollBack: true, killed }];
  const restore = prng.pick<RestoreEvent>([{ kind: "restore", advised: true }, fromSurvivor(cast)]);
  return [...loseQuorum(cast), { ...restore, killed }];
}

function repairByHand(cast: Cast): Events {
  const some = cast.prng.chance(1, 4) && { nodes: [...most(cast)] };
  return [{ kind: "repair-by-hand", ...some, archives: cast.prng.chance(1, 2) }, write(cast)];
}

function rerun({ prng }: Cast): SiteEvent {
  return { kind: "rerun", source: prng.pick(["finish", "go-back", "survivor", "snapshot"]) };
}

function handOver({ prng }: Cast): SiteEvent {
  return { kind: "hand-over", way: prng.pick(["finish", "go-back"]), hasState: prng.chance(1, 2) };
}

function abandonRestore(cast: Cast): Events {
  return [...drawRestore(cast, drawKill(cast.prng, cast.prng.pick([8, 8, 8, 16]))), { kind: "abandon" }, doctor];
}

/** The operator looks at the outage, and at what a restore without a project would ask for. */
function takeNotes(cast: Cast): Events {
  return [doctor, { ...fromSurvivor(cast), withoutProject: true }, { kind: "abandon" }];
}

/** A restore leaves a snapshot on the operator's machine. */
function twin(cast: Cast, ...more: readonly Events[]): EpisodeEvent {
  const restored = [...loseQuorum(cast), fromSurvivor(cast), recover];
  return { kind: "twin", events: [write(cast), ...cast.prng.pick([restored, ...more])] };
}

function reshuffled(cast: Cast): Cast {
  return { ...cast, nodes: cast.prng.shuffle(cast.nodes) };
}

function drawAnything(given: Cast): readonly EpisodeEvent[] {
  const cast = given.prng.chance(1, 2) ? reshuffled(given) : given;
  return cast.prng.pick<() => readonly EpisodeEvent[]>([
    () => [...drawOutage(cast), ...sometimes(cast, 2, takeNotes(cast))],
    () => abandonRestore(cast),
    () => repairByHand(cast),
    () => [...bringBack(cast), recover, write(cast), ...backup(cast, 2)],
    () => [twin(cast, [...drawOutage(cast), ...takeNotes(cast)], abandonRestore(cast))],
    () => [{ kind: "reuse-ids" }, rerun(cast)],
    () => [handOver(cast)],
  ])();
}

const situations: Readonly<Record<string, (cast: Cast) => readonly EpisodeEvent[]>> = {
  "files-become-unreadable": (cast) => [
    ...cast.prng.pick([most(cast), most(cast), cast.nodes.slice(0, 1)]).flatMap((node) => makeUnreadable(cast, node)),
    settles,
    ...cast.prng.pick<Events>([
      [],
      [fromSurvivor(cast)],
      [{ ...fromSurvivor(cast), killed: drawKill(cast.prng, 12) }, handOver(cast)],
    ]),
  ],
  "restore-is-abandoned": (cast) => [
    ...abandonRestore(cast),
    ...(cast.prng.chance(7, 8) ? [...repairByHand(cast), ...backup(cast, 1)] : []),
    ...sometimes(cast, 1, drawOutage(reshuffled(cast))),
    ...sometimes(cast, 1, [{ kind: "reuse-ids" } as const]),
    ...cast.prng.shuffle<SiteEvent>([{ kind: "rerun", source: "finish" }, rerun(cast)]),
  ],
  "beside-a-twin": (cast) => [
    twin(cast),
    ...cast.prng.pick<Events>([[], [...cast.nodes.flatMap(wipe), settles], drawOutage(cast)]),
    ...sometimes(cast, 1, [{ kind: "restore", twinSnapshot: true } as const, { kind: "abandon" } as const]),
  ],
  "ids-are-reused": (cast) => {
    const first = [...silence(cast, most(cast), ["off"]), settles, ...takeNotes(cast)];
    return [
      ...cast.prng.pick<readonly EpisodeEvent[]>([
        [{ kind: "twin", events: first }],
        [...first, ...bringBack(cast), recover, write(cast)],
      ]),
      ...silence(cast, most(cast), ["off", "partitioned", "sshd-stopped"]),
      settles,
      { kind: "reuse-ids" },
      { ...fromSurvivor(cast), withoutProject: true },
    ];
  },
  "outage-follows-outage": (cast) => Array.from({ length: cast.prng.integer(3, 6) }, () => drawAnything(cast)).flat(),
};

/** Each situation is played on bare etcd, and on kubeadm nodes with a backup policy. */
export const restoreSituations: Readonly<Record<string, (cast: Cast) => readonly EpisodeEvent[]>> = Object.fromEntries(
  Object.entries(situations).map(([name, draw]) => [name, (cast) => [...backup(cast, 4), ...draw(cast)]]),
);
