// Finds what fails on a node, and which settings are blamed for it. Stopped is not broken: a component fails only if
// it has been tried while everything that it needs was up.

import { diagnose } from "../../../causes";
import { type Blame, blamesIn } from "../../../causes/blame";
import { findFailedStarts, hasDependencies } from "../../../causes/failed-starts";
import { vagueCauses } from "../../../causes/node-causes";
import { withCurrentLogs } from "../../../causes/obstacles";
import { type Finding, fault } from "../../../core/finding";
import { answered } from "../../../etcd/observation";
import { componentOfService } from "../../../nodes/declaration";
import { observedService, observedUnit, readerStart, withoutUnitSuffix } from "../../../nodes/files/readers";
import { containersOf, type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { isFromOlderManifest } from "../../../nodes/plan/pod-health";
import { isAboutOthers } from "../../../nodes/previous-crash";
import { type FileNode, isPod, isWorking, memberOf, podRunners, runsPods, statusOf } from "../files/components";
import { driftFinding } from "../report/drift-finding";
import type { Difference } from "./difference";

export type ComponentBlame = Blame & { readonly of: string };

export interface Failures {
  /** The services and pods that fail by themselves, and not for a known cause outside their settings. */
  readonly failing: readonly string[];
  /** The pods that do not work although what they need is up, and that have yet to show whether they fail. */
  readonly undecided: readonly string[];
  /** The services and pods that do not start, for any reason. */
  readonly down: readonly string[];
  /** What the components' errors and doctor's causes blame for the failed starts, and for the failed API requests. */
  readonly ofStarts: readonly ComponentBlame[];
  readonly ofRequests: readonly ComponentBlame[];
}

/** A component that is not ready after this time is worth a diagnosis. */
const unreadySeconds = 20;
/** systemd starts the kubelet again within this time. */
const retrySeconds = 15;
/** containerd's unit waits 5 s, and times are rounded to seconds. */
const shortestRetrySeconds = 4;

/** The causes that lie in a component's settings, but may not name the setting. */
const ofSettings =
  /^((kubelet|runtime)-configuration-broken|cri-disabled|cgroup-driver|static-pod-path|cpu-manager-state|unit-setup-fails|setting-(invalid|rejected)|pod-refused|out-of-memory|probe-\w+)$/;

export function findFailures(
  at: FileNode,
  differences: readonly Difference[],
  observations: readonly NodeObservation[],
): Failures {
  const { node, declared, controlPlane } = at;
  const services = new Set([...Object.keys(declared.services), ...differences.flatMap(({ readers }) => readers)]);
  const components = [...new Set([...services, ...Object.keys(declared.staticPods)].map(withoutUnitSuffix))];
  const failedStarts = findFailedStarts(node, declared).map(({ service, component }) => service ?? component);
  const since = (name: string): number =>
    Math.max(lastRepair(at, name, differences), lastMemberStart(at, name, observations));
  const secondsUnready = (name: string): number =>
    isUnready(at, name, observations) ? at.nowSeconds - Math.max(since(name), readerStart(node, name) ?? 0) : 0;
  const down = components.filter(
    (name) =>
      failedStarts.map(withoutUnitSuffix).includes(name) || (!runsPods(name) && statusOf(at, name).state === "failed"),
  );
  const slow = components.filter((name) => secondsUnready(name) >= unreadySeconds);
  const idle = components.filter((name) => isIdle(at, name));
  const exited = idle.filter((name) => containersOf(node, name)?.[0]?.state === "exited");
  const starts = diagnoseNode(
    at,
    [...new Set([...down, ...slow, ...exited])].map((name) =>
      fault("start-failed", node.node, "it fails to start", { about: componentOfService(name) }),
    ),
  );
  const requests = at.drifts
    .filter(({ kind }) => kind === "api-check-failed" || kind === "node-unregistered")
    .map((drift) => driftFinding(drift));
  const causesOf = (name: string) =>
    starts.causes.filter(({ about }) => about === "host" || about === componentOfService(name));
  const mayBeOfSettings = (name: string): boolean => causesOf(name).every(({ code = "" }) => ofSettings.test(code));
  const failing = [
    ...down.filter((name) => wasTriedSince(at, name, since(name))),
    ...slow.filter((name) => secondsUnready(name) >= controlPlane.containerStartTimeoutSeconds),
  ].filter(mayBeOfSettings);
  const hasAlarm = (answered(valueIn(node.etcd)?.alarms) ?? []).some(({ alarm }) => alarm === "NOSPACE");
  const ofErrors = components.flatMap((of) => blamesIn(lastErrorOf(at, of)).map((blame) => ({ of, ...blame })));
  const ofAlarm = hasAlarm ? [{ of: memberOf(at) ?? "etcd", settings: ["--quota-backend-bytes"] }] : [];
  return {
    failing,
    undecided: idle.filter((name) => !failing.includes(name) && mayBeOfSettings(name)),
    down,
    ofStarts: [...starts.blames, ...ofErrors, ...ofAlarm],
    ofRequests: diagnoseNode(at, requests).blames,
  };
}

/** Leaves out the vague causes. They name whatever is unusual, and so is every deliberate change. */
function diagnoseNode({ node, controlPlane }: FileNode, symptoms: readonly Finding[]) {
  if (symptoms.length === 0) return { causes: [], blames: [] };
  const { findings, blames } = diagnose([withCurrentLogs(node)], symptoms, controlPlane.manifestDirectory);
  const causes = findings.filter(
    ({ code, severity }) => severity === "fault" && code !== undefined && !vagueCauses.some((own) => own.code === code),
  );
  return { causes, blames };
}

function lastErrorOf(at: FileNode, name: string): string {
  const { state, problem = "" } = statusOf(at, name);
  const [file, newest] = [manifestOf(at.node, name), containersOf(at.node, name)?.[0]];
  const hasCrashed = newest !== undefined && (newest.state === "exited" || newest.reason === "CrashLoopBackOff");
  const isOutdated = file !== undefined && hasCrashed && isFromOlderManifest(file, newest);
  // A service that was stopped has logged no error.
  const hasFailed = isPod(at, name)
    ? !isOutdated
    : ["failed", "starting"].includes(state) || observedService(at.node, name)?.restarts !== undefined;
  return hasFailed && !isAboutOthers(problem) ? problem : "";
}

/** Checks for a file that was changed after its service's last failed start. Someone may have corrected it since that error. */
export function isNewerThanError({ at, readers, changedAtSeconds = 0 }: Difference): boolean {
  const lastFailedStart = (name: string): number | undefined => {
    const { restarts, startedAtSeconds } = observedService(at.node, name) ?? {};
    if (isPod(at, name) || !["failed", "starting"].includes(statusOf(at, name).state)) return undefined;
    if (startedAtSeconds === undefined) return observedUnit(at.node, name)?.lastStartAtSeconds;
    // The running process has not failed. The one before it started a retry earlier, but not before the crash loop began.
    return restarts && startedAtSeconds - Math.min(retrySeconds, restarts * shortestRetrySeconds);
  };
  const changedAt = Math.floor(changedAtSeconds);
  return changedAt <= at.nowSeconds && readers.some((name) => changedAt > (lastFailedStart(name) ?? Infinity));
}

function isIdle(at: FileNode, name: string): boolean {
  const isDown = ["starting", "stopped"].includes(statusOf(at, name).state);
  const isOwnPod = manifestOf(at.node, name) !== undefined && name !== (memberOf(at) ?? "etcd");
  return isOwnPod && isDown && isWorking(at, "kubelet") && hasDependencies(at.node, name);
}

/** Returns when the last member started, by this node's clock. Until then, etcd may have had no quorum. */
function lastMemberStart(at: FileNode, name: string, observations: readonly NodeObservation[]): number {
  if (!isPod(at, name) || name === memberOf(at)) return 0;
  const members = Object.keys(at.controlPlane.etcd?.members ?? {});
  const ages = members.flatMap((member) => {
    const node = observedNode(observations, member);
    const [now, start] = [valueIn(node?.host)?.timeSeconds, node && readerStart(node, memberOf({ ...at, node }) ?? "")];
    return now === undefined || start === undefined || start > now + 60 ? [] : [now - start];
  });
  const unseen = members.filter((member) => valueIn(observedNode(observations, member)?.etcd) === undefined);
  // A member that cannot be seen may have just brought the quorum back.
  if (unseen.length > 0 && 2 * ages.length <= members.length) return at.nowSeconds;
  return Math.max(0, at.nowSeconds - Math.min(...ages));
}

/** Checks for a process that runs without serving, although what it needs is up. */
function isUnready(at: FileNode, name: string, observations: readonly NodeObservation[]): boolean {
  if (statusOf(at, name).state !== "starting" || readerStart(at.node, name) === undefined) return false;
  if (name !== memberOf(at)) return isPod(at, name) && isWorking(at, "kubelet") && hasDependencies(at.node, name);
  const members = Object.keys(at.controlPlane.etcd?.members ?? {}).map((node) =>
    valueIn(observedNode(observations, node)?.etcd),
  );
  return (
    members.some((member) => answered(member?.status)?.leaderId) ||
    members.every((member) => member?.service.hasProcess)
  );
}

/** Returns when anything else that the component needs was last started or written. An older error may have had that cause. */
function lastRepair(at: FileNode, name: string, differences: readonly Difference[]): number {
  const { node, nowSeconds } = at;
  const servers = [...podRunners(at), "etcd", "kube-apiserver"];
  const order = ["runtime", "kubelet", "etcd", "kube-apiserver"];
  const rank = (component: string) =>
    (order.indexOf(componentOfService(component)) + order.length + 1) % (order.length + 1);
  const needed = servers.filter((server) => rank(server) < rank(name));
  const files = (valueIn(node.files)?.files ?? []).filter(
    ({ path }) => !differences.some(({ subject }) => subject === path),
  );
  const times = [...needed.map((server) => readerStart(node, server)), ...files.map((file) => file.changedAtSeconds)];
  return Math.max(0, ...times.map((time = 0) => (time > nowSeconds + 60 ? 0 : time)));
}

function wasTriedSince(at: FileNode, name: string, seconds: number): boolean {
  if (!isPod(at, name)) {
    const { state, detail = "", restarts } = observedService(at.node, name) ?? {};
    const wasKilled = state === "failed" && restarts === undefined && /\bsignal\b/.test(detail);
    return !wasKilled && at.nowSeconds - seconds >= retrySeconds;
  }
  const createdAt = containersOf(at.node, name)?.[0]?.createdAtSeconds ?? 0;
  return createdAt > seconds || at.nowSeconds - seconds >= at.controlPlane.containerStartTimeoutSeconds;
}
