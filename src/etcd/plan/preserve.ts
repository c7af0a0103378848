// Requires a verified snapshot on another node before any destructive step.

import { basename } from "node:path";
import { majorityOf } from "../../core/majority";
import { type EtcdQuorum, observedViews } from "../assessment";
import { restoreFileName } from "../cluster-id";
import { openedRestore } from "../declaration";
import { isSameId } from "../member-id";
import { answered, type EtcdSnapshot } from "../observation";
import { healthyVoters, type QuorumPlanning } from "../planning";
import { type EtcdStep, etcdStepKind } from "../steps";
import { saveSnapshot } from "../steps/save-snapshot";
import { snapshotSource } from "./disk-space";
import { act, nothing, type PlanPart, refuse } from "./plan-part";
import { restoreGoal } from "./restore/goal";
import { snapshotToolBlocker } from "./tools";
import { copyVariants } from "./variants";

/** Returns the file name for a snapshot taken before a destructive step. It includes the cluster id, which a snapshot does not store. */
export function snapshotFileName(quorum: EtcdQuorum): string {
  return `${quorum.clusterId}-r${quorum.revision}.db`;
}

/**
 * Prepends a step that saves a snapshot on a node other than `target`. If no snapshot can be saved, the steps run only if none of them is
 * destructive.
 */
export function withSnapshotFirst(
  planning: QuorumPlanning,
  target: string | undefined,
  steps: readonly EtcdStep[],
): PlanPart {
  if (steps.length === 0) return nothing;
  const takesAway = steps.some((step) => etcdStepKind(step).takesAway);
  // After a restore, the restore's source snapshot is enough for adding members. Destructive steps need a new snapshot, because the
  // restore raised the revision and the source snapshot does not include that change.
  const counts = (path: string) => isOwn(planning, path) || (!takesAway && isOrigin(planning, path));
  const kept = hasFreshSnapshot(planning, target, counts) ? nothing : save(planning, target);
  // If no snapshot can be saved, refuse only destructive steps. Other steps still run, so that after an interrupted replacement, the
  // member that was already removed can rejoin.
  // guard: remove-member-without-snapshot
  if (kept.blockers.length > 0 && takesAway) return kept;
  const firstLoss = steps.findIndex((step) => etcdStepKind(step).takesAway);
  if (firstLoss < 0) return act([...kept.steps, ...steps]);
  const copies = copyVariants(planning, target);
  // guard: replace-variant-without-copy
  if (copies.blockers.length > 0) return refuse(...copies.blockers);
  return act([...copies.steps, ...kept.steps, ...steps.toSpliced(firstLoss, 0, ...copies.afterStop)]);
}

/** Saves a snapshot unless a node has a fresh one of this cluster. */
export function keepSnapshot(planning: QuorumPlanning, reason: string): PlanPart {
  return hasFreshSnapshot(planning, undefined, (path) => isOwn(planning, path))
    ? nothing
    : save(planning, undefined, reason);
}

/**
 * Saves a snapshot if the quorum depends on running members whose data was deleted. The snapshot is saved even while the repair of these
 * members is blocked, because they could restart without data and elect a leader that has no data.
 */
export function keepEndangeredData(planning: QuorumPlanning): readonly EtcdStep[] {
  const wiped = planning.assessment.members.filter(({ state }) => state === "wiped-running");
  const voters = planning.quorum.members.filter(({ isLearner }) => !isLearner);
  if (voters.length - wiped.length >= majorityOf(voters.length)) return [];
  return keepSnapshot(planning, "too few members still have their data on disk").steps;
}

function isOwn({ quorum }: QuorumPlanning, path: string): boolean {
  return basename(path).startsWith(`${quorum.clusterId}-`);
}

/** Checks whether a node other than the target has a fresh snapshot that `counts` accepts. */
function hasFreshSnapshot(
  planning: QuorumPlanning,
  target: string | undefined,
  counts: (path: string) => boolean,
): boolean {
  return observedViews(planning.input.views).some(
    ({ node, etcd, timeSeconds }) =>
      node !== target &&
      answered(etcd.snapshots)?.files.some((file) => counts(file.path) && isFresh(planning, file, timeSeconds)),
  );
}

/** Checks whether the declared restore created this cluster from the snapshot at `path`. */
function isOrigin(planning: QuorumPlanning, path: string): boolean {
  const restore = openedRestore(planning.input.etcd);
  if (restore === undefined || basename(path) !== restoreFileName(restore)) return false;
  return isSameId(restoreGoal(planning, restore).clusterId, planning.quorum.clusterId);
}

/** Plans a snapshot on a node other than the target, or returns a blocker. */
function save(
  planning: QuorumPlanning,
  target: string | undefined,
  reason = "a verified snapshot must be stored on a healthy node before any destructive step",
): PlanPart {
  const voters = healthyVoters(planning, target);
  const toolless = voters.flatMap(({ node }) => snapshotToolBlocker(planning, node) ?? []);
  const equipped = voters.filter(({ node }) => !toolless.some(({ where }) => where === node));
  if (equipped.length === 0 && toolless.length > 0) return refuse(...toolless);
  const source = snapshotSource(planning, equipped);
  if (source.kind === "blocked") return refuse(source.blocker);
  return act([saveSnapshot(planning, source.node, snapshotFileName(planning.quorum), reason)]);
}

function isFresh({ input, quorum }: QuorumPlanning, snapshot: EtcdSnapshot, nowSeconds: number): boolean {
  const ageSeconds = nowSeconds - snapshot.takenAtSeconds;
  const { createdAtSeconds = 0 } = quorum;
  // An earlier cluster on these nodes may have had the same ID.
  if (snapshot.takenAtSeconds < createdAtSeconds && createdAtSeconds <= nowSeconds) return false;
  // A timestamp in the future means that the clock was wrong.
  return snapshot.isVerified && ageSeconds >= -60 && ageSeconds <= input.etcd.snapshotMaxAgeMinutes * 60;
}
