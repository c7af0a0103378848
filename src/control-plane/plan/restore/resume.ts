// Says how an unfinished restore goes on: the finding that offers the ways out, and the refusals of `--finish` and `--go-back`.

import { toMinute } from "../../../certificates/fault-text";
import { type Advice, advice, bareKey, commandFor, declarationFile, inProject, quorate } from "../../../core/advice";
import { type Finding, fault, note } from "../../../core/finding";
import { type NextAction, restoreNewestBackup } from "../../../core/next-action";
import { unfinishedRestoreCode } from "../../../core/next-step";
import { type ObservedView, observedViews } from "../../../etcd/assessment";
import { bootstrapClusterId, restoreToken } from "../../../etcd/cluster-id";
import type { EtcdDeclaration } from "../../../etcd/declaration";
import { clusterHeldBy, mayRun, revisionHeldBy } from "../../../etcd/observation";
import { viewOf } from "../../../etcd/plan/assess/views";
import { editRestore } from "../../../etcd/plan/restore/recovery-advice";
import { isListedAt } from "../../../etcd/settings";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import type { RestoreRecord } from "../../../nodes/restore-record";
import { canRestartOldCluster, hasClusterOf, oldMembers } from "./recorded-data";
import {
  findOpenRecord,
  findRestoreRecord,
  highestRevisionOn,
  isAsRecorded,
  isCurrent,
  standingOf,
} from "./unfinished";

export const damagedRecordKind = "restore-record-damaged";

const finishCommand = commandFor({ kind: "restore", source: { kind: "finish" } });
const backCommand = commandFor({ kind: "restore", source: { kind: "go-back" } });
const startRest = advice`to start what the restore has left stopped, run ${backCommand}`;

export interface ResumeRefusal {
  readonly reason:
    | "restore-none-unfinished"
    | "restore-unfinished"
    | "restore-source-damaged"
    | "restore-source-behind";
  readonly message: string;
  readonly nextStep: Advice;
  readonly nextActions?: readonly NextAction[];
}

type Replaced = NonNullable<RestoreRecord["replaced"]>;

export type Resumption =
  /** The old members only need a start. */
  | { readonly kind: "restart" }
  | { readonly kind: "survivor"; readonly node: string }
  /** The snapshot that the restore has put on a node. */
  | { readonly kind: "snapshot"; readonly record: RestoreRecord; readonly sha256: string }
  /** The newest data of the replaced cluster, in place or archived. */
  | { readonly kind: "old-data"; readonly record: RestoreRecord; readonly replaced: Replaced }
  | ({ readonly kind: "refused" } & ResumeRefusal);

/** Decides what `--finish` or `--go-back` does. The command may have been printed long ago, so only the nodes' state counts. */
export function resumeRestore(
  { way, rollBack }: { readonly way: "finish" | "go-back"; readonly rollBack?: boolean | undefined },
  etcd: EtcdDeclaration,
  observations: readonly NodeObservation[],
): Resumption {
  // guard: go-back-with-declared-restore
  if (way === "go-back" && etcd.restore !== undefined && etcd.restore.name === findOpenRecord(observations)?.name)
    return {
      kind: "refused",
      reason: "restore-unfinished",
      message: "cannot go back while this restore is declared, because the next plan would continue it",
      nextStep: advice`remove ${bareKey("etcd.restore")} from ${declarationFile}, then run the same command again`,
      nextActions: [editRestore(undefined)],
    };
  const record = findRestoreRecord(observations);
  const look = advice`run ${quorate("doctor")} to see what the cluster needs`;
  const none = { kind: "refused", reason: "restore-none-unfinished", nextStep: look } as const;
  if (record === undefined)
    return { ...none, message: "no node that answers has an intact record of an unfinished restore" };
  const standing = standingOf(record, observations);
  const views = observedViews(observations.map(viewOf));
  // The restored cluster is whole before the restore's last restarts.
  const hasRestartsLeft = record.phase === "joining" && standing === "ended" && hasClusterOf(record, etcd, views);
  if (way === "finish" && hasRestartsLeft && oldMembers(record, views).length === 0)
    return recordedSource(record, etcd);
  const ended = `${describeBegin(record)}; that restore has ended, because the cluster has served since`;
  // guard: resume-ended-restore
  if (standing === "ended") return { ...none, message: ended };
  if (standing === "overtaken" && way === "go-back") return { kind: "restart" };
  // guard: finish-overtaken-restore
  if (standing === "overtaken") return { ...none, message: ended, nextStep: startRest };
  // guard: finish-with-outdated-roll-back
  if (way === "finish" && rollBack === true && !isAsRecorded(record, views))
    return {
      kind: "refused",
      reason: "restore-unfinished",
      message: `${describeBegin(record)}; the cluster may have accepted writes since, which --roll-back does not cover`,
      nextStep: waysOut(record, views, false),
    };
  if (way === "finish") return recordedSource(record, etcd);
  if (record.replaced === undefined)
    return {
      kind: "refused",
      reason: "restore-source-damaged",
      message: "cannot go back: no member had usable data before the restore",
      nextStep: advice`run ${finishCommand}, or restore another source`,
    };
  if (canRestartOldCluster(record, views)) return { kind: "restart" };
  // A restore stops every member before it moves any data.
  const [running] = oldMembers(record, views)
    .filter((view) => mayRun(view.etcd))
    .sort((a, b) => (revisionHeldBy(b.etcd) ?? 0) - (revisionHeldBy(a.etcd) ?? 0));
  return running !== undefined && (revisionHeldBy(running.etcd) ?? 0) >= record.replaced.revision
    ? { kind: "survivor", node: running.node }
    : { kind: "old-data", record, replaced: record.replaced };
}

function recordedSource(record: RestoreRecord, etcd: EtcdDeclaration): Resumption {
  const { source, members } = record;
  if (source.kind === "snapshot") return { kind: "snapshot", record, sha256: source.sha256 };
  // Another operator may have other names for the nodes.
  const peerUrl = members.find(({ node }) => node === source.node)?.peerUrl ?? "";
  const own = Object.entries(etcd.members).find(([, member]) => isListedAt([peerUrl], member));
  return { kind: "survivor", node: own?.[0] ?? source.node };
}

/** Returns the newest intact data of the replaced cluster that was found, or the refusal to go back to it. */
export function checkOldData<Found extends { readonly directory: string; readonly revision: number }>(
  { revision }: Replaced,
  newest: Found | undefined,
): Found | ResumeRefusal {
  // guard: go-back-to-older-data
  if (newest === undefined || newest.revision < revision)
    return {
      reason: "restore-source-behind",
      message: `cannot go back: the old cluster had reached revision ${revision}, and ${newest === undefined ? "no intact data of it was found" : `${newest.directory} has ${newest.revision}`}`,
      nextStep: advice`bring back every node, or run ${finishCommand}; to restore older data anyway, name it with --data-dir`,
    };
  return newest;
}

/** The nodes may have lost the evidence of a repair, together with their data. `stored` is the highest revision of the backups. */
// guard: resume-restore-behind-backup
export function refuseBehindBackup(
  stored: number,
  observations: readonly NodeObservation[],
): ResumeRefusal | undefined {
  if (stored <= highestRevisionOn(observations)) return undefined;
  return {
    reason: "restore-source-behind",
    message: `a backup has revision ${stored}, which is newer than all data of the unfinished restore`,
    nextStep: advice`run ${commandFor(restoreNewestBackup)} to restore the newest backup`,
    nextActions: [restoreNewestBackup],
  };
}

/** Returns the findings about the nodes' records. */
export function restoreFindings(observations: readonly NodeObservation[]): readonly Finding[] {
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
  return record === undefined || isRunning ? damaged : [describeUnfinished(record, observations), ...damaged];
}

function describeUnfinished(record: RestoreRecord, observations: readonly NodeObservation[]): Finding {
  const begun = describeBegin(record);
  const details = { about: "etcd", code: unfinishedRestoreCode, variant: record.phase };
  if (record.phase === "preparing") {
    const cause = `${begun}, and stopped before it had changed etcd's data`;
    const nextStep = advice`if the restore is still needed, start it again with ${quorate("restore", "--help")}`;
    return note(unfinishedRestoreCode, "etcd", cause, { ...details, nextStep });
  }
  const isRecent = isCurrent(record, observations);
  const report = isRecent ? fault : note;
  if (standingOf(record, observations) === "overtaken") {
    const cause = `${begun}; the cluster serves again without it, but a member or an API server is still stopped`;
    return report(unfinishedRestoreCode, "etcd", cause, { ...details, variant: "overtaken", nextStep: startRest });
  }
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
  return report(unfinishedRestoreCode, "etcd", `${begun}, and has not finished: ${state}`, {
    ...details,
    nextStep: isRecent ? ways : advice`ignore this if the cluster has worked since; otherwise, ${ways}`,
    evidence: archives.length === 0 ? undefined : `the old data is archived in ${archives.join(", ")}`,
  });
}

export function describeSource({ source }: RestoreRecord): string {
  return source.kind === "survivor" ? `the data on ${source.node}` : source.description;
}

function describeBegin(record: RestoreRecord): string {
  return `at ${toMinute(record.startedAtSeconds)} UTC, ${record.operator} began to restore ${describeSource(record)}`;
}

/** Offers the way with the newest data first. */
function waysOut(record: RestoreRecord, views: readonly ObservedView[], isRecent: boolean): Advice {
  const { replaced, isRollBack, phase } = record;
  const isUnchanged = isAsRecorded(record, views);
  const hasOld = oldMembers(record, views).length > 0;
  const isAgreed = isRecent && isRollBack && hasOld && isUnchanged;
  const command = isAgreed
    ? commandFor({ kind: "restore", source: { kind: "finish" }, rollBack: true })
    : finishCommand;
  const finish = advice`to finish the restore, run ${command}`;
  if (replaced === undefined) return finish;
  const cost = phase === "joining" ? ", which asks before it discards the writes since" : "";
  const byUp = canRestartOldCluster(record, views)
    ? inProject(advice`; without a declared restore, ${quorate("up")} goes back too`)
    : "";
  const back = advice`to go back to the data from before the restore, run ${backCommand}${cost}${byUp}`;
  const isOldNewer =
    phase !== "joining" && (isRollBack || (hasOld && !isUnchanged && record.source.kind !== "survivor"));
  return isOldNewer ? advice`${back}; ${finish}` : advice`${finish}; ${back}`;
}
