// Determines the state of one declared member from its node's view (the etcd probe result) and from the quorum, if there is one.
// Evidence is considered in order of trust: failed queries first, then the endpoint's responses, then the data on disk.

import { isRoutineLine } from "../../../core/last-error";
import { includesUrl } from "../../../core/url";
import type { AssessedMember, EtcdMemberState, EtcdNodeView, EtcdQuorum, ObservedView } from "../../assessment";
import { isRejectedAsLearner } from "../../login";
import { isSameId } from "../../member-id";
import { answered, type EtcdMember, type EtcdObservation, type EtcdStatus, type FailedAnswer } from "../../observation";
import { type EtcdMemberSettings, isListedAt } from "../../settings";
import { certificateFaults } from "./certificates";
import { isUnseen, unobservedParts } from "./completeness";
import { foreignCaFaults } from "./foreign-ca";
import { entryOf, findElsewhere, listsSameMembers, unobservedStates } from "./listing";
import { hasNoDataInUse } from "./moved-data";
import { findDamage, judgeFailedStart, restartsMax } from "./start-failure";
import { withTimeouts } from "./timeouts";

/** A voter that lags by more revisions than this is `behind`. Source: etcd SnapshotCatchUpEntries, 5000 entries. */
const lagRevisionsMax = 5000;
const otherFilesWarning = "if this lasts, etcd runs on other files: do not restart it, or it loses what it has written";

/** A member's state and the evidence for it. */
type MemberVerdict = Pick<AssessedMember, "state" | "evidence" | "startFailure">;

/** The cluster-wide facts that a member is assessed against. */
interface ClusterContext {
  readonly settings: readonly EtcdMemberSettings[];
  readonly views: readonly EtcdNodeView[];
  readonly quorum: EtcdQuorum | undefined;
  /** Nodes whose data differs from the majority's. */
  readonly corrupt: readonly string[];
  /** Nodes whose hash matches a peer's hash. */
  readonly sound: readonly string[];
  /** The nodes in the quorum. Their certificates are the reference for the other members. */
  readonly peers: readonly ObservedView[];
  /** The peer URLs that the cluster is known to have had, used when there is no quorum. Defaults to the declared URLs. */
  readonly knownUrls?: readonly string[] | undefined;
}

/** Assesses one declared member. */
export function judgeMember(member: EtcdMemberSettings, context: ClusterContext): AssessedMember {
  const { node, name } = member;
  const { settings, views, quorum } = context;
  const view = views.find((candidate) => candidate.node === node);
  const entry = quorum && entryOf(member, settings, quorum.members);
  const found = findState(member, context, view, entry);
  const judged = requireFullObservation(context.sound.includes(node) ? found : keepQuarantined(found, view), view);
  const peers = context.peers.filter((peer) => peer.node !== node);
  const checked = requireTrustedCa(judged, view, peers);
  const elsewhere = findElsewhere(checked.state, member, entry, views, quorum);
  const finding: MemberVerdict =
    elsewhere === undefined ? checked : { state: "moved", evidence: [elsewhere, ...checked.evidence] };
  const isLeader = isSameId(entry?.id, quorum?.leaderId);
  const isCounted = quorum?.nodes.includes(node) ?? false;
  return withTimeouts({ node, name, ...finding, entry, isLeader, isCounted }, view);
}

/**
 * Keeps a member in quarantine (its data is marked as bad) even if it responds. Only a hash that matches a peer's lifts the quarantine.
 * The absence of a mismatch is not enough: hashes at different revisions prove nothing, and a lagging member never has a comparable hash.
 */
function keepQuarantined(found: MemberVerdict, view: EtcdNodeView | undefined): MemberVerdict {
  if (found.state !== "voting" || view?.kind !== "observed" || !view.etcd.data.isQuarantined) return found;
  const why = "its data is quarantined, and no hash at a common revision shows that it matches a peer's data";
  return { state: "quarantined", evidence: [...found.evidence, why] };
}

/** States that are derived from the endpoint's responses. The data on disk could contradict them, so it must have been observed too. */
const endpointOnlyStates: ReadonlySet<EtcdMemberState> = new Set(["behind", "corrupt", "forked", "stale"]);

/** A partly observed member never counts as healthy, and a member is never replaced unless its data was observed. */
function requireFullObservation(finding: MemberVerdict, view: EtcdNodeView | undefined): MemberVerdict {
  if (view?.kind !== "observed") return finding;
  const { state, evidence } = finding;
  const missing = unobservedParts(view.etcd);
  if (state === "voting" && missing.length > 0) return { state: "half-seen", evidence: [...missing, ...evidence] };
  if (endpointOnlyStates.has(state) && view.etcd.data.state === "unknown")
    return { state: "unknown", evidence: [...missing, ...evidence] };
  return finding;
}

/** The CA check is skipped for a member in one of these states, which mean that it is in the quorum or was not observed. */
const statesWithoutCaCheck: readonly EtcdMemberState[] = ["voting", "learning", ...unobservedStates];

/** Marks a member whose certificates would keep it from rejoining. Such a member is never removed, even if its data is bad. */
function requireTrustedCa(
  finding: MemberVerdict,
  view: EtcdNodeView | undefined,
  peers: readonly ObservedView[],
): MemberVerdict {
  if (view?.kind !== "observed" || statesWithoutCaCheck.includes(finding.state)) return finding;
  // The certificates may be the member's only problem.
  if (isUnseen(view.etcd, "certificates"))
    return { state: "unknown", evidence: ["could not read its certificates", ...finding.evidence] };
  const foreign = foreignCaFaults(view.etcd, peers);
  return foreign.length === 0 ? finding : { state: "certificates", evidence: [...foreign, ...finding.evidence] };
}

function findState(
  member: EtcdMemberSettings,
  { settings, quorum, corrupt, knownUrls }: ClusterContext,
  view: EtcdNodeView | undefined,
  entry: EtcdMember | undefined,
): MemberVerdict {
  if (view === undefined) return { state: "unknown", evidence: ["the node was not observed"] };
  if (view.kind !== "observed")
    return { state: view.kind === "unseen" ? "unknown" : "unreachable", evidence: [view.reason] };
  const { etcd } = view;
  const { status } = etcd;
  if (status.kind === "failed" && status.failure === "misrouted")
    return { state: "misrouted", evidence: [status.message, ownEvidence(etcd)] };
  if (corrupt.includes(member.node))
    return { state: "corrupt", evidence: ["its data differs from the other voters' data"] };
  if (status.kind === "seen") return judgeResponding(member, etcd, status.value, quorum, entry);
  const declaredUrls = settings.flatMap(({ peerUrl, formerPeerUrl }) => [peerUrl, formerPeerUrl ?? peerUrl]);
  const others =
    quorum === undefined
      ? (knownUrls ?? declaredUrls).filter((url) => !isListedAt([url], member))
      : quorum.members.filter(({ id }) => !isSameId(id, entry?.id)).flatMap(({ peerUrls }) => peerUrls);
  return judgeUnresponsive(etcd, status, certificateFaults(etcd, view.timeSeconds, member), quorum, entry, others);
}

/** Describes the data and process on the node itself, regardless of which member responds at its address. */
function ownEvidence({ data, service }: EtcdObservation): string {
  const owner = data.identity === undefined ? "" : ` (member ${data.identity.memberId})`;
  const runs = service.hasProcess ? "an etcd process is running" : "no etcd process was found";
  return `on the node itself, ${data.directory || "the data directory"} is ${data.state}${owner} and ${runs}`;
}

function judgeResponding(
  member: EtcdMemberSettings,
  etcd: EtcdObservation,
  status: EtcdStatus,
  quorum: EtcdQuorum | undefined,
  entry: EtcdMember | undefined,
): MemberVerdict {
  const leader = status.leaderId === undefined ? "no leader" : `leader ${status.leaderId}`;
  const reported = `it responds as member ${status.memberId} of cluster ${status.clusterId} with ${leader}, revision ${status.revision}`;
  if (quorum === undefined) {
    if (status.leaderId === undefined) return { state: "isolated", evidence: [reported] };
    if (status.isLearner)
      return { state: "isolated", evidence: [reported, "a learner keeps reporting its last known leader"] };
    return { state: "unknown", evidence: [reported, "its vote could not be counted"] };
  }
  if (!isSameId(status.clusterId, quorum.clusterId))
    return { state: "forked", evidence: [reported, `the quorum's cluster id is ${quorum.clusterId}`] };
  if (!isSameId(status.memberId, entry?.id))
    return { state: "stale", evidence: [reported, "the cluster does not list that member for this node"] };
  // Deleted data is lost even if the member still has a leader. etcd purges old files every 30 s and exits if their directory is
  // missing. Source: etcd server/etcdserver/server.go purgeFile, purgeFileInterval.
  if (etcd.data.isDeletedUnderProcess) {
    const fate = ["present", "incomplete"].includes(etcd.data.state)
      ? "were deleted or replaced, so its next start will not find what it writes"
      : "were deleted, and it will exit within 30 s";
    return { state: "wiped-running", evidence: [reported, `its files in ${member.dataDirectory} ${fate}`] };
  }
  // The status and the files are read at different times. The next observation shows whether the member has exited or started.
  // guard: trust-member-on-other-files
  if (!status.isLearner && hasNoDataInUse(etcd, member.name))
    return { state: "starting", evidence: [reported, ownEvidence(etcd), otherFilesWarning] };
  const isListed = quorum.nodes.includes(member.node);
  if (!isListed && status.leaderId === undefined) return { state: "isolated", evidence: [reported] };
  if (status.leaderId !== undefined && !isSameId(status.leaderId, quorum.leaderId)) {
    const other = `the cluster's leader is ${quorum.leaderId}`;
    // Nodes are queried at slightly different times. With the same member list, a different leader only means an election.
    const isElection = listsSameMembers(etcd, quorum);
    return isElection
      ? { state: "starting", evidence: [reported, `${other}: a leader was elected while the nodes were being queried`] }
      : { state: "forked", evidence: [reported, other] };
  }
  if (status.isLearner && entry?.isLearner === true) return { state: "learning", evidence: [reported] };
  if (!isListed) return judgeUncounted(etcd, reported);
  const keys = answered(etcd.keyCount);
  const isEmptied = keys === 0 && quorum.revision > 1 && status.revision < quorum.revision;
  // A linearizable read succeeds only on a member that has caught up. If its log still looks older, it was queried before its peers.
  const wasAskedEarlier = etcd.read.kind === "seen" && quorum.raftIndex - status.raftIndex > lagRevisionsMax;
  // A slow member lags too, and catches up by itself.
  const isSlow = etcd.read.kind === "failed" && ["no-answer", "tool-hung"].includes(etcd.read.failure);
  const isLagging = quorum.revision - status.revision > lagRevisionsMax && !wasAskedEarlier && !isSlow;
  if (isEmptied || isLagging)
    return {
      state: "behind",
      evidence: [reported, `key count ${keys ?? "unknown"}; the cluster is at revision ${quorum.revision}`],
    };
  return { state: "voting", evidence: [reported] };
}

/** Assesses a member that reports the right ids and leader but was not counted in the quorum. Its member list shows the reason. */
function judgeUncounted(etcd: EtcdObservation, reported: string): MemberVerdict {
  if (etcd.members.kind === "failed") {
    const { failure, message } = etcd.members;
    const evidence = [reported, `could not read its member list: ${message}`];
    if (failure === "certificate") return { state: "certificates", evidence };
    return { state: failure === "learner" ? "learning" : "tool-failure", evidence };
  }
  return { state: "unknown", evidence: [reported, "its member list differs from the other members' list"] };
}

function judgeUnresponsive(
  etcd: EtcdObservation,
  { failure, message }: FailedAnswer,
  faults: readonly string[],
  quorum: EtcdQuorum | undefined,
  entry: EtcdMember | undefined,
  otherPeerUrls: readonly string[],
): MemberVerdict {
  const { service, data } = etcd;
  if (faults.length > 0) return { state: "certificates", evidence: faults };
  if (failure === "certificate") return { state: "certificates", evidence: [message] };
  if (["tool-missing", "tool-hung", "garbage", "denied", "not-asked"].includes(failure))
    return { state: "tool-failure", evidence: [message] };
  const because = (detail: string) => (detail === "" ? "" : ` (${detail})`);
  const evidence = [
    `${data.directory || "its data directory"} is ${data.state}${because(data.detail)}`,
    `its service is ${service.state}${because(service.detail)}`,
    ...etcd.logTail
      .slice(-2)
      .filter((line) => !service.detail.includes(line) && !isRoutineLine(line))
      .map((line) => `log: ${line}`),
  ];
  if (data.state === "unknown") return { state: "unknown", evidence };
  if (data.state === "present") return judgePresent(etcd, quorum, entry, evidence, otherPeerUrls);
  if (data.state !== "incomplete") return { state: "empty", evidence };
  // A starting member briefly has only some of its files.
  const isStarting = service.hasProcess && (service.restarts ?? 0) < restartsMax;
  return { state: isStarting ? "starting" : "damaged", evidence };
}

function judgePresent(
  etcd: EtcdObservation,
  quorum: EtcdQuorum | undefined,
  entry: EtcdMember | undefined,
  seen: readonly string[],
  otherPeerUrls: readonly string[],
): MemberVerdict {
  const { data, service } = etcd;
  const { identity, logPeerUrls, offline } = data;
  const damage = findDamage(etcd);
  if (identity === undefined) {
    // guard: replace-member-that-was-not-read
    if (damage === undefined || service.state === "unknown")
      return { state: "unknown", evidence: [...seen, "could not read the member id from its data"] };
    return { state: "damaged", evidence: [damage, ...seen] };
  }
  const { clusterId, memberId } = identity;
  const evidence = [...seen, `its data belongs to member ${memberId} of cluster ${clusterId}`];
  const isOurs = isSameId(clusterId, quorum?.clusterId) && isSameId(memberId, entry?.id);
  if (quorum !== undefined && !isOurs) return { state: "stale", evidence };
  // Matching ids are not enough: when a BOSH bootstrap instance starts without data, it creates a new cluster with the same ids as before.
  if (
    logPeerUrls !== undefined &&
    otherPeerUrls.length > 0 &&
    !otherPeerUrls.some((url) => includesUrl(logPeerUrls, url))
  )
    return { state: "stale", evidence: [...evidence, "its log starts from scratch and lists no other member"] };
  // After --force-new-cluster, its log has removed its peers. If it started, it would tell them so, and they would exit.
  const isAlone = etcd.loggedMembers?.length === 1 && isSameId(etcd.loggedMembers[0]?.id, memberId);
  // guard: start-member-that-dropped-its-peers
  if (isAlone && quorum !== undefined && quorum.nodes.length > 1)
    return { state: "stale", evidence: [...evidence, "its log has removed every other member"] };
  // A store without any write is at revision 1, but its database file reports 0.
  if (offline?.totalKeys === 0 && quorum !== undefined && quorum.revision > Math.max(1, offline.revision))
    return { state: "stale", evidence: [...evidence, `it has no keys; the cluster is at revision ${quorum.revision}`] };
  if (data.isQuarantined)
    return { state: "quarantined", evidence: [...evidence, "its data is quarantined and must not be used again"] };
  if (damage !== undefined) return { state: "damaged", evidence: [damage, ...evidence] };
  // The member may already be running or starting, so it cannot be treated as stopped.
  if (service.state === "unknown") return { state: "unknown", evidence };
  if (isRejectedAsLearner(etcd) && entry?.isLearner === true) return { state: "learning", evidence };
  const failed = judgeFailedStart(etcd, evidence);
  if (failed !== undefined) return failed;
  // A requested start takes time: one monit cycle, or up to 20 s for the kubelet.
  const isStarting = service.hasProcess || service.state === "starting";
  return { state: isStarting ? "starting" : "stopped", evidence };
}
