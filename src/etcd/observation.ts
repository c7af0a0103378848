// Schema for what the probe (the script that inspects a node) observed of the node's etcd: endpoint responses, the data directory
// and the service. These are raw facts; src/etcd/plan derives the cluster state from them.

import { z } from "zod";
import { inlineMembershipSchema, observedSettingsSchema } from "./effective-settings";
import { kubeSystemSchema } from "./kube-system";
import { type MemberId, parseHexId } from "./member-id";
import { etcdProbeSections } from "./probe-sections";
import { storageFields } from "./storage-observation";
import { toolsSchema } from "./tools-observation";

const failedSchema = z.object({
  kind: z.literal("failed"),
  failure: z.enum([
    "tool-missing",
    // The probe's timeout killed the call.
    "tool-hung",
    "garbage",
    "certificate",
    "refused",
    // etcdctl's own timeout expired.
    "no-answer",
    // The connection failed or was reset.
    "no-connection",
    "no-leader",
    "learner",
    "denied",
    "corrupt",
    // The endpoint reaches a member other than this node's.
    "misrouted",
    "not-asked",
    "other",
  ]),
  message: z.string(),
});

/** The result of one call: a value or a failure. */
function answer<T extends z.ZodType>(value: T) {
  return z.discriminatedUnion("kind", [z.object({ kind: z.literal("seen"), value }), failedSchema]);
}

const id = z.custom<MemberId>(
  (value) => typeof value === "string" && parseHexId(value) === value,
  "must be an ID in hex",
);
const count = z.number().int().min(0);
const seconds = z.number().describe("Unix time, seconds.");

const statusSchema = z.object({
  clusterId: id,
  memberId: id,
  leaderId: id.optional().describe("Absent if the member has no leader."),
  version: z.string(),
  revision: count,
  raftTerm: count,
  raftIndex: count,
  dbSizeBytes: count,
  dbSizeInUseBytes: count.optional().describe("etcd 3.4 and later."),
  dbQuotaBytes: count.optional().describe("etcd 3.6 and later."),
  isLearner: z.boolean(),
  errors: z.array(z.string()),
});

const memberSchema = z.object({
  id,
  name: z.string().describe("Empty if the member was added but never started."),
  peerUrls: z.array(z.string()),
  clientUrls: z.array(z.string()),
  isLearner: z.boolean(),
});

const loggedMemberSchema = z.object({ id, peerUrls: z.array(z.string()), isLearner: z.boolean().optional() });

const alarmSchema = z.object({ memberId: id, alarm: z.enum(["NOSPACE", "CORRUPT"]) });

const hashSchema = z.object({
  hash: z.string(),
  revision: count.describe("The revision that was hashed."),
  compactRevision: count.describe("0: never compacted."),
  earlier: z
    .object({ hash: z.string(), revision: count })
    .optional()
    .describe(
      "A second hash, for comparing members at different revisions. Taken just after the last compaction, or at a round revision.",
    ),
});

const identitySchema = z.object({ clusterId: id, memberId: id });

/** A problem on the node that prevents replacing its member. */
const obstacleSchema = z
  .object({ detail: z.string(), nextStep: z.string() })
  .optional()
  .describe("A problem that prevents starting a new member on this node. Absent if none was found.");

const dataSchema = z.object({
  directory: z.string(),
  state: z
    .enum(["present", "empty", "member-directory-only", "missing", "incomplete", "unknown"])
    .describe("present: has a WAL and a database. incomplete: some of these files are missing."),
  isDeletedUnderProcess: z
    .boolean()
    .describe("True if a running etcd is writing to files that were deleted, moved or replaced."),
  owner: z.string().optional(),
  freeBytes: count.optional(),
  identity: identitySchema.optional().describe("The cluster and member IDs from the header of the write-ahead log."),
  isQuarantined: z
    .boolean()
    .describe("True if Quorate marked this member's data as bad. The member must not be started with it again."),
  offline: z
    .object({ revision: count, totalKeys: count })
    .optional()
    .describe("The revision and key count in the database file of a stopped member."),
  damage: z
    .string()
    .optional()
    .describe("Why the database file of a stopped member cannot be opened. Absent: no damage was found."),
  clusterVersion: z.string().optional().describe("The cluster version in the database of a stopped member."),
  images: z
    .array(z.string())
    .optional()
    .describe("The node's etcd images. Listed only if the declared image and the data have different minor versions."),
  logPeerUrls: z
    .array(z.string())
    .optional()
    .describe(
      "Every peer URL in a stopped member's write-ahead log. Set only if the log goes back to the first entry.",
    ),
  ...storageFields,
  obstacle: obstacleSchema,
  detail: z.string(),
});

const serviceSchema = z.object({
  state: z.enum(["running", "stopped", "failed", "starting", "not-monitored", "missing", "unknown"]),
  isPaused: z
    .boolean()
    .describe(
      "True if etcd cannot start automatically: it is masked at run time or unmonitored, or its manifest was moved out.",
    ),
  isDisabled: z.boolean().optional().describe("True if a retired member's unit does not start even after a reboot."),
  atBoot: z.enum(["disabled", "masked", "unknown"]).optional().describe("Set if its systemd unit is not enabled."),
  restarts: count.optional(),
  hasProcess: z.boolean(),
  isRestarting: z.boolean().optional().describe("True: no process runs, and monit is about to start one."),
  processAgeSeconds: count.optional().describe("How long its process has been running."),
  quotaBytes: count.optional(),
  detail: z.string(),
});

/** The definition: the manifest, unit or BOSH job that starts etcd. "paused": the manifest was moved out of the manifest directory. */
const definitionSchema = z.object({
  state: z.enum(["in-place", "paused", "absent", "unknown"]),
  name: z.string().optional(),
  initialCluster: z.array(z.object({ name: z.string(), peerUrl: z.string() })).optional(),
  initialClusterState: z.enum(["new", "existing"]).optional(),
  token: z.string().optional(),
  isForcingNewCluster: z.boolean(),
  rejectedSetting: z.enum(["initial-cluster-state", "force-new-cluster"]).optional().describe("Its value is invalid."),
  pausedImage: z
    .string()
    .optional()
    .describe("The image in a static pod's manifest that was moved out of the manifest directory."),
  configurationFile: z
    .string()
    .optional()
    .describe("etcd's configuration file. If set, etcd ignores flags and environment variables."),
  inlineMembership: inlineMembershipSchema.optional(),
  obstacle: obstacleSchema,
});

const certificateSchema = z.object({
  role: z.enum(["ca", "peer-ca", "server", "peer", "client"]),
  path: z.string(),
  state: z.enum(["readable", "missing", "unreadable"]),
  notBeforeSeconds: seconds.optional(),
  notAfterSeconds: seconds.optional(),
  isSignedByCa: z.boolean().optional().describe("Absent: it could not be checked."),
  names: z.array(z.string()).describe("Subject alternative names: DNS names and addresses."),
  altNames: z.array(z.string()).optional().describe("The same names with their types: DNS:cp-0, IP:10.0.0.10."),
  pem: z.string().optional().describe("The certificates in the file, without keys. Used for comparison across nodes."),
});

const snapshotSchema = z.object({
  path: z.string(),
  bytes: count,
  takenAtSeconds: seconds,
  sha256: z.string(),
  isVerified: z
    .boolean()
    .describe("True if etcd's tool could read the file when it was saved, and it has not changed since."),
  revision: count.optional(),
  totalKeys: count.optional(),
});

const snapshotsSchema = z.object({
  freeBytes: count.describe(
    "Free space on the disk for the snapshot directory, even if the directory does not exist yet.",
  ),
  unsafe: z.string().optional().describe("Why root cannot safely store a snapshot in the directory."),
  files: z.array(snapshotSchema).describe("Newest first."),
});

/** What a probe observed of the etcd on its own node. */
export const etcdObservationSchema = z.object({
  tools: toolsSchema,
  status: answer(statusSchema),
  members: answer(z.array(memberSchema)).describe("The member list as this endpoint reports it."),
  loggedMembers: z
    .array(loggedMemberSchema)
    .optional()
    .describe("The member list from the raft snapshot and write-ahead log. Read only if the endpoint returns no list."),
  loggedIndex: count.optional().describe("The raft index of the last snapshot or change included in `loggedMembers`."),
  alarms: answer(z.array(alarmSchema)),
  read: answer(z.object({ revision: count })).describe(
    "A linearizable read. Success proves that the member has quorum.",
  ),
  keyCount: answer(count).describe("The number of keys in the member's local store."),
  kubeSystem: kubeSystemSchema.optional(),
  hash: z
    .discriminatedUnion("kind", [...answer(hashSchema).options, z.object({ kind: z.literal("not-requested") })])
    .describe("Hashing reads the whole store, so a repair requests it only when a decision depends on it."),
  data: dataSchema,
  service: serviceSchema,
  definition: definitionSchema,
  settings: observedSettingsSchema.optional(),
  certificates: z.array(certificateSchema),
  snapshots: answer(snapshotsSchema).describe(
    "A failure means that the snapshots are unknown, not that there are none.",
  ),
  writers: z
    .array(
      z.object({
        name: z.string(),
        isRunning: z.boolean(),
        unit: z.string().optional().describe("The systemd unit that runs a server that is declared as a static pod."),
      }),
    )
    .describe("The declared API servers on this node."),
  logTail: z.array(z.string()).describe("The latest warnings and errors in etcd's log, oldest first."),
  unseen: z
    .array(z.enum(etcdProbeSections))
    .optional()
    .describe(
      "The probe sections that were late, truncated or incomplete. Their contents count as unknown. Absent: none.",
    ),
  timedOut: z.array(z.enum(etcdProbeSections)).optional().describe("The unseen sections that timed out. Absent: none."),
});

export type EtcdObservation = Readonly<z.infer<typeof etcdObservationSchema>>;
export type EtcdStatus = Readonly<z.infer<typeof statusSchema>>;
export type EtcdMember = Readonly<z.infer<typeof memberSchema>>;
export type LoggedMember = Readonly<z.infer<typeof loggedMemberSchema>>;
export type EtcdAlarm = Readonly<z.infer<typeof alarmSchema>>;
export type EtcdHash = Readonly<z.infer<typeof hashSchema>>;
export type EtcdDataIdentity = Readonly<z.infer<typeof identitySchema>>;
export type EtcdData = Readonly<z.infer<typeof dataSchema>>;
export type EtcdService = Readonly<z.infer<typeof serviceSchema>>;
export type EtcdObstacle = Readonly<NonNullable<z.infer<typeof obstacleSchema>>>;
export type EtcdDefinition = Readonly<z.infer<typeof definitionSchema>>;
export type EtcdCertificate = Readonly<z.infer<typeof certificateSchema>>;
export type EtcdSnapshot = Readonly<z.infer<typeof snapshotSchema>>;
export type EtcdSnapshots = Readonly<z.infer<typeof snapshotsSchema>>;
export type EtcdTools = Readonly<z.infer<typeof toolsSchema>>;

/** Checks whether the definition could start the member automatically. An unreadable definition is assumed to be in place. */
export function isStartable({ state }: EtcdDefinition): boolean {
  return state === "in-place" || state === "unknown";
}

/** Why a call to an etcd tool failed. */
export type FailedAnswer = Readonly<z.infer<typeof failedSchema>>;
export type EtcdCallFailure = FailedAnswer["failure"];

/** The result of one call: a value or a failure. */
export type EtcdAnswer<T> = { readonly kind: "seen"; readonly value: T } | FailedAnswer;

/** The result of a call that an observation may leave out. "not-requested" is neither a value nor a fault. */
export type OptionalAnswer<T> = EtcdAnswer<T> | { readonly kind: "not-requested" };

/** Returns the value of a successful call, or undefined. */
export function answered<T>(answer: OptionalAnswer<T> | undefined): T | undefined {
  return answer?.kind === "seen" ? answer.value : undefined;
}

/** Returns the cluster ID from the member's status, falling back to its data. Undefined if neither is known. */
export function clusterHeldBy({ status, data }: EtcdObservation): MemberId | undefined {
  return answered(status)?.clusterId ?? data.identity?.clusterId;
}

/** Returns the revision from the member's status, falling back to its database file. Undefined if neither is known. */
export function revisionHeldBy({ status, data }: EtcdObservation): number | undefined {
  return answered(status)?.revision ?? data.offline?.revision;
}

/** Checks whether the member may be running. A member that responds is running, even if the rest of the probe failed. */
export function mayRun({ service, status }: EtcdObservation): boolean {
  return service.hasProcess || service.state === "unknown" || status.kind === "seen";
}
