// Connects etcd members to fully modelled nodes (nodes with a simulated kubelet). The kubelet starts and stops each member, its manifest
// configures it, and the local API server writes to it. etcd itself is modelled in src/etcd/world.

import { isDeepStrictEqual } from "node:util";
import type { JsonObject } from "../core/json";
import { memoized } from "../core/memoized";
import { endProcess, passTime, settle, startHosted } from "../etcd/world/boot";
import { changeNode, type EtcdWorld, type EtcdWorldNode, hasProcess, memberData } from "../etcd/world/etcd-world";
import { quorumNodes, writeOnce } from "../etcd/world/raft";
import { isEtcdPod } from "../nodes/etcd/pod";
import { versionedImage } from "../nodes/image";
import { containerFlag } from "../nodes/pod";
import { programOf, runsProgram } from "./container-start";
import { etcdCaOn } from "./node-archive";
import {
  nodeNames,
  nodeOf,
  recordIncident,
  type SimulatedContainer,
  type SimulatedFile,
  type SimulatedNode,
  type World,
  withNode,
} from "./world";

/** Returns the exit of a container that fails with an error. */
export function failure(atMs: number, message: string): NonNullable<SimulatedContainer["exit"]> {
  return { atMs, exitCode: 1, reason: "Error", message, isForWant: false };
}

// etcd checks its peers and its data before it gives up (measured in the lab).
const startFailsAfterMs = 2000;

/** Returns the node's etcd member, if it has one. */
export function memberOn(world: World, name: string): EtcdWorldNode | undefined {
  return world.etcd?.nodes[name];
}

/** Checks whether the node's etcd is part of a quorum. True for a node without etcd, because its API server uses etcd on another node. */
export function hasQuorum(world: World, name: string): boolean {
  const member = memberOn(world, name);
  if (world.etcd === undefined || member === undefined) return true;
  return quorumNodes(world.etcd, memberData(member)?.group ?? "").some((node) => node.name === name);
}

/** Starts etcd in a container that the kubelet has just created. Also returns the container's exit if etcd fails to start. */
export function startEtcd(
  world: World,
  name: string,
  container: JsonObject,
): { readonly world: World; readonly exit?: SimulatedContainer["exit"] } {
  if (world.etcd === undefined || memberOn(world, name) === undefined) return { world };
  const definition = definitionOf({ spec: { containers: [container] } });
  const tagged = versionedImage(container.image)?.version.join(".");
  const version = tagged === world.etcd.version ? undefined : tagged;
  const configured = changeNode(world.etcd, name, {
    definition: { state: "in-place", ...definition },
    isPaused: false,
    version,
    ...(world.backups && { loadedCa: etcdCaOn(world, name) }),
  });
  const next = withEtcd(world, startHosted(configured, name));
  const member = memberOn(next, name);
  if (member === undefined || hasProcess(member)) return { world: next };
  return { world: next, exit: failure(world.timeMs + startFailsAfterMs, member.exit ?? "") };
}

/** Replaces the state of the etcd model. Each new safety violation (`harm`) in that state is recorded as an incident on its node. */
export function withEtcd(world: World, etcd: EtcdWorld): World {
  if (etcd === world.etcd) return world;
  const harm = etcd.harm.slice(world.etcd?.harm.length ?? 0);
  return harm.reduce<World>((next, { node, text }) => recordIncident(next, node, text), { ...world, etcd });
}

/** Synchronises etcd members with their nodes, in both directions. */
export function syncMembersWithNodes(world: World): World {
  if (world.etcd === undefined) return world;
  const synced = nodeNames(world).reduce((etcd, name) => followNode(etcd, nodeOf(world, name), name), world.etcd);
  if (synced === world.etcd) return endContainers(world);
  return endContainers(withEtcd(world, settle(synced)));
}

/** Advances etcd by `seconds`: starting members begin to serve, and clients write. */
export function advanceMembers(world: World, seconds: number): World {
  if (world.etcd === undefined) return world;
  const next = withEtcd(world, writeOnce(passTime(world.etcd, seconds)));
  return next === world ? world : endContainers(next);
}

/** Returns the state of the etcd model with its clock set to a node's time. */
export function etcdNow(world: World, name: string): EtcdWorld | undefined {
  const { clockSkewMs } = nodeOf(world, name);
  return withClock(clockSkewMs === 0 ? world : { ...world, timeMs: world.timeMs + clockSkewMs });
}

const withClock = memoized(({ etcd, timeMs }: World): EtcdWorld | undefined => {
  return etcd && { ...etcd, timeSeconds: Math.floor(timeMs / 1000) };
});

function followNode(etcd: EtcdWorld, node: SimulatedNode, name: string): EtcdWorld {
  const member = etcd.nodes[name];
  if (member === undefined) return etcd;
  if (member.isHosted !== true && member.power === node.power && member.link === node.link.kind) return etcd;
  const { definition, hasEtcdContainer, isWriterRunning } = factsOf(node);
  const hosted = {
    definition,
    isPaused: definition.state === "paused",
    isWriterRunning,
    ...(hasProcess(member) && !hasEtcdContainer ? endProcess(undefined) : {}),
  };
  const next = { ...member, power: node.power, link: node.link.kind, ...(member.isHosted === true ? hosted : {}) };
  return isDeepStrictEqual(next, member) ? etcd : changeNode(etcd, name, next);
}

/** Returns the node state that affects its member. Cached because most ticks change no node. */
const factsOf = memoized((node: SimulatedNode) => ({
  definition: findDefinition(node),
  hasEtcdContainer: runsProgram(node, "etcd"),
  isWriterRunning: runsProgram(node, "kube-apiserver"),
}));

export function etcdPodsIn(files: readonly Pick<SimulatedFile, "content">[]): readonly JsonObject[] {
  return files.flatMap(({ content }) => (content.kind === "pod" && isEtcdPod(content.pod) ? [content.pod] : []));
}

export function pausedEtcdPod({ archive }: Pick<SimulatedNode, "archive">): JsonObject | undefined {
  return etcdPodsIn(Object.entries(archive).flatMap(([path, file]) => (path.includes("/paused/") ? file : [])))[0];
}

function findDefinition({ manifests, archive }: SimulatedNode): EtcdWorldNode["definition"] {
  const [inPlace] = etcdPodsIn(Object.values(manifests));
  if (inPlace !== undefined) return { state: "in-place", ...definitionOf(inPlace) };
  const paused = pausedEtcdPod({ archive });
  if (paused !== undefined) return { state: "paused", ...definitionOf(paused) };
  return { state: "absent", cluster: [], clusterState: "new", token: defaultToken };
}

// Source: etcd server/embed/config.go, NewConfig.
const defaultToken = "etcd-cluster";

/** Reads the initial cluster settings from an etcd Pod's flags. */
function definitionOf(pod: JsonObject): Omit<EtcdWorldNode["definition"], "state"> {
  const flag = (name: string) => containerFlag(pod, name);
  const cluster = (flag("--initial-cluster") ?? "").split(",").flatMap((member) => {
    const [name = "", peerUrl] = member.split(/=(.*)/);
    return peerUrl === undefined ? [] : [{ name, peerUrl }];
  });
  return {
    cluster,
    clusterState: flag("--initial-cluster-state") === "existing" ? "existing" : "new",
    token: flag("--initial-cluster-token") ?? defaultToken,
  };
}

/** Marks etcd containers for exit once their process is gone. */
function endContainers(world: World): World {
  const { etcd } = world;
  if (etcd === undefined) return world;
  return nodeNames(world).reduce((next, name) => {
    const member = etcd.nodes[name];
    const node = nodeOf(next, name);
    if (member?.isHosted !== true || hasProcess(member) || !factsOf(node).hasEtcdContainer) return next;
    const lost = node.containers.filter(
      (container) => container.state === "running" && programOf(container) === "etcd" && container.exit === undefined,
    );
    if (lost.length === 0) return next;
    const exit = failure(world.timeMs, member.exit ?? "");
    return withNode(next, name, {
      containers: node.containers.map((container) => (lost.includes(container) ? { ...container, exit } : container)),
    });
  }, world);
}
