// Helpers for retired members, which the declaration marks for removal.

import { memoized } from "../core/memoized";
import type { EtcdDeclaration } from "./declaration";
import type { EtcdMember } from "./observation";
import { isListedAt } from "./settings";

export function isRetired(etcd: EtcdDeclaration, node: string): boolean {
  return Object.hasOwn(etcd.retired ?? {}, node);
}

/**
 * Returns the retired node that a member list entry belongs to. Both the peer URL and the name must match, so that a typo in one of
 * them cannot remove the wrong member. A member that has never started has no name yet, so only its peer URL is compared.
 */
export function retiredNodeOf(etcd: EtcdDeclaration, entry: Pick<EtcdMember, "name" | "peerUrls">): string | undefined {
  return Object.entries(etcd.retired ?? {}).find(
    ([, retired]) => isListedAt(entry.peerUrls, retired) && (entry.name === "" || entry.name === retired.name),
  )?.[0];
}

/** Returns a copy of the declaration that adds the retired members to `members`, to observe and stop them. Skips any without `access`. */
export const withRetiredMembers = memoized((etcd: EtcdDeclaration): EtcdDeclaration => {
  const reachable = Object.entries(etcd.retired ?? {}).flatMap(([node, { access, clientUrl, ...member }]) =>
    access === undefined || clientUrl === undefined
      ? []
      : [[node, { ...member, clientUrl, state: "voting" as const }] as const],
  );
  return reachable.length === 0 ? etcd : { ...etcd, members: { ...etcd.members, ...Object.fromEntries(reachable) } };
});
