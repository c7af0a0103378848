// Pauses etcd on nodes where it is not safe to start, by moving its manifest out or disabling its unit or job. The pause must come
// before the plan starts a service that would start etcd (the kubelet, monit or a systemd unit).

import { advice, quorate } from "../../../core/advice";
import type { AssessedMember, EtcdQuorum } from "../../assessment";
import type { EtcdBlocker } from "../../etcd-plan";
import { isSameId } from "../../member-id";
import { initialCluster, isStartedAs } from "../../membership";
import { answered, type EtcdObservation, isStartable } from "../../observation";
import { etcdOf, isBlank, isOwnData, type Planning, runnerOf, settingsOf } from "../../planning";
import type { EtcdStep } from "../../steps";
import { makeMemberDirectory } from "../../steps/make-member-directory";
import { pauseMember } from "../../steps/pause-member";
import { isVoteNeeded } from "../../vote-count";
import { findCopied, missingLists, unassessedStates } from "../assess/listing";
import { findMovedData } from "../assess/moved-data";
import { blocker } from "../plan-part";
import { withPrecondition } from "../step-condition";

/** Checks whether it is safe to start etcd on this member's node with its current data. */
function isSafeToStart(planning: Planning, member: AssessedMember): boolean {
  const etcd = etcdOf(planning, member.node);
  if (etcd === undefined || etcd.data.isQuarantined) return false;
  // guard: boot-with-force-new-cluster
  if (etcd.definition.isForcingNewCluster && !etcd.service.hasProcess) return false;
  if (["forked", "stale", "corrupt", "behind", "damaged", "quarantined", "moved"].includes(member.state)) return false;
  const { quorum } = planning.assessment;
  // Whatever its state, never start a copy of a member that is running elsewhere.
  if (describeCopy(planning, member.node) !== undefined) return false;
  // The member's own definition starts it on the moved data.
  const movedTo = findMovedData(etcd, member.name);
  const moved = etcd.data.others?.find(({ path, isNewer }) => path === `${movedTo}/member` && !isNewer);
  const clusterId = quorum === undefined ? planning.input.history.lastClusterId : member.entry && quorum.clusterId;
  if (moved !== undefined && moved.clusterId === clusterId) return true;
  if (movedTo !== undefined && member.state === "voting") return true;
  // The definition names a directory without the member's newest data. An API server would serve that cluster to the workers.
  const configured = etcd.settings?.configured?.dataDirectory ?? etcd.data.directory;
  // guard: boot-in-other-directory
  if (movedTo === undefined && configured !== etcd.data.directory && !etcd.service.hasProcess) return false;
  if (quorum !== undefined) return isOwnData(etcd, quorum, member) || canOnlyJoin(planning, member, etcd, quorum);
  // Without a quorum, the data is safe only if no other node has a different cluster id. Otherwise it might belong to a forked cluster.
  if (etcd.data.state !== "present" || etcd.data.identity === undefined) return false;
  const ids = planning.settings.flatMap(({ node }) => {
    const other = etcdOf(planning, node);
    return other === undefined ? [] : [other.data.identity?.clusterId ?? answered(other.status)?.clusterId];
  });
  const own = etcd.data.identity.clusterId;
  return ids.every((id) => id === undefined || isSameId(id, own));
}

/**
 * Checks whether the member was added, has never run, and is configured to join the current members. It cannot start a new cluster.
 * Pausing it would undo its start, which may need a kubelet restart: a kubelet that has not reached an API server since it started stops no
 * removed pod, and so starts no new pod of the same name. Source: kubernetes pkg/kubelet/kubelet.go deletePod.
 */
function canOnlyJoin(planning: Planning, member: AssessedMember, etcd: EtcdObservation, quorum: EtcdQuorum): boolean {
  if (member.entry?.name !== "" || !isBlank(etcd) || etcd.definition.initialClusterState !== "existing") return false;
  return isStartedAs(etcd.definition, initialCluster(quorum.members, settingsOf(planning, member.node)));
}

/** Returns why starting etcd with the node's data could let a member vote twice, or undefined if that is ruled out. */
function describeCopy(planning: Planning, node: string): string | undefined {
  const args = [settingsOf(planning, node), planning.input.views, planning.assessment.quorum] as const;
  if (findCopied(...args) !== undefined)
    return `the data on ${node} belongs to a member listed at another address: starting it here would let that member vote twice`;
  const silent = missingLists(...args).join(", ");
  if (silent === "") return undefined;
  return `the member on ${node} may have moved to another machine: could not read the member list on ${silent}`;
}

/** Returns the pause step for each node that needs one. It must run before any service that would start etcd is started. */
export function planPauses(planning: Planning): Readonly<Record<string, EtcdStep>> {
  const pauses = planning.assessment.members.flatMap((member) => {
    const step = isSafeToStart(planning, member) ? undefined : pauseStep(planning, member);
    return step === undefined ? [] : [[member.node, withPrecondition(planning, step)] as const];
  });
  return Object.fromEntries(pauses);
}

/**
 * Returns a blocker if pausing would stop a member that must keep running. To pause a static pod, Quorate moves its manifest out of the
 * manifest directory, which also stops etcd. A member must keep running if the quorum needs its vote, or if its state could not be
 * assessed.
 */
export function pauseBlocker(planning: Planning, { node, state }: AssessedMember): EtcdBlocker | undefined {
  const isNeeded = isVoteNeeded(planning.assessment, node);
  if (runnerOf(planning).canPause || !(isNeeded || unassessedStates.includes(state))) return undefined;
  return blocker(
    "etcd-quorum-would-be-lost",
    node,
    `cannot stop the member on ${node} (${state}) before starting services on that node: ${isNeeded ? "the quorum depends on its vote" : "it is running and could not be assessed"}`,
    advice`find out why ${node} is in state ${state}, then run ${quorate("preview")}`,
  );
}

function pauseStep(planning: Planning, member: AssessedMember): EtcdStep | undefined {
  const etcd = etcdOf(planning, member.node);
  if (etcd === undefined || etcd.service.isPaused || !isStartable(etcd.definition)) return undefined;
  // A BOSH job with a member directory needs no pause: it joins or exits, and never starts a new cluster.
  const copy = describeCopy(planning, member.node);
  if (runnerOf(planning).joinsByMemberDirectory && etcd.data.state !== "unknown" && copy === undefined) {
    const isJoinOnly = !["empty", "missing"].includes(etcd.data.state);
    return isJoinOnly ? undefined : makeMemberDirectory(planning, member.node);
  }
  const reason =
    copy ??
    `etcd on ${member.node} could bootstrap a separate cluster if it started now (member state: ${member.state})`;
  return pauseMember(planning, member.node, reason);
}
