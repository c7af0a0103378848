// Reads the node files of a backup in a policy's store.

import type { ObjectStore } from "../object-store";
import type { PolicyRecord } from "../policy-record";
import type { ArchivedFiles } from "./file-archive";
import { policyBackup, readNodeFiles } from "./node-backups";

/** Returns the files of each node, by node name. */
export function readBackupFiles(
  store: ObjectStore,
  record: PolicyRecord,
  identities: readonly string[],
): Promise<ReadonlyMap<string, ArchivedFiles>> {
  return readNodeFiles(policyBackup(store, record), { identities });
}
