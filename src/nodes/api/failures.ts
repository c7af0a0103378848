// Judges the results of a node's API checks. A check passes, fails or times out; a timeout is neither healthy nor broken.
// Neither is a failure that a recent start excuses: see pending.ts.

import { memoized } from "../../core/memoized";
import { isKubelet } from "../declaration";
import { containersOf, type ObservedNode, valueIn } from "../observation";
import {
  type ApiCheckName,
  type ApiResponse,
  type ApiResults,
  apiCheckNames,
  type LeaderElectedPod,
  leaderElectedPods,
  recentErrorSeconds,
} from "./checks";
import { mustHoldLease } from "./request";

/** The component name for the path between a running API server and its clients. */
export const apiComponent = "api";

/** The component name for the users of the administrators' kubeconfigs. */
export const administrators = "people";

export interface ApiFailure {
  readonly response: ApiResponse;
  /** The component that does not work. */
  readonly about: string;
  /** "request": the request failed. The others are about the object that a request returned. */
  readonly kind: "request" | "lease-expired" | "node-absent" | "node-not-ready" | "node-under-pressure";
  readonly problem: string;
  readonly evidence: string | undefined;
}

/** A component that still uses credentials from before its kubeconfig was replaced. A restart fixes that. */
export interface OutdatedClient {
  readonly component: LeaderElectedPod | "kubelet";
  readonly kubeconfig: string;
  readonly evidence: string;
}

/** Three lease durations of the scheduler and the controller manager. The kubelet renews its lease every 10 s. */
const leaseAgeSecondsMax = 45;

/** A live holder renews its lease much sooner than this, whatever duration the lease claims. */
const leaseDurationSecondsMax = 300;

/** A lease has its holder's time, and another node's clock may differ by this much before it is reported as wrong. */
const clockSkewSecondsMax = 60;

/** A new process waits for the API server, and then for the old lease to expire. */
export const takeoverSeconds = 60;

const subjects: Readonly<Record<ApiCheckName, string>> = {
  readyz: "the API server is not ready",
  endpoint: "a request to the control plane endpoint fails",
  secrets: "Secrets cannot be read",
  write: "a dry-run write of a Lease fails",
  admission: "a dry-run creation of a Pod fails",
  "kubelet-lease": "the kubelet cannot read its lease",
  node: "the kubelet cannot read its Node",
  "kube-controller-manager-lease": "kube-controller-manager cannot read its lease",
  "kube-scheduler-lease": "kube-scheduler cannot read its lease",
  "kube-controller-manager-list": "kube-controller-manager cannot list Nodes",
  "kube-scheduler-list": "kube-scheduler cannot list Nodes",
  "kubelet-api": "the API server cannot reach the kubelet, so `kubectl logs` and `kubectl exec` fail",
};

/** Returns the results, or undefined if the checks did not run. */
export function apiResultsOf({ api }: ObservedNode): ApiResults | undefined {
  const checks = valueIn(api);
  return checks === undefined || "skipped" in checks ? undefined : checks;
}

/** Returns the failed checks of a node, in the order of `apiCheckNames`. */
export const findApiFailures = memoized((node: ObservedNode): readonly ApiFailure[] =>
  judgeAll(node)
    .filter((failure) => !isExcused(node, failure))
    // A request to the kubelet takes the path of the other requests first, so any other failure explains it.
    .filter(({ response }, index) => response.check !== "kubelet-api" || index === 0),
);

/** Returns the checks that do not pass, but may still pass by themselves after a recent start. */
export function findExcusedFailures(node: ObservedNode): readonly ApiFailure[] {
  return judgeAll(node).filter((failure) => isExcused(node, failure));
}

const judgeAll = memoized((node: ObservedNode): readonly ApiFailure[] => {
  const results = apiResultsOf(node);
  if (results === undefined) return [];
  return apiCheckNames.flatMap((check) => {
    const response = results.responses.find((candidate) => candidate.check === check);
    if (response === undefined || isSlowCheck(results, check)) return [];
    return (check === "kubelet-api" ? judgeKubeletApi(response) : judge(node, response, check)) ?? [];
  });
});

function isExcused(node: ObservedNode, { kind, response }: ApiFailure): boolean {
  const { check, status, message = "" } = response;
  // A recent start explains a kubelet that does not respond, but not a rejected certificate.
  const isRejected = status === 401 || status === 403 || message.includes("x509: ");
  const mayPass = check === "kubelet-api" ? !isRejected : kind !== "request";
  return mayPass && isTakingOver(node, ownerOf(response) ?? "kubelet", apiResultsOf(node)?.timeSeconds ?? 0);
}

/** Returns the checks that timed out. */
export function slowApiChecks(node: ObservedNode): readonly ApiCheckName[] {
  const results = apiResultsOf(node);
  return results === undefined ? [] : apiCheckNames.filter((name) => isSlowCheck(results, name));
}

/** Returns a pod's latest errors, newest first. Only those of a running container count. */
export function recentErrors(
  node: ObservedNode,
  pod: string,
  ageSecondsMax = recentErrorSeconds,
): ApiResults["errors"] {
  const { errors = [], timeSeconds = 0 } = apiResultsOf(node) ?? {};
  const since = Math.max(timeSeconds - ageSecondsMax, startOf(node, pod) ?? Number.POSITIVE_INFINITY);
  return errors.filter((error) => error.pod === pod && error.atSeconds >= since).reverse();
}

/** Returns the components that are rejected although the credentials in their kubeconfig, which is newer than they are, work. */
export const findOutdatedClients = memoized((node: ObservedNode): readonly OutdatedClient[] => {
  const failures = findApiFailures(node);
  const doRequestsWork = failures.every(({ kind }) => kind !== "request");
  return ([...leaderElectedPods, "kubelet"] as const).flatMap((component) => {
    const response = apiResultsOf(node)?.responses.find(({ check }) => check === `${component}-lease`);
    const startedAt = startOf(node, component);
    if (response?.status !== 200 || startedAt === undefined || response.kubeconfigChangedAtSeconds <= startedAt)
      return [];
    // Other errors with these words are about the component's own clients, or about a webhook.
    const rejection = recentErrors(node, component).find(
      ({ text }) =>
        /resource lock|lease lock|update (lock|lease)/i.test(text) &&
        /Unauthorized|provide credentials|x509: /.test(text) &&
        !text.includes("webhook"),
    );
    const expired = doRequestsWork ? failures.find((failure) => failure.response === response) : undefined;
    const evidence = rejection?.text ?? expired?.evidence;
    return evidence === undefined ? [] : [{ component, kubeconfig: response.kubeconfig, evidence }];
  });
});

/** Returns the failed checks. Leaves out a check if the restart of an outdated client will fix it. */
export function findLastingApiFailures(node: ObservedNode): readonly ApiFailure[] {
  const outdated = findOutdatedClients(node).map(({ kubeconfig }) => kubeconfig);
  return findApiFailures(node).filter(({ response }) => !outdated.includes(response.kubeconfig));
}

/** Returns the component whose credentials a check uses. Undefined for the administrator's. */
export function ownerOf({ check }: ApiResponse): string | undefined {
  return check === "node" ? "kubelet" : /^(.*)-(?:lease|list)$/.exec(check)?.[1];
}

function isSlowCheck({ responses }: ApiResults, name: ApiCheckName): boolean {
  const { outcome, status, message = "" } = responses.find(({ check }) => check === name) ?? {};
  return outcome === "timed-out" || (status === 504 && !message.includes("webhook"));
}

function judge(node: ObservedNode, response: ApiResponse, check: ApiCheckName): ApiFailure | undefined {
  const { status = 0, message, ready, pressures } = response;
  const owner = ownerOf(response);
  const about = check === "readyz" ? "kube-apiserver" : apiComponent;
  const unreadable = check === "secrets" && message === undefined ? secretsError(node) : undefined;
  if (unreadable !== undefined)
    return { response, about, kind: "request", problem: subjects[check], evidence: unreadable };
  const isMissing = status === 404 && owner !== undefined && /"[^"]+" not found/.test(message ?? "");
  if (message !== undefined && !isMissing) {
    if (isPolicyDecision(response)) return undefined;
    const evidence = errorOf(response);
    const isAboutClient = status === 401 || status === 403;
    return {
      response,
      about: isAboutClient ? (owner ?? administrators) : about,
      kind: "request",
      problem: subjects[check],
      evidence,
    };
  }
  if (owner === undefined) return undefined;
  if (check !== "node") return check.endsWith("-lease") ? judgeLease(node, owner, response) : undefined;
  if (isMissing)
    return { response, about, kind: "node-absent", problem: "the Node object does not exist", evidence: message };
  if (ready?.status !== "True")
    return { response, about, kind: "node-not-ready", problem: "the Node is not ready", evidence: ready?.message };
  if (pressures === undefined) return undefined;
  const problem = `the Node has ${pressures.join(" and ")}`;
  return {
    response,
    about,
    kind: "node-under-pressure",
    problem,
    evidence: "the kubelet evicts pods and admits no new ones",
  };
}

/** The status and the message come from the kubelet, unless the API server does not let the administrator use the proxy. */
function judgeKubeletApi(response: ApiResponse): ApiFailure | undefined {
  const { message } = response;
  if (message === undefined || /is forbidden: User|"[^"]+" not found/.test(message)) return undefined;
  return {
    response,
    about: apiComponent,
    kind: "request",
    problem: subjects["kubelet-api"],
    evidence: errorOf(response),
  };
}

function errorOf({ status, message }: ApiResponse): string | undefined {
  return status === undefined ? message : `HTTP ${status}: ${message}`;
}

/** The check reads only the first Secrets. The API server's cache reads all of them, and logs an error every second until it can. */
export function secretsError(node: ObservedNode): string | undefined {
  return repeatedError(node, /cacher \(secrets\).*(transform|decode|decodable)/);
}

/** Returns the error of a cache that cannot decrypt its resource, whichever that is. */
export function decryptionError(node: ObservedNode): string | undefined {
  return repeatedError(node, /cacher \(.*(transform|decrypt|no matching (prefix|key))/);
}

function repeatedError(node: ObservedNode, pattern: RegExp): string | undefined {
  const [newest, , third] = recentErrors(node, "kube-apiserver").filter(({ text }) => pattern.test(text));
  const ageSeconds = (apiResultsOf(node)?.timeSeconds ?? 0) - (newest?.atSeconds ?? 0);
  return third !== undefined && ageSeconds <= 10 ? newest?.text : undefined;
}

/** Checks whether admission refused a dry run on purpose. The request then took its whole path, so the path works. */
export function isPolicyDecision({ check, status = 0, message = "" }: ApiResponse): boolean {
  const isWrite = check === "write" || check === "admission";
  const isRefusedUser = status === 401 || status === 429 || /cannot create resource/.test(message);
  return isWrite && status >= 400 && (status < 500 || message.includes("denied the request")) && !isRefusedUser;
}

function judgeLease(node: ObservedNode, owner: string, response: ApiResponse): ApiFailure | undefined {
  const pod = leaderElectedPods.find((name) => name === owner);
  if (pod !== undefined && !mustHoldLease(node, pod)) return undefined;
  const failure = { response, about: pod ?? apiComponent, kind: "lease-expired" } as const;
  const problem = pod === undefined ? "the kubelet does not renew its lease" : `no ${pod} holds the leader lease`;
  const { lease } = response;
  if (lease === undefined) return { ...failure, problem, evidence: "the lease was never acquired" };
  const ageSecondsMax =
    Math.max(leaseAgeSecondsMax, Math.min(lease.durationSeconds, leaseDurationSecondsMax)) +
    (isOwnLease(node, response) ? 0 : clockSkewSecondsMax);
  if (response.sentAtSeconds - lease.renewedAtSeconds <= ageSecondsMax) return undefined;
  return { ...failure, problem, evidence: `last renewed at ${new Date(lease.renewedAtSeconds * 1000).toISOString()}` };
}

/** Checks whether this node has written the lease. The holder of a leader lease is HOSTNAME_UUID. */
export function isOwnLease(node: ObservedNode, { check, lease }: ApiResponse): boolean {
  return check === "kubelet-lease" || lease?.holder.startsWith(`${valueIn(node.host)?.hostName}_`) === true;
}

/** Checks whether a log line shows that a controller may not do its work. The autoscaler asks for resources that users must grant it. */
export function isDeniedWork(text: string): boolean {
  return /is forbidden: User \\*"system:(kube-|serviceaccount:kube-system:(?!horizontal-pod-autoscaler))/.test(text);
}

/** Checks whether a component or its API server has only just started. */
export function isTakingOver(node: ObservedNode, component: string, nowSeconds: number): boolean {
  return lastStartFor(node, component, nowSeconds) !== undefined;
}

/** Returns the later start of a component and its API server. Undefined if neither has only just started. */
export function lastStartFor(node: ObservedNode, component: string, nowSeconds: number): number | undefined {
  const starts = [component, "kube-apiserver"]
    .flatMap((name) => startOf(node, name) ?? [])
    .filter((startedAt) => startedAt <= nowSeconds && nowSeconds - startedAt < takeoverSeconds);
  return starts.length === 0 ? undefined : Math.max(...starts);
}

/** Returns the start time of the kubelet or of a pod's newest container. Undefined if it is not running. */
export function startOf(node: ObservedNode, component: string): number | undefined {
  const newest = isKubelet(component)
    ? valueIn(node.services)?.find(({ name }) => isKubelet(name))
    : containersOf(node, component)?.[0];
  return newest?.state === "running" ? newest.startedAtSeconds : undefined;
}
