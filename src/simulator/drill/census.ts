// Caches which instances of a BOSH deployment respond. A drill (a simulated incident) needs this list dozens of times per simulated second.

import { isAgentResponsive, type SimulatedInstance } from "../../bosh/simulated/world";
import type { DirectorWorld } from "./director/site";

type Instances = readonly SimulatedInstance[];

export class Census {
  private readonly groups: ReadonlyMap<string, Instances>;
  private answering: ReadonlyMap<string, Instances>;
  private unresponsive: Instances = [];
  private countedAtTurn: number | undefined;

  constructor(private readonly world: DirectorWorld) {
    this.groups = byGroup(world.deployment.instances);
    this.answering = this.groups;
  }

  all(group: string): Instances {
    return this.groups.get(group) ?? [];
  }

  up(group: string): Instances {
    this.count();
    return this.answering.get(group) ?? [];
  }

  /** Returns the unresponsive instances in one zone, or in all zones. */
  silent(zone?: string): Instances {
    this.count();
    return zone === undefined ? this.unresponsive : this.unresponsive.filter((instance) => instance.zone === zone);
  }

  /** Invalidates the cache. Call this when anything other than a director task changes a VM. */
  forget(): void {
    this.countedAtTurn = undefined;
  }

  private count(): void {
    const { director, deployment } = this.world;
    if (this.countedAtTurn === director.tasks.turns) return;
    this.countedAtTurn = director.tasks.turns;
    const { world } = director;
    const silent = deployment.instances.filter((instance) => !isAgentResponsive(world, instance));
    if (
      silent.length === this.unresponsive.length &&
      silent.every((instance, index) => instance === this.unresponsive[index])
    )
      return;
    this.unresponsive = silent;
    this.answering = byGroup(deployment.instances.filter((instance) => isAgentResponsive(world, instance)));
  }
}

function byGroup(instances: Instances): ReadonlyMap<string, Instances> {
  const groups = new Map<string, SimulatedInstance[]>();
  for (const instance of instances) {
    if (!groups.has(instance.group)) groups.set(instance.group, []);
    groups.get(instance.group)?.push(instance);
  }
  return groups;
}
