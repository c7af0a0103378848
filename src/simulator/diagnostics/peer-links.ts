// Simulates what etcd's metrics say about a member's links to its peers. No other metric is modelled.

import { memberData, worldNodes } from "../../etcd/world/etcd-world";
import { areConnected, isUp } from "../../etcd/world/raft";
import type { EtcdMetrics } from "../../nodes/etcd/metrics";
import { memberOn } from "../etcd-on-nodes";
import type { World } from "../world";

export function readPeerLinks(world: World, name: string): EtcdMetrics {
  const { etcd } = world;
  const own = memberOn(world, name);
  if (etcd === undefined || own === undefined || !isUp(own)) return {};
  const peers = worldNodes(etcd).flatMap((other) => {
    const data = memberData(other);
    if (other.name === name || data === undefined || data.group !== memberData(own)?.group) return [];
    const isActive = isUp(other) && areConnected(etcd, own, other);
    return [{ id: data.memberId, isActive, disconnects: Number(!isActive), sendFailures: 0 }];
  });
  return { values: { peers } };
}
