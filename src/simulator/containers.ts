// The containers of a node: how the kubelet starts and stops them, and how they end by themselves or for want of another.

import { containersIn, podIdentity } from "../nodes/pod";
import { commandOf, containerFate, hostPathsOf, mountVolumes, programOf, runsProgram } from "./container-fate";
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

// After a failed mount or pull the pod is tried again with the pod workers' back-off.
const stuckRetryMs = 10_000;
// The startup probe's first answer (kubeadm: initialDelaySeconds 10), before which no container of kubeadm is ready.
const readyAfterMs = 10_000;
// The API server drains its connections; seen in the lab. The others end within a second of the signal.
const apiServerStopMs = 31_000;
const otherStopMs = 1000;
// The liveness probe of kubeadm (8 failures, 10 s apart) ends an API server whose etcd is gone; one that starts gives up
// earlier; controller manager and scheduler end when their lease cannot be renewed (10 s).
const livenessMs = 90_000;
const apiServerStartMs = 20_000;
const leaseMs = 10_000;

/** The newest container of a pod by this name; undefined when there is none. */
export function latestContainer(node: SimulatedNode, uid: string, container: string): SimulatedContainer | undefined {
  const own = node.containers.filter((candidate) => candidate.uid === uid && candidate.name === container);
  return own.reduce<SimulatedContainer | undefined>((a, b) => (a === undefined || b.id > a.id ? b : a), undefined);
}

/** Starts one container of a pod that the kubelet has taken up. */
export function startContainer(world: World, name: string, uid: string, containerName: string): World {
  const worker = nodeOf(world, name).kubelet.workers[uid];
  const declared = worker && containersIn(worker.pod).find((container) => container.name === containerName);
  if (worker === undefined || declared === undefined) return world;
  const { paths, problem } = mountVolumes(nodeOf(world, name).files, worker.pod);
  const mounted = withNode(world, name, { files: paths });
  const fate =
    problem === undefined
      ? containerFate(nodeOf(mounted, name), worker.pod, declared)
      : ({ kind: "stuck", reason: "ContainerCreating", message: problem } as const);
  if (fate.kind === "stuck") {
    const stuck = { reason: fate.reason, message: fate.message };
    return withWorker(mounted, name, { ...worker, stuck, retryAtMs: world.timeMs + stuckRetryMs });
  }
  const booted =
    fate.kind === "runs" && programOf(declared) === "etcd"
      ? startEtcd(mounted, name, declared)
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
  // The kubelet keeps one dead container beside the newest (maximum-dead-containers-per-container).
  const kept = node.containers.filter((one) => one.uid !== uid || one.name !== containerName || one.id === older?.id);
  const started = withNode(booted.world, name, {
    containers: [...kept, fate.kind === "start-error" ? ended(world, name, container) : container],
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

export function ended(world: World, name: string, container: SimulatedContainer): SimulatedContainer {
  const finishedByClockMs = nodeTimeMs(world, name);
  return { ...container, state: "exited", finishedAtMs: world.timeMs, finishedByClockMs };
}

/** Begins to end a pod; its containers are gone when they had the time that they take. */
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
    `kubelet stops the old containers of ${key}`,
  );
}

/** Ends what runs a program in this moment, as a signal does. */
export function endProgram(world: World, name: string, program: string): World {
  const exit = { atMs: world.timeMs, exitCode: 0, reason: "Completed", message: "", isForWant: false };
  return nodeOf(world, name)
    .containers.filter((container) => container.state === "running" && programOf(container) === program)
    .reduce((next, container) => tickContainer(next, name, { ...container, exit }), world);
}

/** Ends the containers that end by themselves. They do so whether the kubelet runs or not. */
export function tickContainers(world: World, name: string): World {
  return nodeOf(world, name)
    .containers.filter((container) => container.state === "running")
    .reduce((next, container) => tickContainer(next, name, container), world);
}

function tickContainer(world: World, name: string, container: SimulatedContainer): World {
  const want = wantOf(world, name, container);
  const { exit: known, ...living } = container;
  // What was due for want of something is taken back when that has come back.
  const exit =
    known?.isForWant === true && known.atMs > world.timeMs && want === undefined ? undefined : (known ?? want);
  if (exit === undefined || exit.atMs > world.timeMs) {
    if (exit === known) return world;
    return replaceContainer(world, name, exit === undefined ? living : { ...container, exit });
  }
  const next = replaceContainer(world, name, ended(world, name, { ...container, exit }));
  return record(next, name, `container ${container.name} of ${container.podName} ended with ${exit.exitCode}`);
}

/** How a container is going to end for want of etcd or of an API server; undefined while it lacks neither. */
function wantOf(world: World, name: string, container: SimulatedContainer): SimulatedContainer["exit"] | undefined {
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
  const containers = nodeOf(world, name).containers.map((one) => (one.id === container.id ? container : one));
  return withNode(world, name, { containers });
}
