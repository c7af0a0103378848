// Migrates a world of version 1. It had no etcd cluster: each node only had the state and the cluster id of its data directory.

import { z } from "zod";
import { type JsonObject, mapValues } from "../core/json";
import { createPrng } from "../core/prng";
import { changeNode, type EtcdWorld, memberData, worldNode } from "../etcd/world/etcd-world";
import { commandOf, runsProgram } from "./container-fate";
import { createMembers, etcdContainer } from "./create-world";
import { etcdPodsIn, followMembers, startEtcd } from "./etcd-on-nodes";
import { nodeOf, type SimulatedNode, type World, worldSchema, worldVersion } from "./world";

const etcdDataSchema = z.object({
  directory: z.string(),
  state: z.enum(["present", "empty", "missing"]),
  clusterId: z.string(),
});
type EtcdData = z.infer<typeof etcdDataSchema>;

/** The fields that version 2 moved or renamed. All others are checked by today's schema. */
const version1Schema = z.looseObject({
  version: z.literal(1),
  nodes: z.record(
    z.string(),
    z.looseObject({ etcdData: etcdDataSchema.optional(), unseen: z.record(z.string(), z.string()) }),
  ),
});

/** Returns a parsed world file in today's version. Anything but a world of version 1 is returned as it is. */
export function migrateWorld(file: unknown): unknown {
  const old = version1Schema.safeParse(file).data;
  if (old === undefined) return file;
  const nodes = mapValues(old.nodes, ({ etcdData: _moved, unseen: { leftovers, ...unseen }, ...node }) => ({
    ...node,
    unseen: leftovers === undefined ? unseen : { ...unseen, residue: leftovers },
  }));
  const renamed = { ...old, version: worldVersion, nodes };
  const world = worldSchema.safeParse(renamed).data;
  if (world === undefined) return renamed;
  const data = new Map<string, EtcdData>();
  for (const [name, { etcdData }] of Object.entries(old.nodes)) {
    if (etcdData !== undefined) data.set(name, etcdData);
  }
  return withMembers(world, data);
}

/** Adds the cluster that the nodes' data directories stand for, and starts the members whose containers run. */
function withMembers(world: World, data: ReadonlyMap<string, EtcdData>): World {
  const nodes = [...data.keys()].map((name) => {
    const node = nodeOf(world, name);
    return { name, address: node.address, pods: [etcdPodOf(node)] };
  });
  const etcd = createMembers({ nodes });
  if (etcd === undefined) return world;
  // Version 1 derived the id of the original cluster from the seed. Any other id is a cluster that a wiped node began.
  const originalId = createPrng(world.seed)
    .fork("cluster")
    .integer(1, 2 ** 48)
    .toString(16);
  let next: World = { ...world, etcd };
  for (const { name, pods } of nodes) {
    const { directory, state, clusterId } = data.get(name) as EtcdData;
    const isForked = state === "present" && clusterId !== originalId;
    next = changeMember(next, name, { dataDirectory: directory, ...(isForked ? { data: { kind: "none" } } : {}) });
    const container = etcdContainer(pods) as JsonObject;
    if (isForked) next = startEtcd(next, name, withToken(container, clusterId)).world;
    else if (runsProgram(nodeOf(world, name), "etcd")) next = startEtcd(next, name, container).world;
    if (state !== "present") next = wipe(next, name);
  }
  // Nothing has happened in the world, so its trace and incidents stay as they were.
  return { ...world, etcd: followMembers(next).etcd };
}

/** A token of its own gives the fork another cluster id than the original has, as in version 1. */
function withToken(container: JsonObject, token: string): JsonObject {
  return { ...container, command: [...commandOf(container), `--initial-cluster-token=${token}`], args: [] };
}

function changeMember(world: World, name: string, change: Parameters<typeof changeNode>[2]): World {
  return { ...world, etcd: changeNode(world.etcd as EtcdWorld, name, change) };
}

/** A running member keeps the files that were deleted under it. */
function wipe(world: World, name: string): World {
  const member = worldNode(world.etcd as EtcdWorld, name);
  return changeMember(world, name, { data: { kind: "none" }, held: member.isRunning ? memberData(member) : undefined });
}

/** Returns the etcd Pod that the node runs or has on disk, or one with etcd's defaults if it lost all of them. */
function etcdPodOf({ kubelet, manifests, archive }: SimulatedNode): JsonObject {
  const running = Object.values(kubelet.workers).map(({ pod }) => pod);
  const stored = etcdPodsIn([...Object.values(manifests), ...Object.values(archive)]);
  const found = [...running, ...stored].find((pod) => etcdContainer([pod]) !== undefined);
  return found ?? { spec: { containers: [{ command: ["etcd"] }] } };
}
