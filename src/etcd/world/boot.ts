// Simulates what supervisors (kubelet, systemd, monit) and etcd do on their own in the world (the simulated cluster): members start, join
// and exit. The cases and messages were observed on real etcd 3.3 to 3.6 and on the BOSH job's script.

import { areSameUrls, includesUrl } from "../../core/url";
import { bootstrapMembers, clusterIdOf, founderIdAt } from "../cluster-id";
import { isSameId, type MemberId } from "../member-id";
import { type InitialMember, membersOf } from "../membership";
import type { EtcdMember } from "../observation";
import { etcdRunnerKinds } from "../runners";
import { crashOver } from "./damage";
import { isDiskFull } from "./disk-space";
import {
  addHarm,
  changeGroup,
  changeNode,
  type EtcdWorld,
  type EtcdWorldNode,
  hasProcess,
  type MemberData,
  memberData,
  newData,
  newGroup,
  twinOf,
  withMemberData,
  worldNode,
  worldNodes,
} from "./etcd-world";
import { newMemberId } from "./new-ids";
import { areConnected, hasQuorum, isFullyConnected, isUp, quorumNodes, runConsensus } from "./raft";
import { isTooOld, raiseClusterVersions, refuseDowngrade } from "./versions";

/** Runs supervisors and raft until the world stops changing. */
export function settle(world: EtcdWorld): EtcdWorld {
  let next = world;
  // A member starts and exits at most once per pass. Members that join one after another need one pass each.
  for (let pass = 0; pass <= worldNodes(world).length + 1; pass += 1) {
    const before = next;
    next = worldNodes(next).reduce((current, { name }) => superviseNode(current, name), next);
    next = raiseClusterVersions(runConsensus(reclaimWipedMembers(stopRemovedMembers(runConsensus(next)))));
    if (next === before) break;
  }
  return next;
}

function superviseNode(world: EtcdWorld, name: string): EtcdWorld {
  const node = worldNode(world, name);
  if (node.power === "off") return world;
  if (node.isHosted === true) return superviseHosted(world, node);
  const { canPause } = etcdRunnerKinds[world.runner];
  if (!canPause && node.definition.state !== "in-place" && hasProcess(node))
    return changeNode(world, name, endProcess(undefined));
  if (node.isRunning && isDiskFull(node)) return changeNode(world, name, endProcess(noSpace));
  if (node.isRunning || node.definition.state !== "in-place") return world;
  if (node.isPaused && canPause) return world;
  if (isComingUp(node)) return world;
  if (node.startsLate === true && node.servesIn === undefined)
    return changeNode(world, name, { servesIn: lateSeconds });
  const started = startMember(world, node);
  // Repeating the same start failure must not count as a change.
  const after = worldNode(started, name);
  return !after.isRunning && node.exit === after.exit && started.groups === world.groups ? world : started;
}

/** Handles a member that a simulated kubelet runs. It exits if its disk is full, and begins to serve once its startup time is over. */
function superviseHosted(world: EtcdWorld, node: EtcdWorldNode): EtcdWorld {
  if (node.isRunning && isDiskFull(node)) return changeNode(world, node.name, endProcess(noSpace));
  return node.servesIn === 0 ? startMember(world, node) : world;
}

/** Starts a member whose container the kubelet has just created. */
export function startHosted(world: EtcdWorld, name: string): EtcdWorld {
  const node = worldNode(world, name);
  const isLate = node.startsLate === true && node.servesIn === undefined;
  return settle(
    isLate ? changeNode(world, name, { servesIn: lateSeconds, exit: undefined }) : startMember(world, node),
  );
}

/** Returns the node fields after etcd exits. Deleted files that the process still had open are lost. */
export function endProcess(exit: string | undefined): Partial<EtcdWorldNode> {
  return { isRunning: false, isMute: undefined, held: undefined, exit, servesIn: undefined };
}

/** Returns the node fields that keep a member from starting: manifest moved out, unit masked or job unmonitored. */
export function pausedFields(world: EtcdWorld, node: EtcdWorldNode): Partial<EtcdWorldNode> {
  if (etcdRunnerKinds[world.runner].canPause) return { isPaused: true };
  if (node.definition.state !== "in-place") return {};
  return { isPaused: true, definition: { ...node.definition, state: "paused" } };
}

/** Startup time of a slow-starting member. Longer than a step or an observation takes. */
const lateSeconds = 5;

function isComingUp({ servesIn = 0 }: EtcdWorldNode): boolean {
  return servesIn > 0;
}

/** Advances time so that starting members begin to serve or exit. The default is long enough for all of them. */
export function passTime(world: EtcdWorld, seconds = lateSeconds): EtcdWorld {
  const coming = worldNodes(world).filter(isComingUp);
  if (coming.length === 0) return settle(world);
  return settle(
    coming.reduce(
      (next, { name, servesIn = 0 }) => changeNode(next, name, { servesIn: Math.max(0, servesIn - seconds) }),
      world,
    ),
  );
}

/** Node fields of a member that has finished starting. */
const running = { isRunning: true, exit: undefined, servesIn: undefined } as const;

/** Source: etcd etcdserver/storage.go (readWAL), wal/wal.go (ErrFileNotFound). */
const missingWal = "C | etcdserver: open wal error: wal: file not found";
const noSpace = "wal: no space left on device";

function startMember(given: EtcdWorld, { name }: EtcdWorldNode): EtcdWorld {
  // A restart drops the open connections. If the certificate has expired, new connections are rejected.
  const isLapsed = worldNode(given, name).certificates === "lapsed";
  const world = isLapsed ? changeNode(given, name, { certificates: "expired" }) : given;
  const node = worldNode(world, name);
  const { data } = node;
  const fails = (exit: string) => changeNode(world, node.name, { exit });
  if (isDiskFull(node)) return fails(noSpace);
  if (node.startError !== undefined) return fails(node.startError);
  if (data.kind === "damaged" && data.lacksWal !== true) return fails(missingWal);
  if (data.kind === "present") return startWithData(world, node, data);
  if (etcdRunnerKinds[world.runner].joinsByMemberDirectory) return startJob(world, node);
  return node.definition.clusterState === "existing" ? join(world, node) : bootstrap(world, node);
}

function startWithData(world: EtcdWorld, node: EtcdWorldNode, data: MemberData): EtcdWorld {
  if (isTooOld(world, node, data.group)) return refuseDowngrade(world, node);
  if (knowsRemoval(world, node, data))
    return changeNode(world, node.name, { exit: "the member has been permanently removed from the cluster" });
  if (data.damage !== undefined) return changeNode(world, node.name, { exit: crashOver(data) });
  // etcd serves no clients until it has published itself through a leader. Source: etcd server/embed/serve.go, ReadyNotify.
  const started = changeNode(world, node.name, { ...running, isMute: true });
  const twin = twinOf(world, node);
  if (twin === undefined) return started;
  const text = `etcd on ${node.name} was started as member ${data.memberId}, which belongs to ${twin.name}`;
  return addHarm(started, "started-twice", node.name, text);
}

/** Checks whether a reachable peer has applied this member's removal. */
function knowsRemoval(world: EtcdWorld, node: EtcdWorldNode, data: MemberData): boolean {
  if (world.groups[data.group]?.removed.includes(data.memberId) !== true) return false;
  return worldNodes(world).some((peer) => {
    const other = memberData(peer);
    if (peer.name === node.name || !isUp(peer) || other?.group !== data.group) return false;
    return areConnected(world, node, peer) && !other.listed.some((member) => isSameId(member.id, data.memberId));
  });
}

function stopRemovedMembers(world: EtcdWorld): EtcdWorld {
  return worldNodes(world).reduce((next, { name }) => {
    const node = worldNode(next, name);
    const data = memberData(node);
    if (!isUp(node) || data === undefined || !knowsRemoval(next, node, data)) return next;
    return changeNode(next, name, endProcess("the member has been permanently removed from the cluster"));
  }, world);
}

/**
 * Handles a wiped member that bootstrapped again under its old IDs, so the original cluster's leader mistakes it for the old member.
 * If that leader knew the old member, the wiped member is told to commit entries it lost, and panics. A leader elected later resyncs it.
 */
function reclaimWipedMembers(world: EtcdWorld): EtcdWorld {
  return worldNodes(world).reduce((next, { name }) => {
    const node = worldNode(next, name);
    const data = memberData(node);
    const own = data === undefined ? undefined : next.groups[data.group];
    if (!isUp(node) || data === undefined || own?.origin !== "began-empty") return next;
    const key = Object.keys(next.groups).find((candidate) => {
      const group = next.groups[candidate];
      if (candidate === data.group || group?.clusterId !== own.clusterId || group.origin === "began-empty")
        return false;
      const isListed = group.members.some((member) => isSameId(member.id, data.memberId));
      return isListed && quorumNodes(next, candidate).some((peer) => areConnected(next, node, peer));
    });
    const group = key === undefined ? undefined : next.groups[key];
    if (key === undefined || group === undefined) return next;
    if (group.heard.includes(data.memberId)) return changeNode(next, name, endProcess(outOfRange));
    return changeNode(next, name, withMemberData(node, { group: key, revision: 0, term: 1, listed: group.members }));
  }, world);
}

const outOfRange = "panic: tocommit(8) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?";

/** Starts the BOSH job. With a member directory, etcd joins. Without one, instance 0 bootstraps a cluster and others add themselves. */
function startJob(world: EtcdWorld, node: EtcdWorldNode): EtcdWorld {
  if (node.data.kind !== "none") return join(world, node);
  if (node.name === world.bootstrapNode)
    return startNewCluster(world, node, [{ name: node.memberName, peerUrl: node.peerUrl }]);
  const key = Object.keys(world.groups).find(
    (candidate) =>
      hasQuorum(world, candidate) &&
      quorumNodes(world, candidate).some((peer) => worldReaches(world, node, peer)) &&
      isFullyConnected(world, candidate),
  );
  const group = key === undefined ? undefined : world.groups[key];
  if (key === undefined || group === undefined)
    return changeNode(world, node.name, { exit: "member add: no healthy cluster answers" });
  if (group.members.some((member) => includesUrl(member.peerUrls, node.peerUrl)))
    return changeNode(world, node.name, { exit: "member add: Peer URLs already exists" });
  const [id, counted] = newMemberId(world);
  const entry: EtcdMember = { id, name: "", peerUrls: [node.peerUrl], clientUrls: [], isLearner: false };
  const added = changeGroup(counted, key, { members: [...group.members, entry] });
  return enter(added, node, key, id, [...group.members, entry]);
}

/** Starts with --initial-cluster-state=existing and no data. */
function join(world: EtcdWorld, node: EtcdWorldNode): EtcdWorld {
  const fails = (exit: string) => changeNode(world, node.name, { exit });
  const wanted = node.definition.cluster.map((member) => member.peerUrl);
  const peer = worldNodes(world).find(
    (other) => other.name !== node.name && includesUrl(wanted, other.peerUrl) && worldReaches(world, node, other),
  );
  const data = peer === undefined ? undefined : memberData(peer);
  if (data === undefined)
    return fails("cannot fetch cluster info from peer urls: could not retrieve cluster information");
  if (isTooOld(world, node, data.group)) return refuseDowngrade(world, node);
  const given = membersOf(node.definition.cluster);
  const isGiven = (member: EtcdMember) => given.some(({ peerUrls }) => areSameUrls(peerUrls, member.peerUrls));
  const isSame = data.listed.length === given.length && data.listed.every(isGiven);
  if (!isSame) return fails("error validating peerURLs: member count is unequal, or unmatched member");
  const entry = data.listed.find((member) => includesUrl(member.peerUrls, node.peerUrl));
  if (entry === undefined) return fails("member not found in the cluster");
  // If the leader knew the old member, the new member is told to commit entries it lacks, and panics. Under a later leader, it joins.
  if (world.groups[data.group]?.heard.includes(entry.id) === true) return fails(outOfRange);
  return enter(world, node, data.group, entry.id, data.listed);
}

function enter(
  world: EtcdWorld,
  node: EtcdWorldNode,
  group: string,
  memberId: MemberId,
  listed: readonly EtcdMember[],
): EtcdWorld {
  // A joining member receives a snapshot of the leader's database, even if that is corrupt.
  const leaderData = worldNodes(world)
    .map(memberData)
    .find((data) => data?.group === group && isSameId(data.memberId, world.groups[group]?.leader));
  const data = { ...newData(group, memberId, 0, 0, listed), isCorrupt: leaderData?.isCorrupt ?? false };
  const started = changeNode(world, node.name, { data, ...running });
  const fragmented = (world.groups[group]?.fragmented ?? []).filter((name) => name !== node.name);
  return changeGroup(started, group, { fragmented });
}

/** Starts with --initial-cluster-state=new and no data. */
function bootstrap(world: EtcdWorld, node: EtcdWorldNode): EtcdWorld {
  const urls = node.definition.cluster.map((member) => member.peerUrl);
  const memberId = founderIdAt(node.peerUrl, node.definition.cluster, node.definition.token);
  const isKnown = worldNodes(world).some((peer) => {
    if (peer.name === node.name || !includesUrl(urls, peer.peerUrl) || !worldReaches(world, node, peer)) return false;
    return (
      memberData(peer)?.listed.some((member) => isSameId(member.id, memberId) && member.clientUrls.length > 0) ?? false
    );
  });
  if (isKnown) return changeNode(world, node.name, { exit: `member ${memberId} has already been bootstrapped` });
  return startNewCluster(world, node, node.definition.cluster);
}

/** Bootstraps a cluster of these peers, or joins the cluster that one of them has just bootstrapped. */
function startNewCluster(world: EtcdWorld, node: EtcdWorldNode, entries: readonly InitialMember[]): EtcdWorld {
  const members = bootstrapMembers(entries, node.definition.token);
  const clusterId = clusterIdOf(members.map(({ id }) => id));
  const memberId = founderIdAt(node.peerUrl, entries, node.definition.token);
  const lives = Object.keys(world.groups).filter((key) => world.groups[key]?.clusterId === clusterId);
  const begun = lives.find((key) => world.groups[key]?.origin === "began-empty" && !isHeldBy(world, key, memberId));
  const key = begun ?? (lives.length === 0 ? clusterId : `${clusterId}#${lives.length}`);
  const withGroup =
    begun !== undefined
      ? world
      : { ...world, groups: { ...world.groups, [key]: newGroup(clusterId, members, 1, "began-empty") } };
  const data = newData(key, memberId, 1, 1, members);
  const started = changeNode(withGroup, node.name, { data, ...running });
  const text = `etcd on ${node.name} bootstrapped a new, empty ${members.length}-member cluster ${clusterId}`;
  return addHarm(started, "cluster-began", node.name, text);
}

function isHeldBy(world: EtcdWorld, key: string, memberId: MemberId): boolean {
  return worldNodes(world).some((node) => {
    const data = memberData(node);
    return data?.group === key && isSameId(data.memberId, memberId);
  });
}

/** Checks whether the member on `to` responds to `from`. */
function worldReaches(world: EtcdWorld, from: EtcdWorldNode, to: EtcdWorldNode): boolean {
  return isUp(to) && memberData(to) !== undefined && areConnected(world, from, to);
}
