// Distinguishes slow members from broken ones: finds what timed out on a member, and whether that leaves the cluster state unknown.

import { majorityOf } from "../../../core/majority";
import {
  type AssessedMember,
  type EtcdClusterState,
  type EtcdNodeView,
  type ObservedView,
  observedViews,
} from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { isSameId } from "../../member-id";
import { answered, type EtcdObservation, type OptionalAnswer } from "../../observation";

/** A process that has run for this long is not in a crash loop. It has also had time to open a typical database. */
const settledAfterSeconds = 20;

/** Checks whether the member's process has been running for at least `settledAfterSeconds`. */
export function isLongRunning({ service }: EtcdObservation): boolean {
  return service.hasProcess && (service.processAgeSeconds ?? 0) >= settledAfterSeconds;
}

/** Checks whether the member is running but not responding. It is either slow or has not seen a leader since it started. */
function isUnresponsive(view: EtcdNodeView | undefined): boolean {
  if (view?.kind !== "observed") return false;
  return view.etcd.service.hasProcess && hasFailed(view.etcd.status, "no-answer");
}

function hasFailed(answer: OptionalAnswer<unknown>, failure: "no-answer" | "tool-hung"): boolean {
  return answer.kind === "failed" && answer.failure === failure;
}

/** Returns the sections and calls that timed out on a node, by their names in the probe. */
function timedOutParts(view: EtcdNodeView | undefined): readonly string[] {
  if (view === undefined) return [];
  if (view.kind !== "observed") return view.isTimedOut === true ? ["probe"] : [];
  const { status, members, alarms, read, keyCount: keys, hash, timedOut = [] } = view.etcd;
  const own = answered(status);
  // Without a leader, calls that need a quorum time out even on a fast node.
  const shouldAnswer = own?.leaderId !== undefined && !own.isLearner;
  const calls = Object.entries({ status, members, alarms, read, keys, hash })
    .filter(([, answer]) => hasFailed(answer, "tool-hung") || (shouldAnswer && hasFailed(answer, "no-answer")))
    .map(([name]) => name);
  return [...new Set([...timedOut, ...calls])];
}

/** Checks whether anything timed out in this view of a member. */
export function hasTimeouts(view: EtcdNodeView): boolean {
  return timedOutParts(view).length > 0 || isUnresponsive(view);
}

/** Adds the member's timeouts to its assessment. A state that only means "could not be observed" becomes `timed-out`. */
export function withTimeouts(member: AssessedMember, view: EtcdNodeView | undefined): AssessedMember {
  const { state, entry } = member;
  const isVoter = entry !== undefined && !entry.isLearner && entry.name !== "";
  const isSettled = view?.kind === "observed" && isLongRunning(view.etcd);
  if (state === "starting" && isVoter && isSettled && isUnresponsive(view)) return asUnresponsive(member);
  const timeouts = timedOutParts(view);
  if (timeouts.length === 0) return member;
  const status = view?.kind === "observed" ? view.etcd.status : undefined;
  const isToolBroken = status?.kind === "failed" && ["tool-missing", "garbage", "denied"].includes(status.failure);
  const isUnobserved = state === "unknown" || (state === "tool-failure" && !isToolBroken);
  return { ...member, timeouts, state: isUnobserved ? "timed-out" : state };
}

function asUnresponsive(member: AssessedMember): AssessedMember {
  const evidence = ["its process is running but did not respond in time", ...member.evidence];
  return { ...member, state: "timed-out", timeouts: ["status"], evidence };
}

interface Judged {
  readonly clusterState: EtcdClusterState;
  readonly members: readonly AssessedMember[];
}

/** Corrects the assessment of a cluster in which no quorum was found. After a timeout, the quorum may still exist. */
export function allowForTimeouts(etcd: EtcdDeclaration, views: readonly EtcdNodeView[], judged: Judged): Judged {
  const { clusterState } = judged;
  const viewOf = ({ node }: AssessedMember) => views.find((view) => view.node === node);
  const unresponsive = judged.members.filter((member) => member.state === "starting" && isUnresponsive(viewOf(member)));
  // Members that were just started get time to respond. With a declared restore they get none, because the restore would stop them.
  const isOverdue =
    etcd.restore !== undefined ||
    unresponsive.map(viewOf).some((view) => view?.kind === "observed" && isLongRunning(view.etcd));
  const hasOtherTimeouts = judged.members.some(({ timeouts }) => timeouts !== undefined);
  const isOpen =
    (isOverdue && mayHaveQuorum(views, judged, unresponsive)) ||
    (hasOtherTimeouts && !isValidDespiteTimeouts(etcd, clusterState));
  if (!isOpen) return judged;
  const members = judged.members.map((member) => (unresponsive.includes(member) ? asUnresponsive(member) : member));
  const slow = members.filter(({ timeouts }) => timeouts !== undefined).map(({ node }) => node);
  const summary = `etcd on ${slow.join(", ")} timed out, so it is unknown whether the cluster has a quorum`;
  return { clusterState: { kind: "timed-out", summary, evidence: clusterState.evidence }, members };
}

/** Checks whether the assessed state is safe to use despite timeouts. That is true if Quorate would neither run nor suggest a restore. */
function isValidDespiteTimeouts(etcd: EtcdDeclaration, state: EtcdClusterState): boolean {
  if (state.kind === "quorum-lost") return state.canBeStarted && etcd.restore === undefined;
  return state.kind === "certificates" || (state.kind === "unknown" && state.reason === "no-recorded-revision");
}

/**
 * Checks whether the unresponsive members could form a quorum with the responding ones. If not, the quorum is lost regardless of the
 * timeouts, and the unresponsive members count as possible sources for a restore.
 */
function mayHaveQuorum(
  views: readonly EtcdNodeView[],
  { clusterState, members }: Judged,
  unresponsive: readonly AssessedMember[],
): boolean {
  if (unresponsive.length === 0) return false;
  const running = [...unresponsive, ...members.filter(({ state }) => state === "isolated")];
  if (clusterState.kind === "quorum-lost") {
    const { canBeStarted, wholeNodes = [], votesNeeded = 0 } = clusterState;
    const voters = running.filter(({ node }) => wholeNodes.includes(node));
    const uncounted = members.filter(({ state }) => state === "unknown");
    return canBeStarted && voters.length + uncounted.length >= votesNeeded;
  }
  if (clusterState.kind === "certificates") return false;
  const isUncountable = clusterState.kind === "unknown" && clusterState.reason === "votes-not-countable";
  if (isUncountable && observedViews(views).some(({ etcd }) => etcd.read.kind === "seen")) return true;
  if (uncountedServers(views).length > 0) return true;
  // A member that serves a separate cluster, such as a wiped first member, says nothing about the other members' quorum.
  return running.length >= majorityOf(members.length);
}

/**
 * Returns the members that belong to a working quorum, although too few of their cluster's voters responded to count that quorum.
 * A linearizable read succeeded on each of these members, which proves that the quorum exists.
 */
export function uncountedServers(views: readonly EtcdNodeView[]): readonly ObservedView[] {
  const seen = observedViews(views);
  return seen.filter(({ etcd }) => {
    const voters = (answered(etcd.members) ?? []).filter(({ isLearner }) => !isLearner);
    const cluster = answered(etcd.status)?.clusterId;
    const answering = seen.filter((other) => isSameId(answered(other.etcd.status)?.clusterId, cluster));
    return etcd.read.kind === "seen" && voters.length > 1 && answering.length < majorityOf(voters.length);
  });
}

/** Checks whether a timeout is the member's only known problem. */
export function isTimedOut({ state, timeouts }: AssessedMember): boolean {
  return timeouts !== undefined && (state === "timed-out" || state === "half-seen");
}
