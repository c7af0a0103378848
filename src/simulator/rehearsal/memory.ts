// What was seen and planned of each world before. Looks and plans follow from the world alone, and the ups of a rehearsal come
// through the same worlds again and again; what is done in them is never remembered, but done.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { RecordedState } from "../../control-plane/plan/history";
import { remembered } from "../../core/remembered";
import type { EtcdWorld } from "../../etcd/world/etcd-world";
import type { NodeObservation } from "../../nodes/observation";
import { isWhole, type World } from "../world";

interface Seen {
  readonly looks: Map<string, NodeObservation>;
  /** By the recorded state that the plan was made with. */
  readonly plans: Map<number, Plan>;
}

/** Looks and plans, by their world. On nodes that are modelled whole each moment is another world, and nothing is remembered. */
export class Memory {
  private readonly byKey = new Map<string, Seen>();
  /** By what is in a part of a world. Whole texts as keys of worlds would be read through at every look. */
  private readonly numbers = new Map<string, number>();

  /** A short text that two worlds share when they are the same but for what was done to them, and when. */
  keyOf(world: World): string {
    const { nodes, etcd, interruptions, timeMs } = world;
    const own = Object.values(nodes).map(this.numberOf);
    // On nodes that are modelled whole something is due at some moment.
    const time = isWhole(world) ? timeMs : "";
    return `${own.join()}|${time}|${interruptions.length}|${etcd === undefined ? "" : this.etcdKey(etcd)}`;
  }

  look(world: World, node: string, observe: () => NodeObservation): NodeObservation {
    if (dependsOnTimeout(world)) return observe();
    const { looks } = this.seenOf(world);
    const seen = looks.get(node) ?? observe();
    looks.set(node, seen);
    return seen;
  }

  plan(world: World, recorded: RecordedState, make: () => Plan): Plan {
    if (dependsOnTimeout(world)) return make();
    const { plans } = this.seenOf(world);
    const plan = plans.get(this.numberOf(recorded)) ?? make();
    plans.set(this.numberOf(recorded), plan);
    return plan;
  }

  private readonly seenOf = remembered((world: World): Seen => {
    const key = isWhole(world) ? undefined : this.keyOf(world);
    const seen = (key === undefined ? undefined : this.byKey.get(key)) ?? { looks: new Map(), plans: new Map() };
    if (key !== undefined) this.byKey.set(key, seen);
    return seen;
  });

  private etcdKey(etcd: EtcdWorld): string {
    const nodes = Object.values(etcd.nodes).map(this.numberOf);
    const groups = Object.entries(etcd.groups).map(([key, group]) => `${key}:${this.numberOf(group)}`);
    return `${nodes.join()}|${groups.join()}|${etcd.cuts.join()}|${this.numberOf(etcd.backups)}|${etcd.variants?.length ?? 0}|${etcd.idCount}`;
  }

  // Nodes and groups that did not change are the same objects, so that each is read once.
  private readonly numberOf = remembered((part: object): number => {
    const text = JSON.stringify(part);
    const number = this.numbers.get(text) ?? this.numbers.size;
    this.numbers.set(text, number);
    return number;
  });
}

/** Does the same world look different to a probe with another timeout? */
function dependsOnTimeout({ etcd }: World): boolean {
  return etcd !== undefined && Object.values(etcd.nodes).some(({ slow }) => slow !== undefined);
}
