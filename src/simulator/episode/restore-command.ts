// Simulates what `quorate restore` does before the repair loop: it opens the newest backup and makes the request.

import type { BackupFiles, NodeFiles } from "../../control-plane/backup-files";
import type { ConvergeEvent } from "../../control-plane/converge/round";
import { planLive } from "../../control-plane/doctor/live-plan";
import { noHistory } from "../../control-plane/plan/propose/etcd";
import { deliverStep } from "../../control-plane/plan/restore/propose";
import { canRestartOldCluster } from "../../control-plane/plan/restore/recorded-data";
import { hasRestoredData, withRestore } from "../../control-plane/plan/restore/request";
import { findRestoreRecord } from "../../control-plane/plan/restore/unfinished";
import { actionsOf } from "../../core/advice";
import type { RestoreAction, RestorePkiAction } from "../../core/next-action";
import { unfinishedRestoreCode } from "../../core/next-step";
import { type ObservedView, observedViews } from "../../etcd/assessment";
import type { EtcdRestore } from "../../etcd/declaration";
import { revisionHeldBy } from "../../etcd/observation";
import { heldClusters } from "../../etcd/plan/assess/cluster-identity";
import { viewOf } from "../../etcd/plan/assess/views";
import { worldNodes } from "../../etcd/world/etcd-world";
import { contentSum, snapshotContent } from "../../etcd/world/new-ids";
import type { RestoreRecord } from "../../nodes/restore-record";
import { advance } from "../advance";
import { compareWithBackup } from "../backup-files";
import { unreachableReason } from "../power";
import { type Subject, storeDirectory } from "../rehearsal/subject";
import { runStep } from "../script";
import { nodeOf, type StoredBackup, type World } from "../world";
import { observeSite, type Site } from "./site";

export type RestoreOptions = Partial<
  Pick<RestoreAction, "source" | "rollBack" | "files" | "filesOnly" | "otherCluster">
>;

export interface RestoreRun extends Pick<Subject, "controlPlane" | "request" | "compareFiles"> {
  /** The world, with the snapshot on the operator's machine. */
  readonly world: World;
  readonly noteEvent: (event: ConvergeEvent) => void;
}

/** Returns undefined if the command only starts the old members, or has no source. `fresh` is the name of a new restore. */
export function openRestore(site: Site, options: RestoreOptions, fresh: string): RestoreRun | undefined {
  const { world, controlPlane: declared } = site;
  const observations = observeSite(site);
  const views = observations.map(viewOf);
  const observed = observedViews(views);
  const last = findRestoreRecord(observations);
  const isOnNodes = options.source?.kind === "finish" || options.source?.kind === "go-back";
  const backup = isOnNodes ? sourceOnNodes(site, options, last, observed) : world.backups?.[0];
  if (backup === undefined) return undefined;
  const isSame = last?.source.kind === "snapshot" && last.source.sha256 === backup.sha256;
  const name = isSame && last.phase !== "ended" ? last.name : fresh;
  const { files: mode = isOnNodes ? "none" : "missing", filesOnly = false } = options;
  const { sha256, record } = backup;
  const snapshot = { file: `${storeDirectory}/${record.id}.db`, sha256, revision: record.revision };
  const cas = Object.values(backup.archives).flatMap(({ certificates }) => certificates.authorities);
  const restore: EtcdRestore = {
    name,
    ...(options.otherCluster === true && { otherCluster: true }),
    source: {
      kind: "snapshot",
      ...snapshot,
      aboveRevision: Math.max(record.revision, ...observed.map(({ etcd }) => revisionHeldBy(etcd) ?? 0)),
      authorities: mode === "none" ? [] : [...new Set(cas.flatMap(({ fingerprints }) => fingerprints))],
      ...(options.rollBack === true && { replacesClusters: heldClusters(observed).toSorted() }),
    },
  };
  const controlPlane = filesOnly ? declared : withRestore(declared, restore);
  // As in the provider, a node is compared when it is first reached, and again after each attempt to write its files.
  const compared = new Map<string, NodeFiles>();
  const compareFiles = (now: World): BackupFiles => {
    const reached = Object.keys(controlPlane.nodes).filter(
      (node) => unreachableReason(nodeOf(now, node)) === undefined,
    );
    for (const node of reached.filter((other) => !compared.has(other))) {
      const { etcd, nodes } = controlPlane;
      const isRestored = etcd !== undefined && hasRestoredData(etcd, observeSite({ ...site, world: now }).map(viewOf));
      const request = { backup, isRestored, declared: filesOnly ? nodes[node]?.files : undefined };
      compared.set(node, compareWithBackup(now, node, { ...request, mode: mode === "replace" ? mode : "missing" }));
    }
    const takenAtSeconds = Date.parse(record.takenAt) / 1000;
    return { nodes: reached.flatMap((node) => compared.get(node) ?? []), takenAtSeconds };
  };
  const { etcd } = world;
  const isOpen = etcd === undefined || etcd.backups.some(({ file }) => file === snapshot.file);
  return {
    controlPlane,
    request: filesOnly ? "files" : "data",
    compareFiles: mode === "none" ? undefined : compareFiles,
    world: isOpen
      ? world
      : { ...world, etcd: { ...etcd, backups: [...etcd.backups, { ...snapshot, takenAtSeconds: 0 }] } },
    noteEvent: (event) => {
      if (event.kind === "step-ended" && event.step.kind === "deliverPki") compared.delete(event.step.node);
    },
  };
}

/** Returns the snapshot of `--finish` or `--go-back`, as a backup without files. */
function sourceOnNodes(
  { world }: Site,
  { source }: RestoreOptions,
  record: RestoreRecord | undefined,
  views: readonly ObservedView[],
): StoredBackup | undefined {
  const [model] = world.backups ?? [];
  if (record === undefined || record.phase === "ended" || model === undefined || world.etcd === undefined)
    return undefined;
  if (source?.kind === "go-back" && canRestartOldCluster(record, views)) return undefined;
  const { groups } = world.etcd;
  const nodes = worldNodes(world.etcd);
  const old = nodes
    .flatMap(({ data, archive }) => [data, ...archive])
    .filter((data) => data.kind === "present")
    .filter(({ group }) => groups[group]?.clusterId === record.replaced?.clusterId)
    .map(({ group, revision }) => ({ group, revision, sha256: contentSum(snapshotContent(group, revision, false)) }));
  const delivered = nodes
    .flatMap(({ snapshots }) => snapshots)
    .filter(({ sha256 }) => record.source.kind === "snapshot" && sha256 === record.source.sha256);
  const [found] = (source?.kind === "finish" ? delivered : old).toSorted((a, b) => b.revision - a.revision);
  if (found === undefined) return undefined;
  const { group, revision, sha256 } = found;
  return { ...model, group, sha256, archives: {}, record: { ...model.record, id: sha256.slice(0, 12), revision } };
}

/** Returns the command that doctor prints for an unfinished restore, if it prints one. */
export function offeredWay(site: Site, way: "finish" | "go-back"): RestoreAction | undefined {
  const { controlPlane, recorded } = site;
  const { notes } = planLive(controlPlane, observeSite(site), { ...noHistory, ...recorded });
  const actions = notes.filter(({ kind }) => kind === unfinishedRestoreCode).flatMap((found) => actionsOf(found));
  return actions.filter((action) => action.kind === "restore").find(({ source }) => source.kind === way);
}

/** Returns the world after the node has got the chosen files of the newest backup, or undefined if there is nothing to write. */
export function restorePki(site: Site, { node, paths, replaceAuthorities }: RestorePkiAction): World | undefined {
  const { world, controlPlane } = site;
  const backup = world.backups?.find(({ archives }) => archives[node] !== undefined);
  const selection = { declared: controlPlane.nodes[node]?.files ?? {}, paths, replaceAuthorities };
  const files = backup && compareWithBackup(world, node, { ...selection, backup, mode: "missing", isRestored: false });
  const [step] = files === undefined ? [] : deliverStep(files, controlPlane.archiveDirectory);
  const done = step && runStep(world, step, { holder: "operator", host: "laptop" });
  return done?.outcome?.kind === "done" ? advance(done.world, 1) : undefined;
}
