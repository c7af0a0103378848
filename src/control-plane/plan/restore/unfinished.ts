// Reads the nodes' records of the last restore, and reports a restore that has not finished.

import { toMinute } from "../../../certificates/fault-text";
import { advice, commandFor, inProject, quorate } from "../../../core/advice";
import { type Finding, fault, note } from "../../../core/finding";
import { unfinishedRestoreCode } from "../../../core/next-step";
import { type ObservedView, observedViews } from "../../../etcd/assessment";
import { bootstrapClusterId, bootstrapMemberId, restoreToken } from "../../../etcd/cluster-id";
import { answered, clusterHeldBy, type EtcdObservation, revisionHeldBy } from "../../../etcd/observation";
import { viewOf } from "../../../etcd/plan/assess/views";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import type { RestoreRecord } from "../../../nodes/restore-record";
import type { ControlPlaneDeclaration } from "../../declaration";
import { canRestartOldCluster, oldMembers } from "./recorded-data";

/** After this time, the cluster may have been repaired by hand and have failed again for another reason. */
const currentSeconds = 24 * 3600;

export const damagedRecordKind = "restore-record-damaged";

export function isCurrent({ writtenAtSeconds }: RestoreRecord, observations: readonly NodeObservation[]): boolean {
  return timeOn(observations) - writtenAtSeconds <= currentSeconds;
}

/** Returns the latest time on the nodes' clocks, in Unix seconds. */
export function timeOn(observations: readonly NodeObservation[]): number {
  return Math.max(0, ...observations.map((own) => (own.kind === "observed" && valueIn(own.host)?.timeSeconds) || 0));
}

/** Returns the newest intact record. */
export function findRestoreRecord(observations: readonly NodeObservation[]): RestoreRecord | undefined {
  return observations
    .flatMap((node) => (node.kind === "observed" ? (valueIn(node.restore) ?? []) : []))
    .sort((a, b) => b.writtenAtSeconds - a.writtenAtSeconds)[0];
}

export function findOpenRecord(observations: readonly NodeObservation[]): RestoreRecord | undefined {
  const record = findRestoreRecord(observations);
  return record?.phase === "ended" ? undefined : record;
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
  const serving = members.filter(({ read }) => read.kind === "seen");
  const isComplete = (etcd: EtcdObservation): boolean =>
    (answered(etcd.members) ?? []).filter(({ isLearner }) => !isLearner).length >= voters &&
    etcd.writers.every(({ isRunning }) => isRunning);
  const isPaused = members.some(({ service }) => service.isPaused);
  return new Set(serving.map(clusterHeldBy)).size === 1 && serving.every(isComplete) && !isPaused;
}

/** Returns the recorded members, for the discovery of a cluster that not all of them have joined. */
export function recordedMembers({ name: token, members }: RestoreRecord) {
  return members.map(({ name, peerUrl }) => ({ id: bootstrapMemberId(peerUrl, token), name, peerUrls: [peerUrl] }));
}

/** Returns the findings about the nodes' records. `isOver` says whether the cluster is whole. */
export function restoreFindings(
  observations: readonly NodeObservation[],
  isOver: (record: RestoreRecord) => boolean,
): readonly Finding[] {
  const record = findOpenRecord(observations);
  const observed = observations.filter((node) => node.kind === "observed");
  const damaged = observed.flatMap(({ node, restore }) =>
    restore?.kind === "unknown"
      ? note(damagedRecordKind, node, restore.reason, {
          nextStep:
            "ask the other operators whether a restore is unfinished; the next repair of etcd replaces the record",
        })
      : [],
  );
  // The lock's own refusal names a restore that is still running.
  const isRunning = observed.some(({ host }) => valueIn(host)?.lock !== undefined);
  if (record === undefined || isRunning || isOver(record)) return damaged;
  const begun = `at ${toMinute(record.startedAtSeconds)} UTC, ${record.operator} began to restore ${describeSource(record)}`;
  const details = { about: "etcd", code: unfinishedRestoreCode, variant: record.phase };
  if (record.phase === "preparing") {
    const cause = `${begun}, and stopped before it had changed etcd's data`;
    const nextStep = advice`if the restore is still needed, start it again with ${quorate("restore", "--help")}`;
    return [note(unfinishedRestoreCode, "etcd", cause, { ...details, nextStep }), ...damaged];
  }
  const isRecent = isCurrent(record, observations);
  const views = observedViews(observations.map(viewOf));
  // The record is written before each step, so it can be one step behind.
  const founded = record.members.map(({ peerUrl }) => bootstrapClusterId([peerUrl], restoreToken(record)));
  const isJoining =
    record.phase === "joining" || views.some(({ etcd }) => founded.some((id) => id === clusterHeldBy(etcd)));
  const state = isJoining ? "a member has the restored data" : "no member has the restored data yet";
  const ways = waysOut(isJoining ? { ...record, phase: "joining" } : record, views, isRecent);
  const archives = views.flatMap(({ node, etcd }) => {
    const own = etcd.data.archives?.find(({ clusterId }) => clusterId === record.replaced?.clusterId);
    return own === undefined ? [] : `${node}:${own.path}`;
  });
  const found = (isRecent ? fault : note)(unfinishedRestoreCode, "etcd", `${begun}, and has not finished: ${state}`, {
    ...details,
    nextStep: isRecent ? ways : advice`ignore this if the cluster has worked since; otherwise, ${ways}`,
    evidence: archives.length === 0 ? undefined : `the old data is archived in ${archives.join(", ")}`,
  });
  return [found, ...damaged];
}

export function describeSource({ source }: RestoreRecord): string {
  return source.kind === "survivor" ? `the data on ${source.node}` : source.description;
}

/** The first operator's consent to a rollback does not cover writes that the old cluster has accepted since. */
function waysOut(record: RestoreRecord, views: readonly ObservedView[], isRecent: boolean) {
  const { replaced, isRollBack, phase } = record;
  const old = oldMembers(record, views);
  const isUnchanged = old.every(({ etcd }) => (revisionHeldBy(etcd) ?? Infinity) <= (replaced?.revision ?? 0));
  const isAgreed = isRecent && isRollBack && old.length > 0 && isUnchanged;
  const finish = commandFor({ kind: "restore", source: { kind: "finish" }, ...(isAgreed && { rollBack: true }) });
  if (replaced === undefined) return advice`to finish the restore, run ${finish}`;
  const back = commandFor({ kind: "restore", source: { kind: "go-back" } });
  const cost = phase === "joining" ? ", which asks before it discards the writes since" : "";
  const byUp = canRestartOldCluster(record, views)
    ? inProject(advice`; without a declared restore, ${quorate("up")} goes back too`)
    : "";
  return advice`to finish the restore, run ${finish}; to go back to the data from before it, run ${back}${cost}${byUp}`;
}
