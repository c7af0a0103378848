// A drill of a Cloud Foundry over zones that a BOSH director looks after: a zone without power, single VMs lost.

import { z } from "zod";
import { cfDeploymentName, cfSize } from "../../bosh/simulated/scenarios";
import { exceeds, limits } from "../../core/limits";
import { boshActs, directorParameters } from "./director-site";
import type { OldFoundationParameters } from "./foundation-old-names";
import { drillSchemaOf, figure, type ParameterTable } from "./parts";

/** Things that a person notices, in the order in which they are listed. */
const services = [
  "entry",
  "apps",
  "login",
  "push",
  "apps-manager",
  "healthwatch",
  "database",
  "director",
  "vms",
] as const;
export type FoundationService = (typeof services)[number];

const zone = z.string().min(1);

function countInstances(groups: Readonly<Record<string, readonly number[]>>): number {
  return Object.values(groups)
    .flat()
    .reduce((sum, count) => sum + count, 0);
}

const topologySchema = z.strictObject({
  kind: z.literal("cloud-foundry"),
  deployment: z.string().min(1).default(cfDeploymentName).describe("As the director names it."),
  zones: z
    .array(zone)
    .min(1)
    .max(9)
    .default([...cfSize.zones]),
  directorZone: zone.describe("Where the BOSH director's own VM is."),
  groups: z
    .record(z.string(), z.array(z.number().int().min(0).max(5000)).readonly())
    .refine((groups) => countInstances(groups) <= limits.hosts.max, exceeds(limits.hosts))
    .default(cfSize.groups)
    .describe("Instances of a group in each zone, in the order of the zones. Default: seed 004's."),
  persistent: z
    .array(z.string())
    .default([...cfSize.persistent])
    .describe("Groups with a persistent disk for each instance."),
  apps: z
    .array(
      z.strictObject({
        name: z.string().min(1),
        instances: z.number().int().min(1).max(100),
        memory: z
          .number()
          .int()
          .min(1)
          .default(1024)
          .describe("Megabytes of each instance. It has no effect any more."),
        zone: zone.optional().describe("Where its instances are when the drill begins; left out: spread."),
      }),
    )
    .default([])
    .describe("Apps that people ask for by name."),
  externalLoadBalancer: z
    .boolean()
    .default(false)
    .describe("Without one in front of the routers HAProxy is the entry."),
  externalBlobstore: z.boolean().default(false),
  resurrector: z.boolean().default(true),
});
export type FoundationTopology = z.infer<typeof topologySchema>;

const faultSchema = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("zone-power-lost"),
    zone,
    network: z.boolean().default(false).describe("Its network fails too and is mended by itself."),
  }),
  z.strictObject({ kind: z.literal("zone-network-back"), zone }),
  z.strictObject({ kind: z.literal("zone-power-back"), zone }),
  z.strictObject({
    kind: z.literal("service-held-down"),
    service: z.enum(services),
    zone: zone.describe("Until no VM of this zone is silent any more."),
  }),
  z.strictObject({
    kind: z.literal("vms-lost"),
    instances: z.array(z.string()).min(1).describe("Each as GROUP/INDEX; off until somebody mends them."),
  }),
  z.strictObject({ kind: z.literal("entry-switched") }),
  z.strictObject({ kind: z.literal("blobstore-restored") }),
]);
export type FoundationFault = z.infer<typeof faultSchema>;

const actSchema = z.discriminatedUnion("kind", [
  ...boshActs,
  z.strictObject({ kind: z.literal("switch-entry") }),
  z.strictObject({ kind: z.literal("bootstrap-galera") }),
  z.strictObject({ kind: z.literal("drain-cell"), index: z.number().int().min(0) }),
]);

export const foundationDrillSchema = drillSchemaOf(topologySchema, faultSchema, actSchema, services);
export type FoundationDrill = Readonly<z.infer<typeof foundationDrillSchema>>;

const diego = "cloudfoundry/diego-release";
/** The figures of the model that a user can change. */
export const foundationTable = {
  ...directorParameters,
  directorBoot: figure(180, "the director's VM from power to answering", "assumed"),
  galeraBootstrap: figure(
    120,
    "the bootstrap errand of a Galera cluster that lost its majority",
    "assumed; it is by hand (docs.pivotal.io p-mysql, cluster behaviour)",
  ),
  presenceTtl: figure(15, "how long a lost cell counts as present", "cloudfoundry/locket lock/lock.go"),
  convergence: figure(30, "the time between two convergence runs of the BBS", `${diego} jobs/bbs/spec`),
  auction: figure(5, "one auction", `${diego} jobs/auctioneer/spec (10 s at the most; half assumed)`),
  dropletDownload: figure(15, "the download of a droplet to a cell", "assumed"),
  appStart: figure(20, "an app's start until its health check passes", `assumed; ${diego} allows 60 s`),
  staleRoute: figure(
    150,
    "how long routers send requests to a lost backend: a route's life and its pruning",
    "cloudfoundry/routing-release jobs/gorouter/spec, 120 s and 30 s",
  ),
  cellMemory: figure(32_768, "memory of one Diego cell", "assumed", "MB"),
  cellsAllocated: figure(
    60,
    "how much of the cells' memory apps have when the drill begins",
    "assumed; with three zones 67 is the most that one zone's loss allows",
    "percent",
  ),
  stagingMemory: figure(
    1024,
    "memory that a push needs on one cell",
    "cloudfoundry/cloud_controller_ng config staging.minimum_staging_memory_mb",
    "MB",
  ),
} satisfies ParameterTable;
export type FoundationParameters = Readonly<Record<keyof typeof foundationTable, number>> & OldFoundationParameters;

/** The same foundation over fewer zones: what was in the others is dealt out to those that are left, in turn. */
export function withZones(topology: FoundationTopology, zones: number): FoundationTopology {
  const kept = topology.zones.slice(0, zones);
  if (kept.length === topology.zones.length) return topology;
  let turn = 0;
  const groups = Object.entries(topology.groups).map(([group, perZone]) => {
    const counts = kept.map((_, index) => perZone[index] ?? 0);
    for (let rest = perZone.slice(kept.length).reduce((sum, one) => sum + one, 0); rest > 0; rest -= 1) {
      // Where fewest are; among equals in turn, so that no zone gets every odd one.
      const fewest = Math.min(...counts);
      const candidates = counts.flatMap((one, index) => (one === fewest ? [index] : []));
      const index = candidates[turn % candidates.length] ?? 0;
      counts[index] = (counts[index] ?? 0) + 1;
      turn += 1;
    }
    return [group, counts];
  });
  const { directorZone, apps } = topology;
  return {
    ...topology,
    zones: kept,
    groups: Object.fromEntries(groups),
    directorZone: kept.includes(directorZone) ? directorZone : (kept.at(-1) ?? directorZone),
    apps: apps.map(({ zone: own, ...app }) => (own !== undefined && kept.includes(own) ? { ...app, zone: own } : app)),
  };
}
