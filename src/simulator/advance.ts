// Advances the virtual time of a world (the state of a simulated cluster), one second at a time on every node.

import { isKubeletRunning, isRunning, tickServices } from "../nodes/world/services";
import { tickContainers } from "./containers";
import { advanceMembers, syncMembersWithNodes } from "./etcd-on-nodes";
import { backOffForgottenAfterMs, listPeriodMs, tickPods, tickSource } from "./kubelet";
import { type Scripts, tickScript } from "./script";
import { nodeNames, nodeOf, type SimulatedNode, type World } from "./world";

const tickMs = 1000;

/**
 * Advances the world by `seconds`. Nodes change only on full seconds. A step's script can keep running on a node after the operator's
 * machine has disconnected. `scripts` has the hooks for such scripts.
 */
export function advance(world: World, seconds: number, scripts: Scripts = {}): World {
  const endMs = world.timeMs + Math.round(seconds * 1000);
  let next = world;
  let tickAtMs = (Math.floor(next.timeMs / tickMs) + 1) * tickMs;
  while (tickAtMs <= endMs) {
    const ticked = syncMembersWithNodes(
      nodeNames(next).reduce<World>((nodes, name) => tickNode(nodes, name, scripts), { ...next, timeMs: tickAtMs }),
    );
    // One change may cause another in the next second. If nothing changed, skip ahead to the next timer.
    const isQuiet = ticked.nodes === next.nodes && ticked.trace === next.trace && ticked.etcd === next.etcd;
    next = ticked;
    tickAtMs = isQuiet ? Math.ceil(nextChangeMs(next) / tickMs) * tickMs : tickAtMs + tickMs;
  }
  return advanceMembers({ ...next, timeMs: endMs }, seconds);
}

function tickNode(world: World, name: string, scripts: Scripts): World {
  if (nodeOf(world, name).power === "off") return world;
  const served = tickServices(tickScript(world, name, scripts), name);
  const lived = tickContainers(served, name);
  if (!isKubeletRunning(lived, name)) return lived;
  const known = tickSource(lived, name);
  return hasRuntime(known, name) ? tickPods(known, name) : known;
}

/** Checks whether a container runtime is running on the node. */
export function hasRuntime(world: World, name: string): boolean {
  const runtimes = Object.keys(nodeOf(world, name).services).filter((service) => runtimeNames.has(service));
  return runtimes.length === 0 || runtimes.some((runtime) => isRunning(world, name, runtime));
}

const runtimeNames: ReadonlySet<string> = new Set(["containerd", "containerd.service", "crio", "crio.service"]);

/**
 * Returns the next time at which a timer fires, or infinity if none is set. After a tick that changed nothing, all ticks before that
 * time can be skipped.
 */
function nextChangeMs(world: World): number {
  const nodes = nodeNames(world).map((name) => nodeOf(world, name));
  const timers = nodes.filter(({ power }) => power !== "off").flatMap((node) => timersOf(node, world.timeMs));
  return timers.reduce((next, atMs) => (atMs > world.timeMs && atMs < next ? atMs : next), Number.POSITIVE_INFINITY);
}

function timersOf({ script, services, containers, kubelet }: SimulatedNode, nowMs: number): readonly number[] {
  const { listedAtMs, terminations, workers, backOffs } = kubelet;
  return [
    script?.endsAtMs ?? 0,
    listedAtMs === undefined ? 0 : nowMs + listPeriodMs - ((nowMs - listedAtMs) % listPeriodMs),
    ...Object.values(services).map(({ retryAtMs = 0 }) => retryAtMs),
    ...Object.values(terminations).map(({ endsAtMs }) => endsAtMs),
    ...Object.values(workers).map(({ retryAtMs }) => retryAtMs),
    ...containers.flatMap(({ uid, name, exit, finishedAtMs = 0 }) => {
      const backOff = backOffs[`${uid}/${name}`];
      const restarts =
        backOff === undefined
          ? []
          : [finishedAtMs + backOff.delayMs, backOff.touchedAtMs + backOffForgottenAfterMs + 1];
      return [exit?.atMs ?? 0, ...restarts];
    }),
  ];
}
