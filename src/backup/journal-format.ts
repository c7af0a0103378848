// The journal: every write to etcd between two backups, in numbered segments. This file defines a segment's header, which is not encrypted.
// A chain is a sequence of segments in which no revision is missing. A span is a part of a chain in which the time of each write is known.

import { z } from "zod";
import type { PolicyRecord } from "./policy-record";

/** etcd keeps no time for a write, so the journal records the time of receipt. Within a span, that is at most this much later. */
export const timeToleranceMs = 3000;

/** Why a new chain began, as the end of a sentence. */
export const chainReasons = {
  first: "the journal began",
  compacted: "etcd compacted its history before the stream had read it",
  "revisions-missing": "etcd's watch skipped a revision",
  "cluster-changed": "the cluster ID changed, as it does after a restore",
  "history-differs": "etcd's history no longer matches the journal, as after a restore",
  "journal-damaged": "the last journal segment is damaged",
  "clock-went-back": "the clock went back",
} as const;

export type ChainReason = keyof typeof chainReasons;

const count = z.number().int().min(0);
export const journalTime = count.max(8e15);

export const segmentHeaderSchema = z.object({
  version: z.literal([1, 2]).describe("Since version 2, a put has the granted time of its lease."),
  sequence: count,
  writer: z.object({
    host: z.string(),
    process: z.object({
      pid: count.min(1),
      machine: z.string(),
      boot: z.string(),
      namespace: z.string(),
      started: z.string(),
    }),
  }),
  chain: z.object({
    firstSequence: count,
    clusterId: z.string().regex(/^[0-9a-f]{1,16}$/),
    startedAtMs: journalTime,
    reason: z.enum(Object.keys(chainReasons) as ChainReason[]),
  }),
  span: z.object({
    firstSequence: count,
    fromMs: journalTime,
    untilMs: journalTime.describe("Every write that was committed before this time is in the journal."),
    isInterrupted: z.boolean().describe("True if writes after `untilMs` were received too late to know their time."),
  }),
  afterRevision: count.describe("The last revision before this segment."),
  revision: count.describe("The last revision up to the end of this segment."),
  digest: z.string().optional().describe("A hash of the keys and versions that `revision` wrote."),
  observedAtMs: journalTime.describe("When the writer last heard from etcd. No write in the segment is later."),
  isEncrypted: z.boolean(),
  isLast: z.boolean().describe("True if the writer stopped after this segment."),
});

export type SegmentHeader = Readonly<z.infer<typeof segmentHeaderSchema>>;
export type Chain = SegmentHeader["chain"];

/** Checks whether a backup was taken from a chain's cluster after the chain began. `afterRevision` is where its segments start. */
export function isBaseOf(record: PolicyRecord, chain: Chain, afterRevision: number): boolean {
  const isLater = Date.parse(record.takenAt) >= Math.floor(chain.startedAtMs / 1000) * 1000;
  return record.clusterId === chain.clusterId && isLater && record.revision >= afterRevision;
}

/** An event in the life of a stream, for its log. */
export interface StreamNotice {
  readonly kind:
    | "waiting"
    | "following"
    | "member-lost"
    | "no-member"
    | "gap"
    | "store-failed"
    | "store-recovered"
    | "backup"
    | "backup-failed"
    | "pruned"
    | "prune-failed";
  readonly message: string;
}
