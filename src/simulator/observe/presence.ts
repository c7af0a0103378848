// Simulates the search for the machines at some peer URLs. All simulated nodes share one link.

import { canonicalUrl, hostOfUrl, isSameHost } from "../../core/url";
import { pairOf } from "../../etcd/world/raft";
import type { NodeObservation } from "../../nodes/observation";
import { type Presence, presenceOverSsh } from "../../nodes/presence";
import { memberOn } from "../etcd-on-nodes";
import { nodeNames, nodeOf, type World } from "../world";

export function withPresence(world: World, seen: NodeObservation, peerUrls: readonly string[] = []): NodeObservation {
  if (seen.kind !== "observed" || peerUrls.length === 0) return seen;
  const found = peerUrls.map((url) => [canonicalUrl(url), presenceOf(world, seen.node, url)]);
  return { ...seen, presence: { ...seen.presence, ...Object.fromEntries(found) } };
}

function presenceOf(world: World, from: string, url: string): Presence {
  const name = nodeNames(world).find(
    (other) => other !== from && isSameHost(nodeOf(world, other).address, hostOfUrl(url)),
  );
  if (name === undefined || nodeOf(world, name).power === "off") return "absent";
  const { link } = nodeOf(world, name);
  // Both the node and the operator's machine look for it.
  const isCutOff = world.etcd?.cuts.includes(pairOf(from, name)) === true;
  if (isCutOff && link.kind === "down" && presenceOverSsh(link) !== "up") return "silent";
  return memberOn(world, name)?.isRunning === true ? "etcd" : "up";
}
