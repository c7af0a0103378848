// The schema and parameters of drills for a multi-zone, BOSH-managed Cloud Foundry: zone power outages and lost VMs.

import { z } from "zod";
import { cfDeploymentName, cfSize } from "../../../bosh/simulated/scenarios";
import { exceeds, limits } from "../../../core/limits";
import { boshActionSchemas, directorParameters } from "../director/site";
import { drillSchemaOf, modelParameter, type ParameterTable } from "../parts";
import type { OldFoundationParameters } from "./old-names";

/** The user-visible services, in display order. */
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
  deployment: z.string().min(1).default(cfDeploymentName).describe("The BOSH deployment name."),
  zones: z
    .array(zone)
    .min(1)
    .max(9)
    .default([...cfSize.zones]),
  directorZone: zone.describe("The zone of the BOSH director's VM."),
  groups: z
    .record(z.string(), z.array(z.number().int().min(0).max(5000)).readonly())
    .refine((groups) => countInstances(groups) <= limits.hosts.max, exceeds(limits.hosts))
    .default(cfSize.groups)
    .describe(
      "The number of instances of each group per zone, in the order of `zones`. Default: the layout of the zone-outage drills.",
    ),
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
          .describe("Memory per instance, in megabytes. No longer has any effect."),
        zone: zone
          .optional()
          .describe("The zone of the app's instances when the drill starts. Default: spread over all zones."),
      }),
    )
    .default([])
    .describe("Apps whose availability is tracked by name."),
  externalLoadBalancer: z
    .boolean()
    .default(false)
    .describe("Whether a load balancer is in front of the routers. If not, traffic enters through HAProxy."),
  externalBlobstore: z.boolean().default(false),
  resurrector: z.boolean().default(true),
});
export type FoundationTopology = z.infer<typeof topologySchema>;

const faultSchema = z.discriminatedUnion("kind", [
  z.strictObject({
    kind: z.literal("zone-power-lost"),
    zone,
    network: z
      .boolean()
      .default(false)
      .describe("Whether the zone's network also fails and needs a separate `zone-network-back`."),
  }),
  z.strictObject({ kind: z.literal("zone-network-back"), zone }),
  z.strictObject({ kind: z.literal("zone-power-back"), zone }),
  z.strictObject({
    kind: z.literal("service-held-down"),
    service: z.enum(services),
    zone: zone.describe("The service stays down until every VM in this zone responds."),
  }),
  z.strictObject({
    kind: z.literal("vms-lost"),
    instances: z
      .array(z.string())
      .min(1)
      .describe("Instances as GROUP/INDEX. They stay powered off until they are repaired."),
  }),
  z.strictObject({ kind: z.literal("entry-switched") }),
  z.strictObject({ kind: z.literal("blobstore-restored") }),
]);
export type FoundationFault = z.infer<typeof faultSchema>;

const actSchema = z.discriminatedUnion("kind", [
  ...boshActionSchemas,
  z.strictObject({ kind: z.literal("switch-entry") }),
  z.strictObject({ kind: z.literal("bootstrap-galera") }),
  z.strictObject({ kind: z.literal("drain-cell"), index: z.number().int().min(0) }),
]);

export const foundationDrillSchema = drillSchemaOf(topologySchema, faultSchema, actSchema, services);
export type FoundationDrill = Readonly<z.infer<typeof foundationDrillSchema>>;

const diego = "cloudfoundry/diego-release";
/** The model parameters that a user can change. */
export const foundationTable = {
  ...directorParameters,
  directorBoot: modelParameter(180, "time from power-on until the director responds", "assumed"),
  galeraBootstrap: modelParameter(
    120,
    "duration of the bootstrap errand for a Galera cluster that lost quorum",
    "assumed; it is a manual step (docs.pivotal.io p-mysql, cluster behaviour)",
  ),
  presenceTtl: modelParameter(15, "how long a lost cell counts as present", "cloudfoundry/locket lock/lock.go"),
  convergence: modelParameter(30, "interval between BBS convergence runs", `${diego} jobs/bbs/spec`),
  auction: modelParameter(
    5,
    "duration of one auction",
    `${diego} jobs/auctioneer/spec (half of the 10 s maximum is assumed)`,
  ),
  dropletDownload: modelParameter(15, "time to download a droplet to a cell", "assumed"),
  appStart: modelParameter(
    20,
    "time from starting an app until its health check passes",
    `assumed; ${diego} allows 60 s`,
  ),
  staleRoute: modelParameter(
    150,
    "how long routers send requests to a lost backend (route TTL plus pruning interval)",
    "cloudfoundry/routing-release jobs/gorouter/spec, 120 s and 30 s",
  ),
  cellMemory: modelParameter(32_768, "memory of one Diego cell", "assumed", "MB"),
  cellsAllocated: modelParameter(
    60,
    "share of cell memory that apps use when the drill starts",
    "assumed; with three zones, 67 is the maximum that tolerates the loss of one zone",
    "percent",
  ),
  stagingMemory: modelParameter(
    1024,
    "memory that a push needs on one cell",
    "cloudfoundry/cloud_controller_ng config staging.minimum_staging_memory_mb",
    "MB",
  ),
} satisfies ParameterTable;
export type FoundationParameters = Readonly<Record<keyof typeof foundationTable, number>> & OldFoundationParameters;

/** Returns the same Cloud Foundry layout with fewer zones. Instances from the dropped zones are spread over the remaining ones. */
export function withZones(topology: FoundationTopology, zones: number): FoundationTopology {
  const kept = topology.zones.slice(0, zones);
  if (kept.length === topology.zones.length) return topology;
  let turn = 0;
  const groups = Object.entries(topology.groups).map(([group, perZone]) => {
    const counts = kept.map((_, index) => perZone[index] ?? 0);
    for (let rest = perZone.slice(kept.length).reduce((sum, count) => sum + count, 0); rest > 0; rest -= 1) {
      // Pick the zone with the fewest instances. Break ties round-robin, so that one zone does not get every extra instance.
      const fewest = Math.min(...counts);
      const candidates = [...counts.keys()].filter((index) => counts[index] === fewest);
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
