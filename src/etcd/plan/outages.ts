// Derives the planner's input for an outage from the input for a healthy cluster. Only the facts that the outage changes are replaced, so
// the nodes keep their tools, disks, settings and certificates.

import type { EtcdQuorum } from "../assessment";
import type { EtcdRestore } from "../declaration";
import { isSameId } from "../member-id";
import { answered, type EtcdAnswer, type EtcdObservation, type FailedAnswer, revisionHeldBy } from "../observation";
import type { EtcdPlanInput } from "../planning";
import { recordOf } from "./assess/cluster-identity";

/** Returns the input on a later day: the cluster is recorded, today's snapshots are too old to count, and no change is declared. */
export function beforeOutage({ upgrade: _upgrade, ...input }: EtcdPlanInput, quorum: EtcdQuorum): EtcdPlanInput {
  const etcd = { ...input.etcd, restore: undefined };
  const history = { ...recordOf(etcd, quorum), backups: [] };
  const later = { ...input, etcd, history, definitionDrifts: {}, pendingRestarts: [], retirement: undefined };
  return changeMembers(later, (member) => ({
    ...member,
    // The members were queried at different times.
    status: changeAnswer(member.status, (status) => ({ ...status, revision: quorum.revision })),
    hash: { kind: "not-requested" },
    data: { ...member.data, isQuarantined: false },
    snapshots: changeAnswer(member.snapshots, (snapshots) => ({ ...snapshots, files: [] })),
  }));
}

/** Returns the input after one member's data was damaged. With `isRemoved`, it is unlisted and empty, as after a restore. */
export function withMemberLost(
  input: EtcdPlanInput,
  quorum: EtcdQuorum,
  lost: string,
  isRemoved: boolean,
): EtcdPlanInput {
  const view = input.views.find(({ node }) => node === lost);
  const lostId = view?.kind === "observed" ? answered(view.etcd.status)?.memberId : undefined;
  const others = quorum.members.filter(({ id }) => !isSameId(id, lostId));
  const leaderId = isSameId(quorum.leaderId, lostId) ? others[0]?.id : quorum.leaderId;
  const history = { ...input.history, ...(isRemoved && recordOf(input.etcd, { ...quorum, members: others })) };
  return changeMembers({ ...input, history }, (member, node) => {
    if (node === lost) return isRemoved ? emptied(member) : damaged(member);
    const members = isRemoved ? changeAnswer(member.members, () => others) : member.members;
    return { ...member, members, status: changeAnswer(member.status, (status) => ({ ...status, leaderId })) };
  });
}

/** Returns the input after the quorum was lost. Every member still has its data, so any of them can be the survivor. */
export function withQuorumLost(input: EtcdPlanInput): EtcdPlanInput {
  return changeMembers(input, (member) => ({
    ...member,
    status: changeAnswer(member.status, (status) => ({ ...status, leaderId: undefined })),
    read: { kind: "failed", failure: "no-leader", message: "etcdserver: no leader" },
  }));
}

/** Returns the input after the data of all members was damaged. */
export function withAllDataLost(input: EtcdPlanInput): EtcdPlanInput {
  return changeMembers(input, damaged);
}

/** Returns the input after these members were stopped and paused. Their files then show what their endpoints have shown so far. */
export function withMembersStopped(input: EtcdPlanInput, nodes: readonly string[]): EtcdPlanInput {
  return changeMembers(input, (member, node) => {
    if (!nodes.includes(node)) return member;
    const { status, members, keyCount, data } = member;
    const isToolBroken = status.kind === "failed" && ["tool-missing", "garbage"].includes(status.failure);
    const revision = revisionHeldBy(member);
    const totalKeys = answered(keyCount) ?? data.offline?.totalKeys ?? 1;
    return {
      ...damaged(member),
      ...(isToolBroken && { status }),
      loggedMembers: answered(members) ?? member.loggedMembers,
      data: { ...data, offline: revision === undefined ? undefined : { revision, totalKeys } },
      service: { state: "stopped", isPaused: true, hasProcess: false, detail: "" },
    };
  });
}

/** Returns the opt-in that the operator would give during the outage. */
export function restoreFrom(source: EtcdRestore["source"]): EtcdRestore {
  return { name: "recoverability-check", source };
}

// Damaged data demands more than deleted data: it is archived, and keeps its disk space.
function damaged(member: EtcdObservation): EtcdObservation {
  const refused: FailedAnswer = { kind: "failed", failure: "refused", message: "connection refused" };
  return {
    ...member,
    status: refused,
    members: refused,
    alarms: refused,
    read: refused,
    keyCount: refused,
    hash: refused,
    data: { ...member.data, state: "incomplete" },
    service: { state: "failed", isPaused: false, hasProcess: false, detail: "" },
    logTail: [],
  };
}

function emptied(member: EtcdObservation): EtcdObservation {
  return { ...damaged(member), data: { ...member.data, state: "empty", identity: undefined } };
}

function changeMembers(
  input: EtcdPlanInput,
  change: (member: EtcdObservation, node: string) => EtcdObservation,
): EtcdPlanInput {
  const views = input.views.map((view) =>
    view.kind === "observed" ? { ...view, etcd: change(view.etcd, view.node) } : view,
  );
  return { ...input, views };
}

function changeAnswer<T>(answer: EtcdAnswer<T>, change: (value: T) => T): EtcdAnswer<T> {
  return answer.kind === "seen" ? { kind: "seen", value: change(answer.value) } : answer;
}
