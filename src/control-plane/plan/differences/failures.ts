// Finds what fails on a node, and which settings its errors and doctor's causes name. Stopped is not broken: a component fails only if
// it has been tried while everything that it needs was up.

import { findCauses } from "../../../causes";
import { findFailedStarts, hasDependencies } from "../../../causes/failed-starts";
import { vagueCauses } from "../../../causes/node-causes";
import { withCurrentLogs } from "../../../causes/obstacles";
import { type Finding, fault } from "../../../core/finding";
import type { PropertyChange } from "../../../core/property-diff";
import { parsePath } from "../../../core/property-path";
import { answered } from "../../../etcd/observation";
import { componentOfService } from "../../../nodes/declaration";
import { observedService, readerStart, withoutUnitSuffix } from "../../../nodes/files/readers";
import { containersOf, type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { isFromOlderManifest } from "../../../nodes/plan/pod-health";
import { isAboutOthers } from "../../../nodes/previous-crash";
import { type FileNode, isPod, isWorking, memberOf, podRunners, runsPods, statusOf } from "../files/components";
import { driftFinding } from "../report/drift-finding";
import type { Difference } from "./difference";
import { valuesOf } from "./stakes";

export interface Failures {
  /** The services and pods that fail by themselves, and not for a known cause outside their settings. */
  readonly failing: readonly string[];
  /** The pods that do not work although what they need is up, and that have yet to show whether they fail. */
  readonly undecided: readonly string[];
  /** Component -> its last error. */
  readonly errors: ReadonlyMap<string, string>;
  /** What doctor says about the components that do not start, and about the API requests that fail. */
  readonly ofStarts: string;
  readonly ofRequests: string;
  /** What doctor says to do about the causes that lie in the settings. */
  readonly advice: string;
}

/** A component that is not ready after this time is worth a diagnosis. */
const unreadySeconds = 20;
/** systemd starts the kubelet again within this time. */
const retrySeconds = 15;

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
  const causes = diagnose(
    at,
    [...new Set([...down, ...slow, ...exited])].map((name) =>
      fault("start-failed", node.node, "it fails to start", { about: componentOfService(name) }),
    ),
  );
  const ofStarts = causes.filter(isSpecific);
  const requests = at.drifts
    .filter(({ kind }) => kind === "api-check-failed" || kind === "node-unregistered")
    .map((drift) => driftFinding(drift));
  const causesOf = (name: string) =>
    ofStarts.filter(({ about }) => about === "host" || about === componentOfService(name));
  const mayBeOfSettings = (name: string): boolean => causesOf(name).every(({ code = "" }) => ofSettings.test(code));
  const failing = [
    ...down.filter((name) => wasTriedSince(at, name, since(name))),
    ...slow.filter((name) => secondsUnready(name) >= controlPlane.containerStartTimeoutSeconds),
  ].filter(mayBeOfSettings);
  const hasAlarm = (answered(valueIn(node.etcd)?.alarms) ?? []).some(({ alarm }) => alarm === "NOSPACE");
  return {
    failing,
    undecided: idle.filter((name) => !failing.includes(name) && mayBeOfSettings(name)),
    errors: new Map(components.map((name) => [name, lastErrorOf(at, name)])),
    ofStarts: `${textOf(ofStarts)}\n${hasAlarm ? "--quota-backend-bytes ETCD_QUOTA_BACKEND_BYTES" : ""}`,
    ofRequests: textOf([...requests, ...diagnose(at, requests).filter(isSpecific)]),
    advice: causes.flatMap(({ code = "", nextStep = "" }) => (ofSettings.test(code) ? `${nextStep}` : [])).join("\n"),
  };
}

function diagnose({ node, controlPlane }: FileNode, symptoms: readonly Finding[]): readonly Finding[] {
  if (symptoms.length === 0) return [];
  return findCauses([withCurrentLogs(node)], symptoms, controlPlane.manifestDirectory).filter(
    ({ code, severity }) => severity === "fault" && code !== undefined,
  );
}

/** The vague causes name whatever is unusual, and so is every deliberate change. */
function isSpecific({ code }: Finding): boolean {
  return !vagueCauses.some((cause) => cause.code === code);
}

function textOf(findings: readonly Finding[]): string {
  return findings.map(({ cause, evidence = "", nextStep = "" }) => `${cause}\n${evidence}\n${nextStep}`).join("\n");
}

function lastErrorOf(at: FileNode, name: string): string {
  const { state, problem = "" } = statusOf(at, name);
  const [file, newest] = [manifestOf(at.node, name), containersOf(at.node, name)?.[0]];
  const isOutdated = file !== undefined && newest?.state === "exited" && isFromOlderManifest(file, newest);
  // A service that was stopped has logged no error.
  const hasFailed = isPod(at, name)
    ? !isOutdated
    : state === "failed" || observedService(at.node, name)?.restarts !== undefined;
  return hasFailed && !isAboutOthers(problem) ? problem : "";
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

/** These keys say nothing without their section. */
const commonKeys = /^(enabled|mode|path|name|value|port|image|level|type|command|args|kind|version|root|line)$/;

/** Checks whether a text names the setting, or a part of its live value that the declared one lacks. */
export function names(text: string, change: PropertyChange): boolean {
  if (text.trim() === "") return false;
  const key = change.flag ?? parsePath(change.path).findLast((part) => typeof part === "string") ?? "";
  const [live, declared] = valuesOf(change);
  const wordsOf = (value: string) => [...value.split(/[\s,="'{}[\]]+/), ...(value.match(/[\w.-]+/g) ?? [])];
  // A word such as "kubernetes" is in many errors, so a part of a path counts only if it has a digit, a dot or an underscore.
  const parts = wordsOf(live).filter(
    (word) =>
      !declared.includes(word) && !/^(true|false)$/.test(word) && (/[\d._]/.test(word) || !live.includes(`/${word}`)),
  );
  const misspelled = change.flag === undefined ? [] : [String(change.observed ?? "").split("=")[0] ?? ""];
  return [...(commonKeys.test(key) ? [] : [key]), ...misspelled, ...parts]
    .map((word) => (/^--\w+-/.test(word) ? word.slice(2) : word))
    .filter((word) => word.length >= 4)
    .some((word) => new RegExp(`(?<!\\w|\\w-)${word.replace(/[^\w-]/g, "\\$&")}(?![\\w-])`).test(text));
}

/** Checks whether a text names the flag, the key, or the section that holds the key, such as `resources` or `evictionHard`. */
export function namesPlace(text: string, change: PropertyChange): boolean {
  const section = parsePath(change.path).find((part) => typeof part === "string" && !/^(spec|containers)$/.test(part));
  return [change.path, String(section)].some((path) =>
    names(text, { ...change, path, observed: undefined, desired: undefined }),
  );
}
