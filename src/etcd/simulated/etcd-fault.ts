// Defines the faults of etcd nodes and how each changes the world (the simulated cluster).

import { z } from "zod";
import { defaultProbeTimeoutSeconds } from "../../core/probe-timeout";
import { etcdRunnerKinds } from "../runners";
import { endProcess, settle } from "../world/boot";
import { tightParentDiskBytes, tightSpaceBytes, usualSpaceBytes } from "../world/disk-space";
import {
  changeGroup,
  changeNode,
  type EtcdWorld,
  type EtcdWorldNode,
  lateParts,
  type MemberData,
  memberData,
  type RaftGroup,
  withMemberData,
  worldNode,
} from "../world/etcd-world";
import { pairOf } from "../world/raft";
import { changeEntry } from "../world/request";

const node = z.string().min(1).describe("Name of the node.");

/** Source: etcd server/embed/config.go, Validate. */
const invalidSetting =
  '{"level":"warn","msg":"failed to verify flags","error":"--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[500ms]"}';

type Change = (node: EtcdWorldNode, world: EtcdWorld) => Partial<EtcdWorldNode>;

/** Faults whose only parameter is the node, each with the change that it makes. */
const nodeFaults = {
  // The machine loses power and keeps its disk contents.
  "power-lost": (node, { runner }) => ({
    power: "off",
    ...endProcess(undefined),
    isPaused: node.isPaused && (etcdRunnerKinds[runner].keepsPause || node.isDisabled === true),
  }),
  "power-back": () => ({ power: "on" }),
  // Affects only the operator's connection to the node, not the links between peers.
  unreachable: () => ({ link: "down" }),
  reachable: () => ({ link: "up" }),
  // The machine continues with an empty disk: data, archives and snapshots are gone.
  "disk-lost": () => ({
    ...endProcess(undefined),
    data: { kind: "none" },
    archive: [],
    snapshots: [],
    quarantined: [],
  }),
  // Every disk write fails, and etcd exits at the first one. Reads still work.
  "disk-full": ({ isRunning, exit }) => ({
    disk: "full",
    ...endProcess(isRunning ? "wal: no space left on device" : exit),
  }),
  // There is space for the write-ahead log, but not for another copy of the database.
  "disk-tight": (node) => ({ spaceBytes: tightSpaceBytes(node) }),
  "disk-freed": ({ spaceBytes, aboveBytes }) => ({
    disk: "good",
    spaceBytes: Math.max(spaceBytes, usualSpaceBytes),
    ...(aboveBytes === undefined ? {} : { aboveBytes: Math.max(aboveBytes, usualSpaceBytes) }),
  }),
  // The member acknowledges late: its peers commit without it, and it lags by one write.
  "disk-slow": () => ({ disk: "slow" }),
  "disk-quick": () => ({ disk: "good" }),
  // The files in the data directory are deleted, whether or not etcd is running.
  "etcd-data-wiped": (node) => ({ data: { kind: "none" }, held: node.isRunning ? memberData(node) : undefined }),
  // Some files are missing, so etcd cannot start.
  "etcd-data-damaged": () => ({ ...endProcess(undefined), data: { kind: "damaged" } }),
  // All files exist, but etcd crashes when it reads them. The offline database check detects a zeroed page, but not a bad log record.
  "etcd-database-damaged": (node) => damageData(node, "database"),
  "etcd-log-damaged": (node) => damageData(node, "log"),
  // The write-ahead log is overwritten from its first byte, alone or with the database. The probe cannot read the member's IDs.
  "etcd-log-overwritten": (node) => damageData(node, "log", { lacksWalHeader: true }),
  "etcd-files-overwritten": (node) => damageData(node, "database", { lacksWalHeader: true }),
  // The member's data differs from its peers', and etcd does not notice.
  "etcd-data-corrupt": (node) => withMemberData(node, { isCorrupt: true }),
  // The process is killed once, and its supervisor restarts it.
  "etcd-killed": () => endProcess(undefined),
  // An operator stopped etcd and kept its supervisor from restarting it.
  "etcd-stopped": (node, { runner }) => ({
    ...endProcess(undefined),
    isPaused: true,
    ...(etcdRunnerKinds[runner].canPause ? {} : { definition: { ...node.definition, state: "paused" } }),
  }),
  // etcd is running, but its unit is masked or its job is unmonitored, so it would not be restarted.
  "etcd-left-paused": (_node, { runner }) => (etcdRunnerKinds[runner].canPause ? { isPaused: true } : {}),
  // Flags in the unit override the member list that Quorate writes: without data, etcd bootstraps a single-member cluster.
  "etcd-flag-wins": ({ memberName, peerUrl, definition }, { runner }) => {
    if (etcdRunnerKinds[runner].membershipPlace === undefined) return {};
    const cluster = [{ name: memberName, peerUrl }];
    return { ground: "flag-wins", definition: { ...definition, cluster, clusterState: "new" } };
  },
  // The data directory is a mount point and cannot be moved aside.
  "etcd-data-stays": () => ({ ground: "data-stays" }),
  // The data directory has its own disk. Snapshots are stored on the parent directory's disk, which has no space for a database copy.
  "etcd-data-mounted": (node) => ({ aboveBytes: tightParentDiskBytes(node) }),
  // After every start, etcd takes a while to begin serving.
  "etcd-starts-late": () => ({ startsLate: true }),
  // etcd exits at every start, for a reason that cannot be detected in advance.
  "etcd-start-fails": (node) => ({ startError: portTaken(node) }),
  // etcd was restarted with an invalid setting.
  "etcd-misconfigured": () => ({ ...endProcess(undefined), startError: invalidSetting }),
  // etcd crashes at every start, with a message that does not identify the cause.
  "etcd-fails-unexplained": () => ({ ...endProcess(undefined), startError: "panic: close of closed channel" }),
  // Clears the three faults above.
  "etcd-start-mended": () => ({ startError: undefined }),
} satisfies Readonly<Record<string, Change>>;

/** Faults of an etcd cluster, tagged by kind. */
export const etcdFaultSchemas = [
  z.strictObject({ kind: z.enum(Object.keys(nodeFaults) as (keyof typeof nodeFaults)[]), node }),
  // The member was moved manually to an undeclared machine and runs there. A stopped copy of its data remains on the node.
  z.strictObject({ kind: z.literal("etcd-moved"), node }),
  z.strictObject({
    kind: z.literal("etcd-data-stale"),
    node,
    revisions: z.number().int().min(1).describe("Number of revisions that the stale data is behind."),
  }),
  z.strictObject({
    kind: z.literal("certificates"),
    node,
    state: z.enum(["good", "lapsed", "expired", "not-yet-valid", "foreign"]),
  }),
  z.strictObject({ kind: z.literal("tools"), node, state: z.enum(["good", "missing", "hanging", "garbage"]) }),
  z.strictObject({
    kind: z.literal("links-cut"),
    node,
    peers: z.array(node).min(1).describe("Nodes that are cut off from this node, in both directions."),
  }),
  z.strictObject({ kind: z.literal("links-mended"), node }),
  z.strictObject({
    kind: z.literal("time-zone"),
    node,
    utcOffsetMinutes: z
      .number()
      .int()
      .min(-720)
      .max(840)
      .describe("Offset of the node's log timestamps from UTC, in minutes."),
  }),
  z.strictObject({
    kind: z.literal("address-misrouted"),
    node,
    to: node.describe("Node whose member responds at this node's address. Name the node itself to clear the fault."),
  }),
  z.strictObject({
    kind: z.literal("parts-late"),
    node,
    parts: z
      .array(z.enum(lateParts))
      .describe("Probe sections that time out on this node. An empty list clears the fault."),
  }),
  z.strictObject({
    kind: z.literal("node-slow"),
    node,
    seconds: z
      .union([z.literal(0), z.number().int().gt(defaultProbeTimeoutSeconds)])
      .describe("How long the node takes to respond. A probe with a shorter timeout fails. 0 clears the fault."),
    isEtcdOnly: z
      .boolean()
      .optional()
      .describe("If true, only etcd responds slowly. Default: the entire node is slow."),
  }),
  z.strictObject({ kind: z.literal("etcd-full"), node: node.describe("The member that raises the NOSPACE alarm.") }),
  z.strictObject({
    kind: z.literal("peer-url-wrong"),
    node,
    url: z.string().min(1).describe("Peer URL that the member list has for this member from now on."),
  }),
] as const;

export type EtcdFault = Readonly<z.infer<(typeof etcdFaultSchemas)[number]>>;

/** Injects a fault, then runs supervisors and raft until nothing changes. */
export function injectEtcdFault(world: EtcdWorld, fault: EtcdFault): EtcdWorld {
  return settle(applyFault(world, fault));
}

function applyFault(world: EtcdWorld, fault: EtcdFault): EtcdWorld {
  const node = worldNode(world, fault.node);
  const change = (fields: Partial<EtcdWorldNode>) => changeNode(world, node.name, fields);
  switch (fault.kind) {
    case "etcd-moved":
      return moveAway(world, node);
    case "etcd-data-stale": {
      const revision = Math.max(1, (memberData(node)?.revision ?? 1) - fault.revisions);
      return change({ ...withMemberData(node, { revision }), ...endProcess(undefined) });
    }
    case "certificates":
      return change({ certificates: fault.state });
    case "tools":
      return change({ tools: fault.state });
    case "links-cut":
      return {
        ...world,
        cuts: [...new Set([...world.cuts, ...fault.peers.map((peer) => pairOf(peer, node.name))])].sort(),
      };
    case "time-zone":
      return change({ utcOffsetMinutes: fault.utcOffsetMinutes });
    case "links-mended":
      return { ...world, cuts: world.cuts.filter((pair) => !pair.split(" ").includes(node.name)) };
    case "address-misrouted":
      return change({ leadsTo: fault.to === node.name ? undefined : fault.to });
    case "parts-late":
      return change({ late: fault.parts.length === 0 ? undefined : fault.parts });
    case "node-slow": {
      const { seconds, isEtcdOnly = false } = fault;
      return change({ slow: seconds === 0 ? undefined : { seconds, isEtcdOnly } });
    }
    case "etcd-full":
      return changeOwnGroup(world, node, (_group, { memberId }) => ({
        isFull: true,
        compactRevision: 0,
        fragmented: Object.keys(world.nodes),
        alarms: [{ memberId, alarm: "NOSPACE" }],
      }));
    case "peer-url-wrong":
      return listAt(world, node, fault.url);
    default:
      return change(nodeFaults[fault.kind](node, world));
  }
}

function damageData(
  { data }: EtcdWorldNode,
  damage: MemberData["damage"],
  header: Pick<MemberData, "lacksWalHeader"> = {},
): Partial<EtcdWorldNode> {
  if (data.kind !== "present") return {};
  const worst = data.damage === "database" ? data.damage : damage;
  return { ...endProcess(undefined), data: { ...data, ...header, damage: worst } };
}

/** Changes fields of the raft group that the node's member belongs to. */
function changeOwnGroup(
  world: EtcdWorld,
  node: EtcdWorldNode,
  change: (group: RaftGroup, data: MemberData) => Partial<RaftGroup>,
): EtcdWorld {
  const data = memberData(node);
  const group = data && world.groups[data.group];
  return data === undefined || group === undefined ? world : changeGroup(world, data.group, change(group, data));
}

/** Changes the member's peer URL in the member list. */
function listAt(world: EtcdWorld, node: EtcdWorldNode, url: string): EtcdWorld {
  return changeOwnGroup(world, node, (group, { memberId }) => ({
    members: changeEntry(group, memberId, { peerUrls: [url] }),
  }));
}

/** Moves a member as an operator would: update its peer URL, stop it, copy its data and start it on another machine. */
function moveAway(world: EtcdWorld, node: EtcdWorldNode): EtcdWorld {
  if (node.data.kind !== "present" || !node.isRunning) return world;
  const name = `new-${node.name}`;
  const [peerUrl, clientUrl] = [node.peerUrl, node.clientUrl].map((url) => url.replace("://", "://new-"));
  const there: EtcdWorldNode = { ...node, name, peerUrl: peerUrl ?? "", clientUrl: clientUrl ?? "" };
  const listed = listAt({ ...world, nodes: { ...world.nodes, [name]: there } }, node, there.peerUrl);
  return changeNode(settle(listed), node.name, nodeFaults["etcd-stopped"](node, world));
}

/** Source: etcd server/etcdmain/etcd.go, startEtcdOrProxyV2, "discovery failed". */
function portTaken({ peerUrl }: EtcdWorldNode): string {
  const port = new URL(peerUrl).port;
  return `{"level":"fatal","msg":"discovery failed","error":"listen tcp 0.0.0.0:${port}: bind: address already in use"}`;
}
