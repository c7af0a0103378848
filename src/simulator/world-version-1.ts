// Migrates a stored world (the state of a simulated cluster) from format version 1. That version had no etcd cluster: each node had only
// the state and the cluster ID of its data directory.

import { z } from "zod";
import { type JsonObject, mapValues } from "../core/json";
import { createPrng } from "../core/prng";
import { changeNode, type EtcdWorld, memberData, worldNode } from "../etcd/world/etcd-world";
import { commandOf, runsProgram } from "./container-start";
import { createMembers, etcdContainer } from "./create-world";
import { etcdPodsIn, startEtcd, syncMembersWithNodes } from "./etcd-on-nodes";
import { nodeOf, type SimulatedNode, type World, worldSchema, worldVersion } from "./world";

const etcdDataSchema = z.object({
  directory: z.string(),
  state: z.enum(["present", "empty", "missing"]),
  clusterId: z.string(),
});
type EtcdData = z.infer<typeof etcdDataSchema>;

/** The fields that version 2 moved or renamed. The current schema checks all others. */
const version1Schema = z.looseObject({
  version: z.literal(1),
  nodes: z.record(
    z.string(),
    z.looseObject({ etcdData: etcdDataSchema.optional(), unseen: z.record(z.string(), z.string()) }),
  ),
});

/** Migrates a parsed version 1 world file to the current version. Returns any other input unchanged. */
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

/** Adds the etcd cluster that the nodes' data directories represent, and starts the members whose containers are running. */
function withMembers(world: World, data: ReadonlyMap<string, EtcdData>): World {
  const nodes = [...data.keys()].map((name) => {
    const node = nodeOf(world, name);
    return { name, address: node.address, pods: [etcdPodOf(node)] };
  });
  const etcd = createMembers({ nodes });
  if (etcd === undefined) return world;
  // Version 1 derived the original cluster's ID from the seed. Any other ID means that a wiped node bootstrapped a new cluster.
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
  // The migration is not a simulated event, so keep the original trace and incidents.
  return { ...world, etcd: syncMembersWithNodes(next).etcd };
}

/** Sets a separate cluster token for a wiped node. The cluster that this node bootstraps then gets a new ID, as it did in version 1. */
function withToken(container: JsonObject, token: string): JsonObject {
  return { ...container, command: [...commandOf(container), `--initial-cluster-token=${token}`], args: [] };
}

function changeMember(world: World, name: string, change: Parameters<typeof changeNode>[2]): World {
  return { ...world, etcd: changeNode(world.etcd as EtcdWorld, name, change) };
}

/** Deletes a member's data. A running member keeps the deleted files open. */
function wipe(world: World, name: string): World {
  const member = worldNode(world.etcd as EtcdWorld, name);
  return changeMember(world, name, { data: { kind: "none" }, held: member.isRunning ? memberData(member) : undefined });
}

/** Returns the etcd Pod that the node runs or has on disk. If the node has none, returns a Pod with etcd's defaults. */
function etcdPodOf({ kubelet, manifests, archive }: SimulatedNode): JsonObject {
  const running = Object.values(kubelet.workers).map(({ pod }) => pod);
  const stored = etcdPodsIn([...Object.values(manifests), ...Object.values(archive)]);
  const found = [...running, ...stored].find((pod) => etcdContainer([pod]) !== undefined);
  return found ?? { spec: { containers: [{ command: ["etcd"] }] } };
}
