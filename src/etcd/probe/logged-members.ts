// Rebuilds the member list from one member's files: the newest raft snapshot, then the configuration changes in the write-ahead log.
// Since etcd 3.5, this is the only way to get the member list without quorum.
// Source: etcd server/etcdserver/api/membership/cluster.go, ValidateConfigurationChange; raftpb Entry and ConfChange; walpb Record.

import { z } from "zod";
import { isJsonObject, parsedJson, textAt } from "../../core/json";
import { readFields } from "../../core/protobuf";
import { type MemberId, memberIdOf, parseHexId } from "../member-id";
import type { EtcdObservation, LoggedMember } from "../observation";
import type { ToolOutput } from "./tool-output";

/** The names of raftpb.ConfChangeType, by value. */
const changeTypes = ["add", "remove", "update", "add-learner"] as const;

const contextSchema = z.object({ peerURLs: z.array(z.string()).nullish(), isPromote: z.boolean().optional() });
const attributesSchema = z.object({ peerURLs: z.array(z.string()), isLearner: z.boolean().optional() });

interface ConfigurationChange {
  /** The raft index of its entry. */
  readonly index: number;
  readonly type: (typeof changeTypes)[number];
  readonly id: MemberId;
  readonly peerUrls: string[];
  readonly isPromotion: boolean;
}

/**
 * Parses three kinds of line: `logged-index <hex>` and `logged-member <JSON fields of a store node>` from the snapshot, and
 * `logged-change <hex>` with one WAL record. Returns no fields if the files list no members or could not be read completely.
 */
export function parseLoggedMembers(
  output: ToolOutput | undefined,
): Pick<EtcdObservation, "loggedMembers" | "loggedIndex"> {
  if (output === undefined || output.timedOut) return {};
  const members = new Map<MemberId, LoggedMember>();
  const changes = new Map<number, ConfigurationChange>();
  let loggedIndex = 0;
  for (const line of output.stdout.split("\n")) {
    const [, index] = /^logged-index ([0-9a-f]{1,16})$/.exec(line) ?? [];
    if (index !== undefined) loggedIndex = toIndex(BigInt(`0x${index}`)) ?? 0;
    const [, fields] = /^logged-member (.*)$/.exec(line) ?? [];
    if (fields !== undefined) {
      const member = readMember(fields);
      if (member === undefined) return {};
      members.set(member.id, member);
    }
    const change = readChange(/^logged-change (.*)$/.exec(line)?.[1] ?? "");
    // A later entry with the same index has overwritten the earlier one.
    if (change !== undefined) changes.set(change.index, change);
  }
  for (const change of [...changes.values()].sort((a, b) => a.index - b.index)) {
    if (change.index <= loggedIndex) continue;
    applyChange(members, change);
    loggedIndex = change.index;
  }
  if (members.size === 0) return {};
  return { loggedMembers: [...members.values()], ...(loggedIndex > 0 ? { loggedIndex } : {}) };
}

/** Returns every peer URL in these WAL records. Each line is one record in hex. */
export function peerUrlsInChanges(lines: string): string[] {
  return [...new Set(lines.split("\n").flatMap((hex) => readChange(hex)?.peerUrls ?? []))].sort();
}

function readMember(fields: string): LoggedMember | undefined {
  const node = parsedJson(`{${fields}}`);
  if (!isJsonObject(node)) return undefined;
  const id = parseHexId(textAt(node, "Path")?.split("/")[3] ?? "");
  const attributes = attributesSchema.safeParse(parsedJson(textAt(node, "Value") ?? "")).data;
  if (id === undefined || attributes === undefined) return undefined;
  return { id, peerUrls: attributes.peerURLs, ...(attributes.isLearner === true && { isLearner: true }) };
}

function readChange(hex: string): ConfigurationChange | undefined {
  if (!/^(?:[0-9a-f]{2})+$/.test(hex)) return undefined;
  const entry = fieldsOf(readFields(Buffer.from(hex, "hex"))?.get(3));
  const change = fieldsOf(entry?.get(4));
  const index = toIndex(entry?.get(3));
  const type = changeTypes[toIndex(change?.get(2)) ?? -1];
  const nodeId = change?.get(3);
  const id = typeof nodeId === "bigint" ? memberIdOf(nodeId) : undefined;
  if (index === undefined || type === undefined || id === undefined) return undefined;
  const context = readContext(change?.get(4));
  return { index, type, id, peerUrls: context?.peerURLs ?? [], isPromotion: context?.isPromote === true };
}

/** Applies a change using etcd's own validation, because the log also contains changes that etcd rejected. */
function applyChange(members: Map<MemberId, LoggedMember>, change: ConfigurationChange): void {
  const { type, id, peerUrls, isPromotion } = change;
  const listed = members.get(id);
  const isUrlTaken = [...members.values()].some(
    (other) => other.id !== id && other.peerUrls.some((url) => peerUrls.includes(url)),
  );
  if (type === "remove") {
    members.delete(id);
  } else if (isPromotion) {
    if (listed !== undefined) members.set(id, { id, peerUrls: listed.peerUrls });
  } else if (isUrlTaken || peerUrls.length === 0) {
    return;
  } else if (type === "update") {
    if (listed !== undefined) members.set(id, { ...listed, peerUrls });
  } else if (listed === undefined) {
    members.set(id, { id, peerUrls, ...(type === "add-learner" ? { isLearner: true } : {}) });
  }
}

function fieldsOf(value: bigint | Buffer | undefined): ReturnType<typeof readFields> {
  return Buffer.isBuffer(value) ? readFields(value) : undefined;
}

function toIndex(value: bigint | Buffer | undefined): number | undefined {
  return typeof value === "bigint" && value <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(value) : undefined;
}

function readContext(value: bigint | Buffer | undefined): z.infer<typeof contextSchema> | undefined {
  if (!Buffer.isBuffer(value)) return undefined;
  try {
    return contextSchema.safeParse(JSON.parse(value.toString("utf8"))).data;
  } catch {
    return undefined;
  }
}
