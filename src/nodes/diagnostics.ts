// Schemas for the diagnostics that explain why a component is not running.

import { z } from "zod";
import { etcdMetricsSchema, etcdMetricsTimeoutSeconds } from "./etcd/metrics";
import { seconds } from "./managers/service-manager";
import { preflightSchema, preflightTimeoutSeconds } from "./preflight";

const path = z.string().describe("Absolute path on the node.");
const lineSchema = z.object({
  atSeconds: seconds,
  text: z.string(),
  isFromSystemd: z.boolean().optional().describe("True if systemd wrote the line, and not the unit's program."),
});
export type UnitLine = z.infer<typeof lineSchema>;

const unitSchema = z.object({
  name: z.string(),
  state: z.string().describe('systemd\'s ActiveState and SubState, or "logged" for a monit job.'),
  restarts: z.number().int(),
  upSeconds: z.number().int().optional().describe("The unit's uptime. Absent if it is not running."),
  startedAtSeconds: seconds.optional().describe("When systemd last started the unit's program."),
  isMasked: z.boolean(),
  isDisabled: z.boolean().optional().describe("True if the unit is not enabled to start at boot."),
  missingRequirement: z
    .object({ unit: z.string(), files: z.array(z.string()) })
    .optional()
    .describe("A required unit that does not exist, and the files that name it. Checked only if the unit is down."),
  program: z.string().optional().describe("The executable in the unit's ExecStart."),
  programMode: z.string().optional().describe("Octal. Read only if the program exists and could not be executed."),
  exitStatus: z.number().int().optional().describe("The exit status of the main process, if it exited with an error."),
  lines: z
    .array(lineSchema)
    .describe("Error lines from the last ten minutes, or from a failed unit's last runs. Deduplicated, oldest first."),
});

const fileSchema = z.object({
  path,
  kind: z.enum(["file", "directory", "socket", "other", "missing", "dangling"]),
  bytes: z.number().optional(),
  changedAtSeconds: seconds.optional(),
});

const certificatesSchema = z.object({
  certificates: z.array(
    z.object({
      path,
      pem: z.string().describe("The certificates in the file."),
      isTruncated: z.boolean().optional().describe("The file contains more certificates than were read."),
    }),
  ),
  keys: z.array(
    z.object({ path, publicKey: z.string().describe("The public key as PEM. Empty if the key is unusable.") }),
  ),
  publicKeys: z
    .array(z.object({ path, pem: z.string().describe("The public keys in the file.") }))
    .optional()
    .describe("Files that contain public keys, such as sa.pub."),
  hasKeys: z.boolean().describe("False if keys were not checked because openssl is not installed."),
  kubeconfigs: z.array(
    z.object({
      path,
      server: z.string(),
      certificatePath: z.string(),
      authority: z.string().describe("PEM. Empty if the kubeconfig references a file."),
      certificate: z.string().describe("PEM. Empty if the kubeconfig references a file."),
    }),
  ),
});

const kubeletSchema = z.object({
  configPath: z.string(),
  config: z.string().describe("The lines of the kubelet config file that are used for diagnosis."),
  flags: z.string().describe("The flags that are used for diagnosis, from the kubelet's environment files."),
  disabledPlugins: z.string().describe("The disabled_plugins setting in containerd's config. Empty if not set."),
  cgroups: z.string().describe("The SystemdCgroup line in containerd's config. Empty if not set."),
  sockets: z.array(z.string()).describe("The container runtime sockets that exist."),
  unitFlags: z
    .array(z.string())
    .optional()
    .describe("The flags that are used for diagnosis, as the kubelet's unit passes them. Absent if they are unknown."),
  version: z.string().optional().describe("The version of the installed kubelet, such as v1.33.2."),
  containerdVersion: z.string().optional(),
  containerdRoot: path.optional().describe("containerd's data directory, if its config sets one."),
  disabledPluginsPath: path.optional().describe("The file that `disabledPlugins` is from."),
  cgroupsPath: path.optional().describe("The file that `cgroups` is from."),
  pluginErrors: z.array(z.string()).optional().describe("The plugins that the running containerd failed to load."),
  hasCgroupV2: z.boolean().optional(),
});

const networkSchema = z.object({
  listeners: z
    .array(z.object({ port: z.number().int(), process: z.string(), pid: z.number().int() }))
    .optional()
    .describe("Absent if ss is not installed."),
  addresses: z.array(z.string()),
  isLoopbackDown: z.boolean().optional(),
  rules: z.array(z.string()).describe("Firewall rules for specific ports, in order, excluding kube-proxy's rules."),
  defaultRules: z
    .array(z.string())
    .optional()
    .describe("iptables rules that apply to all ports: ACCEPT rules, and a default that drops."),
  names: z.array(z.object({ name: z.string(), addresses: z.array(z.string()) })),
});

const roomSchema = z.object({
  places: z.array(
    z.object({
      path,
      mount: z.string(),
      isReadOnly: z.boolean(),
      kilobytes: z.number(),
      kilobytesFree: z.number(),
      inodes: z.number().describe("0 if the file system does not count inodes."),
      inodesFree: z.number(),
    }),
  ),
  largestFiles: z
    .array(z.object({ path, kilobytes: z.number() }))
    .optional()
    .describe("The largest files that a short search of the full file systems found, largest first."),
  killed: z.array(lineSchema).describe("Kernel log lines about OOM-killed processes."),
  conntrack: z
    .object({ entries: z.number(), entriesMax: z.number() })
    .optional()
    .describe("The kernel's connection tracking table. Absent if the module is not loaded."),
});

const serverSchema = z.object({
  name: z.string(),
  path: path.describe("The file that sets the flags."),
  flags: z.array(z.string()).describe("In command-line form: --name=value."),
});

const clusterSchema = z.object({
  configuration: z
    .string()
    .describe("kubeadm's ClusterConfiguration as YAML. Empty if all components are running or it is not available."),
});

/** The kinds of diagnostics. Each is one section of the script that probes a node: templates/nodes/diagnostics/<name>.hbs. */
export const diagnosticSchemas = {
  units: z.array(unitSchema),
  servers: z.array(serverSchema).describe("Servers that run as systemd units or monit jobs instead of static pods."),
  files: z.array(fileSchema),
  certificates: certificatesSchema,
  kubelet: kubeletSchema,
  network: networkSchema,
  room: roomSchema,
  cluster: clusterSchema,
  metrics: etcdMetricsSchema,
  preflight: preflightSchema,
} as const;

export type DiagnosticName = keyof typeof diagnosticSchemas;
/** The collected diagnostics. A section that could not be read is absent. */
export type NodeDiagnostics = { readonly [Name in DiagnosticName]?: z.infer<(typeof diagnosticSchemas)[Name]> };

/** The timeout of each section, in seconds. */
export const diagnosticTimeouts: Readonly<Record<DiagnosticName, number>> = {
  units: 20,
  servers: 15,
  files: 10,
  certificates: 15,
  kubelet: 20,
  network: 20,
  room: 15,
  cluster: 15,
  metrics: etcdMetricsTimeoutSeconds,
  preflight: preflightTimeoutSeconds,
};

export const diagnosticNames = Object.keys(diagnosticSchemas) as readonly DiagnosticName[];

/** Returns the section's name in the probe output. */
export function diagnosticSectionName(name: DiagnosticName): string {
  return `clues-${name}`;
}
