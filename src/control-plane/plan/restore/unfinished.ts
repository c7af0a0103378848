// Reads the nodes' records of the last restore, and holds them against the cluster. A record says what was begun. A repair by hand
// does not update it, so only the members show whether the restore is still open.

import { type ObservedView, observedViews } from "../../../etcd/assessment";
import { bootstrapMemberId } from "../../../etcd/cluster-id";
import { answered, clusterHeldBy, type EtcdObservation, revisionHeldBy } from "../../../etcd/observation";
import { viewOf } from "../../../etcd/plan/assess/views";
import { hasUsableData } from "../../../etcd/plan/restore/held-data";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import type { RestoreRecord } from "../../../nodes/restore-record";
import type { ControlPlaneDeclaration } from "../../declaration";
import { oldMembers } from "./recorded-data";

/** "overtaken": the cluster has served since, so no data may be replaced for this restore, but something is still stopped for it. */
export type Standing = "open" | "overtaken" | "ended";

/** After this time, the cluster may have been repaired by hand, and have lost every sign of that with its data. */
const currentSeconds = 24 * 3600;

export function isCurrent({ writtenAtSeconds }: RestoreRecord, observations: readonly NodeObservation[]): boolean {
  return timeOn(observations) - writtenAtSeconds <= currentSeconds;
}

/** Returns the latest time on the nodes' clocks, in Unix seconds. */
export function timeOn(observations: readonly NodeObservation[]): number {
  return Math.max(0, ...observations.map((own) => (own.kind === "observed" && valueIn(own.host)?.timeSeconds) || 0));
}

/** Returns the newest intact record. Its phase may be out of date: see `standingOf`. */
export function findRestoreRecord(observations: readonly NodeObservation[]): RestoreRecord | undefined {
  return observations
    .flatMap((node) => (node.kind === "observed" ? (valueIn(node.restore) ?? []) : []))
    .sort((a, b) => b.writtenAtSeconds - a.writtenAtSeconds)[0];
}

/** Returns the newest intact record, unless its restore has ended. */
export function findOpenRecord(observations: readonly NodeObservation[]): RestoreRecord | undefined {
  const record = findRestoreRecord(observations);
  return record === undefined || standingOf(record, observations) === "ended" ? undefined : record;
}

export function standingOf(record: RestoreRecord, observations: readonly NodeObservation[]): Standing {
  if (record.phase === "ended") return "ended";
  const members = observedViews(observations.map(viewOf)).map(({ etcd }) => etcd);
  // A reboot can start an empty cluster while the data is archived, even under the old cluster ID.
  const serving = members.filter((etcd) => serves(etcd) && hasUsableData(etcd) && !isBehind(record, etcd));
  if (serving.length > 0 && isWhole(observations, record.members.length)) return "ended";
  const isPaused = members.some(({ service }) => service.isPaused);
  const isRestored = (etcd: EtcdObservation): boolean => record.phase === "joining" && !isOld(record, etcd);
  if (members.some(serves)) {
    // A rollback begins while the cluster serves, so that proves a repair only if the cluster was down in between.
    if (record.wasDown !== true || serving.every(isRestored)) return "open";
    return isPaused || !members.every(hasWriters) ? "overtaken" : "ended";
  }
  const isPastRecord = (etcd: EtcdObservation): boolean =>
    isRestored(etcd) ? votersOf(etcd) >= record.members.length : isAhead(record, etcd);
  // The record is written before each step, so the members that the restore has stopped can be ahead of it.
  return !isPaused && members.filter(hasUsableData).some(isPastRecord) ? "ended" : "open";
}

/** Checks whether the nodes have no other data than the record knows. The first operator's consent covers only that. */
export function isAsRecorded(record: RestoreRecord, views: readonly ObservedView[]): boolean {
  const old = oldMembers(record, views);
  const isUnchanged = ({ etcd }: ObservedView): boolean =>
    !serves(etcd) && (revisionHeldBy(etcd) ?? Infinity) <= (record.replaced?.revision ?? 0);
  const hasOtherData = views.some((view) => hasUsableData(view.etcd) && !old.includes(view));
  return old.every(isUnchanged) && (record.phase === "joining" || !hasOtherData);
}

/** Returns the highest revision that the record or a member knows. */
export function highestRevisionOn(observations: readonly NodeObservation[]): number {
  const held = observedViews(observations.map(viewOf)).map(({ etcd }) => revisionHeldBy(etcd) ?? 0);
  return Math.max(findRestoreRecord(observations)?.revision ?? 0, ...held);
}

function serves({ read }: EtcdObservation): boolean {
  return read.kind === "seen";
}

function isOld({ replaced }: RestoreRecord, etcd: EtcdObservation): boolean {
  return replaced !== undefined && clusterHeldBy(etcd) === replaced.clusterId;
}

function isBehind(record: RestoreRecord, etcd: EtcdObservation): boolean {
  return isOld(record, etcd) && (revisionHeldBy(etcd) ?? Infinity) < (record.replaced?.revision ?? 0);
}

function isAhead(record: RestoreRecord, etcd: EtcdObservation): boolean {
  return isOld(record, etcd) && (revisionHeldBy(etcd) ?? 0) > (record.replaced?.revision ?? 0);
}

function votersOf({ members, loggedMembers = [] }: EtcdObservation): number {
  return (answered(members) ?? loggedMembers).filter(({ isLearner }) => isLearner !== true).length;
}

function hasWriters({ writers }: EtcdObservation): boolean {
  return writers.every(({ isRunning }) => isRunning);
}

/** Checks whether the record is about another etcd on the same machines, such as the one for Events. */
export function isOfOtherEtcd({ members }: RestoreRecord, { etcd }: ControlPlaneDeclaration): boolean {
  const portOf = ({ peerUrl }: { readonly peerUrl: string }) => /:\d+$/.exec(peerUrl)?.[0];
  return !Object.values(etcd?.members ?? {}).some((own) => members.some((other) => portOf(other) === portOf(own)));
}

/**
 * Checks whether one cluster serves with that many voters, and nothing is still stopped for a restore. A member that has failed since is
 * an ordinary outage.
 */
export function isWhole(observations: readonly NodeObservation[], voters: number): boolean {
  const members = observedViews(observations.map(viewOf)).map(({ etcd }) => etcd);
  const serving = members.filter(serves);
  const isComplete = (etcd: EtcdObservation): boolean => votersOf(etcd) >= voters && hasWriters(etcd);
  const isPaused = members.some(({ service }) => service.isPaused);
  return new Set(serving.map(clusterHeldBy)).size === 1 && serving.every(isComplete) && !isPaused;
}

/** Returns the recorded members, for the discovery of a cluster that not all of them have joined. */
export function recordedMembers({ name: token, members }: RestoreRecord) {
  return members.map(({ name, peerUrl }) => ({ id: bootstrapMemberId(peerUrl, token), name, peerUrls: [peerUrl] }));
}
