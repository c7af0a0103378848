// The members of etcd on nodes that are modelled whole: the kubelet starts and ends their processes, their manifests say what
// they begin with, and the API server beside them writes. What etcd itself does is in etcd/.

import { isDeepStrictEqual } from "node:util";
import type { JsonObject } from "../core/json";
import { remembered } from "../core/remembered";
import { endProcess, passTime, settle, startHosted } from "../etcd/world/boot";
import { changeNode, type EtcdWorld, type EtcdWorldNode, hasProcess, memberData } from "../etcd/world/etcd-world";
import { quorumNodes, writeOnce } from "../etcd/world/raft";
import { isEtcdPod } from "../nodes/etcd-pod";
import { versionedImage } from "../nodes/image";
import { containerFlag } from "../nodes/pod";
import { programOf, runsProgram } from "./container-fate";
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

/** How a container ends by itself because something is wrong. */
export function failure(atMs: number, message: string): NonNullable<SimulatedContainer["exit"]> {
  return { atMs, exitCode: 1, reason: "Error", message, isForWant: false };
}

// etcd looks for its peers and its data before it gives up; seen in the lab.
const startFailsAfterMs = 2000;

/** The member's machine and data; undefined when the node has none. */
export function memberOn(world: World, name: string): EtcdWorldNode | undefined {
  return world.etcd?.nodes[name];
}

/** Does this node's etcd answer with a quorum behind it? True where a node has no etcd: its API server asks another's. */
export function hasQuorum(world: World, name: string): boolean {
  const member = memberOn(world, name);
  if (world.etcd === undefined || member === undefined) return true;
  return quorumNodes(world.etcd, memberData(member)?.group ?? "").some((node) => node.name === name);
}

/** The kubelet starts the container of etcd: what etcd does over the data that it finds. */
export function startEtcd(
  world: World,
  name: string,
  container: JsonObject,
): { readonly world: World; readonly exit?: SimulatedContainer["exit"] } {
  if (world.etcd === undefined || memberOn(world, name) === undefined) return { world };
  const definition = definitionOf({ spec: { containers: [container] } });
  const tagged = versionedImage(container.image)?.version.join(".");
  const version = tagged === world.etcd.version ? undefined : tagged;
  const told = changeNode(world.etcd, name, {
    definition: { state: "in-place", ...definition },
    isPaused: false,
    version,
  });
  const next = withEtcd(world, startHosted(told, name));
  const member = memberOn(next, name);
  if (member === undefined || hasProcess(member)) return { world: next };
  return { world: next, exit: failure(world.timeMs + startFailsAfterMs, member.exit ?? "") };
}

/** The world with its etcd replaced; harm that came of it is an incident of its node. */
export function withEtcd(world: World, etcd: EtcdWorld): World {
  if (etcd === world.etcd) return world;
  const harm = etcd.harm.slice(world.etcd?.harm.length ?? 0);
  return harm.reduce<World>((next, { node, text }) => recordIncident(next, node, text), { ...world, etcd });
}

/** Lets members notice what has become of their nodes, and nodes what has become of their members. */
export function followMembers(world: World): World {
  if (world.etcd === undefined) return world;
  const told = nodeNames(world).reduce((etcd, name) => followNode(etcd, nodeOf(world, name), name), world.etcd);
  if (told === world.etcd) return endContainers(world);
  return endContainers(withEtcd(world, settle(told)));
}

/** Time has passed: who was coming up serves, and clients have written. */
export function letMembersGoOn(world: World, seconds: number): World {
  if (world.etcd === undefined) return world;
  const next = withEtcd(world, writeOnce(passTime(world.etcd, seconds)));
  return next === world ? world : endContainers(next);
}

/** The cluster with its clock at the world's time. Every node is looked at in the same moment. */
export const etcdNow = remembered(({ etcd, timeMs }: World): EtcdWorld | undefined => {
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

/** What a node shows of its member. Most ticks change no node. */
const factsOf = remembered((node: SimulatedNode) => ({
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

/** What the flags of an etcd Pod say of the cluster that it begins or joins. */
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

/** A container ends with its process. */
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
