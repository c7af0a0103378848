// What a backup's record says about the cluster that it came from. etcd's cluster ID is not enough: a restore changes it, and a
// member that lost its data gets the same one again.

import { z } from "zod";

/** How many keys `oldestKeys` lists at most. */
export const oldestKeysMax = 32;

export const clusterIdentitySchema = z.object({
  kubeSystem: z
    .object({ uid: z.string(), createdAtMs: z.number().optional() })
    .optional()
    .describe("The kube-system namespace. Absent if the snapshot has none, or if it is encrypted."),
  isKubernetes: z.boolean().describe("Whether the snapshot has a kube-system namespace, even an encrypted one."),
  oldestKeys: z
    .array(z.string())
    .optional()
    .describe(
      "Only without `kubeSystem`: the create revision and a hash of the name of each of the oldest keys, sorted.",
    ),
  createdAtSeconds: z
    .number()
    .optional()
    .describe("When the cluster started empty. Absent if it was restored, or if etcd has purged the start of its WAL."),
  oldestDataSeconds: z
    .number()
    .optional()
    .describe("Only if etcd has purged the start of its WAL: when the oldest member directory was created."),
  isLogPurged: z.boolean().optional().describe("True if a member has purged the start of its WAL."),
  marks: z
    .array(z.number())
    .optional()
    .describe("Numbers that identify the members' WALs. They change when a member starts empty."),
  etcdCas: z.array(z.string()).describe("SHA-256 of each etcd CA certificate. Empty if unknown."),
  etcdCaKeyIds: z
    .record(z.string(), z.array(z.string()))
    .optional()
    .describe("Path -> the key IDs of etcd's CA, as the stack's state records them. Absent or empty if unknown."),
  members: z.array(z.object({ id: z.string(), name: z.string(), peerUrls: z.array(z.string()) })),
  removedMemberIds: z.array(z.string()),
});

export type ClusterIdentity = Readonly<z.infer<typeof clusterIdentitySchema>>;
