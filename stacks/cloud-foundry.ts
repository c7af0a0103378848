// Declares a Cloud Foundry on BOSH: the resurrector, the availability rules, the deployment and the acceptance checks.

import { z } from "zod";
import { foundationRules, foundationSchema } from "../src/bosh/foundation";
import { acceptSchema } from "../src/core/consent/risk";
import { BoshDeployment, Foundation } from "../src/resources";
import {
  checksConfig,
  declareChecks,
  declareResurrector,
  deploymentConfig,
  directorConfig,
  directorOf,
  quorumGroupsConfig,
  quorumGroupsOf,
  resurrectionConfig,
} from "./bosh-config";
import { cloudFoundryChecks, standardChecks } from "./cloud-foundry-checks";
import { configError, parseStackConfig, withoutUndefined } from "./stack-config";

const text = z.string().min(1, "must not be empty");

const foundationConfig = z.strictObject({
  discover: foundationSchema.shape.discover,
  zones: z.array(text).optional().describe("Names of the availability zones. Required unless `discover` is set."),
  hasExternalLoadBalancer: z
    .boolean()
    .optional()
    .describe("Whether an external, redundant load balancer is in front of the routers. Default: false."),
  blobstore: z
    .union([
      z.strictObject({ kind: z.enum(["external", "internal"]) }),
      z.strictObject({
        kind: z.literal("internal-with-restore-plan"),
        plan: text.describe("Where the restore plan is documented."),
      }),
    ])
    .optional()
    .describe("Which blobstore is used. Default: internal, without a restore plan."),
  hasExternalDatabase: z.boolean().optional().describe("Whether an external database is used. Default: false."),
  release: z
    .string()
    .optional()
    .describe(
      'The PAS release, such as "2.4", which selects the recommended instance counts. Default: the newest known release.',
    ),
  cells: z
    .strictObject({
      cells: z
        .array(
          z.strictObject({
            zone: text.describe("The cell's availability zone."),
            totalMb: z.number().describe("The cell's total memory, in MB."),
            allocatedMb: z.number().describe("The cell's allocated memory, in MB."),
          }),
        )
        .describe("The Diego cells."),
      largestInstanceMb: z
        .number()
        .describe("Memory of the largest app instance, in MB. It must fit on a single cell."),
    })
    .optional()
    .describe("Capacity of the Diego cells. Default: capacity is not checked."),
  mandatory: z
    .array(z.enum(foundationRules))
    .optional()
    .describe("Rules that block `preview` and `up` when violated. Default: none; all violations are warnings."),
});

/** Schema of the stack configuration. */
export const cloudFoundryConfig = z.strictObject({
  topology: z.literal("cloud-foundry"),
  ...directorConfig,
  deployment: text.describe("Name of the Cloud Foundry deployment, as shown by `bosh deployments`."),
  foundation: foundationConfig
    .optional()
    .describe(
      "The foundation to check against the availability rules. `init` writes it. Default: only `doctor` checks the rules.",
    ),
  resurrection: resurrectionConfig.default({}),
  // MySQL is a Galera cluster.
  quorumGroups: quorumGroupsConfig.default(["mysql"]),
  ...deploymentConfig,
  accept: acceptSchema,
  checks: standardChecks.default({}),
  ...checksConfig,
});

/** Declares a Cloud Foundry foundation from the stack configuration. */
export function declareCloudFoundry(): void {
  const config = parseStackConfig(cloudFoundryConfig);
  const { deployment, foundation, resurrection, quorumGroups, mustRun, massRecovery } = config;
  const { accept, monitorIntervalSeconds } = config;
  const checks = [...cloudFoundryChecks(config.checks, deployment), ...config.acceptance];
  const twice = checks.map(({ name }) => name).find((name, index, names) => names.indexOf(name) !== index);
  if (twice !== undefined) throw configError([`quorate:acceptance: duplicate check name ${twice}`]);
  const access = directorOf(config);
  const resurrector = declareResurrector(access, resurrection, deployment);
  const before = resurrector === undefined ? [] : [resurrector];
  // Check the availability rules after the resurrector is repaired, because one rule is about the resurrector.
  const rules =
    foundation === undefined
      ? []
      : [
          new Foundation(
            "foundation",
            { ...access, deployment, ...withoutUndefined(foundation) },
            { dependsOn: before },
          ),
        ];
  const instances = new BoshDeployment(
    "cf",
    {
      ...access,
      deployment,
      quorumGroups: quorumGroupsOf(quorumGroups),
      ...withoutUndefined({ accept, mustRun, massRecovery, monitorIntervalSeconds }),
    },
    { dependsOn: [...before, ...rules] },
  );
  declareChecks(checks, config.alwaysCheck, [instances], instances);
}
