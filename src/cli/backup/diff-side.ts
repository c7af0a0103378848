// Opens one side of `quorate backup diff`: a point in the store, the live cluster, or a snapshot file.

import { existsSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import { privateDirectory } from "../../adapters/private-directory";
import { keysOfBackup } from "../../backup/store/backup-files";
import { realEtcdOf, saveLiveSnapshot } from "../../backup/store/live-snapshot";
import { openStore } from "../../backup/store/open-store";
import { openPoint, type PointRequest } from "../../backup/store/point-in-time";
import { isRecoveryError } from "../../core/errors";
import type { KeySpace } from "../../etcd-data/key-space";
import { openSnapshot, verifySnapshotHash } from "../../etcd-data/snapshot";
import type { EncryptionKeys } from "../../objects/encryption";
import { openNodes } from "../../provider/open-nodes";
import type { CommandContext } from "../context";
import type { DeclaredControlPlane } from "../declared-control-planes";
import { parsePoint, zonedTimeText } from "./point-option";
import { policyOf } from "./site";

export type SideRequest = PointRequest | { readonly kind: "live" } | { readonly kind: "file"; readonly path: string };

export interface Side {
  /** Says how the argument was understood. */
  readonly label: string;
  readonly keySpace: KeySpace;
  readonly encryptionKeys: EncryptionKeys;
  readonly warnings: readonly string[];
  close(): void;
}

export interface SideSources {
  readonly context: CommandContext;
  readonly identities: readonly string[];
  /** Not called for a file, so that two files can be compared without a project. */
  site(): Promise<DeclaredControlPlane>;
}

export function parseSide(text: string, cwd: string, nowMs: number): SideRequest {
  if (text === "live") return { kind: "live" };
  const path = resolve(cwd, text);
  const isFile = text.includes("/") || (text.includes(".") && existsSync(path));
  return isFile ? { kind: "file", path } : parsePoint(text, nowMs);
}

export async function openSide(request: SideRequest, sources: SideSources): Promise<Side> {
  if (request.kind === "live") return openLive(sources);
  if (request.kind !== "file") return openStored(request, sources);
  // A copy of a member's snap/db has only whole pages, and no hash.
  if (statSync(request.path).size % 4096 !== 0) verifySnapshotHash(request.path);
  const keySpace = openSnapshot(request.path);
  return { label: request.path, keySpace, encryptionKeys: [], warnings: [], close: () => keySpace.close() };
}

async function openStored(request: PointRequest, { context, identities, site }: SideSources): Promise<Side> {
  const store = openStore(policyOf(await site()).store, context.env);
  const { record, keys: keySpace, atMs, warnings, close } = await openPoint(store, request, identities);
  const source = keySpace.revision === record.revision ? `backup ${record.id}` : `backup ${record.id} and the journal`;
  const side = { label: `${zonedTimeText(atMs)}, from ${source}`, keySpace, encryptionKeys: [], warnings, close };
  if (record.encryption.length === 0) return side;
  try {
    return { ...side, encryptionKeys: await keysOfBackup(store, record, identities) };
  } catch (error) {
    if (isRecoveryError(error) && error.code === "input")
      return { ...side, warnings: [...warnings, `encrypted objects are compared as stored: ${error.message}`] };
    close();
    throw error;
  }
}

async function openLive({ context, site }: SideSources): Promise<Side> {
  const { controlPlane } = await site();
  realEtcdOf(controlPlane);
  const { nodes } = await openNodes(controlPlane, (text) => context.stderr.write(`${text}\n`));
  const directory = privateDirectory();
  try {
    const file = join(directory.path, "live.db");
    const { node } = await saveLiveSnapshot(controlPlane, nodes, file);
    const keySpace = openSnapshot(file);
    const close = (): void => {
      keySpace.close();
      directory.remove();
    };
    return { label: `the live cluster, from ${node}`, keySpace, encryptionKeys: [], warnings: [], close };
  } catch (error) {
    directory.remove();
    throw error;
  } finally {
    await nodes.close();
  }
}
