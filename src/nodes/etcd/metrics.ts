// Schema for what etcd reports about itself: its metrics, and its recent log lines about the disk, the peers and elections.

import { z } from "zod";

const latencySchema = z.object({ count: z.number(), meanSeconds: z.number() });

const peerSchema = z.object({
  id: z.string(),
  isActive: z.boolean().optional().describe("Absent if the peer has not been connected since etcd started."),
  disconnects: z.number().describe("Since etcd started."),
  sendFailures: z.number().describe("Since etcd started."),
  roundTripSeconds: z.number().optional().describe("The mean since etcd started."),
});

const valuesSchema = z.object({
  memberId: z.string().optional(),
  serverVersion: z.string().optional(),
  clusterVersion: z.string().optional(),
  hasLeader: z.boolean().optional(),
  leaderChanges: z.number().optional().describe("Since etcd started."),
  databaseBytes: z.number().optional(),
  databaseInUseBytes: z.number().optional(),
  quotaBytes: z.number().optional(),
  peers: z.array(peerSchema),
  walFsync: latencySchema.optional().describe("Between two samples. Absent if the disk has never been slow."),
  backendCommit: latencySchema.optional().describe("Between two samples. Absent if the disk has never been slow."),
});

const logged = { ageSeconds: z.number(), text: z.string() };

const eventSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("slow-sync"), ...logged, tookSeconds: z.number() }),
  z.object({ kind: z.literal("peer-unreachable"), ...logged, peerId: z.string(), error: z.string() }),
  z.object({ kind: z.literal("election"), ...logged }),
]);

/** Every field is absent on a node without etcd. */
export const etcdMetricsSchema = z.object({
  uptimeSeconds: z.number().optional().describe("Absent if no etcd process was found."),
  values: valuesSchema.optional().describe("Absent if /metrics could not be read."),
  blockedSeconds: z.number().optional().describe("One disk operation was seen to hang for at least this long."),
  restoredAtSeconds: z.number().optional().describe("When `snapshot restore` created the data directory, if it did."),
  exitError: z.string().optional().describe("The log line with which etcd last exited, if that was recent."),
  events: z
    .array(eventSchema)
    .optional()
    .describe("From the last two minutes of etcd's log, newest first. Absent if no log was found."),
});

export type EtcdMetrics = Readonly<z.infer<typeof etcdMetricsSchema>>;
export type EtcdMetricValues = Readonly<z.infer<typeof valuesSchema>>;
export type EtcdLogEvent = Readonly<z.infer<typeof eventSchema>>;

/** Older log lines do not describe the present. */
export const etcdEventWindowSeconds = 120;

/** Covers the unit, the journal, three requests and the pause between two samples, each at its own limit. */
export const etcdMetricsTimeoutSeconds = 30;
