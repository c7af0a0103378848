// Decodes the requests in raft entries, as far as they change keys, leases and alarms.
// Source: etcd api/etcdserverpb/{raft_internal,rpc}.proto.

import { listFields } from "../../core/protobuf";

/** One key if `end` is empty, all keys from `key` on if `end` is "\0", otherwise [key, end). Keys are latin1 strings. */
export interface KeyRange {
  readonly key: string;
  readonly end: string;
}

export interface Put {
  readonly kind: "put";
  readonly key: string;
  readonly value: Buffer;
  readonly lease: bigint;
  readonly keepsValue: boolean;
  readonly keepsLease: boolean;
}

export interface Compare extends KeyRange {
  readonly target: (typeof compareTargets)[number];
  readonly result: (typeof compareResults)[number];
  /** The operand, unless the target is "value". */
  readonly number: bigint;
  readonly value: Buffer;
}

export interface Txn {
  readonly kind: "txn";
  readonly compares: readonly Compare[];
  /** Reads are left out. */
  readonly success: readonly Operation[];
  readonly failure: readonly Operation[];
}

export type Operation = Put | ({ readonly kind: "delete" } & KeyRange) | Txn;

export type Step = Exclude<Operation, Txn>;

export type WalRequest =
  | Operation
  | { readonly kind: "grant"; readonly lease: bigint; readonly ttlSeconds: number }
  | { readonly kind: "revoke"; readonly lease: bigint }
  | { readonly kind: "alarm"; readonly isActive: boolean; readonly memberId: bigint; readonly alarm: number }
  | { readonly kind: "auth" };

const compareTargets = ["version", "createRevision", "modRevision", "value", "lease"] as const;
const compareResults = ["equal", "greater", "less", "notEqual"] as const;
/** The fields of InternalRaftRequest that change users, roles, or whether authentication is enabled. */
const authChanges = [1000, 1011, 1100, 1101, 1103, 1104, 1105, 1200, 1201, 1203, 1204];
/** etcd allows 128 operations per transaction by default, and each level of nesting uses one. */
const nestingMax = 1000;
const noBytes = Buffer.alloc(0);

class Message {
  private readonly fields: NonNullable<ReturnType<typeof listFields>>;

  constructor(bytes: Buffer) {
    this.fields = listFields(bytes) ?? [];
  }

  has(number: number): boolean {
    return this.find(number) !== undefined;
  }

  integer(number: number): bigint {
    const value = this.find(number);
    return typeof value === "bigint" ? BigInt.asIntN(64, value) : 0n;
  }

  bytes(number: number): Buffer {
    const value = this.find(number);
    return typeof value === "object" ? value : noBytes;
  }

  text(number: number): string {
    return this.bytes(number).toString("latin1");
  }

  children(number: number): readonly Message[] {
    const found: Message[] = [];
    for (const [field, value] of this.fields)
      if (field === number && typeof value === "object") found.push(new Message(value));
    return found;
  }

  private find(number: number): bigint | Buffer | undefined {
    return this.fields.findLast(([field]) => field === number)?.[1];
  }
}

/** Returns undefined for a request that changes nothing of interest, such as a read, a compaction or a v2 request. */
export function decodeRequest(data: Buffer): WalRequest | undefined {
  const request = new Message(data);
  // etcd 3.5 and earlier also log bare v2 requests, whose fields have other meanings. Only v3 requests have a header.
  if (!request.has(100)) return undefined;
  const operation = decodeOperation(request, 4, 0);
  if (operation !== undefined) return operation;
  const [grant] = request.children(8);
  if (grant !== undefined) return { kind: "grant", lease: grant.integer(2), ttlSeconds: Number(grant.integer(1)) };
  const [revoke] = request.children(9);
  if (revoke !== undefined) return { kind: "revoke", lease: revoke.integer(1) };
  const [alarm] = request.children(10);
  if (alarm !== undefined && alarm.integer(1) !== 0n)
    return {
      kind: "alarm",
      isActive: alarm.integer(1) === 1n,
      memberId: alarm.integer(2),
      alarm: Number(alarm.integer(3)),
    };
  return authChanges.some((number) => request.has(number)) ? { kind: "auth" } : undefined;
}

/** Decodes a put, a delete or a transaction. Both InternalRaftRequest and RequestOp have these in consecutive fields. */
function decodeOperation(message: Message, putField: number, depth: number): Operation | undefined {
  const [put] = message.children(putField);
  if (put !== undefined)
    return {
      kind: "put",
      key: put.text(1),
      value: put.bytes(2),
      lease: put.integer(3),
      keepsValue: put.integer(5) !== 0n,
      keepsLease: put.integer(6) !== 0n,
    };
  const [deletion] = message.children(putField + 1);
  if (deletion !== undefined) return { kind: "delete", key: deletion.text(1), end: deletion.text(2) };
  const [txn] = message.children(putField + 2);
  if (txn === undefined || depth > nestingMax) return undefined;
  const branch = (number: number) =>
    txn.children(number).flatMap((operation) => decodeOperation(operation, 2, depth + 1) ?? []);
  return { kind: "txn", compares: txn.children(1).map(decodeCompare), success: branch(2), failure: branch(3) };
}

function decodeCompare(compare: Message): Compare {
  const target = compareTargets[Number(compare.integer(2))] ?? "version";
  return {
    key: compare.text(3),
    end: compare.text(64),
    target,
    result: compareResults[Number(compare.integer(1))] ?? "equal",
    // Fields 4 to 8 have the operands, in the order of the targets.
    number: compare.integer(4 + compareTargets.indexOf(target)),
    value: compare.bytes(7),
  };
}

/** Returns the puts and deletes in all branches of an operation. */
export function stepsOf(operation: Operation): readonly Step[] {
  return operation.kind === "txn" ? [...operation.success, ...operation.failure].flatMap(stepsOf) : [operation];
}

export function isInRange({ key, end }: KeyRange, candidate: string): boolean {
  return end === "" ? candidate === key : candidate >= key && (end === "\0" || candidate < end);
}
