// Preserve first: nothing is taken away from a cluster without a verified snapshot of it that lies on another node.

import { basename } from "node:path";
import { majorityOf } from "../../core/majority";
import { type EtcdQuorum, observedViews } from "../assessment";
import { restoreFileName } from "../cluster-id";
import { isSameId } from "../member-id";
import { answered, type EtcdSnapshot } from "../observation";
import { healthyVoters, type QuorumPlanning } from "../planning";
import { type EtcdStep, etcdStepKind } from "../steps";
import { saveSnapshot } from "../steps/save-snapshot";
import { act, nothing, type PlanPart, refuse } from "./plan-part";
import { restoreGoal } from "./restore-goal";
import { snapshotSource } from "./room";
import { copyVariants } from "./variants";

/** The file name of a snapshot before surgery. The cluster id in it tells whose it is: no tool can say so afterwards. */
export function snapshotFileName(quorum: EtcdQuorum): string {
  return `${quorum.clusterId}-r${quorum.revision}.db`;
}

/** The steps behind a snapshot that is kept off the target; where there can be none, those only that take nothing away. */
export function preserveFirst(
  planning: QuorumPlanning,
  target: string | undefined,
  steps: readonly EtcdStep[],
): PlanPart {
  if (steps.length === 0) return nothing;
  const takesAway = steps.some((step) => etcdStepKind(step).takesAway);
  // What the cluster was just made from is enough for it to grow. It lacks the raised revision, and so is not enough to take anything away.
  const counts = (path: string) => isOwn(planning, path) || (!takesAway && isOrigin(planning, path));
  const kept = isKept(planning, target, counts) ? nothing : save(planning, target);
  // What is half done is brought to its end: a member that was taken out already comes back without one more snapshot.
  if (kept.blockers.length > 0 && takesAway) return kept;
  const firstLoss = steps.findIndex((step) => etcdStepKind(step).takesAway);
  if (firstLoss < 0) return act([...kept.steps, ...steps]);
  const copies = copyVariants(planning, target);
  if (copies.blockers.length > 0) return refuse(...copies.blockers);
  return act([...copies.steps, ...kept.steps, ...steps.toSpliced(firstLoss, 0, ...copies.afterStop)]);
}

/** Saves a snapshot unless a node has a fresh one of this cluster. */
export function keepSnapshot(planning: QuorumPlanning, reason: string): PlanPart {
  return isKept(planning, undefined, (path) => isOwn(planning, path)) ? nothing : save(planning, undefined, reason);
}

/**
 * Saves a snapshot if the quorum rests on members whose data was deleted under them, even while their repair is refused. If they
 * restart empty, they can elect one of themselves.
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

/** Does a fresh snapshot that counts lie on a node other than the target? */
function isKept(planning: QuorumPlanning, target: string | undefined, counts: (path: string) => boolean): boolean {
  return observedViews(planning.input.views).some(
    ({ node, etcd, timeSeconds }) =>
      node !== target &&
      answered(etcd.snapshots)?.files.some((file) => counts(file.path) && isFresh(planning, file, timeSeconds)),
  );
}

/** Is it the snapshot that the declared restore has made this cluster from? */
function isOrigin(planning: QuorumPlanning, path: string): boolean {
  const { restore } = planning.input.etcd;
  if (restore === undefined || basename(path) !== restoreFileName(restore)) return false;
  return isSameId(restoreGoal(planning, restore).clusterId, planning.quorum.clusterId);
}

/** The step that saves a snapshot on a node other than the target, or why it cannot. */
function save(
  planning: QuorumPlanning,
  target: string | undefined,
  reason = "nothing is taken away before a verified snapshot is kept on a healthy node",
): PlanPart {
  const source = snapshotSource(planning, healthyVoters(planning, target));
  if (source.kind === "blocked") return refuse(source.blocker);
  return act([saveSnapshot(planning, source.node, snapshotFileName(planning.quorum), reason)]);
}

function isFresh({ input }: QuorumPlanning, snapshot: EtcdSnapshot, nowSeconds: number): boolean {
  const ageSeconds = nowSeconds - snapshot.takenAtSeconds;
  // A snapshot of the future is one of a clock that was wrong.
  return snapshot.isVerified && ageSeconds >= -60 && ageSeconds <= input.etcd.snapshotMaxAgeMinutes * 60;
}
