// Simulates the containers section of the node probe.

import { isKubelet } from "../../nodes/declaration";
import {
  type ContainerObservation,
  type ContainersObservation,
  type Section,
  seen,
  unknown,
} from "../../nodes/observation";
import { containersIn } from "../../nodes/pod";
import { isKubeletRunning } from "../../nodes/world/services";
import { hasRuntime } from "../advance";
import { programOf, runsProgram } from "../container-start";
import { latestContainer } from "../containers";
import { hasQuorum } from "../etcd-on-nodes";
import { staleMountsOn } from "../mounted-files";
import { nodeNames, nodeOf, nodeTimeMs, type SimulatedContainer, type SimulatedNode, type World } from "../world";

// The first value was measured in the lab: the time that a kubelet under load took to set up its probes. The second value is the
// periodSeconds of kubeadm's startup probes.
const probesSetUpAfterMs = 3_000;
const startupProbePeriodMs = 10_000;

export const seconds = (ms: number) => Math.floor(ms / 1000);

export function observeContainers(
  world: World,
  name: string,
  others: readonly ContainerObservation[],
): Section<ContainersObservation> {
  const node = nodeOf(world, name);
  if (!hasRuntime(world, name)) {
    return unknown(
      "the container runtime is not responding: dial unix /run/containerd/containerd.sock: connect: connection refused",
    );
  }
  // Readiness comes from the kubelet's API, which authorises requests through an API server. So it is known only if the kubelet and an
  // API server are both running.
  const hasApi = nodeNames(world).some((peer) => runsProgram(nodeOf(world, peer), "kube-apiserver"));
  const isAsked = isKubeletRunning(world, name) && hasApi;
  const skipped = isAsked
    ? []
    : [
        `could not query the kubelet's API: ${hasApi ? "connection refused" : "no API server is running to authorize the request"}`,
      ];
  const made = node.containers.map((container) => observeContainer(world, name, container, isAsked));
  const stuck = Object.values(node.kubelet.workers).flatMap((worker) =>
    worker.stuck === undefined || !isAsked ? [] : [stuckContainer(worker.key, name, worker.stuck)],
  );
  const staleMounts = staleMountsOn(world, name);
  return seen({
    source: "simulator",
    skipped,
    containers: [...made, ...stuck, ...others].sort(byPodThenAge),
    ...(staleMounts.length > 0 && { staleMounts }),
  });
}

function observeContainer(
  world: World,
  name: string,
  container: SimulatedContainer,
  isKubeletAsked: boolean,
): ContainerObservation {
  const node = nodeOf(world, name);
  const base = {
    pod: container.podName,
    namespace: container.namespace,
    name: container.name,
    restartCount: container.attempt,
    createdAtSeconds: seconds(container.createdByClockMs),
    command: [...container.command],
    image: fullImageName(container.image),
    hostPaths: [...container.hostPaths],
  };
  if (container.state === "running") {
    const ready = isKubeletAsked ? { ready: isReady(world, name, container) } : {};
    return { ...base, state: "running", startedAtSeconds: base.createdAtSeconds, ...ready };
  }
  const { exitCode, reason, message } = container.exit ?? { exitCode: 255, reason: "Unknown", message: "" };
  const isLatest = latestContainer(node, container.uid, container.name)?.id === container.id;
  const isWaiting =
    isKubeletAsked && isLatest && node.kubelet.backOffs[`${container.uid}/${container.name}`] !== undefined;
  const state = isWaiting
    ? ({ state: "waiting", reason: "CrashLoopBackOff" } as const)
    : ({ state: "exited", reason } as const);
  const { finishedByClockMs } = container;
  const finished = finishedByClockMs === undefined ? {} : { finishedAtSeconds: seconds(finishedByClockMs) };
  return { ...base, ...state, ...finished, message, exitCode, ...(isKubeletAsked ? { ready: false } : {}) };
}

// containerd reports an image with its registry and tag. Source: distribution/reference normalize.go (ParseDockerRef).
function fullImageName(image: string): string {
  const tagged = /:[^/]+$/.test(image) ? image : `${image}:latest`;
  if (!image.includes("/")) return `docker.io/library/${tagged}`;
  return /^([^/]*[.:][^/]*|localhost)\//.test(image) ? tagged : `docker.io/${tagged}`;
}

function stuckContainer(key: string, name: string, stuck: { reason: string; message: string }): ContainerObservation {
  const [namespace = "default", pod = ""] = key.split("/");
  return { pod: `${pod}-${name}`, namespace, name: pod, state: "waiting", ready: false, ...stuck };
}

function isReady(world: World, name: string, container: SimulatedContainer): boolean {
  if (world.timeMs - container.startedAtMs < container.readyAfterMs || container.exit !== undefined) return false;
  const unprobed = readinessAfterKubeletRestart(nodeOf(world, name), nodeTimeMs(world, name), container);
  if (unprobed !== undefined) return unprobed;
  return !["kube-apiserver", "etcd"].includes(programOf(container)) || hasQuorum(world, name);
}

// After a kubelet restarts, it first reports an already running container as ready. Once the kubelet has set up the startup probe, it
// reports the container as not ready until that probe passes. Source: kubernetes pkg/kubelet/prober/prober_manager.go, UpdatePodStatus.
function readinessAfterKubeletRestart(
  node: SimulatedNode,
  nowMs: number,
  container: SimulatedContainer,
): boolean | undefined {
  const worker = node.kubelet.workers[container.uid];
  const declared = worker && containersIn(worker.pod).find(({ name }) => name === container.name);
  const kubelet = Object.entries(node.services).find(([service]) => isKubelet(service))?.[1];
  const startedByClockMs = kubelet?.startedByClockMs ?? 0;
  if (declared?.startupProbe === undefined || container.createdByClockMs >= startedByClockMs) return undefined;
  const runsForMs = nowMs - startedByClockMs;
  if (runsForMs < probesSetUpAfterMs) return true;
  return runsForMs < probesSetUpAfterMs + startupProbePeriodMs ? false : undefined;
}

function byPodThenAge(a: ContainerObservation, b: ContainerObservation): number {
  if (a.pod !== b.pod) return a.pod < b.pod ? -1 : 1;
  return (b.createdAtSeconds ?? 0) - (a.createdAtSeconds ?? 0);
}
