// The world of one etcd cluster as plain data: machines, disks, links, what lies in data directories, and one raft group for
// each life of a cluster. A copy of the value is a copy of the world; changes make the next value and share the rest.

import { invariantError } from "../../core/errors";
import { majorityOf } from "../../core/majority";
import type { EtcdBackup } from "../assessment";
import type { MemberId } from "../member-id";
import type { EtcdAlarm, EtcdMember } from "../observation";
import type { EtcdRunner } from "../runners";
import type { EtcdVariant } from "../variant";

export type DiskData =
  | { readonly kind: "none" }
  /** An empty `member` directory, by which a BOSH job knows that it joins. */
  | { readonly kind: "member-directory" }
  /** Some of the files are gone. */
  | { readonly kind: "damaged" }
  | {
      readonly kind: "present";
      /** Key of its raft group. */
      readonly group: string;
      readonly memberId: MemberId;
      readonly revision: number;
      readonly term: number;
      /** The member list that it has applied. */
      readonly listed: readonly EtcdMember[];
      /** Its content differs from its peers'. */
      readonly isCorrupt: boolean;
      /** etcd crashes over it at every start. With a damaged log, the database can still be read. Absent: it starts. */
      readonly damage?: "database" | "log" | undefined;
    };

export type MemberData = Extract<DiskData, { kind: "present" }>;

export interface WorldSnapshot {
  readonly path: string;
  readonly group: string;
  readonly revision: number;
  readonly sha256: string;
}

/** Parts of a look at a member that can come late by themselves. */
export const lateParts = ["data", "alarms", "keyCount", "hash", "service", "definition"] as const;
export type LatePart = (typeof lateParts)[number];

/** One machine and the member on it. */
export interface EtcdWorldNode {
  readonly name: string;
  /** etcd's name of the member. */
  readonly memberName: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  /** A node is modelled around it, whose kubelet starts and ends it. Absent: whatever supervises it does so by itself. */
  readonly isHosted?: boolean | undefined;
  /** The version of its etcd. Absent: the world's. */
  readonly version?: string | undefined;
  /** Absent: /var/lib/etcd. */
  readonly dataDirectory?: string | undefined;
  readonly power: "on" | "off";
  /** The operator's link to it. */
  readonly link: "up" | "down";
  readonly disk: "good" | "full" | "slow";
  /** What its disk holds beside everything else, bytes: its data, and the snapshots and old data that a repair leaves there. */
  readonly spaceBytes: number;
  /**
   * Its data lies on a disk of its own, and this is what the one above it holds beside everything else, bytes: snapshots lie
   * there, and old data does not. Absent: there is one disk.
   */
  readonly aboveBytes?: number | undefined;
  readonly isRunning: boolean;
  /** Its cluster has had no quorum since it started, so it answers no request. */
  readonly isMute?: boolean | undefined;
  /** The time zone of its log. Absent: UTC. */
  readonly utcOffsetMinutes?: number | undefined;
  /** It takes its time to come up: whoever starts it has to wait, and everything else may change meanwhile. */
  readonly startsLate?: boolean | undefined;
  /** What etcd says whenever it is started, before it ends. Absent: it starts. */
  readonly startError?: string | undefined;
  /** Its process is there and serves in so many seconds; 0: as soon as anything happens. Absent: it is not coming up. */
  readonly servesIn?: number | undefined;
  /** Why the last start failed; undefined when it did not. What supervises it tries again and again. */
  readonly exit: string | undefined;
  /** Nothing starts it: unmonitored, masked, or its manifest paused. */
  readonly isPaused: boolean;
  /** The pause outlasts a reboot, because the member is retired. */
  readonly isDisabled?: boolean | undefined;
  readonly data: DiskData;
  /** Deleted under the running process: what it still holds. */
  readonly held: MemberData | undefined;
  readonly definition: {
    readonly state: "in-place" | "paused" | "absent";
    readonly cluster: readonly { readonly name: string; readonly peerUrl: string }[];
    readonly clusterState: "new" | "existing";
    readonly token: string;
  };
  /**
   * Why no new member can take this one's place; undefined when one can. flag-wins: its unit starts etcd with flags that win over
   * what is written for it. data-stays: its old data lies on a mount of its own, and cannot be moved aside.
   */
  readonly ground?: "flag-wins" | "data-stays" | undefined;
  /** Members whose data on this node is marked as not to be started again. */
  readonly quarantined: readonly MemberId[];
  readonly archive: readonly DiskData[];
  readonly snapshots: readonly WorldSnapshot[];
  readonly isWriterRunning: boolean;
  /** lapsed: the one for its peers has ended, and the links that it has go on until it is started anew. */
  readonly certificates: "good" | "lapsed" | "expired" | "not-yet-valid" | "foreign";
  readonly tools: "good" | "missing" | "hanging" | "garbage";
  /** The node whose member answers at its declared address. Absent: its own. */
  readonly leadsTo?: string | undefined;
  /** What of each look at it comes too late. Absent: nothing. */
  readonly late?: readonly LatePart[] | undefined;
  /** It answers only a probe whose timeout is at least `seconds`. `isEtcdOnly`: the rest of the node is quick. Absent: it is quick. */
  readonly slow?: { readonly seconds: number; readonly isEtcdOnly: boolean } | undefined;
}

/** One life of a cluster: a group of members that agree on one log. */
export interface RaftGroup {
  /** Two groups can have one id: a wiped first kubeadm member begins anew under the old one. */
  readonly clusterId: MemberId;
  readonly members: readonly EtcdMember[];
  /** Members that were taken out: their ids are never taken in again. */
  readonly removed: readonly MemberId[];
  /** The newest revision that was acknowledged to a client. */
  readonly revision: number;
  readonly term: number;
  readonly leader: MemberId | undefined;
  /** The leader before the quorum was last lost. */
  readonly lastLeader?: MemberId | undefined;
  /** Members that this leader has heard from since it was elected: it tells them to commit what they had acknowledged. */
  readonly heard: readonly MemberId[];
  readonly compactRevision: number;
  readonly alarms: readonly EtcdAlarm[];
  /** Nodes whose database file holds pages that are free. */
  readonly fragmented: readonly string[];
  readonly isFull: boolean;
  /** The oldest version among its members when all of them last ran a newer minor version. Absent: the world's. */
  readonly version?: string | undefined;
  readonly origin: "adopted" | "began-empty" | "restored";
}

/** Something that must not happen, with who caused it: seen by the model itself. */
export interface Harm {
  readonly kind: "writes-lost" | "cluster-began" | "started-twice" | "downgraded";
  readonly node: string;
  readonly text: string;
}

export interface EtcdWorld {
  readonly runner: EtcdRunner["kind"];
  readonly version: string;
  /** Index 0 of a BOSH job: without a member directory it begins a new cluster. */
  readonly bootstrapNode: string;
  readonly timeSeconds: number;
  readonly nodes: Readonly<Record<string, EtcdWorldNode>>;
  readonly groups: Readonly<Record<string, RaftGroup>>;
  /** Pairs of nodes that cannot reach each other, "a b" in order of name. */
  readonly cuts: readonly string[];
  readonly idCount: number;
  /** On the operator's machine. */
  readonly backups: readonly EtcdBackup[];
  /** Copies of differing data, on the operator's machine. Absent: none. */
  readonly variants?: readonly EtcdVariant[] | undefined;
  readonly harm: readonly Harm[];
}

/** Names of all nodes, in the order in which they were declared. */
export function worldNodes(world: EtcdWorld): readonly EtcdWorldNode[] {
  return Object.values(world.nodes);
}

/** One node. @throws RecoveryError "invariant" for a name that the world does not have. */
export function worldNode(world: EtcdWorld, name: string): EtcdWorldNode {
  const node = world.nodes[name];
  if (node === undefined) throw invariantError(`the simulated cluster has no node ${name}`);
  return node;
}

export function changeNode(world: EtcdWorld, name: string, change: Partial<EtcdWorldNode>): EtcdWorld {
  return { ...world, nodes: { ...world.nodes, [name]: { ...worldNode(world, name), ...change } } };
}

export function changeGroup(world: EtcdWorld, key: string, change: Partial<RaftGroup>): EtcdWorld {
  const group = world.groups[key];
  if (group === undefined) throw invariantError(`the simulated cluster has no group ${key}`);
  return { ...world, groups: { ...world.groups, [key]: { ...group, ...change } } };
}

export function newGroup(
  clusterId: MemberId,
  members: readonly EtcdMember[],
  revision: number,
  origin: RaftGroup["origin"],
): RaftGroup {
  return {
    clusterId,
    members,
    removed: [],
    revision,
    term: 1,
    leader: undefined,
    heard: [],
    compactRevision: 0,
    alarms: [],
    fragmented: [],
    isFull: false,
    origin,
  };
}

/** The data of a member as it has just come to it. `group`: key of its raft group. */
export function newData(
  group: string,
  memberId: MemberId,
  revision: number,
  term: number,
  listed: readonly EtcdMember[],
): MemberData {
  return { kind: "present", group, memberId, revision, term, listed, isCorrupt: false };
}

export function addHarm(world: EtcdWorld, kind: Harm["kind"], node: string, text: string): EtcdWorld {
  return { ...world, harm: [...world.harm, { kind, node, text }] };
}

/** What the member on a node works with: what its process holds, else what lies on its disk. */
export function memberData(node: EtcdWorldNode): MemberData | undefined {
  if (node.held !== undefined) return node.held;
  return node.data.kind === "present" ? node.data : undefined;
}

/** Where the member is listed whose data this node has a copy of; undefined when it is its own. */
export function twinOf(world: EtcdWorld, node: EtcdWorldNode): EtcdWorldNode | undefined {
  const data = memberData(node);
  const entry = world.groups[data?.group ?? ""]?.members.find(({ id }) => id === data?.memberId);
  return worldNodes(world).find(
    (other) =>
      other.name !== node.name && entry?.peerUrls.includes(other.peerUrl) && memberData(other)?.memberId === entry.id,
  );
}

/** Do others let the member in, now as it is? */
export function isLetIn({ certificates }: EtcdWorldNode): boolean {
  return certificates === "good" || certificates === "lapsed";
}

/** Is there an etcd process on the node, serving or not yet? */
export function hasProcess(node: EtcdWorldNode): boolean {
  return node.isRunning || (node.servesIn ?? 0) > 0;
}

/** The node with the data of its member changed, in memory or on disk. */
export function withMemberData(node: EtcdWorldNode, change: Partial<MemberData>): EtcdWorldNode {
  if (node.held !== undefined) return { ...node, held: { ...node.held, ...change } };
  return node.data.kind === "present" ? { ...node, data: { ...node.data, ...change } } : node;
}

export function votersOf(group: RaftGroup): readonly EtcdMember[] {
  return group.members.filter((member) => !member.isLearner);
}

export function votesNeeded(group: RaftGroup): number {
  return majorityOf(votersOf(group).length);
}

/** Is a version at least 3.minor? */
export function isMinor(world: EtcdWorld, minor: number): boolean {
  return Number(world.version.split(".")[1]) >= minor;
}

export interface EtcdEffectResult {
  readonly world: EtcdWorld;
  /** Why it failed; undefined when it happened. */
  readonly refusal: string | undefined;
}

/** A failed effect, in the words of etcd or of the node. */
export function refused(world: EtcdWorld, refusal: string): EtcdEffectResult {
  return { world, refusal };
}

export function happened(world: EtcdWorld): EtcdEffectResult {
  return { world, refusal: undefined };
}
