// Decides whether a static pod is running its current manifest. Uses only one observation and the node's own clock. Timeouts are not
// measured on the operator's machine, so a crash of that machine does not change the result.

import { isJsonObject, type JsonObject, valueAt } from "../../core/json";
import { hasExited, isUnchecked, outdatedBecause, type SeenContainer } from "../container-diff";
import {
  type ContainerObservation,
  containersOf,
  intendedPod,
  type ManifestFile,
  type ObservedNode,
} from "../observation";
import { containersIn, podName } from "../pod";
import { wasStopped } from "../previous-crash";
import { isKubeletLooping, kubeletOf } from "./crash-loop";
import { isOldPodKept } from "./kept-pod";

/**
 * Seconds within which a working kubelet restarts an exited container: its back-off is capped at 300 s, and it syncs
 * every pod once a minute. Source: kubernetes pkg/kubelet/kubelet.go (MaxContainerBackOff), apis/config/v1beta1 (syncFrequency).
 */
export const restartedWithinSeconds = 300 + 90;

/** Seconds of uptime before a container counts as running. A container with a bad config exits within two seconds. */
const settledAfterSeconds = 5;

/**
 * Seconds that a newly started kubelet needs to set up its probes. The kubelet first reports every running container as ready. Then it
 * reports each as not ready until the container's probe succeeds. Source: kubernetes pkg/kubelet/prober/prober_manager.go, UpdatePodStatus.
 */
const kubeletSettledAfterSeconds = 10;

// Source: kubernetes pkg/kubelet/config/file.go (extractFromDir).
const noContainer =
  "the pod has no containers; if the kubelet rejected the manifest, `journalctl -u kubelet` shows " +
  "'Could not process manifest file' with the reason";

/** The health of one static pod's containers. */
export type PodHealth =
  | { readonly kind: "running" }
  /** The pod is not up yet. The kubelet still has `remainingSeconds` to start it. */
  | {
      readonly kind: "pending";
      readonly remainingSeconds: number;
      readonly reason: string;
      readonly isUnready?: boolean;
      /** The pod is running, but the kubelet has just started and has not probed it yet. */
      readonly isUnprobed?: boolean;
    }
  /**
   * The kubelet did not react in time to a new manifest ("manifest") or an exited container ("end"), or it evidently keeps an earlier pod
   * ("replacement"). It has not been restarted since.
   */
  | { readonly kind: "ignored"; readonly reason: string; readonly since: "manifest" | "end" | "replacement" }
  /** The kubelet reacted, but the container is not running. With `isUnready`, it is running but not ready. */
  | {
      readonly kind: "failing";
      readonly reason: string;
      readonly isUnready?: boolean;
      /** The pod is running, but the kubelet has just started and has not probed it yet. */
      readonly isUnprobed?: boolean;
      /** The container exited. The kubelet will restart it after its back-off, within {@link restartedWithinSeconds}. */
      readonly isRetried?: boolean;
    }
  | { readonly kind: "unknown"; readonly reason: string };

/** Returns the health of the static pod `pod`, whose manifest is `file`. */
export function assessPodHealth(
  node: ObservedNode,
  pod: JsonObject,
  file: ManifestFile,
  timeoutSeconds: number,
): PodHealth {
  if (node.containers.kind === "unknown") return { kind: "unknown", reason: node.containers.reason };
  if (node.host.kind === "unknown") return { kind: "unknown", reason: node.host.reason };
  // Ignore readiness from a crash-looping kubelet: it changes from second to second.
  const isLooping = isKubeletLooping(node);
  const observed = (containersOf(node, podName(pod)) ?? []).map((container) => {
    const { ready: _ready, ...rest } = container;
    return isLooping ? rest : container;
  });
  // Compare containers with the file that the kubelet reads. Unlike the declaration, it includes etcd's membership flags.
  const onDisk = file.content.kind === "pod" ? file.content.pod : pod;
  const now = node.host.value.timeSeconds;
  const kubeletStartedAt = kubeletStart(node);
  // The kubelet gets most of the timeout to replace a container that cannot be compared with a new manifest.
  const ageSeconds = now - Math.floor(file.modifiedAtSeconds);
  const isNewManifest = ageSeconds >= 0 && ageSeconds < (timeoutSeconds * 2) / 3;
  const verdicts = containersIn(onDisk).map((container): ContainerVerdict => {
    const newest = newestOf(observed, container);
    const verdict = judgeContainer(onDisk, container, newest, file, now);
    if (verdict.kind === "running" && newest !== undefined && isNewManifest && isUnchecked(container, newest, file))
      return { kind: "failing", reason: `container ${newest.name} is older than its manifest`, since: 0 };
    const isProbed = newest === undefined || isProbedAgain(container, newest, kubeletStartedAt, now, timeoutSeconds);
    if (verdict.kind !== "running" || isProbed) return verdict;
    const reason = `the kubelet has just started and has not probed container ${newest.name} yet`;
    return { kind: "failing", reason, since: kubeletStartedAt, isUnprobed: true };
  });
  const bad = verdicts.find((verdict) => verdict.kind !== "running");
  if (bad === undefined) return { kind: "running" };
  if (isOldPodKept(node, onDisk, file))
    return { kind: "ignored", reason: "the kubelet keeps the pod of an earlier manifest", since: "replacement" };
  const waitingSince = Math.max(file.modifiedAtSeconds, kubeletStartedAt, ...verdicts.map((verdict) => verdict.since));
  const allowedSeconds = timeoutSeconds + (bad.startupSeconds ?? 0);
  const remainingSeconds = Math.min(allowedSeconds, Math.ceil(waitingSince + allowedSeconds - now));
  const readiness = { ...(bad.isUnready && { isUnready: true }), ...(bad.isUnprobed && { isUnprobed: true }) };
  if (remainingSeconds > 0) return { kind: "pending", remainingSeconds, reason: bad.reason, ...readiness };
  const ignored = verdicts.find(
    ({ kind, endedAt = file.modifiedAtSeconds }) => kind === "ignored" && kubeletStartedAt <= endedAt,
  );
  const reason = observed.length === 0 ? noContainer : bad.reason;
  const retried = bad.isRetried === true ? { isRetried: true } : {};
  if (ignored === undefined) return { kind: "failing", reason, ...readiness, ...retried };
  return { kind: "ignored", reason, since: ignored.endedAt === undefined ? "manifest" : "end" };
}

/**
 * Describes a static pod's containers that are not running, or returns undefined if all are running. If `pod` is given, only its
 * regular containers count, because init containers are expected to exit.
 */
export function podEvidence(node: ObservedNode, name: string, pod?: JsonObject): string | undefined {
  const own = pod === undefined ? undefined : new Set(containersIn(pod).map((container) => container.name));
  const newest = new Map<string, ContainerObservation>();
  for (const container of containersOf(node, name) ?? []) {
    if ((own === undefined || own.has(container.name)) && !newest.has(container.name))
      newest.set(container.name, container);
  }
  const stopped = [...newest.values()].filter((container) => container.state !== "running");
  return stopped.length === 0 ? undefined : stopped.map(describeState).join("; ");
}

interface ContainerVerdict {
  readonly kind: "running" | "ignored" | "failing";
  readonly reason: string;
  /** The pod's start timeout begins again at this time, for example when the container started. 0 if the timeout is not reset. */
  readonly since: number;
  /** The exit time of a container that the kubelet does not restart. Absent if the kubelet is ignoring the manifest instead. */
  readonly endedAt?: number;
  readonly isUnready?: boolean;
  readonly isUnprobed?: boolean;
  readonly isRetried?: boolean;
  /** How long the kubelet allows for startup before it replaces the container. */
  readonly startupSeconds?: number;
}

function judgeContainer(
  pod: JsonObject,
  declared: JsonObject,
  observed: ContainerObservation | undefined,
  file: ManifestFile,
  nowSeconds: number,
): ContainerVerdict {
  const name = String(declared.name);
  if (observed === undefined) return { kind: "ignored", reason: `container ${name} does not exist`, since: 0 };
  const isOlder = (observed.createdAtSeconds ?? Number.POSITIVE_INFINITY) < file.modifiedAtSeconds;
  // The container's age is not enough: a kubelet that missed a manifest change keeps creating new containers from the old manifest.
  const outdated = outdatedBecause(pod, declared, observed);
  if (observed.state !== "running") {
    // A container from an older manifest says nothing about the current one.
    const isStale = isOlder || outdated !== undefined;
    const { message: _lastLine, ...silent } = observed;
    // Its log says nothing about why it was killed.
    const wasKilled = observed.state === "exited" && observed.exitCode !== 0 && wasStopped(observed);
    const reason = describeState(wasKilled ? silent : observed);
    const endedAt = isStale ? undefined : overdueExitTime(pod, observed, nowSeconds);
    if (endedAt !== undefined) return { kind: "ignored", reason, since: 0, endedAt };
    return isStale ? { kind: "ignored", reason, since: 0 } : { kind: "failing", reason, since: 0, isRetried: true };
  }
  if (outdated !== undefined) return { kind: "ignored", reason: outdated, since: 0 };
  if (observed.ready === true) return { kind: "running", reason: "", since: 0 };
  const startedAt = observed.startedAtSeconds ?? observed.createdAtSeconds ?? 0;
  if (observed.ready === false) {
    const reason = `container ${name} is running but not ready`;
    return { kind: "failing", reason, since: startedAt, isUnready: true, startupSeconds: startupSeconds(declared) };
  }
  if (nowSeconds - startedAt >= settledAfterSeconds) return { kind: "running", reason: "", since: 0 };
  return { kind: "failing", reason: `container ${name} has just started`, since: startedAt };
}

/**
 * Returns how long a container may take to start before the kubelet kills it, or 0 without a startup probe. kubeadm allows 240 s.
 * Source: kubernetes pkg/apis/core/v1/defaults.go (SetDefaults_Probe).
 */
function startupSeconds({ startupProbe }: JsonObject): number {
  if (!isJsonObject(startupProbe)) return 0;
  const { initialDelaySeconds = 0, periodSeconds = 10, failureThreshold = 3 } = startupProbe;
  return Number(initialDelaySeconds) + Number(periodSeconds) * Number(failureThreshold);
}

/** Returns a container's exit time if a working kubelet would have restarted it by now, otherwise undefined. */
function overdueExitTime(pod: JsonObject, container: ContainerObservation, now: number): number | undefined {
  const policy = valueAt(pod, "spec", "restartPolicy") ?? "Always";
  const { finishedAtSeconds } = container;
  if (!hasExited(container) || policy !== "Always" || finishedAtSeconds === undefined) return undefined;
  return now - finishedAtSeconds > restartedWithinSeconds ? finishedAtSeconds : undefined;
}

/** Returns the names of a manifest's containers that may still run an older image or command. */
export function uncheckedContainers(node: ObservedNode, file: ManifestFile | undefined): readonly string[] {
  if (file?.content.kind !== "pod") return [];
  const observed = containersOf(node, podName(file.content.pod)) ?? [];
  return containersIn(file.content.pod)
    .filter((declared) => isUnchecked(declared, newestOf(observed, declared), file))
    .map(({ name }) => String(name));
}

/** Returns the probes that must succeed before the kubelet reports a container as ready. */
export function readinessProbes({ startupProbe, readinessProbe }: JsonObject): readonly JsonObject[] {
  return [startupProbe, readinessProbe].filter(isJsonObject);
}

/** Checks whether the kubelet has had time to probe the container. This matters only if the container started before the kubelet. */
function isProbedAgain(
  declared: JsonObject,
  observed: ContainerObservation,
  kubeletStartedAt: number,
  nowSeconds: number,
  timeoutSeconds: number,
): boolean {
  const probes = readinessProbes(declared);
  const startedAt = observed.startedAtSeconds ?? observed.createdAtSeconds ?? 0;
  // A start time in the future means that the kubelet started before the clock was set back.
  if (probes.length === 0 || startedAt > kubeletStartedAt || kubeletStartedAt > nowSeconds) return true;
  // The default probe period is 10 s.
  const periods = probes.map(({ periodSeconds }) => (typeof periodSeconds === "number" ? periodSeconds : 10));
  const settledAfter = Math.min(kubeletSettledAfterSeconds + Math.max(...periods), timeoutSeconds);
  return nowSeconds >= kubeletStartedAt + settledAfter;
}

/**
 * Checks whether all of the pod's containers are running and appear to come from this manifest. If so, a kubelet that starts will
 * keep these containers instead of replacing them.
 */
export function isRunningManifest(node: ObservedNode, { content, modifiedAtSeconds }: ManifestFile): boolean {
  if (content.kind !== "pod") return false;
  const observed = containersOf(node, podName(content.pod));
  if (observed === undefined) return false;
  return containersIn(content.pod).every((declared) => {
    const newest = newestOf(observed, declared);
    // The runtime reports full seconds, but the file system reports fractions.
    const isOlder = (newest?.createdAtSeconds ?? 0) < Math.floor(modifiedAtSeconds);
    return newest?.state === "running" && !isOlder && outdatedBecause(content.pod, declared, newest) === undefined;
  });
}

/** Checks whether a container appears to come from an earlier manifest. If so, its state says nothing about the current one. */
export function isFromOlderManifest(
  { content, modifiedAtSeconds }: Pick<ManifestFile, "content" | "modifiedAtSeconds">,
  container: SeenContainer,
): boolean {
  if ((container.createdAtSeconds ?? Number.POSITIVE_INFINITY) < Math.floor(modifiedAtSeconds)) return true;
  const pod = intendedPod(content);
  const declared = pod && containersIn(pod).find(({ name }) => name === container.name);
  return pod !== undefined && declared !== undefined && outdatedBecause(pod, declared, container) !== undefined;
}

function describeState(container: ContainerObservation): string {
  const reason = container.reason === undefined ? "" : ` (${container.reason})`;
  const message = container.message === undefined ? "" : `: ${container.message.trim()}`;
  const state = container.state === "exited" ? "has exited" : `is ${container.state}`;
  return `container ${container.name} ${state}${reason}${message}`;
}

function newestOf(observed: readonly ContainerObservation[], declared: JsonObject): ContainerObservation | undefined {
  return observed.find((container) => container.name === declared.name);
}

// Restarts of a crash-looping kubelet do not reset a pod's timeout.
function kubeletStart(node: ObservedNode): number {
  return isKubeletLooping(node) ? 0 : (kubeletOf(node)?.startedAtSeconds ?? 0);
}
