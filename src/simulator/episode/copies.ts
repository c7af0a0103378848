// Which copies of the cluster's data exist, and which is the newest. Read from the truth of the world, not from what the planner sees.

import type { EtcdWorld, EtcdWorldNode } from "../../etcd/world/etcd-world";
import { contentSum, snapshotContent } from "../../etcd/world/new-ids";

/** A copy of the data: a member's data directory or a snapshot. */
export interface Copy {
  /** For people. */
  readonly where: string;
  readonly group: string;
  readonly revision: number;
}

/** A cluster that carries the data on: the first one, or one that was restored from a copy. */
interface Generation {
  readonly group: string;
  /** The revision that a restored cluster began with, and its source. */
  readonly origin?: { readonly revision: number; readonly source: Copy };
}

/** The clusters that have held the data, oldest first. Revisions are compared only within one of them. */
export class Lineage {
  private readonly generations: Generation[];

  constructor(first: string) {
    this.generations = [{ group: first }];
  }

  /** Notes a restore. The members of one restored cluster count once. */
  addRestore(group: string, revision: number, source: Copy): void {
    if (!this.has(group)) this.generations.push({ group, origin: { revision, source } });
  }

  has(group: string): boolean {
    return this.generations.some((generation) => generation.group === group);
  }

  /** Returns whether `copy` holds writes that came after everything in `other`. */
  isNewer(copy: Copy, other: Copy): boolean {
    const [generation, revision] = this.rank(copy);
    const [otherGeneration, otherRevision] = this.rank(other);
    return generation === otherGeneration ? revision > otherRevision : generation > otherGeneration;
  }

  /** Ignores copies of other clusters, such as one that began empty. */
  newest(copies: readonly Copy[]): Copy | undefined {
    return copies
      .filter(({ group }) => this.has(group))
      .reduce<Copy | undefined>(
        (best, copy) => (best === undefined || this.isNewer(copy, best) ? copy : best),
        undefined,
      );
  }

  /** A restored cluster that has had no write is as new as its source. */
  private rank({ group, revision }: Copy): readonly [generation: number, revision: number] {
    const index = this.generations.findIndex((generation) => generation.group === group);
    const origin = this.generations[index]?.origin;
    return origin !== undefined && revision <= origin.revision ? this.rank(origin.source) : [index, revision];
  }
}

/** Returns the sound copies on these nodes and on the operator's machine. */
export function soundCopies(world: EtcdWorld, nodes: readonly EtcdWorldNode[]): readonly Copy[] {
  const groups = Object.keys(world.groups);
  const soundSnapshot = (where: string, { revision, sha256 }: { revision: number; sha256: string }): readonly Copy[] =>
    groups
      .filter((group) => contentSum(snapshotContent(group, revision, false)) === sha256)
      .map((group) => ({ where, group, revision }));
  return [
    ...nodes.flatMap(soundData),
    ...nodes.flatMap(({ name, snapshots }) =>
      snapshots.flatMap((file) => soundSnapshot(`${file.path} on ${name}`, file)),
    ),
    ...world.backups.flatMap((backup) => soundSnapshot(`the stored snapshot ${backup.file}`, backup)),
  ];
}

function soundData({ name, data }: EtcdWorldNode): readonly Copy[] {
  // A member that has joined and received nothing yet is at revision 0.
  if (data.kind !== "present" || data.isCorrupt || data.damage === "database" || data.revision === 0) return [];
  return [{ where: `the data on ${name}`, group: data.group, revision: data.revision }];
}

export function describeCopy({ where, revision }: Copy): string {
  return `${where} (revision ${revision})`;
}
