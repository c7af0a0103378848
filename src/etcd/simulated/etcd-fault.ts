// What can go wrong with the nodes of an etcd cluster, in scenarios, in rehearsals and in random exploration, and what each does to
// the world.

import { z } from "zod";
import { defaultProbeTimeoutSeconds } from "../../core/probe-timeout";
import { etcdRunnerKinds } from "../runners";
import { endProcess, settle } from "../world/boot";
import { tightAboveBytes, tightSpaceBytes, usualSpaceBytes } from "../world/disk-space";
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

/** Faults that have nothing to say but their node, with what they change there. */
const nodeFaults = {
  // The machine is off, with everything on its disk kept; and on again.
  "power-lost": (node, { runner }) => ({
    power: "off",
    ...endProcess(undefined),
    isPaused: node.isPaused && (etcdRunnerKinds[runner].keepsPause || node.isDisabled === true),
  }),
  "power-back": () => ({ power: "on" }),
  // The operator's link to the node; the node's links to its peers are another matter.
  unreachable: () => ({ link: "down" }),
  reachable: () => ({ link: "up" }),
  // The machine goes on with an empty disk: data, archives and snapshots are gone.
  "disk-lost": () => ({
    ...endProcess(undefined),
    data: { kind: "none" },
    archive: [],
    snapshots: [],
    quarantined: [],
  }),
  // Every write to the disk fails, at the first of which etcd ends; reads go on.
  "disk-full": ({ isRunning, exit }) => ({
    disk: "full",
    ...endProcess(isRunning ? "wal: no space left on device" : exit),
  }),
  // There is room for its log, and none for one more copy of its database.
  "disk-tight": (node) => ({ spaceBytes: tightSpaceBytes(node) }),
  "disk-freed": ({ spaceBytes, aboveBytes }) => ({
    disk: "good",
    spaceBytes: Math.max(spaceBytes, usualSpaceBytes),
    ...(aboveBytes === undefined ? {} : { aboveBytes: Math.max(aboveBytes, usualSpaceBytes) }),
  }),
  // It acknowledges late: its peers agree without it, and it lags by a write.
  "disk-slow": () => ({ disk: "slow" }),
  "disk-quick": () => ({ disk: "good" }),
  // Files removed from the data directory: under the running process, or of a stopped one.
  "etcd-data-wiped": (node) => ({ data: { kind: "none" }, held: node.isRunning ? memberData(node) : undefined }),
  // Some of the files are gone: etcd cannot start over what is left.
  "etcd-data-damaged": () => ({ ...endProcess(undefined), data: { kind: "damaged" } }),
  // All files are there, and etcd crashes over them: a zeroed database page, which the offline check finds, or a bad log record.
  "etcd-database-damaged": (node) => damageData(node, "database"),
  "etcd-log-damaged": (node) => damageData(node, "log"),
  // Its content differs from its peers', and etcd does not notice.
  "etcd-data-corrupt": (node) => withMemberData(node, { isCorrupt: true }),
  // The process is killed once; what supervises it starts it again.
  "etcd-killed": () => endProcess(undefined),
  // Somebody stopped it for good, the way the service manager knows.
  "etcd-stopped": (node, { runner }) => ({
    ...endProcess(undefined),
    isPaused: true,
    ...(etcdRunnerKinds[runner].canPause ? {} : { definition: { ...node.definition, state: "paused" } }),
  }),
  // It runs, and its unit is masked or its job unmonitored: nothing would start it again.
  "etcd-left-paused": (_node, { runner }) => (etcdRunnerKinds[runner].canPause ? { isPaused: true } : {}),
  // Its unit starts etcd with flags of its own: without data it begins a cluster of one, whatever is written for it.
  "etcd-flag-wins": ({ memberName, peerUrl, definition }, { runner }) => {
    if (etcdRunnerKinds[runner].membershipPlace === undefined) return {};
    const cluster = [{ name: memberName, peerUrl }];
    return { ground: "flag-wins", definition: { ...definition, cluster, clusterState: "new" } };
  },
  // Its data lies on a mount of its own and cannot be moved aside.
  "etcd-data-stays": () => ({ ground: "data-stays" }),
  // Its data lies on a disk of its own, and the one above has no room for a copy of it.
  "etcd-data-mounted": (node) => ({ aboveBytes: tightAboveBytes(node) }),
  // Whenever it is started it takes its time to serve.
  "etcd-starts-late": () => ({ startsLate: true }),
  // It ends whenever it is started, for a reason that nobody sees before.
  "etcd-start-fails": (node) => ({ startError: portTaken(node) }),
  // It was restarted with an invalid setting.
  "etcd-misconfigured": () => ({ ...endProcess(undefined), startError: invalidSetting }),
  // It crashes at every start, with a message that names neither its data nor another cause.
  "etcd-fails-unexplained": () => ({ ...endProcess(undefined), startError: "panic: close of closed channel" }),
  // Ends the three faults above.
  "etcd-start-mended": () => ({ startError: undefined }),
} satisfies Readonly<Record<string, Change>>;

/** Faults of an etcd cluster, tagged by kind. */
export const etcdFaultSchemas = [
  z.strictObject({ kind: z.enum(Object.keys(nodeFaults) as (keyof typeof nodeFaults)[]), node }),
  // Its member was moved by hand to a machine that nobody has declared, and runs there; a stopped copy of its data stayed.
  z.strictObject({ kind: z.literal("etcd-moved"), node }),
  z.strictObject({
    kind: z.literal("etcd-data-stale"),
    node,
    revisions: z.number().int().min(1).describe("How far the copy that was put in place is behind."),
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
    peers: z.array(node).min(1).describe("Nodes that it cannot reach and that cannot reach it."),
  }),
  z.strictObject({ kind: z.literal("links-mended"), node }),
  z.strictObject({
    kind: z.literal("time-zone"),
    node,
    utcOffsetMinutes: z.number().int().min(-720).max(840).describe("How far the times in its log are ahead of UTC."),
  }),
  z.strictObject({
    kind: z.literal("address-misrouted"),
    node,
    to: node.describe("The node whose member answers in its place; itself: it is mended."),
  }),
  z.strictObject({
    kind: z.literal("parts-late"),
    node,
    parts: z.array(z.enum(lateParts)).describe("What of each look at the node comes too late; empty: all is in time."),
  }),
  z.strictObject({
    kind: z.literal("node-slow"),
    node,
    seconds: z
      .union([z.literal(0), z.number().int().gt(defaultProbeTimeoutSeconds)])
      .describe("The node answers only a probe whose timeout is at least this long; 0: it is quick again."),
    isEtcdOnly: z.boolean().optional().describe("Only etcd's answers are slow. Default: the whole node."),
  }),
  z.strictObject({ kind: z.literal("etcd-full"), node: node.describe("The member that raises the NOSPACE alarm.") }),
  z.strictObject({
    kind: z.literal("peer-url-wrong"),
    node,
    url: z.string().min(1).describe("Where its peers look for it from now on."),
  }),
] as const;

export type EtcdFault = Readonly<z.infer<(typeof etcdFaultSchemas)[number]>>;

/** The world with one more fault, and with what follows from it by itself. */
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

function damageData({ data }: EtcdWorldNode, damage: MemberData["damage"]): Partial<EtcdWorldNode> {
  if (data.kind !== "present" || data.damage === "database") return {};
  return { ...endProcess(undefined), data: { ...data, damage } };
}

/** The world with some fields of the group replaced that the member on a node is of. */
function changeOwnGroup(
  world: EtcdWorld,
  node: EtcdWorldNode,
  change: (group: RaftGroup, data: MemberData) => Partial<RaftGroup>,
): EtcdWorld {
  const data = memberData(node);
  const group = data && world.groups[data.group];
  return data === undefined || group === undefined ? world : changeGroup(world, data.group, change(group, data));
}

/** The member's peers look for it at this address from now on. */
function listAt(world: EtcdWorld, node: EtcdWorldNode, url: string): EtcdWorld {
  return changeOwnGroup(world, node, (group, { memberId }) => ({
    members: changeEntry(group, memberId, { peerUrls: [url] }),
  }));
}

/** As an operator does it: told to its peers, stopped, copied, and started on another machine. */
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
