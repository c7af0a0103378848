// Finds the copies of etcd's data and picks the newest. Reads the true state of the simulated cluster, not the planner's observations.

import type { EtcdWorld, EtcdWorldNode } from "../../etcd/world/etcd-world";
import { contentSum, snapshotContent } from "../../etcd/world/new-ids";

/** A copy of the data: a member's data directory or a snapshot. */
export interface Copy {
  /** Human-readable location. */
  readonly where: string;
  readonly group: string;
  readonly revision: number;
}

/** A cluster in the data's lineage: the original cluster, or one restored from a copy. */
interface Generation {
  readonly group: string;
  /** The initial revision and the source of a restored cluster. */
  readonly origin?: { readonly revision: number; readonly source: Copy };
}

/** The clusters that have held the data, oldest first. Revisions are comparable only within one cluster. */
export class Lineage {
  private generations: readonly Generation[];

  constructor(first: string) {
    this.generations = [{ group: first }];
  }

  /** Records a restore, once per restored cluster. A restore that goes on after a return by hand is the newest again. */
  addRestore(group: string, revision: number, source: Copy): void {
    if (this.generations.at(-1)?.group !== group) this.putLast({ group, origin: { revision, source } });
  }

  /** Records a rollback that the operator asked for. The restored cluster then counts as newer than all earlier data. */
  addRollback(group: string): void {
    if (this.generations.at(-1)?.group !== group) this.putLast({ group });
  }

  /** Records that someone has returned to a cluster by hand, whatever came after it. */
  addReturn(group: string): void {
    if (this.has(group)) this.putLast({ group });
  }

  private putLast(generation: Generation): void {
    this.generations = [...this.generations.filter(({ group }) => group !== generation.group), generation];
  }

  has(group: string): boolean {
    return this.generations.some((generation) => generation.group === group);
  }

  /** Checks whether `copy` contains writes that are newer than everything in `other`. */
  isNewer(copy: Copy, other: Copy): boolean {
    const [generation, revision] = this.rank(copy);
    const [otherGeneration, otherRevision] = this.rank(other);
    return generation === otherGeneration ? revision > otherRevision : generation > otherGeneration;
  }

  /** Returns the newest copy. Ignores copies of unrelated clusters, such as one that was bootstrapped empty. */
  newest(copies: readonly Copy[]): Copy | undefined {
    return copies
      .filter(({ group }) => this.has(group))
      .reduce<Copy | undefined>(
        (best, copy) => (best === undefined || this.isNewer(copy, best) ? copy : best),
        undefined,
      );
  }

  /** Returns a copy's position in the lineage. If nothing was written since a restore, returns the position of the restore's source. */
  private rank({ group, revision }: Copy): readonly [generation: number, revision: number] {
    const index = this.generations.findIndex((generation) => generation.group === group);
    const origin = this.generations[index]?.origin;
    return origin !== undefined && revision <= origin.revision ? this.rank(origin.source) : [index, revision];
  }
}

/** Returns the intact copies on these nodes and on the operator's machine. */
export function intactCopies(world: EtcdWorld, nodes: readonly EtcdWorldNode[]): readonly Copy[] {
  const groups = Object.keys(world.groups);
  const intactSnapshot = (where: string, { revision, sha256 }: { revision: number; sha256: string }): readonly Copy[] =>
    groups
      .filter((group) => contentSum(snapshotContent(group, revision, false)) === sha256)
      .map((group) => ({ where, group, revision }));
  return [
    ...nodes.flatMap(intactData),
    ...nodes.flatMap(({ name, snapshots }) =>
      snapshots.flatMap((file) => intactSnapshot(`${file.path} on ${name}`, file)),
    ),
    ...world.backups.flatMap((backup) => intactSnapshot(`the stored snapshot ${backup.file}`, backup)),
  ];
}

export function intactData({ name, data }: EtcdWorldNode): readonly Copy[] {
  // A member that has joined and received nothing yet is at revision 0.
  if (data.kind !== "present" || data.isCorrupt || data.damage === "database" || data.revision === 0) return [];
  return [{ where: `the data on ${name}`, group: data.group, revision: data.revision }];
}

export function describeCopy({ where, revision }: Copy): string {
  return `${where} (revision ${revision})`;
}
