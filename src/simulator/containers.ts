// Simulates a node's containers: how the kubelet starts and stops them, and how they exit on their own or when a dependency is down.

import { containersIn, podIdentity } from "../nodes/pod";
import {
  commandOf,
  containerStartOutcome,
  hostDataDirectory,
  hostPathsOf,
  mountVolumes,
  programOf,
  runsProgram,
} from "./container-start";
import { useDirectory } from "./data-directories";
import { failure, hasQuorum, startEtcd } from "./etcd-on-nodes";
import { checkEncryption } from "./owner-changes";
import {
  nodeOf,
  nodeTimeMs,
  record,
  type SimulatedContainer,
  type SimulatedKubelet,
  type SimulatedNode,
  type World,
  withKubelet,
  withNode,
} from "./world";

// After a failed mount or image pull, the kubelet retries the pod with the pod workers' back-off.
const stuckRetryMs = 10_000;
// No kubeadm container is ready before its first startup probe (initialDelaySeconds: 10).
const readyAfterMs = 10_000;
// The API server drains its connections first (measured in the lab). Other containers exit within a second of the signal.
const apiServerStopMs = 31_000;
const otherStopMs = 1000;
// An API server that has lost etcd is killed by kubeadm's liveness probe (8 failures, 10 s apart). If it is still starting, it exits
// by itself before that.
// The controller manager and the scheduler exit when they cannot renew their lease (10 s).
const livenessMs = 90_000;
const apiServerStartMs = 20_000;
const leaseMs = 10_000;

/** Returns the pod's newest container with this name, if any. */
export function latestContainer(node: SimulatedNode, uid: string, container: string): SimulatedContainer | undefined {
  const own = node.containers.filter((candidate) => candidate.uid === uid && candidate.name === container);
  return own.reduce<SimulatedContainer | undefined>((a, b) => (a === undefined || b.id > a.id ? b : a), undefined);
}

/** Starts one container of a pod. Does nothing unless the kubelet has a pod worker for that pod. */
export function startContainer(world: World, name: string, uid: string, containerName: string): World {
  const worker = nodeOf(world, name).kubelet.workers[uid];
  const declared = worker && containersIn(worker.pod).find((container) => container.name === containerName);
  if (worker === undefined || declared === undefined) return world;
  const { paths, problem } = mountVolumes(nodeOf(world, name).files, worker.pod);
  const mounted = withNode(world, name, { files: paths });
  const fate =
    problem === undefined
      ? containerStartOutcome(nodeOf(mounted, name), worker.pod, declared)
      : ({ kind: "stuck", reason: "ContainerCreating", message: problem } as const);
  if (fate.kind === "stuck") {
    const stuck = { reason: fate.reason, message: fate.message };
    return withWorker(mounted, name, { ...worker, stuck, retryAtMs: world.timeMs + stuckRetryMs });
  }
  const booted =
    fate.kind === "runs" && programOf(declared) === "etcd"
      ? startEtcd(useDirectory(mounted, name, hostDataDirectory(worker.pod, declared)), name, declared)
      : { world: checkEncryption(mounted, name, declared) };
  const node = nodeOf(booted.world, name);
  const older = latestContainer(node, uid, containerName);
  const identity = podIdentity(worker.pod);
  const base = {
    id: node.containerCount,
    uid,
    podName: `${identity.name}-${name}`,
    namespace: identity.namespace,
    name: containerName,
    attempt: older === undefined ? 0 : older.attempt + 1,
    startedAtMs: world.timeMs,
    createdByClockMs: nodeTimeMs(world, name),
    readyAfterMs,
    command: commandOf(declared),
    image: String(declared.image),
    hostPaths: hostPathsOf(worker.pod, declared),
  };
  const exit =
    fate.kind === "start-error"
      ? { ...failure(world.timeMs, fate.message), exitCode: 128, reason: "StartError" }
      : (booted.exit ?? (fate.kind === "exits" ? failure(world.timeMs + 1000, fate.message) : undefined));
  const container: SimulatedContainer = { ...base, state: "running", ...(exit === undefined ? {} : { exit }) };
  // The kubelet keeps one dead container in addition to the newest (maximum-dead-containers-per-container).
  const kept = node.containers.filter(
    (other) => other.uid !== uid || other.name !== containerName || other.id === older?.id,
  );
  const started = withNode(booted.world, name, {
    containers: [...kept, fate.kind === "start-error" ? exitedContainer(world, name, container) : container],
    containerCount: node.containerCount + 1,
  });
  const { stuck: _stuck, ...free } = worker;
  const freed = withWorker(started, name, free);
  const verb = fate.kind === "start-error" ? "could not start" : "started";
  return record(freed, name, `kubelet ${verb} container ${containerName} of ${base.podName}`);
}

export function withWorker(world: World, name: string, worker: SimulatedKubelet["workers"][string]): World {
  const { workers } = nodeOf(world, name).kubelet;
  return withKubelet(world, name, { workers: { ...workers, [worker.uid]: worker } });
}

export function exitedContainer(world: World, name: string, container: SimulatedContainer): SimulatedContainer {
  const finishedByClockMs = nodeTimeMs(world, name);
  return { ...container, state: "exited", finishedAtMs: world.timeMs, finishedByClockMs };
}

/** Starts terminating a pod. Its containers are removed once their shutdown time has passed. */
export function stopPod(world: World, name: string, uid: string): World {
  const { kubelet, containers } = nodeOf(world, name);
  const running = containers.filter((container) => container.uid === uid && container.state === "running");
  const isApiServer = running.some((container) => programOf(container) === "kube-apiserver");
  const worker = kubelet.workers[uid];
  const any = containers.find((container) => container.uid === uid);
  const { [uid]: _gone, ...workers } = kubelet.workers;
  if (any === undefined) return withKubelet(world, name, { workers });
  const key = worker?.key ?? `${any.namespace}/${any.podName.slice(0, -(name.length + 1))}`;
  const endsAtMs = world.timeMs + (isApiServer ? apiServerStopMs : otherStopMs);
  const terminations = { ...kubelet.terminations, [uid]: { uid, key, endsAtMs } };
  return record(
    withKubelet(world, name, { workers, terminations }),
    name,
    `kubelet is stopping the old containers of ${key}`,
  );
}

/** Stops the containers that run a program, or that belong to the pod of that name, immediately, as a signal would. */
export function terminateProgram(world: World, name: string, program: string): World {
  const isMeant = (container: SimulatedContainer) =>
    programOf(container) === program || container.podName === `${program}-${name}`;
  const exit = { atMs: world.timeMs, exitCode: 0, reason: "Completed", message: "", isForWant: false };
  return nodeOf(world, name)
    .containers.filter((container) => container.state === "running" && isMeant(container))
    .reduce((next, container) => tickContainer(next, name, { ...container, exit }), world);
}

/** Stops the containers that are due to exit on their own. This happens even if the kubelet is not running. */
export function tickContainers(world: World, name: string): World {
  return nodeOf(world, name)
    .containers.filter((container) => container.state === "running")
    .reduce((next, container) => tickContainer(next, name, container), world);
}

function tickContainer(world: World, name: string, container: SimulatedContainer): World {
  const dependencyExit = exitForMissingDependency(world, name, container);
  const { exit: known, ...living } = container;
  // Cancel a pending exit if the missing dependency is back.
  const isCancelled = known?.isForWant === true && known.atMs > world.timeMs && dependencyExit === undefined;
  const exit = isCancelled ? undefined : (known ?? dependencyExit);
  if (exit === undefined || exit.atMs > world.timeMs) {
    if (exit === known) return world;
    return replaceContainer(world, name, exit === undefined ? living : { ...container, exit });
  }
  const next = replaceContainer(world, name, exitedContainer(world, name, { ...container, exit }));
  return record(next, name, `container ${container.name} of ${container.podName} exited with code ${exit.exitCode}`);
}

/** Returns the container's upcoming exit if it needs etcd or an API server that is down. */
function exitForMissingDependency(
  world: World,
  name: string,
  container: SimulatedContainer,
): SimulatedContainer["exit"] | undefined {
  const program = programOf(container);
  const ageMs = world.timeMs - container.startedAtMs;
  if (program === "kube-apiserver" && !hasQuorum(world, name)) {
    const afterMs = ageMs < apiServerStartMs ? apiServerStartMs - ageMs : livenessMs;
    const message =
      '"command failed" err="problem initializing API group: context deadline exceeded: dial tcp 127.0.0.1:2379"';
    return { ...failure(world.timeMs + afterMs, message), isForWant: true };
  }
  const needsApi = program === "kube-controller-manager" || program === "kube-scheduler";
  if (!needsApi || runsProgram(nodeOf(world, name), "kube-apiserver")) return undefined;
  return { ...failure(world.timeMs + leaseMs, '"command failed" err="leaderelection lost"'), isForWant: true };
}

function replaceContainer(world: World, name: string, container: SimulatedContainer): World {
  const containers = nodeOf(world, name).containers.map((other) => (other.id === container.id ? container : other));
  return withNode(world, name, { containers });
}
