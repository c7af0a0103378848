// The declaration and observation used to check a Cloud Foundry foundation's availability. The rules are in plan/foundation/.

import { z } from "zod";
import type { Component } from "./foundation-components";
import type { ResurrectionVerdict } from "./resurrection";

export const foundationRules = [
  "external-load-balancer",
  "blobstore",
  "zone-count",
  "instance-counts",
  "zone-spread",
  "cell-capacity",
  "cell-scale-up",
  "resurrector",
  "singletons",
  "quorum-spread",
] as const;

export type FoundationRule = (typeof foundationRules)[number];

const name = z.string().min(1, "must not be empty");
const megabytes = z.number().int().min(0, "must be a number of megabytes, 0 or more");

const blobstoreSchema = z.discriminatedUnion("kind", [
  z
    .strictObject({ kind: z.literal("external") })
    .meta({ id: "ExternalBlobstore", description: "A blobstore outside BOSH." }),
  z
    .strictObject({
      kind: z.literal("internal-with-restore-plan"),
      plan: name.describe("Where the restore plan is documented."),
    })
    .meta({ id: "PlannedBlobstore", description: "The internal blobstore, with a documented restore plan." }),
  z
    .strictObject({ kind: z.literal("internal") })
    .meta({ id: "InternalBlobstore", description: "The internal blobstore, on a single BOSH VM." }),
]);

const cellSchema = z
  .strictObject({
    zone: name.describe("The cell's availability zone."),
    totalMb: megabytes.describe("Total memory available to apps, in MB."),
    allocatedMb: megabytes.describe("Memory allocated to apps, in MB."),
  })
  .meta({ id: "Cell", description: "One Diego cell." });
const cellsSchema = z
  .strictObject({
    cells: z.array(cellSchema).min(1, "must list at least one cell").readonly().describe("All Diego cells."),
    largestInstanceMb: megabytes.describe("Memory of the largest app instance, in MB. It must fit on a single cell."),
  })
  .meta({ id: "CellCapacity", description: "Total and allocated memory of the Diego cells." });
export type CellCapacity = Readonly<z.infer<typeof cellsSchema>>;

const defaults = {
  hasExternalLoadBalancer: false,
  blobstore: { kind: "internal" },
  hasExternalDatabase: false,
} as const;

export const foundationSchema = z.strictObject({
  deployment: name.describe("The cf deployment on the director."),
  discover: z
    .boolean()
    .optional()
    .describe(
      "Read omitted settings from the director instead of using their defaults. A rule whose setting stays unknown is reported as not checked. Default: false.",
    ),
  zones: z
    .array(name)
    .min(1, "must list at least one zone")
    .readonly()
    .optional()
    .describe("Names of the availability zones. Required unless `discover` is set."),
  hasExternalLoadBalancer: z.boolean().optional().meta({
    description: "Whether a redundant external load balancer is in front of the routers.",
    default: defaults.hasExternalLoadBalancer,
  }),
  blobstore: blobstoreSchema.optional().meta({ description: "Which blobstore is used.", default: defaults.blobstore }),
  hasExternalDatabase: z.boolean().optional().meta({
    description: "Whether an external database is used. If so, MySQL needs no instances.",
    default: defaults.hasExternalDatabase,
  }),
  release: z
    .string()
    .regex(/^\d+\.\d+/, "must be a release such as 2.4")
    .optional()
    .describe(
      'The PAS release, such as "2.4". Selects the recommended instance counts. Default: the newest known release.',
    ),
  cells: cellsSchema.optional().describe("Memory allocation of the Diego cells. Default: capacity is not checked."),
  mandatory: z
    .array(z.enum(foundationRules).meta({ id: "FoundationRule" }))
    .readonly()
    .default([])
    .describe("Rules that fail `preview` and `up` when violated. All other findings are warnings."),
});
export type FoundationDeclaration = Readonly<z.infer<typeof foundationSchema>>;

/** Fills in the defaults, unless omitted settings come from the director. */
export function withFoundationDefaults<T extends FoundationDeclaration>(declared: T): T {
  return declared.discover === true ? declared : { ...defaults, ...declared };
}

/** The settings that the director shows. A missing one is unknown. */
export type DiscoveredSettings = Pick<
  FoundationDeclaration,
  "zones" | "hasExternalLoadBalancer" | "blobstore" | "hasExternalDatabase" | "release"
>;

export interface FoundationGroup {
  readonly name: string;
  /** The number of instances, including stopped ones. */
  readonly size: number;
  readonly components: readonly Component[];
  /** The evidence for `components`. */
  readonly knownBy: "jobs" | "processes" | "name" | "nothing";
}

/** A deployment as the director's records describe it. */
export interface FoundationLayout {
  /** The groups that have instances, without errands. Sorted. */
  readonly groups: readonly FoundationGroup[];
  readonly settings: DiscoveredSettings;
  readonly isCfDeployment: boolean;
  /** Why the manifest could not be read. */
  readonly unreadManifest: string | undefined;
  /** Why the cloud configs could not be read. */
  readonly unreadCloudConfig: string | undefined;
}

export interface FoundationObservation {
  /** Absent when a declaration is checked without the director. */
  readonly layout?: FoundationLayout;
  readonly instances: readonly { readonly group: string; readonly zone: string | undefined }[];
  readonly resurrection: ResurrectionVerdict;
}
