// The record of a cluster's last restore. Every node has a copy, so that any operator can finish the restore or go back. It has no secret.

import { z } from "zod";
import { parsedJson } from "../core/json";

const name = z.string().regex(/^[a-z0-9][a-z0-9-]{2,40}$/);
const count = z.number().int().min(0);
const seconds = count.max(2 ** 40);
const text = z.string().regex(/^[^`\p{C}]{1,500}$/u);

export const restoreRecordSchema = z.object({
  version: z.literal(1),
  name: name.describe("The restore's name, which determines the new cluster's ID."),
  operator: text.describe("The user and the machine that began it."),
  startedAtSeconds: seconds,
  openedAtSeconds: seconds
    .optional()
    .describe("When the first of the unfinished restores before this one began, if there are any."),
  writtenAtSeconds: seconds.describe("Rises with every change of the record. The copy with the highest value counts."),
  phase: z
    .enum(["preparing", "replacing", "joining", "ended"])
    .describe(
      "preparing: the snapshot is not on a node yet. replacing: the old members are being stopped and archived. joining: a node has the restored data.",
    ),
  source: z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("snapshot"), description: text, sha256: z.string().regex(/^[0-9a-f]{64}$/) }),
    z.object({ kind: z.literal("survivor"), node: text }),
  ]),
  members: z.array(z.object({ node: text, name: text, peerUrl: text })).min(1),
  revision: count.describe("The highest revision that clients may have seen."),
  replaced: z
    .object({ clusterId: z.string().regex(/^[0-9a-f]{1,16}$/), revision: count })
    .optional()
    .describe("The data from before the restore, and the highest revision seen in it. Absent if there was none."),
  scope: z
    .object({ cluster: text, day: count.optional(), machines: text.optional(), data: text.optional() })
    .optional()
    .describe("Digests of the cluster and the outage when the restore began. Risk IDs cover them until it has ended."),
  isRollBack: z.boolean().describe("True if the operator has agreed to discard that data."),
  wasDown: z.boolean().optional().describe("True once the restore has seen no cluster serve."),
});

export type RestoreRecord = z.infer<typeof restoreRecordSchema>;

export const restoreRecordFile = "restore.json";

/** Returns since when the cluster has been in a restore without a break. */
export function openedAt({ openedAtSeconds, startedAtSeconds }: RestoreRecord): number {
  return openedAtSeconds ?? startedAtSeconds;
}

/** Returns text that the record accepts. */
export function recordText(given: string): string {
  return given.replace(/[`\p{C}]/gu, "?").slice(0, 500);
}

/** Returns undefined if the record is damaged, or has another version. */
export function parseRestoreRecord(json: string): RestoreRecord | undefined {
  return restoreRecordSchema.safeParse(parsedJson(json)).data;
}
