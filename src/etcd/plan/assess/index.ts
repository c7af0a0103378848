// Assesses the cluster and its members from the view (the etcd probe result) of every node, and collects the evidence for each state.

import { countText } from "../../../core/count";
import {
  type AssessedMember,
  type EtcdAssessment,
  type EtcdClusterState,
  type EtcdEvidence,
  type EtcdHistory,
  type EtcdMemberState,
  type EtcdNodeView,
  type EtcdQuorum,
  type HashComparison,
  type ObservedView,
  observedViews,
} from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { isSameId, type MemberId } from "../../member-id";
import type { EtcdPlanInput } from "../../planning";
import { retiredNodeOf } from "../../retired";
import { podNameOf } from "../../runners";
import { type EtcdMemberSettings, resolveMembers } from "../../settings";
import { replacedClusters } from "./cluster-identity";
import { alarmedNodes, compareHashes } from "./corruption";
import { entryOf } from "./listing";
import { judgeMember } from "./member-state";
import { minimumRevisionOf } from "./minimum-revision";
import { discardMisroutedAnswers } from "./misrouting";
import { findQuorum, type QuorumResult } from "./quorum";
import { allowForTimeouts, isTimedOut } from "./timeouts";
import { isServingElsewhere } from "./unused-data";
import { findMembership, knownPeerUrls } from "./voters";
import { judgeLostQuorum } from "./without-quorum";

/**
 * Returns the state of the cluster and of every declared member. This is a pure function. `definitionDrifts` maps a node to a description
 * of how its etcd definition (manifest, unit or job) differs from the declaration.
 */
export function assessEtcd(
  etcd: EtcdDeclaration,
  seen: readonly EtcdNodeView[],
  history: EtcdHistory,
  definitionDrifts: EtcdPlanInput["definitionDrifts"] = {},
  damagedIds: readonly MemberId[] = [],
): EtcdAssessment {
  const settings = resolveMembers(etcd);
  const views = discardMisroutedAnswers(etcd, seen);
  const finding = findQuorum(etcd, views, history);
  const quorum = finding.kind === "found" ? finding.quorum : undefined;
  const hashes = quorum && compareHashes(views, quorum);
  const corrupt = quorum === undefined || hashes === undefined ? [] : corruptNodes(views, quorum, hashes);
  const peers = observedViews(views).filter(({ node }) => quorum?.nodes.includes(node));
  const minimumRevision = minimumRevisionOf(etcd, history);
  const membership = quorum === undefined ? findMembership(etcd, views, history) : undefined;
  const knownUrls = membership && knownPeerUrls(etcd, observedViews(views), membership, history, minimumRevision);
  const sound = quorum !== undefined && canReplaceQuarantined(quorum, peers) ? [] : (hashes?.sound ?? []);
  const members = settings.map((member) => {
    const judged = judgeMember(member, { settings, views, quorum, corrupt, sound, peers, knownUrls });
    return blameDefinition(
      applyConsent(damagedIds, judged, views),
      views,
      definitionDrifts[member.node] ?? wrongOwner(member, views),
    );
  });
  const own = quorum === undefined ? [] : settings.map((member) => entryOf(member, settings, quorum.members));
  const others = (quorum?.members ?? []).filter((entry) => !own.some((known) => isSameId(known?.id, entry.id)));
  const strays = others.filter((entry) => retiredNodeOf(etcd, entry) === undefined);
  if (quorum !== undefined && hashes !== undefined)
    return { clusterState: judgeQuorum(quorum, members, others.length, hashes), quorum, hashes, members, strays };
  const replaced = replacedClusters(etcd, observedViews(views), history);
  if (replaced.length > 0) {
    const stale = members.map((member) => asReplaced(member, views));
    const clusterState = judgeReplaced(replaced, evidenceOf(stale));
    return { ...allowForTimeouts(etcd, views, { clusterState, members: stale }), quorum, strays };
  }
  const clusterState =
    finding.kind === "doubtful"
      ? judgeDoubtful(members, finding)
      : judgeLostQuorum(
          etcd,
          views,
          members,
          evidenceOf(members),
          minimumRevision,
          membership ?? findMembership(etcd, views, history),
        );
  return { ...allowForTimeouts(etcd, views, { clusterState, members }), quorum, strays };
}

/**
 * Checks whether the other voters can do without the quarantined one. Its replacement is then finished even if its hash matches theirs,
 * because the mark stays: once the member stops, it is neither started nor offered as a survivor.
 */
function canReplaceQuarantined({ members }: EtcdQuorum, voting: readonly ObservedView[]): boolean {
  const trusted = voting.filter(({ etcd }) => !etcd.data.isQuarantined);
  return members.length >= 3 && trusted.length === members.length - 1;
}

/** Marks a member of a cluster that a rollback discards. A member with a fault of its own keeps its state, and so its blockers. */
function asReplaced(member: AssessedMember, views: readonly EtcdNodeView[]): AssessedMember {
  const etcd = observedViews(views).find(({ node }) => node === member.node)?.etcd;
  if (etcd?.data.state !== "present") return member;
  const isServing = member.state === "unknown" && etcd.status.kind === "seen";
  if (!isServing && !["isolated", "starting", "stopped"].includes(member.state)) return member;
  return { ...member, state: "stale", evidence: ["the restore replaces its data", ...member.evidence.slice(0, 1)] };
}

/** Returns the state of clusters that a rollback discards. Their votes no longer count, so the planner treats the quorum as lost. */
function judgeReplaced(ids: readonly string[], evidence: readonly EtcdEvidence[]): EtcdClusterState {
  const summary = `the restore stops and replaces cluster ${list(ids)}`;
  return { kind: "quorum-lost", summary, evidence, isConfirmed: true, canBeStarted: false };
}

/** Treats a member that fails to start as having damaged data, if the operator has accepted that. */
function applyConsent(
  damagedIds: readonly MemberId[],
  member: AssessedMember,
  views: readonly EtcdNodeView[],
): AssessedMember {
  const id = observedViews(views).find(({ node }) => node === member.node)?.etcd.data.identity?.memberId;
  if (member.state !== "start-failed" || !damagedIds.some((damaged) => damaged === id)) return member;
  const { startFailure: _overruled, ...rest } = member;
  return { ...rest, state: "crash-looping", evidence: ["its replacement is accepted", ...member.evidence] };
}

/**
 * Treats a crashing member as stopped if its definition (manifest, unit or job) has drifted. The definition is suspected before the data,
 * so the member is restarted with the declared definition instead of being replaced.
 */
function blameDefinition(member: AssessedMember, views: readonly EtcdNodeView[], drift?: string): AssessedMember {
  const etcd = observedViews(views).find(({ node }) => node === member.node)?.etcd;
  if (drift === undefined || etcd === undefined) return member;
  // A container that never starts, as with a mistyped image, has no restarts.
  const isFailing = ((etcd.service.restarts ?? 0) > 0 || !etcd.service.hasProcess) && !isServingElsewhere(etcd);
  const isLooping =
    ["crash-looping", "start-failed"].includes(member.state) || (member.state === "starting" && isFailing);
  if (!isLooping) return member;
  return { ...member, state: "stopped", evidence: [`it does not stay running, and ${drift}`, ...member.evidence] };
}

/** The start of a unit or job corrects the owner of the data. */
function wrongOwner({ node, runner }: EtcdMemberSettings, views: readonly EtcdNodeView[]): string | undefined {
  const data = observedViews(views).find((view) => view.node === node)?.etcd.data;
  return data?.lockedOutUserId === undefined || podNameOf(runner) !== undefined
    ? undefined
    : "its data belongs to root";
}

function corruptNodes(views: readonly EtcdNodeView[], quorum: EtcdQuorum, hashes: HashComparison): readonly string[] {
  if (hashes.corrupt.length > 0) return hashes.corrupt;
  // Hashes that are equal at the same revision show that a CORRUPT alarm is outdated. If the hashes could not be compared, the alarm is
  // trusted only if it names exactly one member.
  const alarmed = hashes.isProvenEqual || hashes.isUndecided ? [] : alarmedNodes(views, quorum);
  return alarmed.length === 1 ? alarmed : [];
}

function judgeQuorum(
  quorum: EtcdQuorum,
  members: readonly AssessedMember[],
  strays: number,
  hashes: HashComparison,
): EtcdClusterState {
  const votes = `${quorum.nodes.length} of ${quorum.members.filter((member) => !member.isLearner).length} voters agree`;
  const isAlarmed = (name: "CORRUPT" | "NOSPACE") => quorum.alarms.some(({ alarm }) => alarm === name);
  const nodesWhere = (is: (state: EtcdMemberState) => boolean) =>
    list(members.filter(({ state }) => is(state)).map(({ node }) => node));
  const nodesIn = (wanted: EtcdMemberState) => nodesWhere((state) => state === wanted);
  const [forked, corrupt, refused] = [nodesIn("forked"), nodesIn("corrupt"), nodesIn("certificates")];
  const [failed, misrouted, halfSeen] = [nodesIn("tool-failure"), nodesIn("misrouted"), nodesIn("half-seen")];
  const broken = nodesWhere((state) => state !== "voting");
  const slow = list(members.filter(isTimedOut).map(({ node }) => node));
  // The first match wins.
  const troubles = [
    ["forked", forked !== "", `etcd on ${forked} is serving a separate cluster`],
    ["corrupt", hashes.isUndecided, "the voters have different data, and no version has a majority"],
    ["corrupt", corrupt !== "", `the data on ${corrupt} differs from the other voters' data`],
    ["corrupt", isAlarmed("CORRUPT"), "a CORRUPT alarm is active"],
    ["full", isAlarmed("NOSPACE"), "the database has reached its quota: reads work, but writes are rejected"],
    ["certificates", refused !== "", `etcd on ${refused} has certificate errors`],
    ["tool-failure", failed !== "", `could not query etcd on ${failed}`],
    ["tool-failure", misrouted !== "", `the etcd address of ${misrouted} routes to a different member`],
    ["timed-out", slow !== "", `etcd on ${slow} timed out`],
    ["tool-failure", halfSeen !== "", `etcd on ${halfSeen} was only partly observed`],
    ["minority-lost", broken !== "", `no healthy voter on ${broken}`],
    ["minority-lost", strays > 0, `the member list contains ${countText(strays, "undeclared or retired member")}`],
  ] as const;
  const evidence = evidenceOf(members);
  const found = troubles.find(([, applies]) => applies);
  if (found === undefined) return { kind: "healthy", summary: `${votes}, leader ${quorum.leaderId}`, evidence };
  const [kind, , what] = found;
  const where = kind === "forked" ? ` on cluster ${quorum.clusterId}` : "";
  return { kind, summary: `${what}; ${votes}${where}`, evidence };
}

function judgeDoubtful(
  members: readonly AssessedMember[],
  finding: Extract<QuorumResult, { kind: "doubtful" }>,
): EtcdClusterState {
  const { reason, text, nodes } = finding;
  const evidence: readonly EtcdEvidence[] = [{ node: nodes[0], text }, ...evidenceOf(members)];
  const described = (what: string) => ({
    headline: `${list(nodes)} ${what}`,
    summary: `${list(nodes)} ${what}: ${text}`,
  });
  const forked = (what: string) => ({ kind: "forked" as const, ...described(what), evidence });
  const verb = nodes.length === 1 ? "serves" : "serve";
  if (reason === "emptied") return forked(`${verb} a new cluster, because etcd was emptied or replaced`);
  if (reason === "other-cluster") return forked(`${verb} a different cluster`);
  if (reason === "newer-elsewhere" || reason === "several")
    return forked(`${verb} a cluster that conflicts with other nodes`);
  // If every node was observed, no node is left that could confirm this cluster, so the cluster is reported as a fork. But a cluster that
  // lists most of the declared members may have been restored manually, so its state is reported as unknown.
  const isAllSeen = members.every((member) => !["unreachable", "tool-failure"].includes(member.state));
  const isMinority = !finding.listsMajority || members.length === 1;
  if (isAllSeen && isMinority && (reason === "revision-went-back" || reason === "too-few-declared-members"))
    return forked(`${verb} a cluster that cannot be verified as the original`);
  return { kind: "unknown", ...described(`${verb} a cluster that may not be the declared one`), reason, evidence };
}

function evidenceOf(members: readonly AssessedMember[]): readonly EtcdEvidence[] {
  return members.flatMap((member) =>
    member.evidence.map((text) => ({ node: member.node, text: `${member.state}: ${text}` })),
  );
}

function list(nodes: readonly string[]): string {
  return nodes.join(", ");
}
