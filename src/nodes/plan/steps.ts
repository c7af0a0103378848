// Plans the steps that bring one node in sync, in this order: archive stray files, write manifests, start services, wait for pods,
// enable services. A lost manifest of Kubernetes waits for the start of the runtime.

import type { JsonObject } from "../../core/json";
import { leaderElectedPods } from "../api/checks";
import {
  isKubelet,
  kubeadmManifestMode,
  type ManifestSettings,
  manifestFileName,
  type NodeDeclaration,
} from "../declaration";
import { describeManifestDrift, isManifestDrift, type NodeDrift } from "../drift";
import { isEtcdPod, judgeMembershipFlags, withMembershipFlags } from "../etcd/pod";
import { observedUnit, withoutUnitSuffix } from "../files/readers";
import { managers } from "../managers";
import { intendedPod, type ObservedNode, type ServiceObservation, valueIn } from "../observation";
import { containerFlag, containersIn, controlPlaneComponents } from "../pod";
import type { NodeStep } from "../steps";
import { podWait } from "../steps/wait-for-pod";
import type { WriteManifestStep } from "../steps/write-manifest";
import { declaredPodIn, declaredPods, effectiveServiceState, isWorldWritable, manifestOf } from "./drift";
import { isBlockedByOldPod } from "./kept-pod";
import { assessPodHealth, readinessProbes } from "./pod-health";

/** Container runtimes start in this order, and before the kubelet. All other services start after the kubelet. */
const runtimes = ["containerd", "crio", "cri-o", "docker", "cri-docker", "cri-dockerd"];

const restartablePods: readonly string[] = ["kube-apiserver", ...leaderElectedPods];

/** Seconds that a service may take to start. Matches systemd's default (DefaultTimeoutStartSec). */
const serviceStartTimeoutSeconds = 90;

const joiningState = "--initial-cluster-state=existing";

/** Restrictions on a node's repair, set by the planner. */
export interface NodeLimits {
  readonly canWriteEtcd: boolean;
  /** Whether a service that boots an etcd member may be started: the kubelet, its container runtime or etcd itself. */
  readonly canBootEtcd: boolean;
  /** The restarts that load changed files. They are put in order with the starts of services. */
  readonly restarts?: readonly NodeStep[];
}

export function planNode(
  controlPlane: ManifestSettings,
  declared: NodeDeclaration,
  node: ObservedNode,
  drifts: readonly NodeDrift[],
  limits: NodeLimits,
): readonly NodeStep[] {
  const enables = planEnables(drifts);
  if (node.manifests.kind === "unknown") return [...planServices(declared, node, limits), ...enables];
  const written = new Set<string>();
  const files = drifts.flatMap((drift) => planFile(controlPlane, declared, node, drift, limits, written));
  const services = planServices(declared, node, limits);
  const runtime = services.filter((step) => "service" in step && runtimes.includes(withoutUnitSuffix(step.service)));
  const late = runtime.length === 0 ? [] : files.filter((step) => needsRuntime(step, node));
  const steps = [
    ...files.filter((step) => !late.includes(step)),
    ...runtime,
    ...late,
    ...services.filter((step) => !runtime.includes(step)),
    ...planPods(controlPlane, declared, node, written, services, limits),
  ];
  const probeWaits = steps.some(isAboutKubelet) ? forecastProbeWaits(controlPlane, declared, node, drifts) : [];
  return [...steps, ...probeWaits, ...enables];
}

/** Only the runtime's containers and images show which version a component had before it lost its manifest. */
function needsRuntime(step: NodeStep, node: ObservedNode): boolean {
  if (step.kind !== "writeManifest" || !controlPlaneComponents.includes(step.pod)) return false;
  const file = manifestOf(node, step.pod);
  return file === undefined || intendedPod(file.content) === undefined;
}

function planEnables(drifts: readonly NodeDrift[]): readonly NodeStep[] {
  return drifts
    .filter((drift) => drift.kind === "service-not-enabled")
    .map(({ node, service }) => {
      const reason = `${service} would not start after a reboot`;
      return { kind: "enableService", node, service, manager: "systemd", reason };
    });
}

function isAboutKubelet(step: NodeStep): boolean {
  return "service" in step && isKubelet(step.service);
}

/**
 * Returns the waits that follow a start of the kubelet. A running pod counts as pending until the new kubelet has probed it, so the
 * next plan waits for that pod. These steps only show those waits in the preview and the runbook.
 */
function forecastProbeWaits(
  controlPlane: ManifestSettings,
  declared: NodeDeclaration,
  node: ObservedNode,
  drifts: readonly NodeDrift[],
): readonly NodeStep[] {
  const timeoutSeconds = controlPlane.containerStartTimeoutSeconds;
  return declaredPods(declared).flatMap(([name, pod]) => {
    const file = manifestOf(node, name);
    const hasDrifted = drifts.some((drift) => isManifestDrift(drift) && drift.pod === name);
    const hasProbe = containersIn(pod).some((container) => readinessProbes(container).length > 0);
    if (file === undefined || hasDrifted || !hasProbe) return [];
    if (assessPodHealth(node, pod, file, timeoutSeconds).kind !== "running") return [];
    const reason = `${name} must still be running after the kubelet has probed it, about 20 s after the kubelet starts`;
    return [{ ...podWait(controlPlane, node.node, name, timeoutSeconds, reason), isForecast: true }];
  });
}

export function isEtcdService(service: string): boolean {
  return service.replace(/\.service$/, "") === "etcd";
}

/** Checks whether starting the service can start an etcd member: the kubelet, the runtime that it waits for, or etcd itself. */
export function canBootEtcdMember(service: string): boolean {
  return isKubelet(service) || isEtcdService(service) || runtimes.includes(service.replace(/\.service$/, ""));
}

function planFile(
  controlPlane: ManifestSettings,
  declared: NodeDeclaration,
  node: ObservedNode,
  drift: NodeDrift,
  limits: NodeLimits,
  written: Set<string>,
): readonly NodeStep[] {
  const { manifestDirectory, archiveDirectory } = controlPlane;
  if (drift.kind === "manifest-stray") {
    const { fileName, reason } = drift;
    const content = valueIn(node.manifests)?.find((file) => file.fileName === fileName)?.content;
    const duplicateOf = content && declaredPodIn(content, declared);
    const place = { node: node.node, fileName, manifestDirectory, archiveDirectory };
    return [{ kind: "archiveStrayManifest", ...place, reason, ...(duplicateOf !== undefined && { duplicateOf }) }];
  }
  if (drift.kind !== "manifest-owner" && !isManifestDrift(drift)) return [];
  const { pod } = drift;
  if (drift.kind === "manifest-owner") {
    if (written.has(pod)) return [];
    const target = { node: node.node, pod, fileName: manifestFileName(pod), manifestDirectory };
    const reason = `the manifest of ${pod} is owned by ${drift.observed}`;
    return [{ kind: "setManifestOwner", ...target, owner: drift.desired, reason }];
  }
  const wanted = declared.staticPods[pod];
  if (wanted === undefined || (isEtcdPod(wanted) && !limits.canWriteEtcd)) return [];
  written.add(pod);
  const step = manifestWrite(controlPlane, declared, node, pod, manifestToWrite(wanted, node));
  const missing = drift.kind === "manifest-missing" && { isMissing: true };
  return [{ ...step, reason: describeManifestDrift(drift), ...missing }];
}

export function manifestWrite(
  { manifestDirectory, archiveDirectory }: ManifestSettings,
  { manifestOwner: owner }: NodeDeclaration,
  node: ObservedNode,
  pod: string,
  manifest: JsonObject,
): Omit<WriteManifestStep, "reason"> {
  const target = { node: node.node, pod, fileName: manifestFileName(pod), manifestDirectory, archiveDirectory };
  const old = manifestOf(node, pod);
  return {
    kind: "writeManifest",
    ...target,
    manifest,
    owner,
    mode: old === undefined || isWorldWritable(old) ? kubeadmManifestMode : old.mode,
  };
}

function planServices(declared: NodeDeclaration, node: ObservedNode, limits: NodeLimits): readonly NodeStep[] {
  if (node.services.kind === "unknown") return [];
  const rank = (step: NodeStep) => {
    if (!("service" in step)) return runtimes.length + 2;
    const name = withoutUnitSuffix(step.service);
    if (runtimes.includes(name)) return runtimes.indexOf(name);
    return runtimes.length + (isKubelet(name) ? 0 : 1);
  };
  const starts = node.services.value
    .filter((service) => Object.hasOwn(declared.services, service.name) && service.state !== "unknown")
    .filter((service) => limits.canBootEtcd || !canBootEtcdMember(service.name))
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .flatMap((service) => planService(node, service));
  return [...(limits.restarts ?? []), ...starts].sort((a, b) => rank(a) - rank(b));
}

function planService(node: ObservedNode, service: ServiceObservation): readonly NodeStep[] {
  const { state, detail } = effectiveServiceState(node, service);
  if (state === "running") return [];
  const isLooping = state === "crash-looping";
  const { name, manager } = service;
  const wait: NodeStep = {
    kind: "waitForService",
    node: node.node,
    service: name,
    manager,
    timeoutSeconds: serviceStartTimeoutSeconds,
    reason: isLooping ? detail : `${name} must be running`,
  };
  // The service manager is already restarting it, so another start would change nothing.
  if ((state === "starting" || isLooping) && !service.paused && service.isMasked !== true) return [wait];
  const reason = `${name} is ${service.state} (${service.detail})`;
  const kind = state === "failed" && managers[manager].restartsFailed ? "restartService" : "startService";
  const unmasks = service.isMasked && ({ unmasks: true } as const);
  const reloads = observedUnit(node, withoutUnitSuffix(name))?.needsDaemonReload && ({ reloadsUnits: true } as const);
  return [{ kind, node: node.node, service: name, manager, reason, ...unmasks, ...reloads }, wait];
}

function planPods(
  controlPlane: ManifestSettings,
  declared: NodeDeclaration,
  node: ObservedNode,
  written: ReadonlySet<string>,
  services: readonly NodeStep[],
  limits: NodeLimits,
): readonly NodeStep[] {
  const timeoutSeconds = controlPlane.containerStartTimeoutSeconds;
  const isKubeletStarting = services.some(isAboutKubelet);
  const restarts: NodeStep[] = [];
  const waits: NodeStep[] = [];
  let ignoredReason: string | undefined;
  for (const [name, pod] of declaredPods(declared)) {
    const wait = (seconds = timeoutSeconds, reason = `${name} must be running its current manifest`) =>
      waits.push(podWait(controlPlane, node.node, name, seconds, reason));
    const file = manifestOf(node, name);
    if (written.has(name)) wait();
    if (written.has(name) || file?.content.kind !== "pod") continue;
    if (!isKubeletStarting && restartablePods.includes(name) && isBlockedByOldPod(node, name)) {
      const reason = "the pod of an earlier manifest is still running, and holds its port";
      restarts.push({ kind: "restartPod", node: node.node, pod: name, endsOldPod: true, reason });
      wait();
      continue;
    }
    const health = assessPodHealth(node, pod, file, timeoutSeconds);
    if (health.kind === "pending") wait(health.remainingSeconds, health.reason);
    if (health.kind === "failing" && isKubeletStarting) wait(timeoutSeconds, health.reason);
    if (health.kind !== "ignored") continue;
    const ignored = {
      end: "and the kubelet is not restarting it",
      manifest: `${timeoutSeconds} s after its manifest was written`,
      replacement: "so the current one cannot start",
    }[health.since];
    ignoredReason ??= `${name}: ${health.reason}, ${ignored}`;
    wait();
  }
  const kubelet = Object.entries(declared.services).find(([name]) => isKubelet(name));
  if (ignoredReason === undefined || isKubeletStarting || kubelet === undefined || !limits.canBootEtcd)
    return [...restarts, ...waits];
  const [service, { manager }] = kubelet;
  return [{ kind: "restartService", node: node.node, service, manager, reason: ignoredReason }, ...restarts, ...waits];
}

/** Returns the declared Pod. For etcd, keeps the node's harmless membership flags, which are not part of the declaration. */
function manifestToWrite(pod: JsonObject, node: ObservedNode): JsonObject {
  if (!isEtcdPod(pod)) return pod;
  const name = (pod.metadata as { readonly name: string }).name;
  const file = manifestOf(node, name);
  const intended = file === undefined ? undefined : intendedPod(file.content);
  const { harmful = [], harmless = [] } = intended === undefined ? {} : judgeMembershipFlags(intended);
  if (harmless.length === 0) return withMembershipFlags(pod, joiningFlags(pod));
  // Without the flag, the state would be `new`.
  const state = harmful.some((flag) => flag.startsWith("--initial-cluster-state")) ? [joiningState] : [];
  return withMembershipFlags(pod, [...harmless, ...state]);
}

// Returns the membership flags to use if the node's manifest has none. They are safe: `--initial-cluster-state=existing` never starts a
// new cluster, and etcd ignores these flags if it has data.
function joiningFlags(pod: JsonObject): readonly string[] {
  const [name, urls] = [containerFlag(pod, "--name"), containerFlag(pod, "--initial-advertise-peer-urls")];
  const entries = urls?.split(",").map((url) => `${name}=${url}`);
  const cluster = name === undefined || entries === undefined ? [] : [`--initial-cluster=${entries.join(",")}`];
  return [...cluster, joiningState];
}
