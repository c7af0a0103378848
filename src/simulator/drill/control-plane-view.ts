// Service health and manual operator actions for a control-plane drill. Fully modeled nodes (which have a simulated kubelet) are assessed
// by their pods and services. Other nodes are assessed by their etcd members. Health comes from the simulated state only, never from
// quorate's own observations.

import { invariantError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import type { EtcdFault } from "../../etcd/simulated/etcd-fault";
import { type EtcdWorld, memberData, votersOf, votesNeeded, worldNodes } from "../../etcd/world/etcd-world";
import { containersIn, podIdentity } from "../../nodes/pod";
import { restartService } from "../../nodes/world/services";
import type { DrillHealth, DrillPlace } from "../../reports/drill";
import { advance } from "../advance";
import { healthyVoterNames, isOutOfReach, isQuorate, trueCluster } from "../checkers/truth";
import { hasQuorum } from "../etcd-on-nodes";
import { type Fault, injectFault } from "../faults";
import { isFullyModelled, nodeNames, nodeOf, type SimulatedNode, type World } from "../world";
import { type DrillChoice, votesLine } from "./environment";
import type { DrillServiceStatus } from "./record";

export type ControlPlaneAction =
  | { readonly kind: "by-hand"; readonly title: string; readonly fault: Fault }
  | { readonly kind: "restart-service"; readonly node: string; readonly service: string };

type Judged = Omit<DrillServiceStatus, "parameters">;

export function controlPlaneServiceHealth(world: World): readonly Judged[] {
  return isFullyModelled(world) ? judgeNodes(world) : judgeMembers(world);
}

/** Formats etcd's available, total and required votes. */
export function etcdLine({ etcd }: World): string {
  const cluster = etcd && trueCluster(etcd);
  if (etcd === undefined || cluster === undefined) return "etcd: no cluster is left";
  const doubtful = isQuorate(etcd)
    ? "quorum depends on members that cannot restart, so do not stop any member"
    : "quorum lost";
  return votesLine("etcd", healthyVoterNames(etcd).length, votersOf(cluster).length, votesNeeded(cluster), doubtful);
}

/** Checks whether the cluster currently accepts writes. */
export function takesWrites(world: World): boolean {
  return controlPlaneServiceHealth(world)[0]?.health === "up";
}

/** Returns the nodes with their pods and services, or the etcd cluster with its members. */
export function placesOf(world: World): readonly DrillPlace[] {
  const { etcd } = world;
  if (!isFullyModelled(world) && etcd !== undefined)
    return [{ name: `etcd ${etcd.version} (${etcd.runner})`, items: judgeMembers(world).slice(2).map(itemOf) }];
  return nodeNames(world).map((name) => {
    const node = nodeOf(world, name);
    const health = (isUp: boolean): DrillHealth => (isUp ? "up" : "down");
    const items = pods.map((pod) => {
      const isUp = runs(world, name, pod);
      return { name: pod, health: health(isUp), detail: isUp ? "running" : whyNot(node, pod) };
    });
    const services = Object.entries(node.services).map(([service, { state }]) => ({
      name: service,
      health: health(node.power === "on" && state === "running"),
      detail: node.power === "on" ? state : "no power",
    }));
    return { name, items: [...items, ...services] };
  });
}

function itemOf({ name, health, why }: Judged): DrillPlace["items"][number] {
  return { name, health, detail: why };
}

/** Returns the manual actions that are available now, each with its effect on quorum. */
export function availableManualActions(
  world: World,
): readonly (DrillChoice & { readonly action: ControlPlaneAction })[] {
  const before = etcdLine(world);
  if (isFullyModelled(world))
    return nodeNames(world)
      .filter((node) => nodeOf(world, node).power === "on")
      .map((node) => ({
        id: `kubelet-${node}`,
        title: `restart the kubelet on ${node}`,
        command: `ssh ${quoteWord(node)} sudo systemctl restart kubelet`,
        quorum: `unchanged, because containers keep running without the kubelet (${before})`,
        action: { kind: "restart-service", node, service: "kubelet" },
      }));
  return worldNodes(membersOf(world))
    .flatMap(({ name: node, power, isRunning }): readonly (readonly [string, string, EtcdFault])[] => {
      if (power === "off") return [[`power-${node}`, `power on ${node}`, { kind: "power-back", node }]];
      const wipe = [`wipe-${node}`, `empty the data directory on ${node}`, { kind: "etcd-data-wiped", node }] as const;
      return isRunning ? [[`stop-${node}`, `stop etcd on ${node}`, { kind: "etcd-stopped", node }], wipe] : [wipe];
    })
    .map(([id, title, fault]) => {
      const action = { kind: "by-hand", title, fault: { kind: "member-fault", node: fault.node, fault } } as const;
      const after = etcdLine(injectFault(world, action.fault));
      return {
        id,
        title,
        command: undefined,
        quorum: before === after ? `unchanged (${after})` : `${before} -> ${after}`,
        action,
      };
    });
}

/** Performs a manual action. Returns the new world, the action's title and command, and an error message if it failed. */
export function applyManualAction(world: World, act: ControlPlaneAction) {
  if (act.kind === "by-hand")
    return { world: injectFault(world, act.fault), title: act.title, command: undefined, error: undefined };
  const { node, service } = act;
  const action = {
    title: `restart ${service} on ${node}`,
    command: `ssh ${quoteWord(node)} sudo systemctl restart ${quoteWord(service)}`,
  };
  if (nodeOf(world, node).power === "off") return { ...action, world, error: `${node} is not responding` };
  const result = restartService(world, node, service);
  return { ...action, world: advance(result.world, 1), error: result.error };
}

/** Returns the drill's etcd cluster. */
export function membersOf({ etcd }: World): EtcdWorld {
  if (etcd === undefined) throw invariantError("an etcd drill must have members");
  return etcd;
}

function judgeMembers(world: World): readonly Judged[] {
  const etcd = membersOf(world);
  const members = worldNodes(etcd).map(({ name }) => ({ name, ...memberHealth(etcd, name) }));
  const isWell = members.every(({ health }) => health === "up");
  const isAlarmed = trueCluster(etcd)?.alarms.some(({ alarm }) => alarm === "NOSPACE") === true;
  const why = etcdLine(world);
  return [
    { name: "writes", health: isQuorate(etcd) && !isAlarmed ? "up" : "down", why },
    { name: "redundancy", health: isWell ? "up" : "partial", why },
    ...members,
  ];
}

function memberHealth(world: EtcdWorld, name: string): { readonly health: DrillHealth; readonly why: string } {
  const node = world.nodes[name];
  if (node === undefined || node.power === "off") return { health: "down", why: "no power" };
  if (isOutOfReach(node)) return { health: "down", why: "unreachable" };
  if (healthyVoterNames(world).includes(name)) return { health: "up", why: "healthy voter" };
  if (!node.isRunning)
    return { health: "down", why: node.exit ?? (node.isPaused ? "stopped and kept from restarting" : "not running") };
  if (node.certificates !== "good") return { health: "down", why: `its certificates are ${node.certificates}` };
  const own = memberData(node);
  const cluster = trueCluster(world);
  const isLearner = cluster?.members.some((member) => member.id === own?.memberId && member.isLearner) === true;
  return { health: "partial", why: isLearner ? "learner" : whyUnsound(world, own?.group, node.held !== undefined) };
}

function whyUnsound(world: EtcdWorld, group: string | undefined, isWiped: boolean): string {
  if (isWiped) return "serving from deleted files";
  if (group !== undefined && world.groups[group]?.origin === "began-empty") return "serving a separate, empty cluster";
  return isQuorate(world) ? "running, but not a healthy voter" : "running without quorum";
}

// A container counts as healthy only after it has run this long, because one that cannot read its configuration exits within two seconds.
const settledMs = 5000;

const pods = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"] as const;
const starting = "starting";
type PodName = (typeof pods)[number];

function judgeNodes(world: World): readonly Judged[] {
  const names = nodeNames(world);
  const apis = names.filter((name) => servesApi(world, name));
  // kubeadm points the scheduler and the controller manager at the API server on their own node.
  const withApi = (pod: PodName) => apis.filter((name) => runs(world, name, pod));
  const missing = names.flatMap((name) =>
    pods.filter((pod) => !runs(world, name, pod)).map((pod) => `${pod} on ${name}`),
  );
  const noScheduler = `no scheduler is running, so new pods stay Pending${reasonSuffix(world, "kube-scheduler")}`;
  const noController = `no controller manager is running, so new replicas are not created${reasonSuffix(world, "kube-controller-manager")}`;
  const judge = (name: string, isUp: boolean, why: string, health: DrillHealth = "down"): Judged =>
    isUp ? { name, health: "up", why: "" } : { name, health, why };
  return [
    judge("api", apis.length > 0, `no API server is responding; ${etcdLine(world)}`),
    judge("scheduling", withApi("kube-scheduler").length > 0, noScheduler),
    judge("controllers", withApi("kube-controller-manager").length > 0, noController),
    judge("redundancy", missing.length === 0, `${missing.join(", ")} not running`, "partial"),
  ];
}

function servesApi(world: World, name: string): boolean {
  return runs(world, name, "kube-apiserver") && runs(world, name, "etcd", 0) && hasQuorum(world, name);
}

function runs(world: World, name: string, pod: PodName, forMs = settledMs): boolean {
  const node = nodeOf(world, name);
  if (node.power === "off") return false;
  return node.containers.some(
    (container) =>
      container.podName === `${pod}-${name}` &&
      container.state === "running" &&
      world.timeMs - container.startedAtMs >= forMs &&
      container.exit?.isForWant !== false,
  );
}

function reasonSuffix(world: World, pod: PodName): string {
  const [first] = nodeNames(world).filter((name) => !runs(world, name, pod));
  const why = first === undefined ? starting : whyNot(nodeOf(world, first), pod);
  return why === starting ? "" : `; on ${first}: ${why}`;
}

function whyNot(node: SimulatedNode, pod: PodName): string {
  if (node.power === "off") return "no power";
  const isDeclared = Object.values(node.manifests).some(
    ({ content }) =>
      content.kind === "pod" && podIdentity(content.pod).name === pod && containersIn(content.pod).length > 0,
  );
  if (!isDeclared) return "no manifest";
  const stuck = Object.values(node.kubelet.workers).find(
    (worker) => worker.key.endsWith(`/${pod}`) && worker.stuck !== undefined,
  )?.stuck;
  if (stuck !== undefined) return `${stuck.reason}: ${stuck.message}`;
  const lastExited = node.containers
    .filter(({ podName, state }) => podName.startsWith(`${pod}-`) && state === "exited")
    .reduce<SimulatedNode["containers"][number] | undefined>(
      (a, b) => (a === undefined || b.id > a.id ? b : a),
      undefined,
    );
  return lastExited?.exit?.message ?? starting;
}
