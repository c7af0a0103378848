// Defines the world: the complete state of a simulation, with its nodes, their etcd members and the interruptions scheduled for future
// steps. It is immutable, plain JSON. Callers access it through a WorldHolder, either in memory (this file) or on disk (world-file.ts).

import { z } from "zod";
import type { PolicyRecord } from "../backup/policy-record";
import type { DiskData, EtcdWorld } from "../etcd/world/etcd-world";
import { eventSchema, type Frozen, nodeWorldSchema } from "../nodes/simulated-node";
import { record } from "../nodes/world/node-world";
import { storedBackupSchema } from "./stored-backup";

export * from "../nodes/world/node-world";

export const worldVersion = 2;

const interruptionSchema = z.object({
  node: z.string(),
  how: z.enum(["kill-operator", "cut-link", "lose-power"]),
  afterEffects: z.number().int().min(0).describe("Number of the step's effects (actions) before the interruption."),
  script: z.enum(["dies", "goes-on"]).describe("Whether the script on the node dies or keeps running."),
  skip: z.number().int().min(0).describe("Number of steps on this node that run uninterrupted first."),
});

/** A data directory that etcd does not use. */
interface IdleDirectory {
  readonly data: DiskData;
  readonly writtenAtSeconds: number;
}

/** By node and path. */
type IdleData = Readonly<Record<string, Readonly<Record<string, IdleDirectory>>>>;

export const worldSchema = nodeWorldSchema.extend({
  version: z.literal(worldVersion),
  seed: z.string(),
  etcd: z.custom<EtcdWorld>((v) => typeof v === "object" && v !== null).optional(),
  idleData: z.custom<IdleData>((v) => typeof v === "object" && v !== null).optional(),
  encryption: z
    .object({
      storedKeys: z.array(z.string()).describe("The keys with which data in etcd is encrypted."),
      ownerKeys: z.array(z.string()).describe("The keys of the configuration that the owner wrote last."),
    })
    .optional()
    .describe("Absent if encryption keys are not simulated."),
  backups: z.array(storedBackupSchema).optional().describe("Newest first. Absent if backups are not simulated."),
  interruptions: z.array(interruptionSchema).describe("Interruptions of future steps."),
  incidents: z
    .array(eventSchema)
    .describe("Damage that has occurred, such as lost writes. The safety checks expect an empty list."),
});

export type StoredBackup = Frozen<Omit<z.infer<typeof storedBackupSchema>, "record">> & {
  readonly record: PolicyRecord;
};
export type NodeArchive = StoredBackup["archives"][string];

export type World = Frozen<Omit<z.infer<typeof worldSchema>, "etcd" | "backups" | "idleData">> & {
  /** See data-directories.ts. */
  readonly idleData?: IdleData | undefined;
  readonly backups?: readonly StoredBackup[] | undefined;
  /** The etcd cluster. Undefined if no node has a member. */
  readonly etcd?: EtcdWorld | undefined;
};
export type Interruption = World["interruptions"][number];

/** Records harm, such as lost writes, in the world's list of incidents and in its trace. */
export function recordIncident(world: World, node: string, text: string): World {
  const next = record(world, node, `HARM: ${text}`);
  return { ...next, incidents: [...next.incidents, { atMs: world.timeMs, node, text }] };
}

/** Checks whether the nodes are fully modelled, with their services, and not just as etcd members. */
export function isFullyModelled(world: World): boolean {
  return Object.values(world.nodes).some(({ services }) => Object.keys(services).length > 0);
}

/** Holds one world and serialises changes to it, so that concurrent users cannot corrupt it. */
export interface WorldHolder {
  read(): World;
  /** Replaces the current world with the one that `make` returns, and resolves to its `result`. */
  change<T>(make: (world: World) => { readonly world: World; readonly result: T }): Promise<T>;
}

export function memoryWorld(initial: World, onChange?: (world: World) => void): WorldHolder {
  let current = initial;
  return {
    read: () => current,
    change: async (make) => {
      const { world, result } = make(current);
      current = world;
      onChange?.(world);
      return result;
    },
  };
}
