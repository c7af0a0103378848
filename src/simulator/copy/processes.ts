// Gives a simulated copy the live node's clock, and the states and start times of its processes. The plan for a changed file depends on
// which readers work, and on whether they started before the change.

import { mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { observedService, withoutUnitSuffix } from "../../nodes/files/readers";
import { containersOf, type ObservedNode, valueIn } from "../../nodes/observation";
import { retryMs } from "../../nodes/world/services";
import { latestContainer } from "../containers";
import { failure } from "../etcd-on-nodes";
import { nodeOf, type SimulatedContainer, type SimulatedService, type World, withNode } from "../world";

export function copyProcesses(world: World, live: ObservedNode): World {
  const node = nodeOf(world, live.node);
  const nowMs = toMs(valueIn(live.host)?.timeSeconds) ?? world.timeMs;
  const clockSkewMs = nowMs - world.timeMs;
  const manifests = mapValues(node.manifests, (file, name) => {
    const observed = valueIn(live.manifests)?.find(({ fileName }) => fileName === name);
    return { ...file, modifiedAtMs: toMs(observed?.modifiedAtSeconds) ?? file.modifiedAtMs + clockSkewMs };
  });
  const containers = node.containers
    .filter((container) => latestContainer(node, container.uid, container.name) === container)
    .flatMap((container) => copyContainer(container, live, world.timeMs, clockSkewMs) ?? []);
  const declared = mapValues(node.services, (service, name) => copyService(service, name, live, world.timeMs));
  return withNode(world, live.node, {
    clockSkewMs,
    manifests,
    containers,
    services: { ...otherReaders(live), ...declared },
  });
}

function copyContainer(
  container: SimulatedContainer,
  live: ObservedNode,
  timeMs: number,
  skewMs: number,
): SimulatedContainer | undefined {
  const all = containersOf(live, container.podName.slice(0, -(live.node.length + 1)));
  const observed = all?.find(({ name }) => name === container.name);
  const createdByClockMs =
    toMs(observed?.startedAtSeconds ?? observed?.createdAtSeconds) ?? container.createdByClockMs + skewMs;
  if (all === undefined || observed?.state === "running") return { ...container, createdByClockMs };
  if (observed === undefined) return undefined;
  return {
    ...container,
    createdByClockMs,
    state: "exited",
    exit: container.exit ?? failure(timeMs, ""),
    finishedAtMs: container.finishedAtMs ?? timeMs,
    finishedByClockMs: toMs(observed.finishedAtSeconds) ?? createdByClockMs,
  };
}

function copyService(service: SimulatedService, name: string, live: ObservedNode, timeMs: number): SimulatedService {
  const { state, startedAtSeconds, restarts = 0 } = observedService(live, withoutUnitSuffix(name)) ?? {};
  const crashes = { restarts, lastWords: "exit code 1" };
  if (service.isPaused) return service;
  if (state === "running") return { ...service, crashes, ...knownFields({ startedByClockMs: toMs(startedAtSeconds) }) };
  if (state === "starting") return { ...service, state, crashes, retryAtMs: timeMs + retryMs };
  return state === "failed" ? { ...service, state } : service;
}

/** Returns the units that read a declared file, but are not declared as services. */
function otherReaders(live: ObservedNode): Record<string, SimulatedService> {
  const units = (valueIn(live.files)?.readers ?? []).filter(
    ({ service }) => !observedService(live, withoutUnitSuffix(service)),
  );
  return Object.fromEntries(
    units.map(({ service, startedAtSeconds }) => {
      const state = startedAtSeconds === undefined ? "stopped" : "running";
      const started = knownFields({ startedByClockMs: toMs(startedAtSeconds) });
      return [
        withoutUnitSuffix(service),
        { manager: "systemd", state, isPaused: false, isEnabled: true, needs: [], ...started },
      ];
    }),
  );
}

function toMs(seconds: number | undefined): number | undefined {
  return seconds === undefined ? undefined : Math.floor(seconds) * 1000;
}
