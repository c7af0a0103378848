// Simulates a colleague who repairs etcd without Quorate, and knows nothing of its records.

import { settle } from "../../etcd/world/boot";
import { changeNode, type EtcdWorldNode, hasProcess } from "../../etcd/world/etcd-world";
import { putManifest } from "../../nodes/world/manifest-files";
import { etcdPodsIn, memberOn, syncMembersWithNodes, withEtcd } from "../etcd-on-nodes";
import { injectFault } from "../faults";
import { nodeOf, nodeTimeMs, type World, withNode, without } from "../world";

/** Starts the API servers, and every member that has data. The colleague has a console, so only a machine that is off is left out. */
export function startByHand(world: World, nodes: readonly string[]): World {
  return syncMembersWithNodes(nodes.filter((node) => nodeOf(world, node).power === "on").reduce(start, world));
}

/** Moves the archived data of the raft group `group` back, in place of whatever a member has now. */
export function moveArchivesBack(world: World, group: string): World {
  return Object.values(world.etcd?.nodes ?? {}).reduce((next, member) => {
    const { name: node, data, archive, power } = member;
    const old = archive.findLast((kept) => kept.kind === "present" && kept.group === group);
    if (old === undefined || power === "off" || (data.kind === "present" && data.group === group)) return next;
    const kept = [...archive.filter((other) => other !== old), ...(data.kind === "present" ? [data] : [])];
    const swapped = withMember(next, node, { data: old, archive: kept });
    return hasProcess(member)
      ? injectFault(swapped, { kind: "member-fault", node, fault: { kind: "etcd-killed", node } })
      : swapped;
  }, world);
}

function start(world: World, node: string): World {
  const member = memberOn(world, node);
  if (member === undefined) return world;
  const hasData = member.data.kind === "present";
  if (member.isHosted === true) return unpauseManifests(world, node, hasData);
  const { definition } = member;
  const state = definition.state === "paused" ? "in-place" : definition.state;
  const started = hasData && { isPaused: false, definition: { ...definition, state } };
  const next = withMember(world, node, { isWriterRunning: true, ...started });
  return next.etcd === undefined ? next : withEtcd(next, settle(next.etcd));
}

function unpauseManifests(world: World, node: string, withEtcdPod: boolean): World {
  return Object.entries(nodeOf(world, node).archive).reduce((next, [path, file]) => {
    const [, fileName] = path.split("/paused/");
    if (fileName === undefined || (!withEtcdPod && etcdPodsIn([file]).length > 0)) return next;
    const put = putManifest(next, node, fileName, { ...file, modifiedAtMs: nodeTimeMs(next, node) });
    return withNode(put, node, { archive: without(nodeOf(put, node).archive, path) });
  }, world);
}

function withMember(world: World, node: string, change: Partial<EtcdWorldNode>): World {
  return world.etcd === undefined ? world : withEtcd(world, changeNode(world.etcd, node, change));
}
