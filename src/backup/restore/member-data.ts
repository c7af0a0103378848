// Reads a member's keys on the operator's machine: through etcd's API if the member responds, and otherwise from its disk.

import { createWriteStream, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { throwIfFull } from "../../adapters/disk-full";
import type { NodeAccess } from "../../control-plane/node-access";
import { inputError, isRecoveryError } from "../../core/errors";
import { snapshotError } from "../../etcd/connection";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { resolveMember } from "../../etcd/settings";
import type { KeySpace } from "../../etcd-data/key-space";
import { salvage } from "../../etcd-data/salvage";
import { verifySnapshotHash } from "../../etcd-data/snapshot";

/** Saves a verified snapshot, which etcd sends even without a quorum. Returns false if the node does not offer etcd's API. */
export async function saveMemberSnapshot(nodes: NodeAccess, node: string, file: string): Promise<boolean> {
  const connection = await nodes.openEtcd?.(node);
  if (connection === undefined || "kind" in connection) return false;
  try {
    await pipeline(connection.snapshot(), createWriteStream(file, { mode: 0o600 }));
  } catch (error) {
    throwIfFull(error, file);
    if (isRecoveryError(error)) throw error;
    throw snapshotError(node, { kind: "failed", failure: "no-answer", message: (error as Error).message });
  } finally {
    await connection.close();
  }
  verifySnapshotHash(file);
  return true;
}

/** Copies a stopped member's files into the private `directory`, and replays its log. @throws RecoveryError if they cannot be read. */
export async function readStoppedMember<T>(
  nodes: NodeAccess,
  etcd: EtcdDeclaration,
  node: string,
  directory: string,
  use: (keys: KeySpace) => T,
): Promise<T> {
  const member = resolveMember(etcd, node);
  if (member === undefined) throw inputError(`node ${node} has no declared etcd member`);
  const { dataDirectory, walDirectory = `${dataDirectory}/member/wal` } = member;
  const copy = join(directory, "stopped-member");
  mkdirSync(copy, { mode: 0o700 });
  let keys: KeySpace | undefined;
  try {
    const outcome = await nodes.copyWal?.(node, walDirectory, copy, `${dataDirectory}/member/snap`);
    if (outcome?.kind !== "done") throw inputError(outcome?.message ?? `could not copy ${dataDirectory}`);
    keys = salvage({ databaseFile: join(copy, "db"), walDirectory: copy });
    return use(keys);
  } finally {
    keys?.close();
    rmSync(copy, { recursive: true, force: true });
  }
}
