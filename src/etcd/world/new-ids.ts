// Generates IDs for added members. etcd picks them at random; here they come from a counter so that runs are reproducible.

import { createHash } from "node:crypto";
import { idFrom } from "../cluster-id";
import { isSameId, type MemberId } from "../member-id";
import type { EtcdWorld } from "./etcd-world";

/** Returns an unused member ID, and the world (the simulated cluster) with its ID counter advanced. */
export function newMemberId(world: EtcdWorld): readonly [MemberId, EtcdWorld] {
  // In a world that was built from an observation, the counter starts at 0 but members already have IDs. Skip those IDs.
  const taken = Object.values(world.groups).flatMap(({ members, removed }) => [
    ...members.map(({ id }) => id),
    ...removed,
  ]);
  for (let count = world.idCount + 1; ; count++) {
    const id = idFrom(Buffer.from(`member ${count}`));
    if (!taken.some((other) => isSameId(other, id))) return [id, { ...world, idCount: count }];
  }
}

/** Returns the content of a simulated snapshot: its raft group, its revision and whether it is corrupt. */
export function snapshotContent(group: string, revision: number, isCorrupt: boolean): string {
  return `${group} ${revision} ${isCorrupt}`;
}

/** Parses the revision from the result of {@link snapshotContent}. Returns undefined for other content. */
export function revisionOfContent(content: string): number | undefined {
  const revision = /^\S+ (\d+) (?:true|false)$/.exec(content)?.[1];
  return revision === undefined ? undefined : Number(revision);
}

/** Returns the SHA-256 of a simulated file's content. */
export function contentSum(content: string): string {
  return createHash("sha256").update(content).digest("hex");
}
