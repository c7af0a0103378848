// Which instances of a deployment answer. A drill asks that dozens of times in each of its seconds; they are counted when one may have changed.

import { doesAgentAnswer, type SimulatedInstance } from "../../bosh/simulated/world";
import type { DirectorWorld } from "./director-site";

type Instances = readonly SimulatedInstance[];

export class Census {
  private readonly groups: ReadonlyMap<string, Instances>;
  private answering: ReadonlyMap<string, Instances>;
  private silentOnes: Instances = [];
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

  /** Those that do not answer, of one zone or of all. */
  silent(zone?: string): Instances {
    this.count();
    return zone === undefined ? this.silentOnes : this.silentOnes.filter((instance) => instance.zone === zone);
  }

  /** To be called when a VM is changed by anything but a task of the director. */
  forget(): void {
    this.countedAtTurn = undefined;
  }

  private count(): void {
    const { director, deployment } = this.world;
    if (this.countedAtTurn === director.tasks.turns) return;
    this.countedAtTurn = director.tasks.turns;
    const { world } = director;
    const silent = deployment.instances.filter((instance) => !doesAgentAnswer(world, instance));
    if (silent.length === this.silentOnes.length && silent.every((one, index) => one === this.silentOnes[index]))
      return;
    this.silentOnes = silent;
    this.answering = byGroup(deployment.instances.filter((instance) => doesAgentAnswer(world, instance)));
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
