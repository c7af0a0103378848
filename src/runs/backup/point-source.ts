// Chooses a backup or a time in a policy's store, and writes its data as a snapshot for the kubespray recovery.

import { openPoint, type PointRequest } from "../../backup/journal/point-in-time";
import type { ObjectStore } from "../../backup/object-store";
import { parsePoint, parseTime, zonedTimeText } from "./point";

export interface OpenedStore {
  readonly store: ObjectStore;
  readonly identities: readonly string[];
}

interface PointOptions {
  readonly backup?: string | undefined;
  readonly at?: string | undefined;
}

/** Returns the point to restore if the source is the store. @throws RecoveryError if the time or the ID is invalid. */
export function requestedPoint({ at, backup = "latest" }: PointOptions, nowMs: number): PointRequest {
  return at === undefined ? parsePoint(backup, nowMs) : { kind: "time", atMs: parseTime(at, nowMs) };
}

/** Writes the requested state to a snapshot file. The returned `title` names the backup and the time. */
export async function writePoint({ store, identities }: OpenedStore, request: PointRequest, file: string) {
  const point = await openPoint(store, request, identities);
  try {
    const { record, atMs, warnings } = point;
    const { sha256, revision } = point.writeSnapshot(file);
    const from = revision === record.revision ? `backup ${record.id}` : `backup ${record.id} and the journal`;
    const title = `${from} in ${store.location}: the state at ${zonedTimeText(atMs)} (revision ${revision})`;
    return { record, atMs, warnings, sha256, revision, title };
  } finally {
    point.close();
  }
}
