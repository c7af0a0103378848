// Declares a PKS/TKGI cluster. With a BOSH director, it declares the resurrector, the deployment, and the masters' etcd and processes.
// All of these are reached through the director. Without a director, it declares only the masters, which are reached over ssh.

import { z } from "zod";
import {
  BoshDeployment,
  ControlPlane,
  type ControlPlaneNodeArgs,
  type EtcdArgs,
  type QuorumGroupArgs,
} from "../src/resources";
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
import { accessBy, configError, controlPlaneConfig, parseStackConfig, withoutUndefined } from "./stack-config";

const text = z.string().min(1, "must not be empty");

/** Schema of the stack configuration. */
export const pksConfig = z.strictObject({
  topology: z.literal("pks"),
  nodes: z
    .record(
      z.string(),
      z.strictObject({
        access: accessBy("ssh", "local", "simulated", "bosh").optional(),
        instance: text
          .optional()
          .describe("The master's instance UUID. If `access` is not set, the master is reached through the director."),
      }),
    )
    .default({})
    .describe("The masters, keyed by names of your choice."),
  processes: z
    .array(text)
    .default([])
    .describe(
      "monit processes that must be running on every master, such as kube-apiserver. Declare etcd under `etcd` instead.",
    ),
  ...controlPlaneConfig,
  ...directorConfig,
  deployment: text.optional().describe("Name of the cluster's deployment, as shown by `bosh deployments`."),
  masters: text.default("master").describe("The instance group of the masters."),
  quorumGroups: quorumGroupsConfig.default([]),
  ...deploymentConfig,
  snapshotDirectory: text
    .optional()
    .describe(
      "Local directory for the snapshots taken before a VM is removed. Default: ~/.local/state/quorate/snapshots/DEPLOYMENT.",
    ),
  resurrection: resurrectionConfig.default({}),
  ...checksConfig,
});
type PksConfig = z.infer<typeof pksConfig>;

/** Declares a PKS cluster from the stack configuration. */
export function declarePks(): void {
  const config = parseStackConfig(pksConfig);
  const { deployment, nodes, processes, etcd, archiveDirectory, backups, backupPolicy, probeTimeoutSeconds, rehearse } =
    config;
  const errors = findConfigErrors(config);
  if (errors.length > 0) throw configError(errors);
  const instances = deployment === undefined ? undefined : declareDeployment(config, deployment);
  const after = instances === undefined ? [] : [instances];
  const masters =
    Object.keys(nodes).length === 0
      ? undefined
      : new ControlPlane(
          "masters",
          {
            ...withoutUndefined({
              etcd,
              archiveDirectory,
              backups,
              backupPolicy,
              probeTimeoutSeconds,
              accept: config.accept,
              rehearse,
            }),
            nodes: Object.fromEntries(Object.entries(nodes).map(([name, node]) => [name, nodeArgs(node, config)])),
            services: Object.fromEntries(processes.map((name) => [name, { manager: "monit" as const }])),
          },
          { dependsOn: after },
        );
  declareChecks(config.acceptance, config.alwaysCheck, masters === undefined ? after : [masters], instances);
}

function findConfigErrors({ deployment, nodes }: PksConfig): readonly string[] {
  if (deployment === undefined && Object.keys(nodes).length === 0)
    return ["quorate:nodes: must contain at least one node, unless quorate:deployment is set"];
  return Object.entries(nodes).flatMap(([name, { access, instance }]) => {
    if (access === undefined && instance === undefined)
      return [`quorate:nodes.${name}: must set access, or instance together with quorate:deployment`];
    return access === undefined && deployment === undefined
      ? [`quorate:deployment: must be set, because quorate:nodes.${name} refers to an instance`]
      : [];
  });
}

function nodeArgs({ access, instance }: PksConfig["nodes"][string], config: PksConfig): ControlPlaneNodeArgs {
  if (access !== undefined) return { access };
  const { deployment = "", masters } = config;
  return { access: { kind: "bosh", deployment, instance: `${masters}/${instance}`, ...directorOf(config) } };
}

function declareDeployment(config: PksConfig, deployment: string): BoshDeployment {
  const { mustRun, massRecovery, snapshotDirectory, masters, resurrection } = config;
  const { accept, monitorIntervalSeconds } = config;
  const resurrector = declareResurrector(directorOf(config), resurrection, deployment);
  return new BoshDeployment(
    "cluster",
    {
      ...directorOf(config),
      deployment,
      quorumGroups: { ...quorumGroupsOf(config.quorumGroups), [masters]: quorumOfMasters(config) },
      ...withoutUndefined({ accept, mustRun, massRecovery, snapshotDirectory, monitorIntervalSeconds }),
    },
    { dependsOn: resurrector === undefined ? [] : [resurrector] },
  );
}

// Converts the etcd members for BoshDeployment, which keys them by instance UUID. The stack config keys them by node name.
function quorumOfMasters({ etcd, nodes }: PksConfig): QuorumGroupArgs {
  const members = (etcd as { readonly members?: Readonly<Record<string, unknown>> } | undefined)?.members;
  if (etcd === undefined || members === undefined) return {};
  const byInstance = Object.entries(members).map(([node, member]) => [nodes[node]?.instance ?? node, member]);
  // Only the ControlPlane restores and retires members.
  const { restore: _restore, retired: _retired, ...shared } = etcd as EtcdArgs;
  return { etcd: { ...shared, members: Object.fromEntries(byInstance) } as EtcdArgs };
}
