// Dates the history that etcd keeps until the API server compacts it, which it does every five minutes.

import { integerAt } from "../../core/json";
import type { KeyEvent } from "../../etcd-data/key-space";
import type { EncryptionKeys } from "../encryption";
import { identifyObject } from "../identify";
import { readValue } from "./object-index";

export interface DatedRevision {
  readonly revision: number;
  readonly atMs: number;
}

/**
 * Dates revisions by the renewals of Lease objects, because etcd keeps no times. The controller manager and the scheduler renew
 * theirs every two seconds. Only the leases in kube-system count: a worker's clock is more likely to be wrong.
 */
export function datedRevisions(events: Iterable<KeyEvent>, keys: EncryptionKeys): readonly DatedRevision[] {
  const dated: DatedRevision[] = [];
  for (const event of events) {
    if (event.kind !== "put") continue;
    const { key, value } = event.entry;
    const identity = identifyObject(key);
    if (identity?.kind !== "Lease" || identity.namespace !== "kube-system") continue;
    const lease = readValue(key, value, keys);
    if ("problem" in lease) continue;
    const seconds = integerAt(lease.json, "spec", "renewTime", "seconds");
    const nanos = integerAt(lease.json, "spec", "renewTime", "nanos") ?? 0;
    if (seconds !== undefined) dated.push({ revision: event.revision, atMs: seconds * 1000 + Math.ceil(nanos / 1e6) });
  }
  return dated;
}

/** Returns the last revision before the first one that is dated after a time. If clocks differ, this errs toward the past. */
export function revisionAt(dated: readonly DatedRevision[], atMs: number): DatedRevision | undefined {
  const firstLater = dated.findIndex((revision) => revision.atMs > atMs);
  return firstLater < 0 ? dated.at(-1) : dated[firstLater - 1];
}
