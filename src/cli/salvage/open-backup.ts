// Opens the backup that --backup names: a snapshot file, or a backup in the store of the stack's backup policy.

import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { isBackupId } from "../../backup/policy-record";
import { inputError } from "../../core/errors";
import type { SalvageBackup } from "../../etcd-data/salvage/backup";
import { openSnapshot, verifySnapshotHash } from "../../etcd-data/snapshot";
import { readIdentities } from "../backup/identity";
import { parsePoint } from "../backup/point-option";
import { findSite, policyOf } from "../backup/site";
import type { CommandContext } from "../context";
import type { SalvageOptions } from "./options";

export interface OpenedBackup extends SalvageBackup {
  readonly warnings: readonly string[];
  close(): void;
}

export async function openBackup(
  context: CommandContext,
  name: string,
  options: SalvageOptions,
): Promise<OpenedBackup> {
  if (name === "latest" || isBackupId(name)) return openStored(context, name, options);
  const path = resolve(context.cwd, options.cwd ?? ".", name);
  if (!existsSync(path))
    throw inputError(`${path} does not exist`, {
      hint: 'pass a snapshot file, "latest", or an ID from `quorate backup list` to --backup',
    });
  const snapshot = openSnapshot(path);
  try {
    verifySnapshotHash(path);
  } catch (error) {
    snapshot.close();
    throw error;
  }
  return { name, snapshot, warnings: [], close: () => snapshot.close() };
}

async function openStored(context: CommandContext, name: string, options: SalvageOptions): Promise<OpenedBackup> {
  // Loaded lazily: a salvage from files needs neither the store nor decryption.
  const { openStore } = require("../../backup/store/open-store") as typeof import("../../backup/store/open-store");
  const { openPoint } =
    require("../../backup/store/point-in-time") as typeof import("../../backup/store/point-in-time");
  const identities = readIdentities(context, options);
  const store = openStore(policyOf(await findSite(context, options)).store, context.env);
  const { record, snapshot, keys, warnings, close } = await openPoint(store, parsePoint(name, Date.now()), identities);
  return { name: record.id, snapshot, newest: keys.revision > snapshot.revision ? keys : undefined, warnings, close };
}
