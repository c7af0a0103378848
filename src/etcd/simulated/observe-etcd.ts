// Simulates the etcd probe on each node. Produces the same EtcdObservation as the real probe's parsers, with the failures found
// in recorded samples of etcd 3.3 to 3.6.

import { knownFields } from "../../core/known-fields";
import { hostOfUrl } from "../../core/url";
import type { EtcdNodeView } from "../assessment";
import { compareIds, isSameId } from "../member-id";
import type {
  EtcdAlarm,
  EtcdAnswer,
  EtcdCallFailure,
  EtcdCertificate,
  EtcdHash,
  EtcdMember,
  EtcdObservation,
  EtcdSnapshot,
  EtcdStatus,
  FailedAnswer,
} from "../observation";
import { etcdRunnerKinds } from "../runners";
import { noWalHeader } from "../storage-observation";
import { damageMessages } from "../world/damage";
import { databaseBytes, freeBytesOn, freeBytesOnParentDisk } from "../world/disk-space";
import {
  type EtcdWorld,
  type EtcdWorldNode,
  hasAcceptedCertificates,
  hasProcess,
  isAtLeastMinor,
  memberData,
  worldNodes,
} from "../world/etcd-world";
import { kubeSystemUidOf } from "../world/kube-system";
import { isUp, quorumNodes } from "../world/raft";
import { clusterVersion, serverVersion } from "../world/versions";
import { distortViews } from "./distort-views";
import { loggedMembersOf, logTailOf, raftIndexOf } from "./observe-logs";

const day = 86_400;
/** Number of keys in a store that has been in use. */
const keysUsed = 300;
/** A store whose revision is higher than this counts as having been in use. */
const emptyRevisionMax = 3;
/**
 * Before the first compaction, the probe requests a second hash at a revision that is a multiple of one of these numbers.
 * Source: templates/etcd/probe/hash.hbs.
 */
const hashSteps = [1000, 100, 10];
/** Restart count that a supervisor reports for a member that keeps failing to start. */
const restartsCounted = 4;

/** Returns the view (the etcd probe result) of every simulated node, in node order. */
export function observeEtcdWorld(world: EtcdWorld): readonly EtcdNodeView[] {
  const quorums = Object.fromEntries(Object.keys(world.groups).map((key) => [key, quorumNodes(world, key)]));
  const views = worldNodes(world).map((node) => viewNode(world, node, quorums));
  return distortViews(world, views);
}

type Quorums = Readonly<Record<string, readonly EtcdWorldNode[]>>;

function viewNode(world: EtcdWorld, node: EtcdWorldNode, quorums: Quorums): EtcdNodeView {
  if (node.power === "off") return { kind: "unreachable", node: node.name, reason: "No route to host" };
  if (node.link === "down") return { kind: "unreachable", node: node.name, reason: "Connection timed out" };
  return {
    kind: "observed",
    node: node.name,
    timeSeconds: world.timeSeconds,
    etcd: observeMember(world, node, quorums),
  };
}

/** A running member's state in its cluster, such as whether it has a leader or is a learner. This state determines its responses. */
type Standing = NonNullable<ReturnType<typeof standingOf>>;

function observeMember(world: EtcdWorld, node: EtcdWorldNode, quorums: Quorums): EtcdObservation {
  const failure = callFailure(node) ?? (isUp(node) && node.isMute === true ? lostCall : undefined);
  const standing = standingOf(world, node, quorums);
  const status: EtcdAnswer<EtcdStatus> =
    failure ?? (standing === undefined ? refusedCall : { kind: "seen", value: statusOf(world, node, standing) });
  const answer = <T>(value: (of: Standing) => T, needs: "own" | "leader" | "list"): EtcdAnswer<T> => {
    if (failure !== undefined) return failure;
    if (standing === undefined) return refusedCall;
    if (standing.isLearner && needs !== "own") return learnerCall;
    // Up to etcd 3.4, the member list is served locally and needs no quorum.
    const mustBeLed = needs === "leader" || (needs === "list" && isAtLeastMinor(world, 5));
    return mustBeLed && !standing.isLed ? lostCall : { kind: "seen", value: value(standing) };
  };
  const members = answer(({ data, group, isLed }) => sortById(isLed ? group.members : data.listed), "list");
  const keyCount = answer(
    ({ data }) => (data.revision > emptyRevisionMax ? keysUsed : 0),
    node.needsLogin ? "leader" : "own",
  );
  const uid = standing && kubeSystemUidOf(world, standing.data.group);
  return {
    tools: toolsOf(world, node),
    status,
    members,
    ...(members.kind === "seen" ? {} : loggedMembersOf(world, node)),
    alarms: answer(({ group }): EtcdAlarm[] => [...group.alarms], "leader"),
    read: answer(({ data }) => ({ revision: data.revision }), "leader"),
    keyCount,
    ...(keyCount.kind === "seen" && uid !== undefined && { kubeSystem: keyCount.value > 0 ? { uid } : {} }),
    // The hash is computed locally, but learners reject the request.
    hash: standing?.isLearner === true ? (failure ?? learnerCall) : answer(hashOf, "own"),
    data: observeData(world, node),
    service: observeService(world, node),
    definition: observeDefinition(world, node),
    certificates: observeCertificates(world, node),
    snapshots: { kind: "seen", value: { freeBytes: freeBytesOnParentDisk(node), files: snapshotsOn(world, node) } },
    writers: [{ name: "kube-apiserver", isRunning: node.isWriterRunning }],
    logTail: logTailOf(world, node),
  };
}

function snapshotsOn(world: EtcdWorld, node: EtcdWorldNode): EtcdSnapshot[] {
  return node.snapshots.map(({ path, sha256, revision }) => ({
    path,
    bytes: databaseBytes.usual,
    takenAtSeconds: world.timeSeconds,
    sha256,
    isVerified: true,
    revision,
    totalKeys: keysUsed,
  }));
}

/** Returns the hash at the latest revision and at the first revision after the last compaction. */
function hashOf({ data, group }: Standing): EtcdHash {
  const { revision } = data;
  const { compactRevision } = group;
  const hash = data.isCorrupt ? "666" : "42";
  const step = hashSteps.find((size) => size <= revision) ?? 1;
  const earlier = compactRevision > 0 ? compactRevision + 1 : Math.floor(revision / step) * step;
  return { hash, revision, compactRevision, ...(earlier > revision ? {} : { earlier: { hash, revision: earlier } }) };
}

function failed(failure: EtcdCallFailure, message: string): FailedAnswer {
  return { kind: "failed", failure, message };
}

const refusedCall = failed("refused", "connect: connection refused");
const lostCall = failed("no-answer", "Error: context deadline exceeded");
const learnerCall = failed("learner", "Error: etcdserver: rpc not supported for learner");

function callFailure(node: EtcdWorldNode): FailedAnswer | undefined {
  switch (node.tools) {
    case "missing":
      return failed("tool-missing", "etcdctl: not found");
    case "hanging":
      return failed("tool-hung", "etcdctl timed out");
    case "garbage":
      return failed("garbage", 'expected JSON, found "Segmentation fault"');
    case "good":
      if (!isUp(node) || hasAcceptedCertificates(node)) return undefined;
      return failed("certificate", "x509: certificate has expired or is not yet valid, or is of an unknown authority");
  }
}

function standingOf(world: EtcdWorld, node: EtcdWorldNode, quorums: Quorums) {
  const data = memberData(node);
  const group = data === undefined ? undefined : world.groups[data.group];
  if (!isUp(node) || data === undefined || group === undefined) return undefined;
  const isLed = quorums[data.group]?.some((other) => other.name === node.name) ?? false;
  const isLearner = (isLed ? group.members : data.listed).some(
    (member) => member.isLearner && isSameId(member.id, data.memberId),
  );
  return { data, group, /** The member has a leader. */ isLed, isLearner };
}

function statusOf(world: EtcdWorld, node: EtcdWorldNode, standing: Standing): EtcdStatus {
  const { data, group, isLed, isLearner } = standing;
  // A learner never campaigns, so it keeps reporting the last leader.
  const formerLeader = isLearner && group.leader === undefined ? group.lastLeader : undefined;
  const leaderId = isLed ? group.leader : formerLeader;
  const isFragmented = group.fragmented.includes(node.name);
  const isUsed = group.isFull && group.compactRevision === 0;
  const alarms = group.alarms.map((alarm) => `memberID:${BigInt(`0x${alarm.memberId}`)} alarm:${alarm.alarm} `);
  return {
    clusterId: group.clusterId,
    memberId: data.memberId,
    ...knownFields({ leaderId }),
    version: serverVersion(world, node),
    revision: data.revision,
    raftTerm: data.term,
    raftIndex: raftIndexOf(world, data),
    dbSizeBytes: isFragmented ? databaseBytes.full : databaseBytes.usual,
    ...(isAtLeastMinor(world, 4)
      ? { dbSizeInUseBytes: isUsed ? databaseBytes.fullInUse : databaseBytes.usualInUse }
      : {}),
    isLearner,
    errors: isAtLeastMinor(world, 4) ? [...(leaderId === undefined ? ["etcdserver: no leader"] : []), ...alarms] : [],
  };
}

function toolsOf(world: EtcdWorld, node: EtcdWorldNode): EtcdObservation["tools"] {
  const version = serverVersion(world, node);
  if (node.tools === "missing") return { server: version };
  return { etcdctl: version, ...(Number(version.split(".")[1]) >= 5 ? { etcdutl: version } : {}), server: version };
}

export function observeData(world: EtcdWorld, node: EtcdWorldNode): EtcdObservation["data"] {
  const { data } = node;
  const obstacle = obstacleOf(node, "data-stays", "the data directory is a separate mount");
  const directory = node.dataDirectory ?? "/var/lib/etcd";
  const isDeletedUnderProcess = node.held !== undefined;
  const base = { directory, freeBytes: freeBytesOn(node), isDeletedUnderProcess, detail: "", ...obstacle };
  if (data.kind !== "present") return { ...base, state: statesWithoutData[data.kind], isQuarantined: false };
  const { memberId, revision, listed } = data;
  const group = world.groups[data.group];
  // The log of restored data starts at a snapshot, not at the first entry.
  const logged = data.lacksWalHeader ? [] : listed;
  const logPeerUrls = group?.origin === "restored" ? undefined : logged.flatMap((member) => member.peerUrls);
  const database =
    data.damage === "database" ? { damage: damageMessages.database } : { offline: { revision, totalKeys: keysUsed } };
  const offline = {
    ...database,
    clusterVersion: clusterVersion(world, data.group).replace(/[0-9]+$/, "0"),
    ...knownFields({ logPeerUrls }),
  };
  return {
    ...base,
    state: "present",
    ...(data.lacksWalHeader
      ? { logDamage: noWalHeader }
      : { identity: { clusterId: group?.clusterId ?? memberId, memberId } }),
    isQuarantined: !data.lacksWalHeader && node.quarantined.includes(memberId),
    ...(hasProcess(node) ? {} : offline),
  };
}

const statesWithoutData = {
  none: "empty",
  "member-directory": "member-directory-only",
  damaged: "incomplete",
} as const;

function observeService(world: EtcdWorld, node: EtcdWorldNode): EtcdObservation["service"] {
  const isDown = node.exit !== undefined && !node.isRunning;
  const stateOf = () => {
    if (node.isRunning) return "running";
    if ((node.servesIn ?? 0) > 0) return "starting";
    return isDown && !node.isPaused ? "failed" : etcdRunnerKinds[world.runner].stoppedState;
  };
  return {
    state: stateOf(),
    isPaused: node.isPaused || node.definition.state === "paused",
    ...(node.isDisabled === true && !etcdRunnerKinds[world.runner].keepsPause ? { isDisabled: true } : {}),
    restarts: isDown ? restartsCounted : 0,
    hasProcess: hasProcess(node),
    detail: node.exit ?? "",
  };
}

function observeDefinition(world: EtcdWorld, node: EtcdWorldNode): EtcdObservation["definition"] {
  const { state, cluster, clusterState, token } = node.definition;
  const isJoining = node.data.kind !== "none" && node.data.kind !== "damaged";
  // A BOSH job has no --initial-cluster-state setting: the state depends on whether the member directory exists.
  const { joinsByMemberDirectory } = etcdRunnerKinds[world.runner];
  const initialClusterState = joinsByMemberDirectory ? (isJoining ? "existing" : undefined) : clusterState;
  return {
    state,
    name: node.memberName,
    initialCluster: cluster.map(({ name, peerUrl }) => ({ name, peerUrl })),
    ...(initialClusterState === undefined ? {} : { initialClusterState }),
    token,
    isForcingNewCluster: false,
    ...obstacleOf(node, "flag-wins", "a flag in the systemd unit overrides the written configuration"),
  };
}

function obstacleOf({ ground }: EtcdWorldNode, kind: EtcdWorldNode["ground"], detail: string) {
  return ground === kind ? { obstacle: { detail, nextStep: "fix this on the node" } } : {};
}

function observeCertificates(world: EtcdWorld, node: EtcdWorldNode): EtcdCertificate[] {
  if (!node.clientUrl.startsWith("https:")) return [];
  const now = world.timeSeconds;
  const notBefore = node.certificates === "not-yet-valid" ? now + day : now - 300 * day;
  const notAfter = ["expired", "lapsed"].includes(node.certificates) ? now - day : now + 65 * day;
  const host = hostOfUrl(node.clientUrl) ?? "";
  return [
    {
      role: node.certificates === "lapsed" ? "peer" : "server",
      path: `/etc/etcd/${node.certificates === "lapsed" ? "peer" : "server"}.crt`,
      state: "readable",
      notBeforeSeconds: notBefore,
      notAfterSeconds: notAfter,
      isSignedByCa: node.certificates !== "foreign",
      names: [host, "localhost", "127.0.0.1"],
    },
  ];
}

function sortById(members: readonly EtcdMember[]): EtcdMember[] {
  return [...members].sort((a, b) => compareIds(a.id, b.id));
}
