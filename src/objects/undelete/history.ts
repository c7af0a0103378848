// Finds deleted objects in the history that etcd keeps until the API server compacts it, which it does every five minutes.

import { integerAt } from "../../core/json";
import type { KeyEvent, KeySpace, KeyValue } from "../../etcd-data/key-space";
import type { Snapshot } from "../../etcd-data/snapshot";
import type { EncryptionKeys } from "../encryption";
import { identifyObject } from "../identify";
import { readValue } from "./object-index";

/** Yields all versions that etcd still has, oldest first. It can be called more than once. */
export type History = () => Iterable<KeyEvent>;

/** `compacted` is the same database, opened at its compacted revision. */
export function historyOf(snapshot: Snapshot, compacted: KeySpace | undefined): History {
  return function* () {
    for (const entry of compacted?.entries() ?? []) yield { kind: "put", revision: entry.modRevision, entry };
    yield* snapshot.events(snapshot.compactedRevision);
  };
}

/** Yields the versions of each deleted key from before its last deletion, oldest first. */
export function* deletedVersions(history: History): Iterable<KeyValue> {
  const deletedAt = new Map<string, number>();
  for (const event of history()) if (event.kind === "delete") deletedAt.set(event.key, event.revision);
  for (const event of history())
    if (event.kind === "put" && event.revision < (deletedAt.get(event.entry.key) ?? 0)) yield event.entry;
}

/** Yields the versions of each key that was written or deleted after a revision, oldest first. */
export function* changedVersions(history: History, afterRevision: number): Iterable<KeyValue> {
  const changed = new Set<string>();
  for (const event of history())
    if (event.revision > afterRevision) changed.add(event.kind === "put" ? event.entry.key : event.key);
  for (const event of history()) if (event.kind === "put" && changed.has(event.entry.key)) yield event.entry;
}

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
