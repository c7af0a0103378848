// Defines the world: a model of one etcd cluster as plain data. It has machines, disks, links, data directories, and one raft group for
// each bootstrap or restore of the cluster. A world is immutable: a change returns a new world that shares the unchanged parts.

import { invariantError } from "../../core/errors";
import { majorityOf } from "../../core/majority";
import { includesUrl } from "../../core/url";
import type { EtcdBackup } from "../assessment";
import type { MemberId } from "../member-id";
import type { EtcdAlarm, EtcdMember } from "../observation";
import type { EtcdRunner } from "../runners";
import type { EtcdVariant } from "../variant";

export type DiskData =
  | { readonly kind: "none" }
  /** An empty `member` directory, which makes a BOSH job join an existing cluster. */
  | { readonly kind: "member-directory" }
  /** Some files are missing. If the entire write-ahead log is, etcd starts as a new member. */
  | { readonly kind: "damaged"; readonly lacksWal?: true }
  | {
      readonly kind: "present";
      /** Key of the member's raft group. */
      readonly group: string;
      readonly memberId: MemberId;
      readonly revision: number;
      readonly term: number;
      /** The member list that this member has applied. */
      readonly listed: readonly EtcdMember[];
      /** The data differs from the peers' data. */
      readonly isCorrupt: boolean;
      /** The damaged part, which crashes etcd at every start. If it is the write-ahead log ("log"), the database is still readable. */
      readonly damage?: "database" | "log" | undefined;
      /** The start of the write-ahead log is damaged too, so nothing in the files shows whose data they are. */
      readonly lacksWalHeader?: true;
    };

export type MemberData = Extract<DiskData, { kind: "present" }>;

export interface WorldSnapshot {
  readonly path: string;
  readonly group: string;
  readonly revision: number;
  readonly sha256: string;
}

/** Probe sections that can time out individually. */
export const lateParts = ["data", "alarms", "keyCount", "hash", "service", "definition"] as const;
export type LatePart = (typeof lateParts)[number];

/** One machine and the member on it. */
export interface EtcdWorldNode {
  readonly name: string;
  /** The member's name in etcd. */
  readonly memberName: string;
  readonly peerUrl: string;
  readonly clientUrl: string;
  /** If true, a simulated kubelet starts and stops the member. Otherwise, the etcd model itself starts and restarts the member. */
  readonly isHosted?: boolean | undefined;
  /** etcd version on this node. Default: the world's version. */
  readonly version?: string | undefined;
  /** Default: /var/lib/etcd. */
  readonly dataDirectory?: string | undefined;
  readonly power: "on" | "off";
  /** The operator's connection to the node. */
  readonly link: "up" | "down";
  readonly disk: "good" | "full" | "slow";
  /** Disk space available for etcd's data and for the snapshots and archived data that a repair leaves. */
  readonly spaceBytes: number;
  /**
   * Disk space available for snapshots, if the data directory is a separate mount. Snapshots are then stored on the disk of the parent
   * directory, while archived data stays on the data disk. Undefined if the node has one disk.
   */
  readonly aboveBytes?: number | undefined;
  readonly isRunning: boolean;
  /** The cluster has had no quorum since this member started, so the member serves no requests. */
  readonly isMute?: boolean | undefined;
  /** Time zone of the log. Default: UTC. */
  readonly utcOffsetMinutes?: number | undefined;
  /** The member starts slowly, so a step must wait for it and other changes can happen in the meantime. */
  readonly startsLate?: boolean | undefined;
  /** Error that etcd prints before it exits at every start. Undefined if etcd starts. */
  readonly startError?: string | undefined;
  /** Seconds until the starting process serves; 0 means at the next event. Undefined if the member is not starting. */
  readonly servesIn?: number | undefined;
  /** Reason why the last start failed, if it did. The supervisor keeps retrying. */
  readonly exit: string | undefined;
  /** etcd is kept from starting: job unmonitored, unit masked or manifest moved out. */
  readonly isPaused: boolean;
  /** etcd is also kept from starting after a reboot, because the member is retired. */
  readonly isDisabled?: boolean | undefined;
  readonly data: DiskData;
  /** Data that was deleted from disk but is still open in the running process. */
  readonly held: MemberData | undefined;
  readonly definition: {
    readonly state: "in-place" | "paused" | "absent";
    readonly cluster: readonly { readonly name: string; readonly peerUrl: string }[];
    readonly clusterState: "new" | "existing";
    readonly token: string;
  };
  /**
   * The reason why this member cannot be replaced, if any. "flag-wins" means that flags in the unit override the configuration that Quorate
   * writes. "data-stays" means that the data directory is a mount point and cannot be moved aside.
   */
  readonly ground?: "flag-wins" | "data-stays" | undefined;
  /** Members whose data on this node is marked as unsafe to start. */
  readonly quarantined: readonly MemberId[];
  readonly archive: readonly DiskData[];
  readonly snapshots: readonly WorldSnapshot[];
  readonly isWriterRunning: boolean;
  /** "lapsed" means that the peer certificate has expired. Open connections keep working until etcd restarts. */
  readonly certificates: "good" | "lapsed" | "expired" | "not-yet-valid" | "foreign";
  /** The CA that the member started with. It trusts that CA until it restarts. Undefined if CAs are not modelled. */
  readonly loadedCa?: string | undefined;
  readonly tools: "good" | "missing" | "hanging" | "garbage";
  /** Set if this node's declared address is misrouted: the node whose member responds at that address. */
  readonly leadsTo?: string | undefined;
  /** Set if clients log in with a password, which needs a quorum. */
  readonly needsLogin?: boolean | undefined;
  /** Probe sections that time out in every observation. */
  readonly late?: readonly LatePart[] | undefined;
  /** The node responds only if the probe timeout is at least `seconds`. With `isEtcdOnly`, only etcd is slow. */
  readonly slow?: { readonly seconds: number; readonly isEtcdOnly: boolean } | undefined;
}

/** A group of members that agree on one raft log. Each bootstrap or restore of a cluster creates a new group. */
export interface RaftGroup {
  /** Two groups can share an ID: if the first kubeadm member is wiped, it bootstraps again under the old ID. */
  readonly clusterId: MemberId;
  readonly members: readonly EtcdMember[];
  /** Removed members. Their IDs are never accepted again. */
  readonly removed: readonly MemberId[];
  /** The newest revision that was acknowledged to a client. */
  readonly revision: number;
  readonly term: number;
  readonly leader: MemberId | undefined;
  /** The leader before the quorum was last lost. */
  readonly lastLeader?: MemberId | undefined;
  /**
   * Members that have responded to the current leader since its election. The leader assumes that each of these members still has the raft
   * entries that the member acknowledged.
   */
  readonly heard: readonly MemberId[];
  readonly compactRevision: number;
  readonly alarms: readonly EtcdAlarm[];
  /** Nodes whose database file has free pages. */
  readonly fragmented: readonly string[];
  readonly isFull: boolean;
  /**
   * The cluster version. Once all members run a newer minor version, the cluster version rises to the lowest member version.
   * Default: the world's version.
   */
  readonly version?: string | undefined;
  readonly origin: "adopted" | "began-empty" | "restored";
  /** See kube-system.ts. */
  readonly kubeSystemUid?: string;
}

/** A safety violation that the model detected, with the node that caused it. */
export interface Harm {
  readonly kind: "writes-lost" | "cluster-began" | "started-twice" | "downgraded";
  readonly node: string;
  readonly text: string;
}

export interface EtcdWorld {
  readonly runner: EtcdRunner["kind"];
  readonly version: string;
  /** The node with instance 0 of a BOSH job. That instance bootstraps a new cluster if it has no member directory. */
  readonly bootstrapNode: string;
  readonly timeSeconds: number;
  readonly nodes: Readonly<Record<string, EtcdWorldNode>>;
  readonly groups: Readonly<Record<string, RaftGroup>>;
  /** Pairs of nodes that cannot reach each other, as "a b" sorted by name. */
  readonly cuts: readonly string[];
  readonly idCount: number;
  /** Backups on the operator's machine. */
  readonly backups: readonly EtcdBackup[];
  /** Copies of diverged data on the operator's machine. */
  readonly variants?: readonly EtcdVariant[] | undefined;
  readonly harm: readonly Harm[];
}

/** Returns all nodes in declaration order. */
export function worldNodes(world: EtcdWorld): readonly EtcdWorldNode[] {
  return Object.values(world.nodes);
}

/** Returns the named node. @throws RecoveryError "invariant" if the world has no such node. */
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

/** Returns fresh data for a member. `group` is the key of its raft group. */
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

/** Returns the data that the member uses: deleted files that its process has open, otherwise the data on disk. */
export function memberData(node: EtcdWorldNode): MemberData | undefined {
  if (node.held !== undefined) return node.held;
  return node.data.kind === "present" ? node.data : undefined;
}

/** If this node has a copy of another node's member data, returns that other node. */
export function twinOf(world: EtcdWorld, node: EtcdWorldNode): EtcdWorldNode | undefined {
  const data = memberData(node);
  const entry = world.groups[data?.group ?? ""]?.members.find(({ id }) => id === data?.memberId);
  const listed = worldNodes(world).filter(({ peerUrl }) => includesUrl(entry?.peerUrls, peerUrl));
  return listed.find((other) => other.name !== node.name && memberData(other)?.memberId === entry?.id);
}

/** Checks whether peers and clients currently accept the member's certificates. */
export function hasAcceptedCertificates({ certificates }: EtcdWorldNode): boolean {
  return certificates === "good" || certificates === "lapsed";
}

/** Checks whether the node has an etcd process, either serving or starting. */
export function hasProcess(node: EtcdWorldNode): boolean {
  return node.isRunning || (node.servesIn ?? 0) > 0;
}

/** Returns the node with its member's data changed, in memory or on disk. */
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

/** Checks whether the world's etcd version is at least 3.`minor`. */
export function isAtLeastMinor(world: EtcdWorld, minor: number): boolean {
  return Number(world.version.split(".")[1]) >= minor;
}

/** The result of one effect, which is a single change that a step makes. */
export interface EtcdEffectResult {
  readonly world: EtcdWorld;
  /** Reason why the effect failed, or undefined if it succeeded. */
  readonly refusal: string | undefined;
}

/** Returns a failed effect with the error from etcd or the node. */
export function refused(world: EtcdWorld, refusal: string): EtcdEffectResult {
  return { world, refusal };
}

export function happened(world: EtcdWorld): EtcdEffectResult {
  return { world, refusal: undefined };
}
