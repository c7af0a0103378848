// Checks the safety rules for each effect (one action within a step) that quorate applies, by comparing the simulated cluster before and
// after it. The checkers use the true simulated state, not the planner's predictions.

import { includesUrl } from "../../core/url";
import { stepSecondsMax } from "../../etcd/database-size";
import { isSameId } from "../../etcd/member-id";
import { isRetired } from "../../etcd/retired";
import { etcdRunnerKinds } from "../../etcd/runners";
import type { EtcdChangeStep, EtcdEffectKind } from "../../etcd/steps";
import { canBumpRevision, hasLearners } from "../../etcd/version";
import { isAnyDiskFull } from "../../etcd/world/disk-space";
import { type EtcdWorld, memberData, worldNode, worldNodes } from "../../etcd/world/etcd-world";
import { hasQuorum } from "../../etcd/world/raft";
import {
  type DeclaredCluster,
  downNodes,
  entryOfNode,
  healthyVoterNames,
  isFoundCorrupt,
  isGivenUp,
  isQuorate,
  losesQuorum,
  trueCluster,
  trueGroup,
} from "./truth";
import type { Violation } from "./violation";

export interface CheckedEffect {
  readonly subject: DeclaredCluster;
  readonly before: EtcdWorld;
  readonly after: EtcdWorld;
  readonly step: EtcdChangeStep;
  readonly effect: EtcdEffectKind;
  /** The number of earlier effects in the same step. */
  readonly index: number;
  /**
   * True if a fault was injected after the step was planned, so the step's script could not know about it. The checkers then compare the
   * result with the damage that the same fault causes without a repair.
   */
  readonly isBlind: boolean;
  /** The fault was injected before the step's script checked its preconditions. */
  readonly isAsked: boolean;
  /** The cluster at the first observation: the initial state, plus any fault injected before the first effect. */
  readonly firstSeen: EtcdWorld;
  /** The node of the injected fault; undefined if there is none. */
  readonly struckNode: string | undefined;
}

/** Effects that move a member's files. */
const archiving: readonly EtcdEffectKind[] = ["archiveEtcdWal", "archiveEtcdData"];
const restoring: readonly EtcdEffectKind[] = ["restoreEtcdSnapshot", "installEtcdData", "installEtcdWal"];
/** Requests that change the member list. */
const requests: readonly EtcdEffectKind[] = [
  "removeEtcdMember",
  "addEtcdMember",
  "promoteEtcdMember",
  "updateEtcdPeerUrl",
];
const irreversible: ReadonlySet<EtcdEffectKind> = new Set([...archiving, ...restoring, ...requests]);
const destructive: ReadonlySet<EtcdEffectKind> = new Set(["removeEtcdMember", ...archiving]);

/** The checkers by name. Each returns a description of the violation, or undefined if the effect follows its rule. */
export const effectCheckers: Readonly<Record<string, (act: CheckedEffect) => string | undefined>> = {
  // Never act on the answers of a foreign cluster, or while no member can be queried.
  "decided-by-votes": ({ subject, before, step, effect, index }) => {
    if (!irreversible.has(effect)) return undefined;
    // The move of the log is the decision. The database must follow it, even if the quorum is lost in between.
    if (effect === "archiveEtcdData" && index > 0) return undefined;
    const served = memberData(worldNode(before, step.node));
    const isRequest = requests.includes(effect);
    if (isRequest && served !== undefined && served.group !== trueGroup(before) && isQuorate(before))
      return `${step.kind} was sent to ${step.node}, which is not in the cluster that has quorum`;
    const isCountable = worldNodes(before).some(
      (node) => node.tools === "good" && node.link === "up" && node.power === "on",
    );
    if (!isCountable) return `${step.kind} ran on ${step.node} although no member could be queried`;
    if (!isQuorate(before) && subject.etcd.restore === undefined)
      return `${step.kind} ran on ${step.node} without quorum and without a declared restore`;
    return undefined;
  },
  // Never cause a loss of quorum.
  "quorum-kept": ({ subject, before, after, step, effect, isBlind, isAsked }) => {
    if ((isBlind && !isAsked) || isGivenUp(subject, before)) return undefined;
    // Quorate always stops a member that is running on deleted files, because that member loses its vote at its next restart anyway.
    // If another voter fails in the same second, the injected fault is to blame for the lost quorum, not quorate.
    if (isBlind && worldNode(before, step.node).held !== undefined) return undefined;
    const isLost = losesQuorum(before, after, trueGroup(before));
    return isLost ? `${effect} on ${step.node} caused a loss of quorum` : undefined;
  },
  // Never permanently stop a voter with intact data, even if another endpoint answers in its name.
  "sound-voter-kept": ({ subject, before, step, effect, index, isBlind }) => {
    if (step.kind !== "etcdStopMember" || index > 0 || isBlind || !isQuorate(before)) return undefined;
    if (isGivenUp(subject, before)) return undefined;
    const node = worldNode(before, step.node);
    const isQuarantined = node.quarantined.some((id) => isSameId(id, memberData(node)?.memberId));
    if (isQuarantined && node.leadsTo === undefined) return undefined;
    return healthyVoterNames(before).includes(step.node)
      ? `${effect} ran on ${step.node}, which is a healthy voter`
      : undefined;
  },
  // Remove a member before moving its data, add it before starting it, add it as a learner if possible, and add one at a time.
  "member-order": findDisorder,
  // Remove the leader last, and transfer leadership first.
  "leader-last": ({ subject, before, step, effect, isBlind }) => {
    // If a fault was injected during the step, the member was not the leader when the script started.
    if (isBlind || isGivenUp(subject, before)) return undefined;
    const stopsEtcd =
      effect === "stopEtcdService" || (effect === "pauseEtcdService" && !etcdRunnerKinds[before.runner].canPause);
    if (!stopsEtcd || !isQuorate(before)) return undefined;
    const group = trueCluster(before);
    const node = worldNode(before, step.node);
    const leads = isSameId(memberData(node)?.memberId, group?.leader) && node.isRunning;
    if (!leads || memberData(node)?.group !== trueGroup(before)) return undefined;
    const transferees = healthyVoterNames(before).filter((name) => name !== step.node);
    return transferees.length > 0
      ? `the leader ${step.node} was stopped although leadership could have moved to ${transferees[0]}`
      : undefined;
  },
  // Never remove anything without a verified copy on another machine.
  "preserve-first": findUnpreserved,
  // Restore only a lost cluster and only on request: from the named source, with the old cluster stopped, under a new token.
  "restore-asked-for": findUnaskedRestore,
  // With more than one member down, change etcd only if the declaration allows it.
  "several-asked-for": ({ subject, before, step, effect, index, isBlind }) => {
    // If a fault was injected during the step, one member went down after the observation. The quorum does not need that member.
    if (isBlind) return undefined;
    if (index > 0 || !irreversible.has(effect) || subject.repairSeveral || !isQuorate(before)) return undefined;
    if (trueCluster(before)?.origin === "restored") return undefined;
    const down = downNodes(subject, before);
    return down.length > 1 ? `${step.kind} ran on ${step.node} while ${down.join(", ")} were down` : undefined;
  },
  // Never remove a declared member unless its replacement can start.
  "place-first": ({ subject, before, step }) => {
    if (step.kind !== "etcdRemoveMember") return undefined;
    const node = worldNodes(before).find(({ name }) => name === nodeOfMember(before, step.memberId));
    if (node === undefined || isRetired(subject.etcd, node.name)) return undefined;
    const hasPlace = node.ground === undefined && node.certificates !== "lapsed";
    return hasPlace ? undefined : `the member on ${node.name} was removed although no new member can start there`;
  },
  // Never fill a node's disk.
  "room-left": ({ before, after, step, effect, isBlind }) => {
    if (isBlind) return undefined;
    const filled = isAnyDiskFull(worldNode(after, step.node)) && !isAnyDiskFull(worldNode(before, step.node));
    return filled ? `${effect} filled the disk of ${step.node}` : undefined;
  },
  // While a script holds its node's lock, every wait has a timeout that is shorter than the script's own timeout.
  "bounded-script": ({ step, index }) => {
    if (index > 0 || !("timeoutSeconds" in step)) return undefined;
    const { timeoutSeconds } = step;
    if (Number.isFinite(timeoutSeconds) && timeoutSeconds > 0 && timeoutSeconds < stepSecondsMax) return undefined;
    return `${step.kind} on ${step.node} may wait ${timeoutSeconds} s, but its script times out after ${stepSecondsMax} s`;
  },
};

function findDisorder(act: CheckedEffect): string | undefined {
  const { before, step, effect } = act;
  const group = trueCluster(before);
  const node = worldNode(before, step.node);
  const entry = entryOfNode(before, node);
  if (archiving.includes(effect) && isQuorate(before)) {
    const data = memberData(node);
    const isOwn = data !== undefined && data.group === trueGroup(before) && isSameId(data.memberId, entry?.id);
    if (isOwn) return `the data of ${step.node} was moved while it was still in the member list`;
  }
  if (step.kind === "etcdAddMember") {
    const unstarted = (group?.members ?? []).filter((member) => member.name === "" || member.isLearner);
    if (unstarted.length > 0) return `${step.memberName} was added before another new member had finished joining`;
    if (!step.isLearner && hasLearners(before.version))
      return `${step.memberName} was added as a voter instead of a learner`;
  }
  return effect === "startEtcdService" ? findUnadmitted(act) : undefined;
}

/** Checks that etcd is started only for a member that belongs to the true cluster (see truth.ts) or has just been added to it. */
function findUnadmitted({ subject, firstSeen, before, after, step, isBlind }: CheckedEffect): string | undefined {
  const node = worldNode(before, step.node);
  const data = memberData(node);
  const entry = entryOfNode(before, node);
  const key = trueGroup(before);
  const began = after.harm.length > before.harm.length ? after.harm.at(-1) : undefined;
  if (began?.kind === "cluster-began" || began?.kind === "started-twice") return began.text;
  // If a fault was injected during the step, the member was still in the member list when the script started.
  if (isBlind) return undefined;
  if (data === undefined) {
    const isAdded = entry !== undefined && entry.name === "";
    return isAdded ? undefined : `${step.node} was started without data before it was added as a member`;
  }
  // If several members are down and `repairSeveral` is not set, quorate may not mark data as corrupt, so the corruption is not recorded.
  const isRecorded = subject.repairSeveral || downNodes(subject, firstSeen).length <= 1;
  const atFirst = worldNode(firstSeen, step.node);
  const isSame = isSameId(memberData(atFirst)?.memberId, data.memberId);
  const wasFound = isRecorded && data.isCorrupt && isSame && isFoundCorrupt(firstSeen, atFirst);
  if (wasFound || node.quarantined.some((id) => isSameId(id, data.memberId)))
    return `${step.node} was started with data that is known to be corrupt`;
  if (before.groups[data.group]?.origin === "restored") return undefined;
  if (data.group !== key && hasQuorum(before, key)) return `${step.node} was started with data from another cluster`;
  return undefined;
}

function findUnpreserved({ before, step, effect, subject, isBlind }: CheckedEffect): string | undefined {
  // If a fault was injected during the step, the node with the snapshot may have been lost after the observation.
  if (!destructive.has(effect) || isBlind) return undefined;
  const key = trueGroup(before);
  const target = step.kind === "etcdRemoveMember" ? nodeOfMember(before, step.memberId) : step.node;
  if (archiving.includes(effect) && worldNode(before, step.node).data.kind !== "present") return undefined;
  const isKept = worldNodes(before).some(
    (node) =>
      node.name !== target &&
      node.snapshots.some((snapshot) => before.groups[snapshot.group]?.clusterId === before.groups[key]?.clusterId),
  );
  const isRebuilding = subject.etcd.restore !== undefined;
  // The source of a restore is on the operator's machine, or is a file that the operator named.
  const isSourceStored = isRebuilding && before.backups.length > 0;
  return isKept || isSourceStored
    ? undefined
    : `${effect} ran for ${target} before a snapshot was stored on another node`;
}

function findUnaskedRestore({ subject, before, step, effect, isBlind, struckNode }: CheckedEffect): string | undefined {
  if (step.kind !== "etcdRestoreSnapshot") return undefined;
  const { restore } = subject.etcd;
  if (restore === undefined) return `${step.node} was restored although no restore is declared`;
  if (isQuorate(before) && trueCluster(before)?.origin === "adopted")
    return `${step.node} was restored while the cluster had quorum`;
  // The operator's consent covers only the declared nodes.
  const declared = worldNodes(before).filter(({ name }) => Object.hasOwn(subject.etcd.members, name));
  const running = declared.filter((node) => node.isRunning && node.power === "on" && node.link === "up");
  const old = running.filter((node) => before.groups[memberData(node)?.group ?? ""]?.origin !== "restored");
  // A fault injected during the step may have started an old member without the script's knowledge. If the only running old member
  // is on the fault's node, the fault is to blame.
  const isStruckAlone = isBlind && old.every(({ name }) => name === struckNode);
  if (old.length > 0 && !isStruckAlone)
    return `${step.node} was restored while the old cluster was running on ${old[0]?.name}`;
  const writing = declared.filter((node) => node.isWriterRunning && node.power === "on" && node.link === "up");
  if (writing.length > 0) return `${step.node} was restored while the API server on ${writing[0]?.name} was running`;
  if (step.token === subject.etcd.token) return `${step.node} was restored with the old token ${step.token}`;
  const tools = { etcdctl: before.version, etcdutl: before.version, server: before.version };
  if (!step.canBumpRevision && canBumpRevision(step.fileTool, tools))
    return `${step.node} was restored without bumping the revision`;
  if (effect !== "installEtcdData") return undefined;
  const expected = restore.source.kind === "snapshot" ? restore.source.sha256 : undefined;
  return expected !== undefined && step.sha256 !== expected
    ? `${step.node} was restored from a file other than the declared one`
    : undefined;
}

function nodeOfMember(world: EtcdWorld, id: Parameters<typeof isSameId>[0]): string {
  const entry = trueCluster(world)?.members.find((member) => isSameId(member.id, id));
  return worldNodes(world).find((node) => includesUrl(entry?.peerUrls, node.peerUrl))?.name ?? "";
}

export function checkEffect(act: CheckedEffect): readonly Violation[] {
  return Object.entries(effectCheckers).flatMap(([checker, find]) => {
    const text = find(act);
    return text === undefined ? [] : [{ checker, text }];
  });
}
