// Models a node with etcd data in several directories. The member has the data of the directory that etcd last started with. The other
// directories stay as they were left, until a manifest or a step names one of them.

import { changeNode, type DiskData, type EtcdWorldNode } from "../etcd/world/etcd-world";
import { nodeSeconds } from "../nodes/world/disk";
import { type World, without } from "./world";

export function directoryOf({ dataDirectory = "/var/lib/etcd" }: EtcdWorldNode): string {
  return dataDirectory;
}

/** Copies the member's data to another directory, like `cp -a`. */
export function copyDataTo(world: World, node: string, directory: string): World {
  const member = world.etcd?.nodes[node];
  if (member === undefined || directory === directoryOf(member)) return world;
  const copy = { data: member.data, writtenAtSeconds: nodeSeconds(world, node) };
  return { ...world, idleData: { ...world.idleData, [node]: { ...world.idleData?.[node], [directory]: copy } } };
}

/** Gives the member the data in `directory`. A node whose data was never copied has one directory, whatever its path. */
export function useDirectory(world: World, node: string, directory: string | undefined): World {
  const { etcd, idleData } = world;
  const member = etcd?.nodes[node];
  const idle = idleData?.[node];
  if (etcd === undefined || member === undefined || idle === undefined) return world;
  if (directory === undefined || directory === directoryOf(member)) return world;
  const left = { data: member.data, writtenAtSeconds: nodeSeconds(world, node) };
  const data: DiskData = idle[directory]?.data ?? { kind: "none" };
  return {
    ...world,
    etcd: changeNode(etcd, node, { dataDirectory: directory, data }),
    idleData: { ...idleData, [node]: { ...without(idle, directory), [directoryOf(member)]: left } },
  };
}

export function removeDirectory(world: World, node: string, directory: string): World {
  return { ...world, idleData: { ...world.idleData, [node]: without(world.idleData?.[node] ?? {}, directory) } };
}
