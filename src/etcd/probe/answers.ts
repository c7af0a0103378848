// Parses the output of etcd's tools, as collected by the probe script on a node: their versions and the endpoint's responses.
// The exported schemas also read the responses that come directly from etcd's API, because etcdctl prints them with the same field names.

import { z } from "zod";
import { knownFields } from "../../core/known-fields";
import type { KubeSystem } from "../kube-system";
import { type MemberId, parseDecimalId } from "../member-id";
import type { EtcdAlarm, EtcdAnswer, EtcdHash, EtcdMember, EtcdStatus, EtcdTools, FailedAnswer } from "../observation";
import { count, id, readJsonLine, readJsonLines, safeInteger, stringList } from "./json-reader";
import { kubeSystemResponse } from "./kube-system";
import { readCall, type ToolOutput } from "./tool-output";

const header = z.object({ cluster_id: id, revision: count });
// Lenient schemas, for fields that some etcd versions omit or print with another type. Nothing depends on those fields.
const text = z.string().catch("");
const isSet = z.boolean().catch(false);
const size = safeInteger.optional().catch(undefined);

/** Returns a schema for the first endpoint in a response. */
function firstEndpoint<T extends z.ZodRawShape>(shape: T) {
  return z.tuple([z.object(shape)], z.unknown()).transform(([first]) => first);
}

/** Parses the versions of the tools and the server binary: three outputs separated by "---". */
export function parseToolVersions(output: ToolOutput | undefined): EtcdTools {
  const versionAfter = (label: string) => new RegExp(`^${label}: (\\S+)`, "m").exec(output?.stdout ?? "")?.[1];
  // templates/core/parts/programs.hbs prints this refusal.
  const refusals = (output?.stderr ?? "").matchAll(/^refusing to run (.+?) as \S+: ([^;\n]+)/gm);
  const untrusted = [...refusals].map(([, path = "", reason = ""]) => ({ path, reason }));
  const execOnly = (["etcdctl", "etcdutl"] as const).filter((tool) => output?.stdout.includes(`exec-only ${tool}\n`));
  return knownFields({
    execOnly: execOnly.length === 0 ? undefined : execOnly,
    untrusted: untrusted.length === 0 ? undefined : untrusted,
    etcdctl: versionAfter("etcdctl version"),
    etcdutl: versionAfter("etcdutl version"),
    server: versionAfter("etcd Version"),
    brokenServer: /^broken-server (.+)$/m.exec(output?.stdout ?? "")?.[1],
  });
}

export const statusResponse = z
  .object({
    header: header.extend({ member_id: id }),
    version: text,
    raftTerm: count,
    raftIndex: count,
    leader: id.optional().catch(undefined),
    dbSize: count,
    dbSizeInUse: size,
    dbSizeQuota: size,
    isLearner: isSet,
    errors: stringList,
  })
  .transform(
    ({ header, leader, dbSize, dbSizeInUse, dbSizeQuota, ...status }): EtcdStatus => ({
      ...status,
      clusterId: header.cluster_id,
      memberId: header.member_id,
      revision: header.revision,
      dbSizeBytes: dbSize,
      ...knownFields({ leaderId: leader, dbSizeInUseBytes: dbSizeInUse, dbQuotaBytes: dbSizeQuota }),
    }),
  );
const statusAnswer = firstEndpoint({ Status: statusResponse }).transform(({ Status }) => Status);

/** Parses `endpoint status -w json` for one endpoint. */
export function parseEndpointStatus(output: ToolOutput | undefined): EtcdAnswer<EtcdStatus> {
  return readCall(output, "the JSON status of one endpoint", (stdout) => readJsonLine(stdout, statusAnswer));
}

const memberEntry = z
  .object({ ID: id, name: text, peerURLs: stringList, clientURLs: stringList, isLearner: isSet })
  .transform(({ ID, name, peerURLs, clientURLs, isLearner }): EtcdMember => {
    return { id: ID, name, peerUrls: peerURLs, clientUrls: clientURLs, isLearner };
  });

// A server always lists itself, so an empty list is invalid. A partly parsed list is worse than none.
export const memberListResponse = z
  .object({ members: z.array(memberEntry).min(1) })
  .transform(({ members }) => members);

/** Parses `member list -w json`. */
export function parseMemberList(output: ToolOutput | undefined): EtcdAnswer<EtcdMember[]> {
  return readCall(output, "a JSON member list", (stdout) => readJsonLine(stdout, memberListResponse));
}

// Source: etcd api/etcdserverpb rpc.proto AlarmType: 1 NOSPACE, 2 CORRUPT.
const activeAlarm = z
  .object({ memberID: id, alarm: z.literal([1n, 2n]) })
  .transform(({ memberID, alarm }): EtcdAlarm => ({ memberId: memberID, alarm: alarm === 1n ? "NOSPACE" : "CORRUPT" }));

export const alarmResponse = z
  .object({ alarms: z.array(activeAlarm).nullish() })
  .transform(({ alarms }) => alarms ?? []);

/** Parses `alarm list -w json`. 3.3 and 3.4 print an empty object if there are no alarms. */
export function parseAlarmList(output: ToolOutput | undefined): EtcdAnswer<EtcdAlarm[]> {
  return readCall(output, "a JSON alarm list", (stdout) => readJsonLine(stdout, alarmResponse));
}

const rangeResponse = z.object({ header, count });
export const readResponse = rangeResponse.transform(({ header }) => ({ revision: header.revision }));
export const keyCountResponse = rangeResponse.transform(({ count }) => count);

/** Parses `get <key> -w json`. A successful read proves that the member had quorum. */
export function parseLinearizableRead(output: ToolOutput | undefined): EtcdAnswer<{ revision: number }> {
  return readCall(output, "a JSON range response", (stdout) => readJsonLine(stdout, readResponse));
}

/** Parses the number of keys in the local store from `get "" --from-key --limit=1 --keys-only --consistency=s -w json`. */
export function parseKeyCount(output: ToolOutput | undefined): EtcdAnswer<number> {
  return readCall(output, "a JSON range response", (stdout) => readJsonLine(stdout, keyCountResponse));
}

/** Parses the line after the key count, which has the kube-system namespace. */
export function parseKubeSystem(output: ToolOutput | undefined): KubeSystem | undefined {
  return output?.exitCode === 0 ? kubeSystemResponse.safeParse(readJsonLines(output.stdout)?.[1]).data : undefined;
}

export const hashResponse = z
  .object({ header, hash: z.bigint(), compact_revision: z.bigint().catch(0n) })
  // An empty store has revision 1.
  .refine(({ header }) => header.revision > 0)
  .transform(
    ({ header, hash, compact_revision }): EtcdHash => ({
      hash: String(hash),
      revision: header.revision,
      // etcd reports -1 for "never compacted".
      compactRevision: Math.max(0, Number(compact_revision)),
    }),
  );
const hashAnswer = firstEndpoint({ HashKV: hashResponse }).transform(({ HashKV }) => HashKV);
const earlierQuestion = z.object({ earlierRevision: count });

/**
 * Parses two lines: the endpoint's status, and the output of `endpoint hashkv -w json`. The header in the second line states the revision
 * that was hashed, even if the store has advanced since. If the probe also hashed an earlier revision, two more lines follow: that
 * revision and its hash. The revision is printed separately, because etcd's response header shows the newest revision in this case too.
 * Source: etcd server/etcdserver/api/v3rpc/maintenance.go HashKV, mvcc/kvstore.go hashByRev.
 */
export function parseHash(output: ToolOutput | undefined): EtcdAnswer<EtcdHash> {
  return readCall(output, "the JSON status and hash of one endpoint", (stdout) => {
    const [, newest, question, older] = readJsonLines(stdout) ?? [];
    const found = hashAnswer.safeParse(newest).data;
    const revision = earlierQuestion.safeParse(question).data?.earlierRevision;
    return found && revision !== undefined ? withEarlierHash(found, revision, hashAnswer.safeParse(older).data) : found;
  });
}

/** Adds the hash of an earlier revision. A hash covers only uncompacted revisions, so a compaction between the two calls voids it. */
export function withEarlierHash(newest: EtcdHash, revision: number, earlier: EtcdHash | undefined): EtcdHash {
  if (earlier?.compactRevision !== newest.compactRevision) return newest;
  return { ...newest, earlier: { hash: earlier.hash, revision } };
}

/**
 * Returns a failure if the responses came from different members. Every etcd response includes the member ID. Two IDs mean that
 * several members share the address, for example behind a load balancer, so no response can be attributed to this node's member.
 */
export function findSharedAddress(outputs: readonly (ToolOutput | undefined)[]): FailedAnswer | undefined {
  const found = outputs.flatMap((output) => [...(output?.stdout ?? "").matchAll(/"member_id":([0-9]+)/g)]);
  return findSeveralResponders(new Set(found.flatMap(([, digits]) => parseDecimalId(digits ?? "") ?? [])));
}

/** Returns a failure if the responses at one address had several member IDs. */
export function findSeveralResponders(ids: ReadonlySet<MemberId>): FailedAnswer | undefined {
  if (ids.size < 2) return undefined;
  const message = `several members respond at its address: ${[...ids].sort().join(", ")}`;
  return { kind: "failed", failure: "misrouted", message };
}
