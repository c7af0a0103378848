// The sections that hold what etcd's tools answer: their versions, and what a member says at its endpoint.

import { z } from "zod";
import { knownFields } from "../../core/known-fields";
import { type MemberId, parseDecimalId } from "../member-id";
import type { EtcdAlarm, EtcdAnswer, EtcdHash, EtcdMember, EtcdStatus, EtcdTools, FailedAnswer } from "../observation";
import { count, id, readJsonLine, readJsonLines, texts, wholeNumber } from "./json-reader";
import { readCall, type ToolOutput } from "./tool-output";

const header = z.object({ cluster_id: id, revision: count });
// Fields that some version leaves out, or has otherwise: nothing else hangs on them.
const text = z.string().catch("");
const isSet = z.boolean().catch(false);
const size = wholeNumber.optional().catch(undefined);

/** What the first endpoint of an answer says. */
function firstEndpoint<T extends z.ZodRawShape>(shape: T) {
  return z.tuple([z.object(shape)], z.unknown()).transform(([first]) => first);
}

/** Versions of the tools and of the server's binary, three answers apart by "---". */
export function parseToolVersions(output: ToolOutput | undefined): EtcdTools {
  const versionAfter = (words: string) => new RegExp(`^${words}: (\\S+)`, "m").exec(output?.stdout ?? "")?.[1];
  return knownFields({
    etcdctl: versionAfter("etcdctl version"),
    etcdutl: versionAfter("etcdutl version"),
    server: versionAfter("etcd Version"),
  });
}

const statusAnswer = firstEndpoint({
  Status: z.object({
    header: header.extend({ member_id: id }),
    version: text,
    raftTerm: count,
    raftIndex: count,
    leader: id.optional().catch(undefined),
    dbSize: count,
    dbSizeInUse: size,
    dbSizeQuota: size,
    isLearner: isSet,
    errors: texts,
  }),
}).transform(
  ({ Status: { header, leader, dbSize, dbSizeInUse, dbSizeQuota, ...status } }): EtcdStatus => ({
    ...status,
    clusterId: header.cluster_id,
    memberId: header.member_id,
    revision: header.revision,
    dbSizeBytes: dbSize,
    ...knownFields({ leaderId: leader, dbSizeInUseBytes: dbSizeInUse, dbQuotaBytes: dbSizeQuota }),
  }),
);

/** `endpoint status -w json` of one endpoint. */
export function parseEndpointStatus(output: ToolOutput | undefined): EtcdAnswer<EtcdStatus> {
  return readCall(output, "the JSON status of one endpoint", (stdout) => readJsonLine(stdout, statusAnswer));
}

const memberEntry = z
  .object({ ID: id, name: text, peerURLs: texts, clientURLs: texts, isLearner: isSet })
  .transform(({ ID, name, peerURLs, clientURLs, isLearner }): EtcdMember => {
    return { id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner };
  });

/** `member list -w json`. */
export function parseMemberList(output: ToolOutput | undefined): EtcdAnswer<EtcdMember[]> {
  // A server always knows itself, so that an empty list is no member list. Half a one is worse than none.
  const answer = z.object({ members: z.array(memberEntry).min(1) });
  return readCall(output, "a JSON member list", (stdout) => readJsonLine(stdout, answer)?.members);
}

// Source: etcd api/etcdserverpb rpc.proto AlarmType: 1 NOSPACE, 2 CORRUPT.
const activeAlarm = z
  .object({ memberID: id, alarm: z.literal([1n, 2n]) })
  .transform(({ memberID, alarm }): EtcdAlarm => ({ memberId: memberID, alarm: alarm === 1n ? "NOSPACE" : "CORRUPT" }));

/** `alarm list -w json`. 3.3 and 3.4 print an empty object when there is none. */
export function parseAlarmList(output: ToolOutput | undefined): EtcdAnswer<EtcdAlarm[]> {
  const answer = z.object({ alarms: z.array(activeAlarm).nullish() }).transform(({ alarms }) => alarms ?? []);
  return readCall(output, "a JSON alarm list", (stdout) => readJsonLine(stdout, answer));
}

const rangeAnswer = z.object({ header, count });

/** `get <key> -w json`: an answer proves that a quorum stood behind it. */
export function parseLinearizableRead(output: ToolOutput | undefined): EtcdAnswer<{ revision: number }> {
  return readCall(output, "a JSON range answer", (stdout) => {
    const answer = readJsonLine(stdout, rangeAnswer);
    return answer && { revision: answer.header.revision };
  });
}

/** `get "" --from-key --limit=1 --keys-only --consistency=s -w json`: how many keys its own store holds. */
export function parseKeyCount(output: ToolOutput | undefined): EtcdAnswer<number> {
  return readCall(output, "a JSON range answer", (stdout) => readJsonLine(stdout, rangeAnswer)?.count);
}

const hashAnswer = firstEndpoint({
  HashKV: z.object({ header, hash: z.bigint(), compact_revision: z.bigint().catch(0n) }),
});
const earlierQuestion = z.object({ earlierRevision: count });

/**
 * Two lines: status and `endpoint hashkv -w json`, whose header has the revision that was hashed, however the store has moved since.
 * Two more where an earlier revision was asked for: the revision, and the hash at it, whose header has the newest one still.
 * Source: etcd server/etcdserver/api/v3rpc/maintenance.go HashKV, mvcc/kvstore.go hashByRev.
 */
export function parseHash(output: ToolOutput | undefined): EtcdAnswer<EtcdHash> {
  return readCall(output, "the JSON hash of one endpoint after its status", (stdout) => {
    const [, newest, question, older] = readJsonLines(stdout) ?? [];
    const found = hashAnswer.safeParse(newest).data?.HashKV;
    // An empty store has revision 1.
    if (found === undefined || found.header.revision === 0) return undefined;
    const earlierRevision = earlierQuestion.safeParse(question).data?.earlierRevision;
    const earlier = hashAnswer.safeParse(older).data?.HashKV;
    // A hash is over what a compaction left: one that was made meanwhile takes the two of them apart.
    const isComparable = earlierRevision !== undefined && earlier?.compact_revision === found.compact_revision;
    return {
      hash: String(found.hash),
      revision: found.header.revision,
      // -1 is what etcd says for "never".
      compactRevision: Math.max(0, Number(found.compact_revision)),
      ...(isComparable ? { earlier: { hash: String(earlier.hash), revision: earlierRevision } } : {}),
    };
  });
}

/**
 * Why none of the answers counts; undefined when all that came are one member's. Every answer of etcd names the member that gave
 * it: two names mean that several members share the address, as behind a load balancer, and nothing it says belongs to one of them.
 */
export function findSharedAddress(outputs: readonly (ToolOutput | undefined)[]): FailedAnswer | undefined {
  const found = outputs.flatMap((output) => [...(output?.stdout ?? "").matchAll(/"member_id":([0-9]+)/g)]);
  const ids = new Set<MemberId>(found.flatMap(([, digits]) => parseDecimalId(digits ?? "") ?? []));
  if (ids.size < 2) return undefined;
  const message = `several members answer at its address: ${[...ids].sort().join(", ")}`;
  return { kind: "failed", failure: "misrouted", message };
}
