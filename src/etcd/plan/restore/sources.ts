// Lists the copies of the data from which a cluster without a quorum can be recovered, newest first.

import { basename } from "node:path";
import { backupFileName, type EtcdBackup, type EtcdQuorum, observedViews, storedWith } from "../../assessment";
import { idsRestoredUnder, offeredRestoreNames, restoreFileName } from "../../cluster-id";
import { copyPath } from "../../local-copy";
import { isSameId, type MemberId } from "../../member-id";
import { answered, clusterHeldBy, type EtcdObservation, revisionHeldBy } from "../../observation";
import { canRun, type Planning } from "../../planning";
import { isEmptyStore } from "../adopt";
import { type ClusterIdentity, identifyCluster, isForeign } from "../assess/cluster-identity";
import { whyEmptied } from "../assess/emptied";
import { ownIdentity, predates } from "../assess/own-identity";
import { servingClusters } from "../assess/votes";
import { findForeignSurvivor } from "./foreign-source";

interface DataCopy {
  /** Undefined if unknown. The copy is then assumed to belong to the declared cluster. */
  readonly clusterId: MemberId | undefined;
  /** Undefined if the member is not responding. Its database is read once it is stopped. */
  readonly revision: number | undefined;
}

/** A survivor: a member that still has usable data but is not part of a serving cluster. */
export interface SurvivorSource extends DataCopy {
  readonly kind: "survivor";
  readonly node: string;
  readonly etcd: EtcdObservation;
}

export interface SnapshotSource extends DataCopy {
  readonly kind: "snapshot";
  readonly backup: EtcdBackup;
  /** The snapshot's location, if it has not been copied to the operator's machine yet. */
  readonly onNode?: { readonly node: string; readonly path: string };
}

/** A serving cluster that is not accepted as the declared one. It needs the operator's approval, not a restore. */
export interface ServingSource extends DataCopy {
  readonly kind: "serving";
  readonly quorum: EtcdQuorum;
}

export type RestoreSource = SurvivorSource | SnapshotSource | ServingSource;

export function identityOf({ input }: Pick<Planning, "input">): ClusterIdentity {
  return identifyCluster(input.etcd, observedViews(input.views), input.history);
}

/** Returns every usable copy: the declared cluster's successor, its own copies by revision, then the copies from other clusters. */
export function restoreSources(planning: Planning): readonly RestoreSource[] {
  const identity = identityOf(planning);
  const kept = planning.input.history.backups.map(
    (backup): SnapshotSource => ({ kind: "snapshot", clusterId: undefined, revision: backup.revision, backup }),
  );
  const facts = { ...planning.input, views: observedViews(planning.input.views) };
  const serving = servingSources(planning).filter(({ quorum }) => whyEmptied(facts, quorum) === undefined);
  const all = [...serving, ...survivors(planning), ...kept, ...snapshotsOnNodes(planning)];
  const unconfirmed = kept.filter(({ backup }) => backup.isUnconfirmed === true);
  const foreign = all.filter(({ clusterId }) => isForeign(identity, clusterId));
  const own = all.filter((source) => !foreign.includes(source) && !unconfirmed.some((other) => other === source));
  const isReplaced = !facts.views.some(({ etcd }) => isSameId(answered(etcd.status)?.clusterId, identity.id));
  const earlier = own.length > 0 ? own : unconfirmed;
  const successors = foreign.filter((source) => isReplaced && maySucceed(source, earlier));
  const others = foreign.filter((source) => !successors.includes(source));
  const foreignIds = [...new Set(others.map(({ clusterId }) => clusterId))];
  return [
    ...successors,
    ...insertByAge(newestFirst(own), unconfirmed),
    ...foreignIds.flatMap((id) => newestFirst(others.filter(({ clusterId }) => clusterId === id))),
  ];
}

/** Recognizes a cluster that was restored since the state was recorded. The snapshots that are left of the recorded one are then older. */
function maySucceed(source: RestoreSource, own: readonly RestoreSource[]): boolean {
  if (source.kind !== "serving" || source.quorum.createdAtSeconds !== undefined || own.length === 0) return false;
  return own.every((copy) => copy.kind === "snapshot" && copy.backup.revision <= source.quorum.revision);
}

/** Checks whether a member must be stopped before its revision can be read. A running etcd locks its database. */
export function isUnread(etcd: EtcdObservation): boolean {
  const { state, damage, isQuarantined } = etcd.data;
  const mayBeSound = state === "present" && damage === undefined && !isQuarantined;
  return mayBeSound && revisionHeldBy(etcd) === undefined && canRun(etcd);
}

/** Checks whether the service has failed or restarted since it was last started. */
export function hasFailed({ service }: EtcdObservation): boolean {
  return service.state === "failed" || (service.restarts ?? 0) > 0;
}

/** Returns the declared cluster's verified snapshots that a repair left on the nodes, unless they are also on the operator's machine. */
export function snapshotsOnNodes(planning: Pick<Planning, "input">): readonly SnapshotSource[] {
  const { views, history } = planning.input;
  const { id: clusterId } = identityOf(planning);
  if (clusterId === undefined) return [];
  const generation = ownIdentity(planning.input).generations.findLast((own) => own.clusterId === clusterId);
  return observedViews(views).flatMap(({ node, etcd, lastRestore }) =>
    (answered(etcd.snapshots)?.files ?? []).flatMap(({ path, sha256, takenAtSeconds, revision, isVerified }) => {
      // A restore that was given up may have left the only copy of its survivor's data.
      const isOfSurvivor =
        lastRestore?.source.kind === "survivor" &&
        lastRestore.replaced?.clusterId === clusterId &&
        basename(path) === restoreFileName(lastRestore);
      const isOwn =
        (basename(path).startsWith(`${clusterId}-r`) || isOfSurvivor) && !predates(takenAtSeconds, generation);
      const isKept = storedWith(history, sha256) !== undefined;
      if (!isVerified || revision === undefined || !isOwn || isKept) return [];
      const named = { revision, takenAtSeconds, sha256 };
      const backup = { ...named, file: copyPath(history, backupFileName(named)) };
      return [{ kind: "snapshot" as const, clusterId, revision, backup, onNode: { node, path } }];
    }),
  );
}

export function servingSources({ input }: Planning): readonly ServingSource[] {
  return servingClusters(input.etcd, observedViews(input.views))
    .filter(({ revision }) => !isEmptyStore(revision, 0))
    .map((quorum) => ({ kind: "serving", clusterId: quorum.clusterId, revision: quorum.revision, quorum }));
}

function survivors(planning: Planning): readonly SurvivorSource[] {
  const serving = servingSources(planning);
  return observedViews(planning.input.views).flatMap(({ node, etcd }): readonly SurvivorSource[] => {
    const { data, read, status, keyCount } = etcd;
    const revision = revisionHeldBy(etcd);
    const isSound = data.state === "present" && !data.isQuarantined && data.damage === undefined;
    const isServing =
      read.kind === "seen" || serving.some(({ quorum }) => isSameId(quorum.leaderId, answered(status)?.leaderId));
    const hasData = revision === undefined ? isUnread(etcd) : !isEmptyStore(revision, answered(keyCount));
    if (!isSound || isServing || !hasData || findForeignSurvivor(planning.input, node) !== undefined) return [];
    return [{ kind: "survivor", clusterId: clusterHeldBy(etcd), revision, node, etcd }];
  });
}

/** Sorts the copies of one cluster. An unresponsive member may have any revision, so it ranks with the newest. */
function newestFirst(sources: readonly RestoreSource[]): readonly RestoreSource[] {
  const newest = Math.max(0, ...sources.map(({ revision }) => revision ?? 0));
  const raftIndexOf = (source: RestoreSource): number =>
    source.kind === "survivor" ? (answered(source.etcd.status)?.raftIndex ?? 0) : 0;
  return [...sources].sort(
    (a, b) =>
      (b.revision ?? newest) - (a.revision ?? newest) || rankOf(a) - rankOf(b) || raftIndexOf(b) - raftIndexOf(a),
  );
}

/** Ranks copies with the same revision. Copies that need less work and carry less risk come first. */
function rankOf(source: RestoreSource): number {
  if (source.kind === "serving") return 0;
  if (source.kind === "snapshot") return source.onNode === undefined ? 5 : 6;
  return (hasFailed(source.etcd) ? 3 : 1) + (source.revision === undefined ? 1 : 0);
}

/**
 * Inserts the unconfirmed snapshots. They are ordered by timestamp, because they may predate a restore, and their revisions would then
 * not be comparable.
 */
function insertByAge(
  sorted: readonly RestoreSource[],
  unconfirmed: readonly SnapshotSource[],
): readonly RestoreSource[] {
  const merged = [...sorted];
  for (const source of unconfirmed) {
    const { takenAtSeconds } = source.backup;
    const isAtLeastAsNew = (other: RestoreSource): boolean =>
      other.kind !== "snapshot" || other.backup.takenAtSeconds >= takenAtSeconds;
    merged.splice(merged.map(isAtLeastAsNew).lastIndexOf(true) + 1, 0, source);
  }
  return merged;
}

/** Returns a restore name that does not appear in the declaration, in the stack's state or on any node. */
export function unusedRestoreName(planning: Planning): string {
  const { etcd, history } = planning.input;
  const views = observedViews(planning.input.views);
  const held = views.flatMap((view) => clusterHeldBy(view.etcd) ?? []);
  const files = views.flatMap((view) => answered(view.etcd.snapshots)?.files ?? []);
  const isUsed = (name: string): boolean =>
    [etcd.restore?.name, history.lastRestore].includes(name) ||
    files.some(({ path }) => path.endsWith(`/${restoreFileName({ name })}`)) ||
    idsRestoredUnder(etcd, name).some((id) => held.includes(id) || isSameId(id, history.lastClusterId));
  const names = offeredRestoreNames(identityOf(planning).id ?? held[0]);
  const lastUsed = names.map(isUsed).lastIndexOf(true);
  return names[lastUsed + 1] ?? `restore-${Math.floor(Math.max(0, ...views.map(({ timeSeconds }) => timeSeconds)))}`;
}
