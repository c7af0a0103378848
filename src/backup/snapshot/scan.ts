// Counts the keys of a new snapshot, groups its encrypted values and identifies its cluster.

import { setImmediate } from "node:timers/promises";
import { openSnapshot } from "../../etcd-data/snapshot";
import { type EncryptedValues, EncryptionSurvey } from "../../objects/encryption";
import type { ClusterIdentity } from "../cluster-identity";
import { IdentitySurvey } from "./identity-survey";

export interface SnapshotScan {
  readonly revision: number;
  readonly identity: ClusterIdentity;
  readonly totalKeys: number;
  readonly encrypted: readonly EncryptedValues[];
}

/** A few milliseconds of reading. */
const keysBetweenPauses = 256;

/** Pauses often, so that the upload and the journal go on while a large snapshot is read. */
export async function scanSnapshot(file: string, etcdCas: readonly string[]): Promise<SnapshotScan> {
  const snapshot = openSnapshot(file);
  try {
    const survey = new EncryptionSurvey(snapshot);
    const cluster = new IdentitySurvey();
    let totalKeys = 0;
    for (const entry of snapshot.entries()) {
      survey.add(entry);
      cluster.add(entry);
      totalKeys += 1;
      if (totalKeys % keysBetweenPauses === 0) await setImmediate();
    }
    const identity = cluster.identity(snapshot, etcdCas);
    return { revision: snapshot.revision, identity, totalKeys, encrypted: survey.groups() };
  } finally {
    snapshot.close();
  }
}
