// What the stacks behind a BOSH director have in common: the director, the resurrector, the acceptance checks.

import type * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import {
  type AcceptanceCheck,
  AcceptanceChecks,
  type BoshDeployment,
  BoshResurrection,
  type DirectorArgs,
  type QuorumGroupArgs,
} from "../src/resources";
import { withoutUndefined } from "./stack-config";

const text = z.string().min(1, "must not be empty");

const director = z
  .strictObject({
    environment: text.optional().describe("URL, host, host:port, or an alias of ~/.bosh/config."),
    client: text.optional().describe("Client or user of the director."),
    caCert: text.optional().describe("Authority of its certificate: PEM text or a path."),
  })
  .optional()
  .describe("How the director is reached. Default: as BOSH_* variables and ~/.bosh/config say.");

/**
 * The director; what is left out comes from BOSH_* variables and ~/.bosh/config. The secret has a key of its own, so that it
 * can be set by `config set --secret`: an object would hold it in plain text, and so would the state.
 */
export const directorConfig = {
  director,
  clientSecret: text
    .optional()
    .describe("Secret or password of `director.client`. Set it by `quorate config set --secret`."),
};

/** What is said of a deployment's instances. */
export const deploymentConfig = {
  mustRun: z
    .array(text)
    .optional()
    .describe("Instances, as group/uuid, that have to run even if somebody stopped them."),
  massRecovery: text
    .optional()
    .describe("Names an outage of many VMs to recover from: one scan finds who is silent. Done once for each name."),
  monitorIntervalSeconds: z
    .number()
    .optional()
    .describe("How often the health monitor reads resurrection configs. Default: 60."),
};

/** The director as the resources take it: an argument, or nothing. */
export function directorOf(config: {
  readonly director?: z.infer<typeof director>;
  readonly clientSecret?: string | undefined;
}): { readonly director?: DirectorArgs } {
  if (config.director === undefined && config.clientSecret === undefined) return {};
  return { director: withoutUndefined({ ...config.director, clientSecret: config.clientSecret }) as DirectorArgs };
}

const filter = z.strictObject({
  deployments: z.array(text).optional().describe("Names of deployments. Default: all."),
  instanceGroups: z.array(text).optional().describe("Names of instance groups. Default: all."),
});

const resurrectionRule = z.strictObject({
  enabled: z.boolean().describe("Of several rules that match, one that says no wins."),
  include: filter.optional().describe("Where the rule holds. Default: everywhere."),
  exclude: filter.optional().describe("Where it does not. Default: nowhere."),
});

export const resurrectionConfig = z
  .union([
    z.literal(false),
    z.strictObject({
      enabled: z
        .boolean()
        .optional()
        .describe("The global switch, for every deployment of the director. Default: true."),
      configs: z
        .record(z.string(), z.strictObject({ rules: z.array(resurrectionRule).describe("Its rules.") }))
        .optional()
        .describe("Resurrection configs by name. Those of other names are left alone."),
    }),
  ])
  .describe(
    "The resurrector of the whole director; `false` leaves it alone. `init` and `capture` declare the switch as they find it.",
  );

/** What has to pass after a repair. */
export const checksConfig = {
  acceptance: z
    .array(
      z.strictObject({
        name: z
          .string()
          .regex(/^[a-z0-9][a-z0-9-]*$/, "must be lower-case letters, digits and '-'")
          .describe("Names the check."),
        command: text.describe("Run by `sh` on this machine. It has to end with exit code 0."),
        expect: z
          .array(text)
          .optional()
          .describe("Extended regular expressions: the command has to print a line that matches each."),
        timeoutSeconds: z
          .number()
          .min(0)
          .optional()
          .describe("How long it is tried again, every five seconds. Default: 0, one try."),
      }),
    )
    .default([])
    .describe("Commands that have to pass after a repair."),
  alwaysCheck: z
    .boolean()
    .default(false)
    .describe("Run the checks in every `up`, not only after a repair. Each preview then shows them."),
};

export const quorumGroupsConfig = z
  .array(text)
  .describe(
    "Instance groups that form a quorum which nobody can ask, such as Galera's: one instance of each at a time.",
  );

/** Those groups as the resource takes them. */
export function quorumGroupsOf(groups: readonly string[]): Readonly<Record<string, QuorumGroupArgs>> {
  return Object.fromEntries(groups.map((group) => [group, {}]));
}

/** The resurrector of a stack, which has to be as declared before anything is operated on; undefined when left alone. */
export function declareResurrector(
  access: ReturnType<typeof directorOf>,
  config: z.infer<typeof resurrectionConfig>,
  deployment: string,
): BoshResurrection | undefined {
  if (config === false) return undefined;
  return new BoshResurrection("resurrector", {
    ...access,
    ...(withoutUndefined(config) as object),
    deployments: [deployment],
  });
}

/** The checks of a stack, after everything else and again after each repair. */
export function declareChecks(
  checks: readonly z.infer<typeof checksConfig.acceptance>[number][],
  always: boolean,
  after: readonly pulumi.Resource[],
  deployment: BoshDeployment | undefined,
): void {
  if (checks.length === 0) return;
  new AcceptanceChecks(
    "acceptance",
    {
      checks: checks.map((check) => withoutUndefined(check) as AcceptanceCheck),
      triggers: deployment === undefined ? [] : [deployment.repairs],
      always,
    },
    { dependsOn: [...after] },
  );
}
