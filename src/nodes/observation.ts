// The schema for the result of probing one node. Preview, doctor, capture and reports all use it.
// The `probe` directories parse probe output into this schema, and the `plan` directories interpret it.

import { z } from "zod";
import { certificatesSchema } from "../certificates/observation";
import type { JsonObject } from "../core/json";
import { etcdInstallationSchema } from "../etcd/installation";
import { etcdObservationSchema } from "../etcd/observation";
import { apiChecksSchema } from "./api/checks";
import { type ContainerObservation, type ContainersObservation, containersSchema } from "./container-observation";
import { diagnosticSchemas } from "./diagnostics";
import { filesObservationSchema } from "./files/observation";
import { installedSoftwareSchema, registrationSchema } from "./machine";
import { managerNames } from "./managers";
import { seconds, serviceReportSchema } from "./managers/service-manager";
import { presenceSchema } from "./presence";
import { restoreRecordSchema } from "./restore-record";
import { sudoLogSchema } from "./sudo-log";

/** The schema version. Increase it when a field is removed or changes meaning, but not for a new optional field. */
export const nodeObservationVersion = 1;

/** One part of an observation, such as the manifests: either a value, or unknown with a reason. Unknown never means absent or healthy. */
function section<T extends z.ZodType>(value: T) {
  return z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("seen"), value }),
    z.object({ kind: z.literal("unknown"), reason: z.string() }),
  ]);
}

export const unsupportedDistributions = ["k3s", "rke2", "k0s"] as const;

export const containerRuntimes = ["containerd", "crio", "docker"] as const;

const hostSchema = z.object({
  hostName: z.string(),
  kubeletNodeName: z.string().describe("The name that the kubelet registers and appends to static pod names."),
  timeSeconds: seconds,
  bootId: z.string().optional(),
  runtime: z
    .enum(containerRuntimes)
    .optional()
    .describe("The kubelet's container runtime. Absent in older observations."),
  isReset: z.literal(true).optional().describe("Set if /etc/kubernetes is as `kubeadm reset` leaves it."),
  isStandalone: z
    .literal(true)
    .optional()
    .describe("Set if the node has no kubelet.conf, and so is not a Node of a cluster."),
  distribution: z
    .enum(unsupportedDistributions)
    .optional()
    .describe("Set on a node of an unsupported Kubernetes distribution."),
  kubeletVersion: z
    .string()
    .optional()
    .describe(
      "Such as v1.33.2. Not read, and therefore absent, if the API server's manifest on the node already has the declared image.",
    ),
  rejectsApiReferences: z
    .boolean()
    .optional()
    .describe("Whether the kubelet rejects static pods that reference API objects. Read only if a declared pod does."),
  move: z
    .object({ hasAddress: z.boolean().describe("Whether the machine has the new address.") })
    .optional()
    .describe("Absent if the declared address has not changed, or if the check could not run."),
  missingPrograms: z.array(z.string()).optional().describe("The programs that steps need and the node lacks."),
  unsafeLockDirectory: z.string().optional().describe("The directory of the node's lock, if it is not private."),
  lock: z
    .object({ holder: z.string(), host: z.string(), since: z.string(), step: z.string() })
    .optional()
    .describe(
      "The operator who is running a step on the node, or kubeadm or a package manager that is changing it. Absent if the node is not locked.",
    ),
});

const podSchema = z.custom<JsonObject>((v) => typeof v === "object" && v !== null);
export const manifestContentSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("pod"), pod: podSchema }),
  z.object({ kind: z.literal("empty") }),
  z.object({ kind: z.literal("not-yaml"), reason: z.string() }),
  z.object({
    kind: z.literal("not-a-pod"),
    reason: z.string(),
    pod: podSchema
      .optional()
      .describe("The Pod in the file, if it could be parsed even though the kubelet rejects it."),
  }),
  z.object({ kind: z.literal("unread"), reason: z.string() }),
]);

const manifestFileSchema = z.object({
  fileName: z.string(),
  owner: z.string().describe("user:group"),
  mode: z.string().describe("Octal, four digits."),
  modifiedAtSeconds: seconds,
  placedAtSeconds: seconds.optional().describe("The ctime, if it is later: `mv` and `cp -p` keep an old mtime."),
  content: manifestContentSchema,
});

const serviceSchema = z.object({
  name: z.string(),
  manager: z.enum(managerNames),
  ...serviceReportSchema.shape,
});

const etcdDataSchema = z.object({
  directory: z.string(),
  walDirectory: z.string().optional().describe("Set if this directory takes the place of member/wal."),
  state: z
    .enum(["present", "empty", "missing", "unknown"])
    .describe('"present" means that member/wal contains files and member/snap/db exists.'),
  detail: z.string(),
  certificates: z
    .array(z.object({ path: z.string(), notAfterSeconds: seconds }))
    .optional()
    .describe("The server and peer certificates in etcd's manifest. Absent if none could be read."),
  encryption: z
    .object({
      configurationFiles: z.array(z.string()).describe("Files on the node that may contain the encryption keys."),
    })
    .optional()
    .describe(
      "Set if the database contains encrypted objects. Checked only if the API server is down and is declared without encryption at rest.",
    ),
});

const leftoverKinds = ["empty-directory", "staged-file", "missing-input"] as const;
const residueSchema = z.object({ kind: z.enum(leftoverKinds), path: z.string() });

const cluesSchema = z.object({
  units: section(diagnosticSchemas.units),
  servers: section(diagnosticSchemas.servers),
  files: section(diagnosticSchemas.files),
  certificates: section(diagnosticSchemas.certificates),
  kubelet: section(diagnosticSchemas.kubelet),
  network: section(diagnosticSchemas.network),
  room: section(diagnosticSchemas.room),
  cluster: section(diagnosticSchemas.cluster),
  metrics: section(diagnosticSchemas.metrics).optional(),
  preflight: section(diagnosticSchemas.preflight).optional().describe("Only from `doctor --preflight`."),
});

const milliseconds = z.number().describe("Unix time on the operator's machine, milliseconds.");

const readingsSchema = z.record(
  z.string(),
  z.discriminatedUnion("state", [
    z.object({ state: z.literal("read"), readAtMs: milliseconds }),
    z.object({ state: z.literal("reused"), readAtMs: milliseconds, checkedAtMs: milliseconds }),
    z.object({ state: z.literal("not-requested") }),
  ]),
);

const setAsideBy = z
  .enum(["bosh stop", "bosh ignore"])
  .optional()
  .describe("The command with which an operator has told BOSH to leave the node alone.");

export const observedNodeSchema = z.object({
  schemaVersion: z.literal(nodeObservationVersion),
  kind: z.literal("observed"),
  node: z.string(),
  host: section(hostSchema),
  manifests: section(z.array(manifestFileSchema)).describe("Every file the kubelet would read, sorted by name."),
  pausedManifests: section(
    z.array(z.object({ fileName: z.string(), pausedAtSeconds: seconds, content: manifestContentSchema })),
  )
    .optional()
    .describe("The missing manifests that a run has moved to the paused directory. Absent if there are none."),
  containers: section(containersSchema),
  services: section(z.array(serviceSchema)).describe("The declared services, sorted by name."),
  etcdData: section(etcdDataSchema).optional().describe("Absent if etcd is neither declared nor observed on the node."),
  etcd: section(etcdObservationSchema).optional().describe("The node's etcd member. Absent if none is declared."),
  etcdInstallation: section(etcdInstallationSchema)
    .optional()
    .describe("The etcd that a search of the node found. Absent if there is none, or if no search was requested."),
  files: section(filesObservationSchema).optional().describe("Absent unless files are declared or searched for."),
  residue: section(z.array(residueSchema)),
  restore: section(restoreRecordSchema)
    .optional()
    .describe("The record of the cluster's last restore. Absent if there is none, and unknown if it is damaged."),
  certificates: section(certificatesSchema)
    .optional()
    .describe("Absent unless certificates or an API server pod are declared."),
  equipment: section(installedSoftwareSchema)
    .optional()
    .describe(
      "Installed software. Checked only on a control-plane node that has no API server manifest. Requires declared certificates.",
    ),
  registration: section(registrationSchema)
    .optional()
    .describe(
      "The Node object. Checked on control-plane nodes if certificates are declared. Unknown while no API server responds.",
    ),
  api: section(apiChecksSchema)
    .optional()
    .describe(
      "Requests to the API server. Absent if they were not requested, or if no API server is running on the node.",
    ),
  presence: z
    .record(z.string(), presenceSchema)
    .optional()
    .describe("Peer URL -> what answers there. Only for a former address, and for members that a restore leaves out."),
  clues: cluesSchema
    .optional()
    .describe("Diagnostics that explain why a component is not running. Absent if not requested."),
  sudoLog: sudoLogSchema.optional().describe("Set if sudo records the input or the output of Quorate's scripts."),
  timedOut: z
    .array(z.string())
    .optional()
    .describe("The sections that are fully or partly unknown because they timed out. Absent if there are none."),
  readings: readingsSchema
    .optional()
    .describe(
      "How and when each section was obtained. A reused section was checked and had not changed. Absent: every section was read.",
    ),
  setAsideBy,
});

export const unreachableNodeSchema = z.object({
  schemaVersion: z.literal(nodeObservationVersion),
  kind: z.literal("unreachable"),
  node: z.string(),
  level: z.enum(["dns", "connect", "host-key", "auth", "timeout", "sudo"]),
  message: z.string(),
  address: z.string().optional().describe("The address that ssh could not connect to, if ssh reported it."),
  isSlow: z.boolean().optional().describe("True if the host is up but the login or the probe timed out."),
  isDenied: z.boolean().optional().describe("True if the BOSH director does not allow this client to open a shell."),
  setAsideBy,
});

export const nodeObservationSchema = z.discriminatedUnion("kind", [observedNodeSchema, unreachableNodeSchema]);

export type NodeObservation = z.infer<typeof nodeObservationSchema>;
export type ObservedNode = z.infer<typeof observedNodeSchema>;
export type UnreachableNode = z.infer<typeof unreachableNodeSchema>;
export type SectionReadings = z.infer<typeof readingsSchema>;
export type HostObservation = z.infer<typeof hostSchema>;
export type ManifestFile = z.infer<typeof manifestFileSchema>;
export type ManifestContent = z.infer<typeof manifestContentSchema>;
export type { ContainerObservation, ContainersObservation };
export type ServiceObservation = z.infer<typeof serviceSchema>;
export type EtcdDataObservation = z.infer<typeof etcdDataSchema>;
export type NodeLeftover = z.infer<typeof residueSchema>;

/** A probe section that could not be read, with the reason. */
export type Unknown = { readonly kind: "unknown"; readonly reason: string };

export type Section<T> = { readonly kind: "seen"; readonly value: T } | Unknown;

export function seen<T>(value: T): Section<T> {
  return { kind: "seen", value };
}

export function unknown(reason: string): Unknown {
  return { kind: "unknown", reason };
}

/** Returns a section's value, or undefined if it could not be read or was not requested. */
export function valueIn<T>(section: Section<T> | undefined): T | undefined {
  return section?.kind === "seen" ? section.value : undefined;
}

/** Returns a node's observation, or undefined if the node was unreachable or not probed. */
export function observedNode(observations: readonly NodeObservation[], name: string): ObservedNode | undefined {
  const found = observations.find(({ node }) => node === name);
  return found?.kind === "observed" ? found : undefined;
}

/** Returns the Pod in a manifest, even if the kubelet rejects the file. */
export function intendedPod(content: ManifestContent): JsonObject | undefined {
  return content.kind === "pod" || content.kind === "not-a-pod" ? content.pod : undefined;
}

/** Returns the Pods in a node's manifests. */
export function intendedPods({ manifests }: ObservedNode): readonly JsonObject[] {
  return (valueIn(manifests) ?? []).map(({ content }) => intendedPod(content)).filter((pod) => pod !== undefined);
}

/** Returns a static pod's containers on this node, newest first. Undefined if the containers or the node name are unknown. */
export function containersOf(observation: ObservedNode, podName: string): readonly ContainerObservation[] | undefined {
  if (observation.containers.kind === "unknown" || observation.host.kind === "unknown") return undefined;
  const fullName = `${podName}-${observation.host.value.kubeletNodeName}`;
  return observation.containers.value.containers
    .filter((container) => container.pod === fullName)
    .sort((a, b) => (b.createdAtSeconds ?? 0) - (a.createdAtSeconds ?? 0));
}

/** Checks whether the BOSH director refused a shell on this node because the client lacks a scope. */
export function isShellDenied(observation: NodeObservation): boolean {
  return observation.kind === "unreachable" && observation.isDenied === true;
}
