// Finds the newest state that a store can restore, from its records and the journal's headers.

import type { StoredState } from "../../etcd/source-comparison";
import type { ObjectStore } from "../object-store";
import { newestUsableBackup } from "../repository";
import { identityOfBackup } from "../snapshot/label";
import { readJournalIndex } from "./reach";

export async function newestStoredIn(store: ObjectStore, nowMs: number): Promise<StoredState | undefined> {
  const record = await newestUsableBackup(store, nowMs);
  if (record === undefined) return undefined;
  const { runs } = await readJournalIndex(store, [record]);
  const end = runs.findLast(({ bases }) => bases.length > 0)?.last;
  return {
    identity: identityOfBackup(record),
    revision: Math.max(record.revision, end?.revision ?? 0),
    takenAtSeconds: Math.max(Date.parse(record.takenAt), end?.observedAtMs ?? 0) / 1000,
  };
}
