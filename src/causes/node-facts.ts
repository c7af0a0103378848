// Wraps the observation of one node in a form that the cause checks can query.

import type { JsonObject } from "../core/json";
import { podSettings } from "../etcd/pod-launch";
import type { EtcdClient } from "../etcd/settings";
import { outdatedBecause } from "../nodes/container-diff";
import type { NodeDiagnostics, UnitLine } from "../nodes/diagnostics";
import { isEtcdPod } from "../nodes/etcd/pod";
import {
  type ContainerObservation,
  containersOf,
  intendedPod,
  type ManifestFile,
  type ObservedNode,
  valueIn,
} from "../nodes/observation";
import { commandLineOf, containersIn, flagOf, hostPathOf, podIdentity, podName } from "../nodes/pod";
import { findPreviousCrash } from "../nodes/previous-crash";
import { distanceTo } from "./dependencies";
import { isRuntimeError } from "./runtime/error-patterns";

/** A control-plane server and its configuration. It is usually a static pod. */
export interface ServerFacts {
  readonly name: string;
  /** The file that contains the server's flags. */
  readonly fileName: string;
  readonly args: readonly string[];
  readonly isWell: boolean;
  /** The server's latest error messages, if it is down or has restarted. Empty if it is healthy. */
  readonly errors: readonly string[];
  /** The `errors` that the server or its manifest caused. Empty while the node cannot start the server's containers. */
  readonly ownErrors: readonly string[];
  /** Returns the value of a flag, parsed as Go parses it. */
  flag(name: string): string | undefined;
  /** Maps a path that the server sees to the path on the host. Undefined if it is not mounted from the host. */
  onHost(path: string): string | undefined;
}

export interface PodFacts extends ServerFacts {
  readonly pod: JsonObject;
  /** Newest first. */
  readonly containers: readonly ContainerObservation[];
  /** The newest instance of each container, unless it is from an earlier manifest. Between two crashes, the one that crashed. */
  readonly currentContainers: readonly ContainerObservation[];
  /** The `errors` of the pod's sandbox or of the container runtime. They belong to the node. */
  readonly runtimeErrors: readonly string[];
}

export interface NodeFacts {
  readonly node: string;
  readonly seen: ObservedNode;
  /** The time on the node's clock. Undefined if it was not observed. */
  readonly timeSeconds: number | undefined;
  readonly clues: NodeDiagnostics;
  /** How Quorate queries the node's etcd member, as declared or discovered. */
  readonly etcdClient?: EtcdClient | undefined;
  readonly hasUnreachablePeer?: boolean;
  /** The directory from which the kubelet should read static pods. */
  readonly manifestDirectory: string;
  readonly pods: readonly PodFacts[];
  pod(name: string): PodFacts | undefined;
  /** The static pods, and the servers that systemd or monit runs instead of a pod. */
  readonly servers: readonly ServerFacts[];
  server(name: string): ServerFacts | undefined;
  /** Checks that no fault was observed in a component. */
  isWell(part: string): boolean;
  /** Checks whether a server that a component needs has a fault. The component's own errors are then probably a consequence. */
  hasFaultyDependency(component: string): boolean;
  /** True if no fault was observed in any component. */
  readonly isHealthy: boolean;
  /** The kubeconfigs that the node's components and administrators use for this cluster. Excludes webhooks and other clusters. */
  readonly kubeconfigs: NonNullable<NodeDiagnostics["certificates"]>["kubeconfigs"];
  /** True if the kubelet is configured to use containerd. */
  readonly usesContainerd: boolean;
  /** Returns a unit's recent errors, newest first. Empty if the unit is stable. */
  unitErrors(name: string): readonly string[];
  /** Returns the errors that a running unit has logged in the last two minutes, since it started. Newest first. */
  recentErrors(name: string): readonly string[];
  unit(name: string): NonNullable<NodeDiagnostics["units"]>[number] | undefined;
  file(path: string): NonNullable<NodeDiagnostics["files"]>[number] | undefined;
}

/** Messages are truncated to this many characters. The text after that does not help the diagnosis. */
const messageLengthMax = 2000;

/** These patterns match the paths of kubeadm's kubeconfigs, and the flags that pass a kubeconfig to a server. */
const ownKubeconfig =
  /^\/etc\/kubernetes\/(super-)?(admin|controller-manager|scheduler|kubelet|bootstrap-kubelet)\.conf$/;
const kubeconfigFlag = /^--(?:authentication-|authorization-)?kubeconfig=(.*)$/;

/** The length of one cycle of a failing unit, plus a margin. The unit restarts within ten seconds, and exits within another ten. */
const lastRunSeconds = 25;

/** An error that persists is logged again within this time. */
const recentSeconds = 120;

/** The time between the first and the last error of one attempt to start a pod, plus a margin. */
const attemptSeconds = 30;

/** Builds the facts of a node. `faulty` names the components that have a fault. */
export function nodeFacts(seen: ObservedNode, faulty: ReadonlySet<string>, manifestDirectory: string): NodeFacts {
  const clues = cluesOf(seen);
  const isWell = (component: string) => !faulty.has(component);
  const units = new Map((clues.units ?? []).map((unit) => [unit.name, unit]));
  const timeSeconds = valueIn(seen.host)?.timeSeconds;
  const linesSinceStart = (name: string): readonly UnitLine[] => {
    const { lines = [], upSeconds } = units.get(name) ?? {};
    if (timeSeconds === undefined || upSeconds === undefined) return lines;
    // The clock and the uptime are read at slightly different times.
    return lines.filter(({ atSeconds }) => atSeconds >= timeSeconds - upSeconds - 1);
  };
  const recentErrors = (name: string): readonly string[] =>
    /^active/.test(units.get(name)?.state ?? "")
      ? linesSinceStart(name)
          .filter(({ atSeconds }) => atSeconds >= (timeSeconds ?? 0) - recentSeconds)
          .map(({ text }) => text)
          .reverse()
      : [];
  const kubeletLines = /^inactive/.test(units.get("kubelet")?.state ?? "") ? [] : linesSinceStart("kubelet");
  const pods = (valueIn(seen.manifests) ?? []).flatMap((file) => {
    const pod = intendedPod(file.content);
    return pod === undefined || !isDomainName(podName(pod))
      ? []
      : [podFacts(seen, pod, file, kubeletLines, isWell(podName(pod)))];
  });
  const files = new Map((clues.files ?? []).map((file) => [file.path, file]));
  const unitErrors = (name: string): readonly string[] => {
    const unit = units.get(name);
    // An inactive unit was stopped on purpose, so it counts as stable.
    const isUp = /^active/.test(unit?.state ?? "") && (unit?.restarts === 0 || (unit?.upSeconds ?? 0) > lastRunSeconds);
    const isSteady = unit === undefined || isUp || /^inactive/.test(unit.state);
    if (isSteady) return [];
    // A failing unit logs its error on every start. An error that is missing from the last run has therefore been fixed.
    const lastRun = Math.max(...unit.lines.map(({ atSeconds }) => atSeconds)) - lastRunSeconds;
    const since = Math.max(lastRun, /auto-restart|^failed/.test(unit.state) ? (unit.startedAtSeconds ?? 0) : 0);
    return unit.lines
      .filter(({ atSeconds }) => atSeconds >= since)
      .map(({ text }) => text)
      .reverse();
  };
  const servers = [...pods, ...serversWithoutPod(clues, pods, isWell, unitErrors)];
  return {
    node: seen.node,
    seen,
    timeSeconds,
    clues,
    manifestDirectory,
    pods,
    pod: (name) => pods.find((pod) => pod.name === name),
    servers,
    server: (name) => servers.find((server) => server.name === name),
    isWell,
    hasFaultyDependency: (component) =>
      ["runtime", "kubelet", "etcd", "kube-apiserver"].some(
        (server) => (distanceTo(component, server) ?? 0) > 0 && !isWell(server),
      ),
    isHealthy: faulty.size === 0,
    kubeconfigs: kubeconfigsOf(clues, servers),
    usesContainerd: isConfiguredForContainerd(clues),
    unitErrors,
    recentErrors,
    unit: (name) => units.get(name),
    file: (path) => files.get(path),
  };
}

/** Returns the servers that systemd or monit runs, based on their configuration files. */
function serversWithoutPod(
  clues: NodeDiagnostics,
  pods: readonly PodFacts[],
  isWell: NodeFacts["isWell"],
  unitErrors: NodeFacts["unitErrors"],
): readonly ServerFacts[] {
  const all = (clues.servers ?? []).filter(({ name }) => !pods.some((pod) => pod.name === name));
  return [...new Set(all.map(({ name }) => name))].map((name) => {
    const sources = all.filter((source) => source.name === name);
    const args = sources.flatMap(({ flags }) => flags);
    const unit = clues.units?.find((candidate) => candidate.name === name);
    const isUp = isWell(name) && !/^(activating|failed)/.test(unit?.state ?? "");
    const errors = isUp ? [] : unitErrors(name);
    return {
      name,
      fileName: sources[0]?.path ?? "",
      args,
      isWell: isUp,
      errors,
      ownErrors: errors,
      flag: (flag) => flagOf(args, flag),
      onHost: (path) => path,
    };
  });
}

function kubeconfigsOf({ certificates }: NodeDiagnostics, servers: readonly ServerFacts[]): NodeFacts["kubeconfigs"] {
  const given = servers.flatMap(({ args }) => args.flatMap((word) => kubeconfigFlag.exec(word)?.[1] ?? []));
  return (certificates?.kubeconfigs ?? []).filter(({ path }) => ownKubeconfig.test(path) || given.includes(path));
}

/** Checks whether the kubelet uses containerd. If no endpoint is configured, checks that the node has no other runtime's socket. */
function isConfiguredForContainerd({ kubelet }: NodeDiagnostics): boolean {
  const { config = "", flags = "", sockets = [] } = kubelet ?? {};
  const endpoint =
    /--container-runtime-endpoint[= ]"?(\S+)/.exec(flags)?.[1] ??
    /^containerRuntimeEndpoint: *["']?([^\s"']+)/m.exec(config)?.[1];
  return (endpoint === undefined ? sockets : [endpoint]).every((socket) => socket.includes("containerd"));
}

function podFacts(
  seen: ObservedNode,
  pod: JsonObject,
  { fileName, modifiedAtSeconds }: ManifestFile,
  kubeletLines: readonly UnitLine[],
  isWell: boolean,
): PodFacts {
  const name = podName(pod);
  const words = containersIn(pod).flatMap(commandLineOf);
  const containers = containersOf(seen, name) ?? [];
  const crashed = isWell ? undefined : findPreviousCrash(seen, name);
  const currentContainers = currentOf(pod, crashed === undefined ? containers : [crashed], modifiedAtSeconds);
  const isOutdated = currentContainers.length === 0 && containers.some(({ state }) => state === "exited");
  // The runtime gives the reason "Unknown" to a container that a reboot ended. Its last log line explains nothing.
  const messages = currentContainers.flatMap(({ state, reason, message }) =>
    message === undefined || state === "running" || reason === "Unknown"
      ? []
      : [message.startsWith(`${reason}: `) ? message : `${reason ?? ""}: ${message}`],
  );
  // etcd may keep running when it cannot use its data, and report the problem only in its log.
  const logged =
    isEtcdPod(pod) && !isOutdated ? (valueIn(seen.etcd)?.logTail ?? []).filter((line) => !/\t|\(0x/.test(line)) : [];
  // Only the kubelet logs why a container cannot be created. Ignore lines from before the last start or manifest change.
  // Match the full mirror pod name, because any user can create a pod with the same name prefix.
  const { namespace } = podIdentity(pod);
  const host = valueIn(seen.host)?.kubeletNodeName ?? seen.node;
  const mirrors = [`"${namespace}/${name}-${host}"`, `${name}-${host}_${namespace}(`];
  const aboutPod = kubeletLines.filter(
    ({ text }) => mirrors.some((mirror) => text.includes(mirror)) && !/back-off/i.test(text),
  );
  // The kubelet logs an error at every attempt. An error that its last attempt does not repeat has been fixed.
  const lastAttempt = aboutPod.findLast(({ text }) => text.includes("Error syncing pod"))?.atSeconds ?? 0;
  const startTimes = containers.map(({ startedAtSeconds = 0 }) => startedAtSeconds);
  const since = Math.floor(Math.max(modifiedAtSeconds, lastAttempt - attemptSeconds, ...startTimes));
  const complaints = aboutPod
    .filter(({ atSeconds }) => atSeconds >= since)
    .map(({ text }) => text)
    .reverse();
  const errors = isWell
    ? []
    : [...messages, ...complaints, ...[...logged].reverse()].map((text) => text.slice(0, messageLengthMax));
  const runtimeErrors = errors.filter(isRuntimeError);
  return {
    name,
    fileName,
    pod,
    args: words,
    isWell,
    containers,
    currentContainers,
    errors,
    runtimeErrors,
    ownErrors: runtimeErrors.length > 0 ? [] : errors,
    flag: isEtcdPod(pod) ? podSettings(pod).read : (flag) => flagOf(words, flag),
    onHost: (path) => hostPathOf(pod, path),
  };
}

/** Returns the newest instance of each container, without those of an earlier manifest or of a copy. */
function currentOf(
  pod: JsonObject,
  containers: readonly ContainerObservation[],
  modifiedAtSeconds: number,
): readonly ContainerObservation[] {
  return containers.filter((container) => {
    const { name, state, reason, createdAtSeconds = Number.POSITIVE_INFINITY } = container;
    if (containers.find((other) => other.name === name) !== container) return false;
    // A container that cannot be created has the creation time of the instance before it.
    const isBeingCreated = state === "waiting" && reason !== "CrashLoopBackOff";
    const declared = containersIn(pod).find((candidate) => candidate.name === name);
    const difference = declared && outdatedBecause(pod, declared, { name, command: container.command });
    return isBeingCreated || (difference === undefined && createdAtSeconds >= Math.floor(modifiedAtSeconds));
  });
}

/** Checks for a valid pod name, which the kubelet requires. Source: RFC 1123, as in kubernetes apimachinery/pkg/util/validation. */
function isDomainName(name: string): boolean {
  return /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(name);
}

/** Returns the node's diagnostics, without the parts that could not be read. */
function cluesOf({ clues }: ObservedNode): NodeDiagnostics {
  const parts = Object.entries(clues ?? {}).flatMap(([name, part]) =>
    part?.kind === "seen" ? [[name, part.value]] : [],
  );
  return Object.fromEntries(parts) as NodeDiagnostics;
}
