// Judges the components that a file change can break: services, static pods, the etcd member, and the kubelet's Node.

import { lastError } from "../../../core/last-error";
import { memoized } from "../../../core/memoized";
import { answered } from "../../../etcd/observation";
import { etcdRunnerKinds, podNameOf } from "../../../etcd/runners";
import { resolveMember } from "../../../etcd/settings";
import { apiResultsOf } from "../../../nodes/api/failures";
import { componentOfService, type NodeDeclaration } from "../../../nodes/declaration";
import { isManifestDrift, type NodeDrift } from "../../../nodes/drift";
import { liveManifest, livePods } from "../../../nodes/files/mounts";
import { observedService, observedUnit, readerStart, withoutUnitSuffix } from "../../../nodes/files/readers";
import type { FileRecord } from "../../../nodes/files/record";
import {
  containersOf,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../../nodes/observation";
import { diffNode, effectiveServiceState, manifestOf } from "../../../nodes/plan/drift";
import { unreadFiles } from "../../../nodes/plan/file-drift";
import { podEvidence } from "../../../nodes/plan/pod-health";
import { podName } from "../../../nodes/pod";
import type { NodeStep } from "../../../nodes/steps";
import type { ControlPlaneDeclaration } from "../../declaration";

/** One observed node, with its declaration. */
export interface FileNode {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly declared: NodeDeclaration;
  readonly node: ObservedNode;
  readonly drifts: readonly NodeDrift[];
  readonly nowSeconds: number;
}

export interface FileChange {
  readonly path: string;
  readonly step: NodeStep;
  readonly readers: readonly string[];
  /** The readers that must load the file. */
  readonly restart: readonly string[];
  /** The working components that wrong content could stop. While there are any, only one node is changed at a time. */
  readonly atRisk: readonly string[];
}

/** Returns the records of the changes that are neither finished nor rejected. */
export function openRecords({ node }: FileNode): readonly FileRecord[] {
  return (valueIn(node.files)?.records ?? []).filter(({ state }) => state !== "rejected");
}

/** Returns the declared nodes that were observed, and whose clock is known. */
export function fileNodes(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  driftsOf: (node: string) => readonly NodeDrift[],
): readonly FileNode[] {
  return Object.entries(controlPlane.nodes).flatMap(([name, declared]) => {
    const node = observedNode(observations, name);
    const nowSeconds = valueIn(node?.host)?.timeSeconds;
    if (node === undefined || nowSeconds === undefined) return [];
    return [{ controlPlane, declared, node, nowSeconds, drifts: driftsOf(name) }];
  });
}

/** Returns the same nodes with their drifts from the declaration. */
export function diffNodes(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly FileNode[] {
  return fileNodes(controlPlane, observations, () => []).map((at) => ({
    ...at,
    drifts: diffNode(at.node, at.declared, controlPlane.containerStartTimeoutSeconds),
  }));
}

export interface ComponentStatus {
  /** "failed": a service exits when it is started. "stopped": nothing shows yet that a start would fail. */
  readonly state: "working" | "starting" | "stopped" | "failed" | "unknown";
  readonly problem?: string;
}

/** The API checks that show that the kubelet works for the cluster. A space keeps these names apart from pods and services. */
const nodeChecks = ["Node lease", "Node conditions", "kubelet API"];
export const apiChecks: readonly string[] = [...nodeChecks, "API readiness"];

/** A kubelet renews its lease every 10 s. */
const leaseAgeSecondsMax = 25;

/** A program that rejects its settings exits within this time. */
const settledAfterSeconds = 5;

const working: ComponentStatus = { state: "working" };

export function runsPods(component: string): boolean {
  return ["kubelet", "runtime"].includes(componentOfService(component));
}

/** Returns the declared services that run the pods: the kubelet and the container runtime. */
export function podRunners({ declared }: FileNode): readonly string[] {
  return Object.keys(declared.services).map(withoutUnitSuffix).filter(runsPods);
}

export function isPod({ declared, node }: FileNode, component: string): boolean {
  return (
    Object.hasOwn(declared.staticPods, component) ||
    (manifestOf(node, component) ?? liveManifest(node, component)) !== undefined
  );
}

// A node may have thousands of drifts, and the rules ask these questions for each of them.
const manifestDrifts = memoized((drifts: FileNode["drifts"]) => drifts.filter(isManifestDrift));

export const hasUnreadFiles = memoized(({ node, declared }: FileNode) => unreadFiles(node, declared).length > 0);

export function hasManifestDrift({ drifts }: FileNode, pod: string): boolean {
  return manifestDrifts(drifts).some((drift) => drift.pod === pod);
}

/** Returns the name of the pod or unit that runs the node's declared etcd member. */
export function memberOf({ controlPlane: { etcd }, node }: FileNode): string | undefined {
  const runner = etcd && resolveMember(etcd, node.node)?.runner;
  if (runner === undefined) return undefined;
  return runner.kind === "systemd" ? withoutUnitSuffix(runner.unit) : (podNameOf(runner) ?? "etcd");
}

/** Returns the readers, and the components that run on top of them. */
export function affectedBy(at: FileNode, readers: readonly string[]): readonly string[] {
  const isChecked = apiResultsOf(at.node) !== undefined;
  const keepsApiServer = readers.includes("kube-apiserver") && !hasManifestDrift(at, "kube-apiserver");
  if (!readers.some(runsPods)) return isChecked && keepsApiServer ? [...readers, "API readiness"] : readers;
  const runner = at.controlPlane.etcd?.runner;
  const isInDocker = runner !== undefined && etcdRunnerKinds[runner.kind].mayBeContained && readers.includes("docker");
  const member = isInDocker ? memberOf(at) : undefined;
  const checks = isChecked ? nodeChecks : [];
  const all = [...readers, "kubelet", ...Object.keys(at.declared.staticPods), member, ...checks];
  return [...new Set(all.filter((component) => component !== undefined))];
}

export function isWorking(at: FileNode, component: string): boolean {
  return statusOf(at, component).state === "working";
}

/** Checks whether other nodes declare the pod, and it is known to work on none of them. */
export function hasLostPeers(at: FileNode, pod: string, nodes: readonly FileNode[]): boolean {
  const peers = Object.entries(at.controlPlane.nodes)
    .filter(([name, { staticPods }]) => name !== at.node.node && Object.hasOwn(staticPods, pod))
    .map(([name]) => nodes.find(({ node }) => node.node === name));
  return peers.length > 0 && !peers.some((peer) => peer !== undefined && isWorking(peer, pod));
}

export function worksOnPeers(pods: readonly string[], nodes: readonly FileNode[]): boolean {
  return nodes.every((peer) => pods.every((pod) => !isPod(peer, pod) || isWorking(peer, pod)));
}

export function statusOf(at: FileNode, component: string): ComponentStatus {
  if (apiChecks.includes(component)) return checkStatus(at.node, component);
  if (component === memberOf(at)) return memberStatus(at, component);
  return isPod(at, component) ? podStatus(at, component) : serviceStatus(at, component);
}

export function hasJustStarted({ node, nowSeconds }: FileNode, name: string): boolean {
  return Math.abs(nowSeconds - (readerStart(node, name) ?? 0)) < settledAfterSeconds;
}

function serviceStatus(at: FileNode, name: string): ComponentStatus {
  const { node } = at;
  const service = observedService(node, name);
  if (service === undefined && readerStart(node, name) !== undefined) return working;
  if (service === undefined && observedUnit(node, name) !== undefined)
    return { state: "stopped", problem: `${name} is not running` };
  if (service === undefined) return { state: "unknown", problem: `${name} could not be checked` };
  const { state, detail } = effectiveServiceState(node, service);
  if (state === "running" && service.restarts !== undefined && hasJustStarted(at, name))
    return { state: "starting", problem: `${name} keeps exiting` };
  if (state === "running" || state === "paused" || state === "masked") return working;
  if (state === "crash-looping") return { state: "failed", problem: detail };
  const problem = `${name} is not running: ${service.lastWords ?? detail}`;
  return { state: state === "missing" || state === "not-monitored" ? "stopped" : state, problem };
}

function podStatus(at: FileNode, pod: string): ComponentStatus {
  const { node, declared } = at;
  const containers = containersOf(node, pod);
  if (containers === undefined) return { state: "unknown", problem: `the containers of ${pod} could not be listed` };
  const definition = declared.staticPods[pod] ?? livePods(node).find((live) => podName(live) === pod);
  const evidence = containers.length === 0 ? "it has no containers" : podEvidence(node, pod, definition);
  if (evidence !== undefined) return { state: "stopped", problem: `${pod} is not running: ${evidence}` };
  const isUnready = containers.some(({ state, ready }) => state === "running" && ready === false);
  return isUnready || (containers[0]?.ready !== true && hasJustStarted(at, pod))
    ? { state: "starting", problem: `${pod} is not ready` }
    : working;
}

function memberStatus(at: FileNode, name: string): ComponentStatus {
  const member = valueIn(at.node.etcd);
  if (member === undefined) return { state: "unknown", problem: "etcd could not be checked" };
  if (answered(member.status)?.leaderId !== undefined) return working;
  const { state, hasProcess, restarts = 0, detail } = member.service;
  if (hasProcess) return { state: "starting", problem: "etcd is running, but does not respond or has no leader" };
  const hasFailed = !isPod(at, name) && (state === "failed" || detail.includes("auto-restart") || restarts > 0);
  return {
    state: hasFailed ? "failed" : "stopped",
    problem: `etcd is not running: ${lastError(member.logTail) ?? detail}`,
  };
}

/** A plan that depends on the API checks asks for them, and is then made again with their results. */
function checkStatus(node: ObservedNode, component: string): ComponentStatus {
  if (node.api?.kind === "unknown") return { state: "unknown", problem: `the API checks failed: ${node.api.reason}` };
  const results = apiResultsOf(node);
  if (results === undefined) return working;
  const response = (name: string) => results.responses.find(({ check }) => check === name);
  const unless = (isFine: boolean, problem: string): ComponentStatus =>
    isFine ? working : { state: "starting", problem };
  if (component === "API readiness") return unless(response("readyz")?.status === 200, "the API server is not ready");
  if (component === "kubelet API")
    return unless(response("kubelet-api")?.status === 200, "the API server cannot reach the kubelet");
  if (component === "Node conditions") {
    const { ready, pressures } = response("node") ?? {};
    const problem = pressures === undefined ? "the Node is not ready" : `the Node has ${pressures.join(" and ")}`;
    return unless(ready?.status === "True" && pressures === undefined, problem);
  }
  const { lease, sentAtSeconds = 0 } = response("kubelet-lease") ?? {};
  const isRenewed = lease !== undefined && sentAtSeconds - lease.renewedAtSeconds <= leaseAgeSecondsMax;
  return unless(isRenewed, "the kubelet does not renew the lease of its Node");
}
