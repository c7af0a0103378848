// Configuration shared by the BOSH stacks: the director, the resurrector and the acceptance checks.

import * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import {
  type AcceptanceCheck,
  AcceptanceChecks,
  type BoshDeployment,
  BoshResurrection,
  type DirectorArgs,
  type QuorumGroupArgs,
} from "../src/resources";
import { isSecretSetting, withoutUndefined } from "./stack-config";

const text = z.string().min(1, "must not be empty");

const director = z
  .strictObject({
    environment: text.optional().describe("URL, host, host:port, or an alias from ~/.bosh/config."),
    client: text.optional().describe("Client or user name for the director."),
    caCert: text.optional().describe("The director's CA certificate: PEM text or a path."),
  })
  .optional()
  .describe("How to connect to the director. Default: from the BOSH_* variables and ~/.bosh/config.");

/**
 * Director settings. Omitted values come from the BOSH_* variables and ~/.bosh/config. `clientSecret` is a separate config key so that
 * `config set --secret` can encrypt it. Inside the `director` object, it would be stored in plain text in both the config and the state.
 */
export const directorConfig = {
  director,
  clientSecret: text
    .optional()
    .describe("Secret or password for `director.client`. Set it with `quorate config set --secret`."),
};

/** Settings for a deployment's instances. */
export const deploymentConfig = {
  mustRun: z
    .array(text)
    .optional()
    .describe("Instances (group/uuid) that must be running, even if an operator stopped them."),
  massRecovery: text
    .optional()
    .describe(
      "A name for an outage of many VMs. For each new name, `up` runs one scan to find and recover all unresponsive VMs.",
    ),
  monitorIntervalSeconds: z
    .number()
    .optional()
    .describe("How often the health monitor reads resurrection configs. Default: 60."),
};

/** Returns the `director` argument for the resources, or an empty object if no director is configured. */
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
  enabled: z.boolean().describe("Whether resurrection is enabled. If several rules match, `false` wins."),
  include: filter.optional().describe("Where the rule applies. Default: everywhere."),
  exclude: filter.optional().describe("Where the rule does not apply. Default: no exclusions."),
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
        .record(z.string(), z.strictObject({ rules: z.array(resurrectionRule).describe("The rules of this config.") }))
        .optional()
        .describe(
          "Resurrection configs by name. Another config is never changed, but is a difference if it disables more of the deployment.",
        ),
    }),
  ])
  .describe(
    "Resurrector settings for the whole director, or `false` to leave them unmanaged. `init` and `capture` copy the live `enabled` value.",
  );

/** Settings for the acceptance checks that must pass after a repair. */
export const checksConfig = {
  acceptance: z
    .array(
      z.strictObject({
        name: z
          .string()
          .regex(/^[a-z0-9][a-z0-9-]*$/, "must contain only lower-case letters, digits and '-'")
          .describe("Name of the check."),
        command: text.describe("Command to run with `sh` on this machine. It must exit with code 0."),
        expect: z
          .array(text)
          .optional()
          .describe("Extended regular expressions. Each must match a line of the command's output."),
        timeoutSeconds: z
          .number()
          .min(0)
          .optional()
          .describe("How long to retry the command, at five-second intervals. Default: 0, a single attempt."),
      }),
    )
    .default([])
    .describe("Commands that must pass after a repair."),
  alwaysCheck: z
    .boolean()
    .default(false)
    .describe("Run the checks in every `up`, not only after a repair. Each preview then shows them."),
};

export const quorumGroupsConfig = z
  .array(text)
  .describe(
    "Instance groups that form a quorum. Those that run etcd, MySQL, Consul, RabbitMQ or ZooKeeper need no entry.",
  );

/** Converts group names to the resource's `quorumGroups` argument. */
export function quorumGroupsOf(groups: readonly string[]): Readonly<Record<string, QuorumGroupArgs>> {
  return Object.fromEntries(groups.map((group) => [group, {}]));
}

/** Declares the BOSH resurrector's settings, which are corrected before any repair starts. Returns undefined if they are unmanaged. */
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

/** Declares the acceptance checks. They run after all other resources, and again after each repair. */
export function declareChecks(
  checks: readonly z.infer<typeof checksConfig.acceptance>[number][],
  always: boolean,
  after: readonly pulumi.Resource[],
  deployment: BoshDeployment | undefined,
): void {
  if (checks.length === 0) return;
  const isSecret = isSecretSetting("acceptance") || isSecretSetting("checks");
  new AcceptanceChecks(
    "acceptance",
    {
      checks: checks.map((check) => ({
        ...(withoutUndefined(check) as AcceptanceCheck),
        command: isSecret ? pulumi.secret(check.command) : check.command,
      })),
      triggers: deployment === undefined ? [] : [deployment.repairs],
      always,
    },
    { dependsOn: [...after] },
  );
}
