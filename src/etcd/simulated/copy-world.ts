// Builds a world (a simulated etcd cluster) from observations of live nodes, so that a plan can be tested on it. Assumes the worst about
// unobserved state: an unreachable node does not vote. The simulator also checks that this copy matches the live nodes.

import { checkValidity } from "../../certificates/rules";
import { includesUrl } from "../../core/url";
import type { AssessedMember, EtcdAssessment, EtcdNodeView } from "../assessment";
import { bootstrapClusterId, bootstrapMemberId } from "../cluster-id";
import { diskObstacle } from "../disks";
import { isSameId, type MemberId } from "../member-id";
import { answered, type EtcdDataIdentity, type EtcdMember, type EtcdObservation } from "../observation";
import { expiredCertificates } from "../plan/assess/certificates";
import { minimumRevisionOf } from "../plan/assess/minimum-revision";
import { discardMisroutedAnswers } from "../plan/assess/misrouting";
import type { EtcdPlanInput } from "../planning";
import { withRetiredMembers } from "../retired";
import { etcdRunnerKinds } from "../runners";
import { type EtcdMemberSettings, resolveMembers } from "../settings";
import { copyDisk } from "../world/disk-space";
import {
  type EtcdWorld,
  type EtcdWorldNode,
  type MemberData,
  newData,
  newGroup,
  type RaftGroup,
} from "../world/etcd-world";
import { pairOf } from "../world/raft";
import { copyBackups, copyObservationFaults, copyTools, movedMachine } from "./copy-observation-faults";

const oldestVersion = "3.3.0";

/** Builds the world that matches an etcd plan's input. */
export function copyEtcdWorld(given: EtcdPlanInput, assessment: EtcdAssessment): EtcdWorld {
  // Include the retired machines, because the plan has steps on them too.
  const retiredViews = given.retirement?.views ?? [];
  const input = { ...given, etcd: withRetiredMembers(given.etcd), views: [...given.views, ...retiredViews] };
  const settings = resolveMembers(input.etcd);
  const views = discardMisroutedAnswers(input.etcd, input.views);
  const copies = settings.map((own) => ({
    own,
    view: views.find((view) => view.node === own.node),
    state: assessment.members.find((member) => member.node === own.node),
  }));
  const groups = copyGroups(copies, assessment, input);
  const main = groups.find(({ group: { origin } }) => origin !== "began-empty");
  const nodes = copies.flatMap((copy) => {
    const node = copyNode(copy, groups, input);
    return [node, ...movedMachine(node, copy.state, unseenData(copy, main))].map(
      (machine) => [machine.name, machine] as const,
    );
  });
  const times = input.views.flatMap((view) => (view.kind === "observed" ? [view.timeSeconds] : []));
  return {
    runner: input.etcd.runner.kind,
    version: versionOf(copies, assessment),
    bootstrapNode: settings[0]?.node ?? "",
    timeSeconds: Math.max(0, ...times),
    nodes: Object.fromEntries(nodes),
    groups: {
      ...goneGroup(groups, assessment, input),
      ...Object.fromEntries(groups.map(({ key, group }) => [key, group])),
    },
    cuts: cutsOf(copies, assessment),
    idCount: 0,
    backups: copyBackups(input),
    variants: input.history.variants,
    harm: [],
  };
}

interface Copied {
  readonly own: EtcdMemberSettings;
  readonly view: EtcdNodeView | undefined;
  readonly state: AssessedMember | undefined;
}

type CopiedGroup = ReturnType<typeof copyGroups>[number];

function etcdOf({ view }: Copied): EtcdObservation | undefined {
  return view?.kind === "observed" ? view.etcd : undefined;
}

function identityOf(copy: Copied): EtcdDataIdentity | undefined {
  const etcd = etcdOf(copy);
  return answered(etcd?.status) ?? etcd?.data.identity;
}

function revisionOf(copy: Copied): number {
  const etcd = etcdOf(copy);
  return answered(etcd?.status)?.revision ?? etcd?.data.offline?.revision ?? 0;
}

/** Returns one raft group per cluster found in the members' data. A fork that shares the original cluster ID gets its own group. */
function copyGroups(copies: readonly Copied[], { quorum }: EtcdAssessment, input: EtcdPlanInput) {
  const byKey = new Map<string, Copied[]>();
  for (const copy of copies) {
    const id = identityOf(copy)?.clusterId;
    if (id === undefined) continue;
    const isApart = copy.state?.state === "forked" && isSameId(id, quorum?.clusterId);
    const key = isApart ? `${id}#${copy.own.node}` : id;
    byKey.set(key, [...(byKey.get(key) ?? []), copy]);
  }
  const lists = [...byKey].map(([key, own]) => ({ key, own, members: listOf(key, own, copies, quorum) }));
  const trueKey =
    quorum?.clusterId ??
    [...lists].sort((a, b) => b.members.length - a.members.length || highest(b.own) - highest(a.own))[0]?.key;
  return lists.map(({ key, own, members }) => {
    const [first] = own;
    const clusterId = (first === undefined ? undefined : identityOf(first)?.clusterId) ?? quorum?.clusterId;
    const isTrue = key === trueKey;
    const isBehind = quorum === undefined && highest(own) < (minimumRevisionOf(input.etcd, input.history) ?? 0);
    const origin = !isTrue || isBehind ? "began-empty" : quorum?.isRestored === true ? "restored" : "adopted";
    const voting = own.filter((copy) => answered(etcdOf(copy)?.status)?.leaderId !== undefined);
    const ids = voting.flatMap((copy) => identityOf(copy)?.memberId ?? []);
    const [status] = voting.flatMap((copy) => answered(etcdOf(copy)?.status) ?? []);
    const alarms = isTrue ? (quorum?.alarms ?? []) : [];
    const isFull = alarms.some((alarm) => alarm.alarm === "NOSPACE");
    const group: RaftGroup = {
      ...newGroup(clusterId ?? (key as MemberId), members, highest(own), origin),
      term: status?.raftTerm ?? 1,
      leader: status?.leaderId,
      heard: [...ids].sort(),
      removed: own
        .flatMap((copy) => identityOf(copy)?.memberId ?? [])
        .filter((id) => isTrue && quorum !== undefined && !members.some((member) => isSameId(member.id, id))),
      compactRevision: Math.max(0, ...own.map((copy) => answered(etcdOf(copy)?.hash)?.compactRevision ?? 0)),
      alarms,
      isFull,
      fragmented: isFull ? input.views.map((view) => view.node) : [],
    };
    return {
      key,
      group: isFull ? { ...group, compactRevision: 0 } : group,
      /** Nodes whose data belongs to this group. */
      nodes: own.map(({ own: { node } }) => node),
    };
  });
}

/** Returns a raft group for the original cluster if no node has its data any more: all data is below the recorded minimum revision. */
function goneGroup(
  groups: readonly CopiedGroup[],
  { quorum }: EtcdAssessment,
  input: EtcdPlanInput,
): Readonly<Record<string, RaftGroup>> {
  const floor = minimumRevisionOf(input.etcd, input.history);
  const held = Math.max(0, ...groups.map(({ group }) => group.revision));
  if (quorum !== undefined || floor === undefined || held >= floor) return {};
  const gone = newGroup(bootstrapClusterId([], "gone"), [], floor, "adopted");
  return { gone };
}

function highest(copies: readonly Copied[]): number {
  return Math.max(0, ...copies.map(revisionOf));
}

/**
 * Returns a raft group's member list. Uses the first of these that is available: the quorum's list, the longest list that a member
 * reports, the newest list in a write-ahead log, or the declared members.
 */
function listOf(
  key: string,
  own: readonly Copied[],
  all: readonly Copied[],
  quorum: EtcdAssessment["quorum"],
): readonly EtcdMember[] {
  if (isSameId(key as MemberId, quorum?.clusterId)) return quorum?.members ?? [];
  const shown = own.map((copy) => answered(etcdOf(copy)?.members) ?? []);
  const longest = [...shown].sort((a, b) => b.length - a.length)[0] ?? [];
  if (longest.length > 0) return longest;
  const [newest] = own
    .flatMap((copy) => etcdOf(copy) ?? [])
    .sort((a, b) => (b.loggedIndex ?? 0) - (a.loggedIndex ?? 0));
  if (newest?.loggedMembers !== undefined)
    return newest.loggedMembers.map(({ id, peerUrls, isLearner = false }) => {
      const declared = all.find((copy) => includesUrl(peerUrls, copy.own.peerUrl))?.own;
      return { id, name: declared?.name ?? id, peerUrls, clientUrls: declared ? [declared.clientUrl] : [], isLearner };
    });
  return all.map(({ own: { node, name, peerUrl, otherPeerUrls = [], clientUrl } }) => {
    const holder = own.find((copy) => copy.own.node === node);
    const id = (holder && identityOf(holder)?.memberId) ?? bootstrapMemberId(peerUrl, "nobody");
    return { id, name, peerUrls: [peerUrl, ...otherPeerUrls], clientUrls: [clientUrl], isLearner: false };
  });
}

function copyNode(copy: Copied, groups: readonly CopiedGroup[], input: EtcdPlanInput): EtcdWorldNode {
  const { own, view, state } = copy;
  const etcd = etcdOf(copy);
  const group = groups.find(({ nodes }) => nodes.includes(own.node));
  const main = groups.find(({ group: { origin } }) => origin !== "began-empty");
  const isRunning =
    etcd?.status.kind === "seen" ||
    (etcd?.service.hasProcess === true && !["damaged", "crash-looping", "start-failed"].includes(state?.state ?? ""));
  const data = etcd === undefined ? unseenData(copy, main) : dataOf(copy, etcd, group, main);
  const isHeld = etcd?.data.isDeletedUnderProcess === true && isRunning && data.kind === "present";
  const definition = etcd?.definition;
  const isDeclaredAlone = !etcdRunnerKinds[input.etcd.runner.kind].canPause && definition === undefined;
  return {
    name: own.node,
    memberName: own.name,
    peerUrl: own.peerUrl,
    clientUrl: own.clientUrl,
    power: view?.kind === "unreachable" || view === undefined ? "off" : "on",
    link: "up",
    ...copyDisk(etcd, data, main?.key ?? ""),
    isRunning: isRunning && data.kind !== "damaged",
    exit: isRunning || etcd === undefined ? undefined : (etcd.logTail.at(-1) ?? (etcd.service.detail || undefined)),
    ...(state?.state === "start-failed" ? { startError: state.startFailure?.message ?? "" } : {}),
    ...(isRunning && state?.state === "starting" && group?.group.leader === undefined ? { isMute: true } : {}),
    isPaused: etcd?.service.isPaused ?? false,
    isDisabled: etcd?.service.isDisabled,
    data: isHeld ? { kind: etcd.data.state === "incomplete" ? "damaged" : "none" } : data,
    held: isHeld && data.kind === "present" ? data : undefined,
    definition: {
      state: definition === undefined ? (isDeclaredAlone ? "absent" : "in-place") : definitionState(definition),
      cluster: definition?.initialCluster ?? [],
      clusterState: definition?.initialClusterState ?? "existing",
      token: definition?.token ?? input.etcd.token,
    },
    ground:
      definition?.obstacle !== undefined ? "flag-wins" : (etcd?.data.obstacle ?? diskObstacle(etcd)) && "data-stays",
    quarantined:
      etcd?.data.isQuarantined === true && etcd.data.identity !== undefined ? [etcd.data.identity.memberId] : [],
    archive: [],
    isWriterRunning: etcd?.writers.some((writer) => writer.isRunning) ?? true,
    certificates: certificatesOf(copy),
    tools: copyTools(input.etcd, view),
    ...copyObservationFaults(own.node, input.views, state?.state),
  };
}

/** If the peers list a member on an unreachable node, assumes that the node still has that member's data. */
function unseenData({ state }: Copied, main: CopiedGroup | undefined): EtcdWorldNode["data"] {
  if (main === undefined || state?.entry === undefined) return { kind: "none" };
  const { revision, term, members } = main.group;
  return newData(main.key, state.entry.id, revision, term, members);
}

function dataOf(
  copy: Copied,
  etcd: EtcdObservation,
  found: CopiedGroup | undefined,
  main: CopiedGroup | undefined,
): EtcdWorldNode["data"] {
  const { state } = etcd.data;
  const identity = identityOf(copy);
  // For unobserved data, rely on the peers' member list.
  if (state === "unknown") return unseenData(copy, main);
  if (state === "incomplete" && copy.state?.state !== "wiped-running") return { kind: "damaged" };
  if (identity === undefined && state === "present") return { kind: "damaged" };
  if (state === "member-directory-only") return { kind: "member-directory" };
  if (found === undefined || identity === undefined) return { kind: "none" };
  if (state !== "present" && !etcd.data.isDeletedUnderProcess) return { kind: "none" };
  const { group, key } = found;
  const isCounted = copy.state?.isCounted === true;
  const list = isCounted ? group.members : (answered(etcd.members) ?? group.members);
  const revision = isCounted ? group.revision : revisionOf(copy);
  const term = answered(etcd.status)?.raftTerm ?? group.term;
  const isCorrupt = copy.state?.state === "corrupt";
  return { ...newData(key, identity.memberId, revision, term, list), isCorrupt, ...damageOf(etcd, copy.state) };
}

function damageOf({ data }: EtcdObservation, member: AssessedMember | undefined): Pick<MemberData, "damage"> {
  if (data.damage !== undefined) return { damage: "database" };
  return member?.state === "crash-looping" || data.logDamage !== undefined ? { damage: "log" } : {};
}

function certificatesOf(copy: Copied): EtcdWorldNode["certificates"] {
  const etcd = etcdOf(copy);
  if (etcd === undefined || copy.view?.kind !== "observed") return "good";
  const now = copy.view.timeSeconds;
  if (copy.state?.state !== "certificates") return expiredCertificates(etcd, now).length > 0 ? "lapsed" : "good";
  const faults = etcd.certificates.map((file) => checkValidity(file, now)?.kind);
  if (faults.includes("expired")) return "expired";
  if (faults.includes("not-yet-valid")) return "not-yet-valid";
  return "foreign";
}

/** Assumes that an unreadable definition (manifest, unit or job) is in place. */
function definitionState(definition: EtcdObservation["definition"]): EtcdWorldNode["definition"]["state"] {
  return definition.state === "unknown" ? "in-place" : definition.state;
}

/** Assumes that a running, reachable member without a leader is partitioned from the quorum. */
function cutsOf(copies: readonly Copied[], { quorum }: EtcdAssessment): readonly string[] {
  const isolated = copies.filter(({ state }) => state?.state === "isolated").map(({ own }) => own.node);
  const voters = quorum?.nodes ?? [];
  const pairs = isolated.flatMap((node) => voters.map((peer) => pairOf(node, peer)));
  return [...new Set(pairs)].sort();
}

function versionOf(copies: readonly Copied[], { quorum }: EtcdAssessment): string {
  const seen = copies.flatMap((copy) => etcdOf(copy)?.tools.server ?? etcdOf(copy)?.tools.etcdctl ?? []);
  return quorum?.version ?? seen[0] ?? oldestVersion;
}
