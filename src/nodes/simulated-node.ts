// The schema for simulated nodes. A node's entire state is this plain JSON, so copying the JSON copies the node. The code in steps/
// changes a node as the steps of a plan would. The simulator models how the node behaves over time.

import { z } from "zod";
import { certificatesSchema } from "../certificates/observation";
import type { JsonObject } from "../core/json";
import { managerNames } from "./managers";
import { manifestContentSchema, observedNodeSchema, unreachableNodeSchema } from "./observation";
import { restoreRecordSchema } from "./restore-record";
import { diskSchema } from "./simulated-disk";

const milliseconds = z.number().int().describe("Virtual Unix time, milliseconds.");
const fileSchema = z.object({
  owner: z.string(),
  mode: z.string(),
  modifiedAtMs: milliseconds,
  content: manifestContentSchema,
});
const pathSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("directory") }),
  z.object({ kind: z.literal("file"), isEmpty: z.boolean() }),
]);
const imageSchema = z.object({
  name: z.string(),
  executables: z.array(z.string()).describe("Absolute paths."),
  failure: z
    .object({ command: z.array(z.string()), message: z.string() })
    .optional()
    .describe("A container of this image with exactly this command exits with this message."),
});
const exitSchema = z.object({
  atMs: milliseconds,
  exitCode: z.number(),
  reason: z.string(),
  message: z.string(),
  isForWant: z
    .boolean()
    .describe("The exit is caused by a missing dependency, and is canceled if the dependency returns in time."),
});
const containerSchema = z.object({
  id: z.number().int(),
  uid: z.string().describe("The pod's UID, derived from the manifest's content and path."),
  podName: z.string().describe("Includes the node name suffix."),
  namespace: z.string(),
  name: z.string(),
  attempt: z.number().int(),
  state: z.enum(["running", "exited"]),
  startedAtMs: milliseconds,
  createdByClockMs: milliseconds.describe("The start time according to the node's clock."),
  finishedAtMs: milliseconds.optional(),
  finishedByClockMs: milliseconds.optional().describe("The exit time according to the node's clock."),
  exit: exitSchema.optional().describe("How the container exited, or how it will exit by itself."),
  hasOldCredentials: z.boolean().optional().describe("It uses expired credentials that its kubeconfig no longer has."),
  readyAfterMs: z.number().int().describe("The minimum time from start to readiness."),
  command: z.array(z.string()),
  image: z.string(),
  hostPaths: z.array(z.string()),
  formerFiles: z
    .record(z.string(), z.string())
    .optional()
    .describe("The content's ID of each mounted file that has since been replaced on the host, by path."),
});
const workerSchema = z.object({
  uid: z.string(),
  key: z.string().describe("namespace/name of the pod."),
  fileName: z.string(),
  pod: z.custom<JsonObject>((v) => typeof v === "object" && v !== null),
  retryAtMs: milliseconds,
  stuck: z.object({ reason: z.string(), message: z.string() }).optional().describe("Why no container can be created."),
});
const terminationSchema = z.object({ uid: z.string(), key: z.string(), endsAtMs: milliseconds });
const backOffSchema = z.object({ delayMs: z.number().int(), touchedAtMs: milliseconds });
const kubeletSchema = z.object({
  listedAtMs: milliseconds.optional().describe("Absent while the kubelet is not running."),
  events: z.array(z.object({ fileName: z.string(), change: z.enum(["written", "removed"]) })),
  store: z.record(z.string(), z.object({ fileName: z.string(), uid: z.string() })).describe("By namespace/name."),
  fileKeys: z.record(z.string(), z.string()).describe("File name -> namespace/name that was read from it."),
  workers: z.record(z.string(), workerSchema).describe("By uid."),
  terminations: z.record(z.string(), terminationSchema).describe("By uid."),
  backOffs: z.record(z.string(), backOffSchema).describe("By uid/container."),
  ignores: z.enum(["nothing", "changes", "starts"]).describe("A fault that only a kubelet restart clears."),
});
const serviceSchema = z.object({
  manager: z.enum(managerNames),
  state: z.enum(["running", "stopped", "failed", "starting", "not-monitored"]),
  isPaused: z.boolean(),
  isEnabled: z.boolean().describe("Starts at boot."),
  startedByClockMs: milliseconds.optional().describe("The start time according to the node's clock."),
  retryAtMs: milliseconds.optional(),
  needs: z.array(z.string()).describe("Required services. Without them, this service exits as soon as it starts."),
  crashes: z
    .object({ restarts: z.number().int(), lastWords: z.string() })
    .optional()
    .describe("Set while the service keeps exiting because of one of its files."),
  fault: z.string().optional().describe("Why the service cannot start."),
});
const scriptSchema = z.object({
  holder: z.string(),
  host: z.string(),
  sinceMs: milliseconds,
  endsAtMs: milliseconds,
  title: z.string(),
  step: z.custom<JsonObject>((v) => typeof v === "object" && v !== null).optional(),
  effectsDone: z.number().int(),
});
const linkSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("up") }),
  z.object({
    kind: z.literal("down"),
    ...unreachableNodeSchema.pick({ level: true, message: true }).shape,
  }),
]);
const sectionNameSchema = observedNodeSchema
  .pick({ host: true, manifests: true, containers: true, services: true, etcdData: true, residue: true, files: true })
  .keyof();

const nodeSchema = z.object({
  address: z.string(),
  formerAddresses: z.array(z.string()).optional().describe("The node's old addresses. Nothing can listen on them."),
  power: z.enum(["on", "off"]),
  bootCount: z.number().int(),
  link: linkSchema.describe("The connection from the operator to the node."),
  rejectsApiReferences: z.boolean().optional().describe("The kubelet is observed to reject such static pods."),
  clockSkewMs: z.number().int(),
  manifestDirectory: z.string(),
  manifests: z.record(z.string(), fileSchema).describe("By file name, including hidden files."),
  staged: z.record(z.string(), fileSchema).describe("By path."),
  archive: z.record(z.string(), fileSchema).describe("By path."),
  files: z.record(z.string(), pathSchema).describe("All other relevant files and directories, by path."),
  missingInputs: z.array(z.string()).optional().describe("The undeclared files that are named, and are gone."),
  disk: diskSchema.optional().describe("Absent if the content of files is not simulated."),
  contents: z.record(z.string(), z.string()).optional().describe("Base64 contents of transferable files, by path."),
  certificates: certificatesSchema.optional().describe("Absent if certificates are not simulated."),
  deliveredArchive: z.string().optional().describe("The checksum of the last archive that a restore has installed."),
  restore: restoreRecordSchema.optional().describe("The record of the last restore."),
  wasReset: z.boolean().optional().describe("`kubeadm reset` was run on the node."),
  images: z.array(imageSchema),
  containers: z.array(containerSchema),
  containerCount: z.number().int(),
  kubelet: kubeletSchema,
  services: z.record(z.string(), serviceSchema),
  script: scriptSchema.optional().describe("The script that currently holds the node's lock."),
  unseen: z.partialRecord(sectionNameSchema, z.string()).describe("Probe sections that fail, with the reason."),
});

export const eventSchema = z.object({ atMs: milliseconds, node: z.string(), text: z.string() });

/** The fields shared by every world (the complete state of a simulation) that has simulated nodes. */
export const nodeWorldSchema = z.object({
  timeMs: milliseconds,
  nodes: z.record(z.string(), nodeSchema),
  trace: z.object({ digest: z.string(), count: z.number().int(), recent: z.array(eventSchema) }),
});

/** A deeply read-only version of a type. */
export type Frozen<T> = JsonObject extends T
  ? T
  : T extends (infer U)[]
    ? readonly Frozen<U>[]
    : T extends object
      ? { readonly [K in keyof T]: Frozen<T[K]> }
      : T;

export type NodeWorld = Frozen<z.infer<typeof nodeWorldSchema>>;
