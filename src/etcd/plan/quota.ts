// Recovers a database that has reached its quota: compact, defragment each member (leader last), then disarm the alarm. No data is lost,
// so no restore is needed. Progress is read from the members, so the plan can resume after a crash. A declared larger quota is
// loaded first, because the repair may not succeed under the old one.

import { quotaOf, usedShareMax } from "../database-size";
import type { EtcdBlocker } from "../etcd-plan";
import { isSameId } from "../member-id";
import { answered, type EtcdStatus } from "../observation";
import { databaseBytesOn, etcdOf, healthyVoters, type Planning, type QuorumPlanning } from "../planning";
import { compact } from "../steps/compact";
import { defragment } from "../steps/defragment";
import { disarmAlarms } from "../steps/disarm-alarms";
import { isAtLeast } from "../version";
import { retiredMembers } from "./assess/retired-state";
import { databaseSpaceBlocker } from "./disk-space";
import { isRefused } from "./members/blockers";
import { comingPodQuota } from "./members/declared-settings";
import { act, blocker, nothing, type PlanPart, refuse } from "./plan-part";
import { startBlocker } from "./preflight";
import { withSnapshotFirst } from "./preserve";

/** Below this fraction of free pages, defragmenting is not worth blocking a member's writes. */
const freeShareMax = 0.2;
/** If a file at its quota has more than this fraction of free pages, it has not been defragmented since the last compaction. */
const freeShareLeft = 0.05;
/** A defragmented file still has a few free pages, which are a large fraction of a nearly empty database. */
const freeBytesLeft = 256 * 1024;

/** The repair of a full database. At most one of the two parts has steps. */
interface SpaceRepair {
  readonly now: PlanPart;
  /** The steps that follow once every member has loaded its larger quota. They are only shown. */
  readonly afterRestarts: PlanPart;
}

export function planSpaceRepair(planning: QuorumPlanning): SpaceRepair {
  const repair = freeSpace(planning);
  // guard: compact-before-larger-quota
  if (repair.steps.length > 0 && healthyVoters(planning).some(({ node }) => raisedQuota(planning, node) !== undefined))
    return { now: nothing, afterRestarts: act(repair.steps.map((step) => ({ ...step, isForecast: true }))) };
  return { now: repair, afterRestarts: nothing };
}

/** Returns the larger quota that a restart will give a member. No member restarts while another has to be replaced. */
function raisedQuota(planning: Planning, node: string): number | undefined {
  const quota = planning.input.comingQuotas?.[node] ?? comingPodQuota(planning, node);
  if (quota === undefined || quota <= quotaOf(etcdOf(planning, node))) return undefined;
  const needsNoReplacement = planning.assessment.members.every(
    ({ state }) => ["voting", "starting", "stopped"].includes(state) || isRefused(state),
  );
  return needsNoReplacement && startBlocker(planning, node) === undefined ? quota : undefined;
}

/** Plans the steps that free space in a full database. */
function freeSpace(planning: QuorumPlanning): PlanPart {
  const { quorum } = planning;
  const voters = healthyVoters(planning);
  const [first] = voters;
  if (first === undefined || !quorum.alarms.some((alarm) => alarm.alarm === "NOSPACE")) return nothing;
  const compactedOn = (node: string) => answered(etcdOf(planning, node)?.hash)?.compactRevision ?? 0;
  const compacted = Math.max(0, ...voters.map(({ node }) => compactedOn(node)));
  const revision = compactionOf(planning);
  const mustCompact = revision - compacted > historyKept(quorum.revision);
  const defragmented = voters.filter(({ node }) => mustCompact || isFragmented(planning, node));
  // An unhealthy voter that will be replaced is not defragmented. It would raise the alarm again on the next write, so the alarm is not
  // disarmed yet. If that voter lags, compaction stops at its revision. The later revisions are compacted after it has been removed.
  const hasUnhealthyVoter =
    planning.assessment.members.some((member) => member.isCounted && member.state !== "voting") ||
    isAlarmOfRetired(planning);
  if (!mustCompact && defragmented.length === 0) {
    const full = hasUnhealthyVoter ? [] : voters.flatMap(({ node }) => stillFull(planning, node) ?? []).slice(0, 1);
    if (hasUnhealthyVoter || full.length > 0) return refuse(...full);
  }
  // Defragmentation writes a new file next to the old one.
  const diskBlockers = defragmented.flatMap(
    ({ node }) => databaseSpaceBlocker(planning, node, databaseBytesOn(planning, node) ?? 0) ?? [],
  );
  if (diskBlockers.length > 0) return refuse(...diskBlockers);
  const history = `${quorum.revision - compacted} revisions of history are filling the database`;
  const disarmReason = "space is available again, but the alarm blocks writes until it is disarmed";
  return withSnapshotFirst(planning, undefined, [
    ...(mustCompact ? [compact(planning, first.node, revision, history)] : []),
    ...defragmented.map(({ node }) => defragment(planning, node, sizeKnownOnlyAfter(planning, node))),
    ...(hasUnhealthyVoter ? [] : [disarmAlarms(planning, first.node, disarmReason)]),
  ]);
}

/** A retired member may go on running where it cannot be reached, and so cannot be defragmented. */
function isAlarmOfRetired(planning: QuorumPlanning): boolean {
  return retiredMembers(planning).some(
    ({ entry, assessed }) =>
      assessed?.state !== "voting" && planning.quorum.alarms.some(({ memberId }) => isSameId(memberId, entry?.id)),
  );
}

// Leases and watchers advance the revision slightly even while puts are rejected. To avoid compacting forever, skip the compaction if the
// history is at most a tenth of all revisions, and at most 1000 revisions.
function historyKept(revision: number): number {
  return Math.min(1000, Math.floor(revision / 10));
}

/** Returns the revision to compact to. It is just below the lowest revision of any voter, so a lagging voter's hash stays comparable. */
function compactionOf(planning: QuorumPlanning): number {
  const { nodes, revision } = planning.quorum;
  const held = nodes.flatMap((node) => answered(etcdOf(planning, node)?.status)?.revision ?? []);
  return Math.max(1, Math.min(revision, ...held) - 1);
}

function sizesOf(planning: Planning, node: string) {
  const etcd = etcdOf(planning, node);
  const status = answered(etcd?.status);
  if (status === undefined) return undefined;
  const quota = raisedQuota(planning, node) ?? quotaOf(etcd);
  const inUse = sizeInUse(status) === undefined ? undefined : smallestSizeInUse(planning);
  return { size: status.dbSizeBytes, inUse, quota };
}

/** Returns the size in use if it is reliable. etcd 3.3 does not report it, and 3.4 reports a stale value after a compaction. */
function sizeInUse({ dbSizeInUseBytes, version }: EtcdStatus): number | undefined {
  return isAtLeast(version, [3, 5, 0]) ? dbSizeInUseBytes : undefined;
}

/**
 * All voters have the same data. But only the member that was asked to compact counts the last pages as free at once. The others do so
 * at their next write, which the alarm prevents.
 */
function smallestSizeInUse(planning: Planning): number {
  const statuses = healthyVoters(planning).flatMap(({ node }) => answered(etcdOf(planning, node)?.status) ?? []);
  return Math.min(...statuses.flatMap((status) => sizeInUse(status) ?? []));
}

function isFragmented(planning: Planning, node: string): boolean {
  const sizes = sizesOf(planning, node);
  if (sizes === undefined) return false;
  const isAtQuota = sizes.size > sizes.quota * usedShareMax;
  if (sizes.inUse === undefined) return isAtQuota;
  const freeBytesMax = isAtQuota ? sizes.size * freeShareLeft : Math.max(sizes.size * freeShareMax, freeBytesLeft);
  return sizes.size - sizes.inUse > freeBytesMax;
}

/** Returns the size limit to check after defragmenting, for etcd versions that do not reliably report the size in use. */
function sizeKnownOnlyAfter(planning: Planning, node: string): number | undefined {
  const sizes = sizesOf(planning, node);
  return sizes === undefined || sizes.inUse !== undefined ? undefined : Math.floor(sizes.quota * usedShareMax);
}

/** Returns a blocker if compaction and defragmentation cannot free enough space on a node. */
function stillFull(planning: Planning, node: string): EtcdBlocker | undefined {
  const sizes = sizesOf(planning, node);
  const used = sizes === undefined ? 0 : (sizes.inUse ?? sizes.size);
  if (sizes === undefined || used <= sizes.quota * usedShareMax) return undefined;
  return blocker(
    "etcd-still-full",
    node,
    `etcd on ${node} is full of live data (${used} of ${sizes.quota} bytes): compaction and defragmentation cannot free more`,
    "delete unneeded data (often Events or a controller's objects), or raise --quota-backend-bytes on every member, one at a time",
  );
}
