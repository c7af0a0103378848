// Opens one side of `quorate backup diff`: the live cluster, or anything that the reader of backups opens.

import { join } from "node:path";
import { scratchDirectory } from "../../adapters/private-directory";
import { realEtcdOf, saveLiveSnapshot } from "../../backup/create/live-snapshot";
import { readEncryptionKeys } from "../../backup/repository/node-backups";
import { type DataRequest, type DataSources, openData } from "../../backup/repository/open-data";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { isRecoveryError } from "../../core/errors";
import type { KeySpace } from "../../etcd-data/key-space";
import { openSnapshot } from "../../etcd-data/snapshot";
import type { EncryptionKeys } from "../../objects/encryption";
import { openNodes } from "../open/nodes";
import { zonedTimeText } from "./point";
import { originText } from "./source";

export type SideRequest = DataRequest | { readonly kind: "live" };

export interface Side {
  /** Says how the argument was understood. */
  readonly label: string;
  readonly keySpace: KeySpace;
  readonly encryptionKeys: EncryptionKeys;
  readonly warnings: readonly string[];
  close(): void;
}

export interface SideSources extends DataSources {
  notify(note: string): void;
  /** Called only for the live cluster. */
  site(): Promise<{ readonly controlPlane: ControlPlaneDeclaration }>;
}

export async function openSide(request: SideRequest, sources: SideSources): Promise<Side> {
  if (request.kind === "live") return openLive(sources);
  const data = await openData(request, sources, "inspect");
  const { origin, keys: keySpace, warnings, close } = data;
  const label = origin.kind === "file" ? origin.path : `${zonedTimeText(origin.atMs)}, from ${originText(data)}`;
  const side = { label, keySpace, encryptionKeys: [], warnings, close };
  if (origin.kind === "file" || origin.backup.record.encryption?.length === 0) return side;
  try {
    return { ...side, encryptionKeys: await readEncryptionKeys(origin.backup, sources.secrets) };
  } catch (error) {
    if (isRecoveryError(error) && error.code === "input")
      return { ...side, warnings: [...warnings, `encrypted objects are compared as stored: ${error.message}`] };
    close();
    throw error;
  }
}

async function openLive({ notify, site }: SideSources): Promise<Side> {
  const { controlPlane } = await site();
  realEtcdOf(controlPlane);
  const { nodes } = await openNodes(controlPlane, notify);
  const directory = scratchDirectory();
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
