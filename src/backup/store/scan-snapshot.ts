// Counts the keys of a new snapshot and groups its encrypted values.

import { setImmediate } from "node:timers/promises";
import { openSnapshot } from "../../etcd-data/snapshot";
import { type EncryptedValues, EncryptionSurvey } from "../../objects/encryption";

export interface SnapshotScan {
  readonly revision: number;
  readonly totalKeys: number;
  readonly encrypted: readonly EncryptedValues[];
}

/** A few milliseconds of reading. */
const keysBetweenPauses = 256;

/** Pauses often, so that the upload and the journal go on while a large snapshot is read. */
export async function scanSnapshot(file: string): Promise<SnapshotScan> {
  const snapshot = openSnapshot(file);
  try {
    const survey = new EncryptionSurvey(snapshot);
    let totalKeys = 0;
    for (const entry of snapshot.entries()) {
      survey.add(entry);
      totalKeys += 1;
      if (totalKeys % keysBetweenPauses === 0) await setImmediate();
    }
    return { revision: snapshot.revision, totalKeys, encrypted: survey.groups() };
  } finally {
    snapshot.close();
  }
}
