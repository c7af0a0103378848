// Collects the errors of a node's failed API requests, and assigns each to the hop of the request's path at which it failed.

import { memoized } from "../../core/memoized";
import { shortenMessage } from "../../core/shorten-message";
import {
  type ApiResponse,
  type ApiResults,
  leaderElectedPods,
  recentErrorSeconds,
  retrySecondsMax,
} from "../../nodes/api/checks";
import {
  apiResultsOf,
  findApiFailures,
  findOutdatedClients,
  isDeniedWork,
  isTakingOver,
  ownerOf,
  recentErrors,
  startOf,
} from "../../nodes/api/failures";
import type { NodeFacts } from "../node-facts";
import { outsideServiceErrors } from "./outside-services";

/** "network" covers the virtual address, the load balancer and the firewall. */
export type Hop =
  | "name"
  | "proxy"
  | "network"
  | "tls"
  | "authentication"
  | "throttling"
  | "authorization"
  | "webhook"
  | "policy"
  | "kms"
  | "encryption"
  | "decoding"
  | "etcd"
  | "kubelet"
  | "conversion"
  | "outside"
  | "unknown";

/** One failed request: an API check's, or one that a component logged. */
export interface Rejection {
  readonly hop: Hop;
  /** The component that sent or logged it, or "kubectl" for the administrator's credentials. */
  readonly client: string;
  readonly text: string;
  /** Absent for a log line. */
  readonly response?: ApiResponse;
}

/**
 * The first match decides, so the deepest hops come first: the error of a webhook or of a KMS plugin quotes a network error of its own.
 * Source: kubernetes staging/src/k8s.io/apiserver/pkg (admission/plugin, storage/value, storage/etcd3, server/filters).
 */
const patterns: readonly (readonly [Hop, RegExp])[] = [
  // The API server reports these objects as corrupt, but they are intact.
  ["conversion", /conversion webhook/],
  ["outside", outsideServiceErrors],
  ["webhook", /failed calling webhook/],
  ["policy", /(admission webhook|ValidatingAdmissionPolicy) .*denied (the )?request/],
  [
    "kms",
    /\[-\]kms-provider|kms[- ]?(v2 )?(provider|plugin)|failed to (decrypt|encrypt) DEK|got unexpected nil transformer/i,
  ],
  [
    "encryption",
    /tried to read encrypted data|no matching (prefix|key)|(unable|failed) to transform|not transformable|invalid (padding|PKCS7)|message authentication failed|provided data does not appear to be a protobuf message/,
  ],
  [
    "decoding",
    /corrupt object|not decodable|(unable|failed) to decode|proto: (illegal|wrong|cannot|\w+:)|couldn't get version\/kind|cacher .*unexpected EOF/,
  ],
  ["etcd", /etcdserver: (?!mvcc: required revision)|\[-\]etcd/],
  ["proxy", /proxyconnect /],
  ["authentication", /^HTTP 401|Unauthorized|provide credentials/],
  ["throttling", /^HTTP 429(?!.*initializing)|too many requests/i],
  ["authorization", /^HTTP 403|is forbidden: User/],
];

const hopsOfOutcomes: Readonly<Partial<Record<ApiResponse["outcome"], Hop>>> = {
  "not-resolved": "name",
  "not-connected": "network",
  "cut-off": "network",
  "tls-failed": "tls",
};

/** The API server retries every second while it cannot load a kind of object, whether or not a client asks for it. */
const storageHops: readonly Hop[] = ["encryption", "decoding", "conversion"];

/** An error must recur for this long to count, unless it explains a failed request. */
const recurringSeconds = 10;

/** Returns the failed checks first, then the log lines, newest first. */
export const rejectionsOf = memoized((node: NodeFacts): readonly Rejection[] => {
  const failures = findApiFailures(node.seen);
  const checks = failures
    .filter(({ kind }) => kind === "request")
    .map(({ response, evidence = "" }) => ({
      hop: hopOfResponse(response, evidence),
      client: ownerOf(response) ?? "kubectl",
      text: evidence,
      response,
    }));
  const outdated = findOutdatedClients(node.seen).map(({ component }) => component);
  const failingClients = leaderElectedPods.filter((pod) => !node.isWell(pod) && !outdated.includes(pod));
  const isKubeletFailing =
    failures.some(({ response }) => ownerOf(response) === "kubelet") && !outdated.includes("kubelet");
  return [
    ...checks,
    ...serverErrors(node, checks.some(isServerError)),
    ...failingClients.flatMap((pod) => logged(pod, recurring(recentErrors(node.seen, pod)))),
    ...leaderElectedPods.filter((pod) => node.isWell(pod)).flatMap((pod) => deniedWork(node, pod)),
    ...(isKubeletFailing ? logged("kubelet", kubeletErrors(node)) : []),
  ];
});

/** Returns the first rejection at a hop, as a list of at most one. */
export function rejectionAt(node: NodeFacts, hop: Hop): readonly Rejection[] {
  return rejectionsOf(node)
    .filter((rejection) => rejection.hop === hop)
    .slice(0, 1);
}

/** Returns the first rejection of each client at a hop. */
export function rejectedClients(node: NodeFacts, hop: Hop): readonly Rejection[] {
  const all = rejectionsOf(node).filter((rejection) => rejection.hop === hop && rejection.client !== "kube-apiserver");
  return all.filter(({ client }, index) => all.findIndex((other) => other.client === client) === index);
}

/** Checks whether the node's own API server answered, with any status. */
export function isLocalServerUp({ seen }: NodeFacts): boolean {
  return (
    apiResultsOf(seen)?.responses.some(({ check, outcome }) => check === "readyz" && outcome === "answered") === true
  );
}

function isServerError({ hop, response }: Rejection): boolean {
  const { status = 0 } = response ?? {};
  return (status >= 500 || status === 429) && !["network", "throttling", "webhook", "kubelet"].includes(hop);
}

function hopOfResponse({ check, outcome, status = 0 }: ApiResponse, text: string): Hop {
  if (check === "kubelet-api") return "kubelet";
  const isProxyError = check === "endpoint" && status >= 502;
  return hopsOfOutcomes[outcome] ?? (isProxyError ? "network" : hopOfText(text));
}

function hopOfText(text: string): Hop {
  return patterns.find(([, pattern]) => pattern.test(text))?.[0] ?? "unknown";
}

function logged(client: string, lines: readonly { readonly text: string }[]): readonly Rejection[] {
  return lines.map(({ text }) => ({ hop: hopOfText(text), client, text: shortenMessage(text) }));
}

/** Keeps the lines whose hop fails again and again. A client that starts before the API server is ready is rejected briefly. */
function recurring(lines: ApiResults["errors"]): ApiResults["errors"] {
  const hops = lines.map(({ text }) => hopOfText(text));
  const recurringHops = [...new Set(hops)].filter((hop) => {
    const times = lines.filter((_line, index) => hops[index] === hop).map(({ atSeconds }) => atSeconds);
    return Math.max(...times) - Math.min(...times) >= recurringSeconds;
  });
  return lines.filter((_line, index) => recurringHops.some((hop) => hop === hops[index]));
}

/** The API server also logs the errors of unrelated clients, so most of its lines count only if it has failed a check. */
function serverErrors({ seen }: NodeFacts, hasFailedCheck: boolean): readonly Rejection[] {
  const lines = recentErrors(seen, "kube-apiserver");
  if (!hasFailedCheck) return logged("kube-apiserver", recurring(lines.filter(({ text }) => isOwnFault(text))));
  const explaining: readonly Hop[] = [...storageHops, "kms", "etcd", "outside"];
  return logged("kube-apiserver", lines).filter(({ hop }) => explaining.includes(hop));
}

/** Checks for an error that no client can be blamed for. The checks may not send the kind of request that fails. */
function isOwnFault(text: string): boolean {
  const hop = hopOfText(text);
  if (hop === "webhook") return text.includes("failing closed");
  return hop === "outside" || (/cacher/.test(text) && storageHops.includes(hop));
}

/** A component can hold its lease while its real work is denied. */
function deniedWork(node: NodeFacts, pod: string): readonly Rejection[] {
  const { seen, timeSeconds = 0 } = node;
  if (isTakingOver(seen, pod, timeSeconds)) return [];
  // Without this flag the denial lasts as long as the container, although the controllers retry less and less often.
  const isLasting = pod === "kube-controller-manager" && !usesServiceAccounts(node);
  const denied = recentErrors(seen, pod, isLasting ? retrySecondsMax : recentErrorSeconds).filter(({ text }) =>
    isDeniedWork(text),
  );
  return logged(pod, recurring(denied));
}

/** Checks whether each controller sends its requests as its own service account. */
export function usesServiceAccounts(node: NodeFacts): boolean {
  const args = node.server("kube-controller-manager")?.args ?? [];
  return args.some((word) => /^--use-service-account-credentials(=true)?$/.test(word));
}

function kubeletErrors({ clues, seen, timeSeconds = 0 }: NodeFacts): readonly { readonly text: string }[] {
  const since = Math.max(timeSeconds - recentErrorSeconds, startOf(seen, "kubelet") ?? 0);
  const lines = clues.units?.find(({ name }) => name === "kubelet")?.lines ?? [];
  return lines
    .filter(({ atSeconds, text }) => atSeconds >= since && /lease|node status|register node/i.test(text))
    .reverse();
}
