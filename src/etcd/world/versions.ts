// Models the server versions of simulated members and the cluster version stored in their data.
// Source: etcd server/etcdserver/api/membership/downgrade.go; server/etcdserver/cluster_util.go (decideClusterVersion).

import { minorsAhead, parseVersion } from "../../core/version";
import { lowerVersion } from "../version";
import {
  addHarm,
  changeGroup,
  changeNode,
  type EtcdWorld,
  type EtcdWorldNode,
  memberData,
  worldNodes,
} from "./etcd-world";

const invalidDowngrade = "invalid downgrade; server version is lower than determined cluster version";

export function serverVersion(world: EtcdWorld, node: EtcdWorldNode): string {
  return node.version ?? world.version;
}

export function clusterVersion(world: EtcdWorld, group: string): string {
  return world.groups[group]?.version ?? world.version;
}

/** Checks whether the node runs an older minor version of etcd than the cluster. */
export function isTooOld(world: EtcdWorld, node: EtcdWorldNode, group: string): boolean {
  return isNewerMinor(clusterVersion(world, group), serverVersion(world, node));
}

/** Fails the start of a member whose version is too old. */
export function refuseDowngrade(world: EtcdWorld, node: EtcdWorldNode): EtcdWorld {
  if (node.exit === invalidDowngrade) return world;
  const text = `etcd ${serverVersion(world, node)} on ${node.name} was started in a newer cluster: ${invalidDowngrade}`;
  return addHarm(changeNode(world, node.name, { exit: invalidDowngrade }), "downgraded", node.name, text);
}

/** Raises a cluster's version if all its members run a newer minor version than the cluster. A cluster's version never goes down. */
export function raiseClusterVersions(world: EtcdWorld): EtcdWorld {
  if (worldNodes(world).every(({ version }) => version === undefined)) return world;
  return Object.entries(world.groups).reduce((next, [key, group]) => {
    const running = worldNodes(next).filter((node) => node.isRunning && memberData(node)?.group === key);
    if (running.length === 0 || running.length < group.members.length) return next;
    const version = running.map((node) => serverVersion(next, node)).reduce(lowerVersion);
    return isNewerMinor(version, clusterVersion(next, key)) ? changeGroup(next, key, { version }) : next;
  }, world);
}

function isNewerMinor(left: string, right: string): boolean {
  const [newer, older] = [parseVersion(left), parseVersion(right)];
  return newer !== undefined && older !== undefined && minorsAhead(newer, older) > 0;
}
