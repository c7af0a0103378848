// Selects the addresses at which an observation looks for a machine. Real and simulated nodes share it.

import { majorityOf } from "../core/majority";
import type { EtcdDeclaration } from "../etcd/declaration";
import { answered } from "../etcd/observation";
import { isRetired } from "../etcd/retired";
import { isListedAt } from "../etcd/settings";
import { type ObservedNode, valueIn } from "../nodes/observation";
import type { ControlPlaneDeclaration } from "./declaration";

/** Returns the peer URLs whose machines an observation of this node must look for. The planner needs them to judge a restore or a move. */
export function peerUrlsToCheck(
  { etcd }: ControlPlaneDeclaration,
  { node, etcd: seen }: ObservedNode,
): readonly string[] {
  const former = [etcd?.members[node]?.formerPeerUrl ?? []].flat();
  const own = valueIn(seen);
  if (etcd?.restore === undefined || own === undefined) return former;
  const voters = (answered(own.members) ?? own.loggedMembers)?.filter(({ isLearner }) => isLearner !== true);
  // A blank node does not know its peers.
  if (voters === undefined) return [...former, ...Object.values(etcd.retired ?? {}).map(({ peerUrl }) => peerUrl)];
  const others = voters.filter(({ peerUrls }) => !keptMembers(etcd).some((member) => isListedAt(peerUrls, member)));
  return others.length < majorityOf(voters.length)
    ? former
    : [...former, ...others.flatMap(({ peerUrls }) => peerUrls)];
}

export function keptMembers(etcd: EtcdDeclaration): readonly EtcdDeclaration["members"][string][] {
  return Object.entries(etcd.members)
    .filter(([node]) => !isRetired(etcd, node))
    .map(([, member]) => member);
}
