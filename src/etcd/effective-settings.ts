// Schema for etcd's effective settings on a node: the values that etcd uses after it has combined its flags, environment, configuration
// file and defaults. Every path is a path on the host, also for etcd in a container. A missing value is unknown unless stated otherwise.

import { z } from "zod";

const tlsSchema = z.object({
  ca: z.string().optional(),
  certificate: z.string().optional(),
  key: z.string().optional(),
});

const urls = z.array(z.string());

const effectiveSettingsSchema = z.object({
  name: z.string().optional(),
  dataDirectory: z.string().optional(),
  walDirectory: z
    .string()
    .optional()
    .describe("Absent: the WAL is in the data directory, unless `unresolved` lists wal-dir."),
  peerUrls: urls.describe("initial-advertise-peer-urls"),
  listenPeerUrls: urls,
  clientUrls: urls.describe("advertise-client-urls"),
  listenClientUrls: urls,
  serverTls: tlsSchema,
  peerTls: tlsSchema,
  quotaBytes: z.number().int().min(1).optional().describe("Absent: etcd's default. 2^53 - 1: the quota is turned off."),
  files: z
    .array(z.string())
    .describe("The files that configure etcd: unit, drop-ins, scripts, environment and configuration files."),
  unresolved: z
    .array(z.string())
    .optional()
    .describe("The flags whose value a script computes, or whose path is not on the host. Absent: none."),
});

export const observedSettingsSchema = z.object({
  running: effectiveSettingsSchema.optional().describe("The settings of the running process."),
  configured: effectiveSettingsSchema
    .optional()
    .describe("The settings that the unit, manifest or job would start etcd with."),
  startObstacle: z
    .object({ detail: z.string(), nextStep: z.string() })
    .optional()
    .describe("Set in place of `configured` if the settings are lost, or were changed and not loaded."),
});

export const inlineMembershipSchema = z
  .object({ path: z.string(), addsState: z.boolean().describe("True if the file lacks --initial-cluster-state.") })
  .describe(
    "The unit, script or other file in which the initial cluster is replaced. Absent: the declared environment file.",
  );

export type EffectiveSettings = Readonly<z.infer<typeof effectiveSettingsSchema>>;
export type ObservedSettings = Readonly<z.infer<typeof observedSettingsSchema>>;

/** Returns the settings of the running etcd, or else those of its next start. Undefined if neither could be read. */
export function effectiveSettingsOf(
  etcd: { readonly settings?: ObservedSettings | undefined } | undefined,
): EffectiveSettings | undefined {
  return etcd?.settings?.running ?? etcd?.settings?.configured;
}
