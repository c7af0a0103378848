// Backs up each variant (differing version) of the data when the members' hashes disagree. A majority does not prove which variant is
// correct, so a verified copy of each is stored on the operator's machine before any member is replaced.

import { basename } from "node:path";
import { advice, quorate } from "../../core/advice";
import { reportsInconsistency } from "../../nodes/etcd/log";
import { type AssessedMember, observedViews } from "../assessment";
import type { EtcdBlocker } from "../etcd-plan";
import { copyPath } from "../local-copy";
import { isSameId, type MemberId } from "../member-id";
import { answered } from "../observation";
import { etcdOf, healthyVoters, type QuorumPlanning } from "../planning";
import type { EtcdStep } from "../steps";
import { collectSnapshot } from "../steps/collect-snapshot";
import { beforeDownload, saveSnapshot } from "../steps/save-snapshot";
import { type EtcdVariant, variantFileName } from "../variant";
import { identityOn } from "./assess/own-identity";
import { snapshotObstacle, snapshotSource } from "./disk-space";
import { replacementConsent } from "./members/blockers";
import { act, nothing, type PlanPart, refuse } from "./plan-part";

/** The maximum age of a usable copy. An older copy is assumed to be from an earlier incident. */
const copyAgeSecondsMax = 86_400;

/** The copies to make before a member is replaced. */
interface VariantCopies extends PlanPart {
  /** Steps that copy the member's files after it is stopped. They are needed if the member is not responding and serves no snapshot. */
  readonly afterStop: readonly EtcdStep[];
}

/** Plans a copy of the member's data and one of the majority's, if they differ. */
export function copyVariants(planning: QuorumPlanning, node: string | undefined): VariantCopies {
  const member = planning.assessment.members.find((candidate) => candidate.node === node);
  const id = member?.entry?.id;
  if (member === undefined || id === undefined || !differs(planning, member, id)) return { ...nothing, afterStop: [] };
  // guard: trust-suspect-majority
  if (wasRecentlyRebuilt(planning, member.node))
    return { ...refuse(suspectMajority(planning, member.node)), afterStop: [] };
  const kept = keptVariants(planning, id);
  const why = `the data on ${member.node} differs from the majority's, and either could be correct`;
  const majority = kept.some((variant) => variant.node !== member.node)
    ? nothing
    : copyFromOneOf(
        planning,
        healthyVoters(planning, member.node),
        id,
        `${why}: back up the majority's data off the nodes`,
      );
  if (kept.some((variant) => variant.node === member.node)) return { ...majority, afterStop: [] };
  const reason = `${why}: back up ${member.node}'s data off the nodes`;
  if (!answers(planning, member)) return { ...majority, afterStop: copyFrom(planning, member.node, id, reason, true) };
  const own = copyFromOneOf(planning, [member], id, reason);
  const blockers = [
    ...majority.blockers,
    ...(own.blockers.length > 0 ? [noSpaceBlocker(planning, member.node, id)] : []),
  ];
  return { steps: [...majority.steps, ...own.steps], blockers, afterStop: [] };
}

/** Checks whether an earlier member on this node was recently replaced because its data differed. */
function wasRecentlyRebuilt(planning: QuorumPlanning, node: string): boolean {
  const isListed = (id: MemberId) => planning.quorum.members.some((entry) => isSameId(entry.id, id));
  return (planning.input.history.variants ?? []).some(
    (variant) =>
      variant.side === "minority" &&
      variant.node === node &&
      !isListed(variant.memberId) &&
      isRecent(planning, node, variant.takenAtSeconds),
  );
}

/**
 * Returns the blocker for a member that was rebuilt and differs again. A new member replays the leader's raft log, if that log is
 * complete, and so gets exactly what clients wrote. If the result differs from the majority's data, the majority may be corrupt.
 */
function suspectMajority(planning: QuorumPlanning, node: string): EtcdBlocker {
  return {
    reason: "etcd-majority-suspect",
    where: node,
    message: `the member on ${node} was rebuilt and differs from the majority again, so the majority's data may be corrupt; the member is not replaced a second time`,
    nextStep: advice`compare the copies ${copyPath(planning.input.history, "variant-*.db")}, stop etcd on every member, then run ${quorate("restore", "--survivor", "NODE")} with a node whose data is correct`,
    nextActions: [{ kind: "choose-survivor" }],
  };
}

function noSpaceBlocker(planning: QuorumPlanning, node: string, id: MemberId): EtcdBlocker {
  const consent = replacementConsent(planning, node, id);
  return {
    reason: "etcd-disk-full",
    where: node,
    message: `the data on ${node} differs from the majority's and may be the correct version, so the member is not replaced without a backup: ${snapshotObstacle(planning, node)}`,
    nextStep: advice`free up space on ${node}, or declare etcd.snapshotDirectory on a disk with enough space; to replace the member without a backup, ${consent.text}`,
    nextActions: [{ kind: "fix-node", node, problem: "disk-space" }, consent.action],
    risks: consent.risks,
  };
}

/** Plans a copy of every voter's data, for a cluster in which no variant has a majority. */
export function copyAllVariants(planning: QuorumPlanning): readonly EtcdStep[] {
  const reason = "the members have different data, and no version has a majority: back up each version off the nodes";
  return planning.assessment.members.flatMap((member) => {
    const id = member.entry?.id;
    if (!member.isCounted || id === undefined) return [];
    const isKept = keptVariants(planning, id).some(({ node }) => node === member.node);
    return isKept ? [] : copyFromOneOf(planning, [member], id, reason).steps;
  });
}

function differs(planning: QuorumPlanning, member: AssessedMember, id: MemberId): boolean {
  // The operator has chosen to replace this member. This is also the way forward when its data cannot be copied.
  if (planning.input.damagedIds?.includes(id)) return false;
  if (member.state === "corrupt") return true;
  if (member.state !== "quarantined" && member.state !== "crash-looping") return false;
  const log = etcdOf(planning, member.node)?.logTail ?? [];
  // A stopped member reports no hash, so use the stored copies as evidence. Quorate copies the majority's data before it stops a member
  // whose data differs. So if such a copy exists, this member's data differed.
  return log.some(reportsInconsistency) || keptVariants(planning, id).length > 0;
}

function answers(planning: QuorumPlanning, { node }: AssessedMember): boolean {
  return etcdOf(planning, node)?.status.kind === "seen";
}

/** Returns the copies on the operator's machine that were made because this member differs. */
function keptVariants(planning: QuorumPlanning, id: MemberId): readonly EtcdVariant[] {
  return (planning.input.history.variants ?? []).filter(
    (variant) => isSameId(variant.memberId, id) && isRecent(planning, variant.node, variant.takenAtSeconds),
  );
}

function isRecent(planning: QuorumPlanning, node: string, takenAtSeconds: number): boolean {
  const view = observedViews(planning.input.views).find((candidate) => candidate.node === node);
  return view === undefined || view.timeSeconds - takenAtSeconds <= copyAgeSecondsMax;
}

function copyFromOneOf(
  planning: QuorumPlanning,
  sources: readonly AssessedMember[],
  id: MemberId,
  reason: string,
): PlanPart {
  const saved = sources.find(({ node }) => savedOn(planning, node, id) !== undefined);
  if (saved !== undefined) return act(copyFrom(planning, saved.node, id, reason));
  const source = snapshotSource(planning, sources);
  return source.kind === "found" ? act(copyFrom(planning, source.node, id, reason)) : refuse(source.blocker);
}

function nodeFileName(id: MemberId): string {
  return `variant-${id}.db`;
}

function savedOn(planning: QuorumPlanning, node: string, id: MemberId) {
  return answered(etcdOf(planning, node)?.snapshots)?.files.find(
    ({ path, isVerified, takenAtSeconds }) =>
      basename(path) === nodeFileName(id) && isVerified && isRecent(planning, node, takenAtSeconds),
  );
}

function copyFrom(planning: QuorumPlanning, node: string, id: MemberId, reason: string, isOfFiles = false) {
  const { history, views } = planning.input;
  const label = { identity: identityOn(views, node) };
  const isOwn = planning.assessment.members.some((member) => member.node === node && isSameId(member.entry?.id, id));
  const side = isOwn ? "minority" : "majority";
  const saved = savedOn(planning, node, id);
  if (saved === undefined) {
    const save = saveSnapshot(planning, node, nodeFileName(id), reason, isOfFiles);
    // The checksum and revision are known only after the snapshot is saved. Until the next plan, the download step has placeholders.
    const forecast = {
      path: save.path,
      sha256: "",
      localFile: copyPath(history, `variant-${id}-${side}-${node}-*.db`),
      label,
    };
    return [beforeDownload(planning, save), collectSnapshot(planning, node, { ...forecast, isVariant: true }, reason)];
  }
  const { path, sha256, revision = 0, takenAtSeconds } = saved;
  const localFile = copyPath(history, variantFileName({ memberId: id, side, node, sha256, revision, takenAtSeconds }));
  return [collectSnapshot(planning, node, { path, sha256, localFile, label, isVariant: true }, reason)];
}
