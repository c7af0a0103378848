// Lists the flags that stored data or issued tokens depend on.

import type { JsonObject } from "../../../core/json";
import { hostOfUrl, includesHost, includesUrl } from "../../../core/url";
import { defaultQuotaBytes, parseQuota } from "../../../etcd/database-size";
import { answered } from "../../../etcd/observation";
import { encryptionFlag } from "../../../nodes/encryption";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { type NodeObservation, type ObservedNode, valueIn } from "../../../nodes/observation";
import { commandLineOf, podName } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";

export interface Cluster {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
}

export interface FlagRule {
  readonly flag: string;
  /** What would break if the flag were reverted. */
  readonly risk: string;
  /** Checks whether replacing the live values with the declared ones loses something. Default: true if any live value is not declared. */
  readonly isLoss?: (live: readonly string[], declared: readonly string[], cluster: Cluster) => boolean;
  /** True if the values are comma-separated. */
  readonly isList?: boolean;
  /** Removing the flag needs the operator's consent, because existing data may depend on it. This holds even if the flag breaks the pod. */
  readonly isNeverDropped?: boolean;
  /** For a node that has lost its manifest: returns the values that the flag may have had, if stored data shows that it was used. */
  readonly traceOn?: (node: ObservedNode) => readonly string[] | undefined;
  /** Changing the flag in the declaration is a normal operation and needs no consent. */
  readonly followsDeclaration?: boolean;
}

const tokenRisk = "service account tokens issued since the change would be rejected";

// Sources: Kubernetes, "Extend Service IP Ranges"; the flag in the kube-apiserver and kube-controller-manager references.
const serviceRange: FlagRule = {
  flag: "--service-cluster-ip-range",
  risk: "Services would keep cluster IPs outside the range",
  isList: true,
};

const rulesByPod: Readonly<Record<string, readonly FlagRule[]>> = {
  "kube-apiserver": [
    // Source: Kubernetes, "Decrypt Confidential Data that is Already Encrypted at Rest": rewrite all data before removing the flag.
    {
      flag: encryptionFlag,
      risk: "encrypted Secrets would be unreadable",
      isNeverDropped: true,
      traceOn: (node) => valueIn(node.etcdData)?.encryption?.configurationFiles,
    },
    // Source for these four: kube-apiserver reference. A token is accepted only with a listed issuer, audience and key.
    { flag: "--service-account-issuer", risk: tokenRisk },
    { flag: "--api-audiences", risk: tokenRisk, isList: true },
    { flag: "--service-account-key-file", risk: tokenRisk },
    { flag: "--service-account-signing-key-file", risk: "tokens would be signed with a retired key" },
    serviceRange,
    // Source for these three: kube-apiserver reference, "Etcd flags". They determine where objects are stored.
    {
      flag: "--etcd-prefix",
      risk: "the API server would not find its stored objects",
      isLoss: (live, declared) => live.at(-1) !== (declared.at(-1) ?? "/registry"),
    },
    {
      flag: "--etcd-servers",
      risk: "the API server would use another etcd cluster",
      isLoss: isOtherEtcd,
      isList: true,
      followsDeclaration: true,
    },
    {
      flag: "--etcd-servers-overrides",
      risk: "the API server would not find the objects that it has stored in another etcd cluster",
      isList: true,
      followsDeclaration: true,
    },
  ],
  "kube-controller-manager": [
    serviceRange,
    // Source for these two: kube-controller-manager reference.
    { flag: "--cluster-cidr", risk: "nodes would keep pod CIDRs outside the cluster CIDR", isList: true },
    { flag: "--service-account-private-key-file", risk: "tokens would be signed with a retired key" },
  ],
  etcd: [
    // Source: etcd, "Maintenance", section "Space quota".
    {
      flag: "--quota-backend-bytes",
      risk: "the database would exceed its quota, and etcd would refuse writes",
      isLoss: exceedsQuota,
    },
  ],
};

export function flagRulesFor(pod: JsonObject): readonly FlagRule[] {
  const name = isEtcdPod(pod) ? "etcd" : podName(pod);
  return Object.hasOwn(rulesByPod, name) ? (rulesByPod[name] ?? []) : [];
}

/** Returns the values of every `--flag=value` and `--flag value` of a container. */
export function flagValues(container: JsonObject, flag: string): readonly string[] {
  const args = commandLineOf(container);
  return args.flatMap((arg, index) => {
    if (arg === flag) return args.slice(index + 1, index + 2);
    return arg.startsWith(`${flag}=`) ? [arg.slice(flag.length + 1)] : [];
  });
}

/** Checks whether replacing the live values with the declared values loses something. Always false if the node lacks the flag. */
export function losesValues(
  rule: FlagRule,
  live: readonly string[],
  declared: readonly string[],
  cluster: Cluster,
): boolean {
  const [liveItems, declaredItems] = [itemsOf(rule, live), itemsOf(rule, declared)];
  if (liveItems.length === 0) return false;
  return rule.isLoss?.(liveItems, declaredItems, cluster) ?? liveItems.some((item) => !declaredItems.includes(item));
}

function itemsOf({ isList }: FlagRule, values: readonly string[]): readonly string[] {
  return (isList === true ? values.flatMap((value) => value.split(",")) : values).filter((item) => item !== "");
}

/** Two lists name the same cluster if they share a server, or if each names a declared member. */
function isOtherEtcd(live: readonly string[], declared: readonly string[], { controlPlane }: Cluster): boolean {
  const members = Object.values(controlPlane.etcd?.members ?? {}).flatMap(({ clientUrl, otherPeerUrls = [] }) =>
    [clientUrl, ...otherPeerUrls].map(hostOfUrl),
  );
  const ownHosts = ["127.0.0.1", "localhost", "::1", ...members];
  const isOwn = (url: string): boolean => includesHost(ownHosts, hostOfUrl(url));
  return !live.some((url) => includesUrl(declared, url)) && !(live.some(isOwn) && declared.some(isOwn));
}

function exceedsQuota(live: readonly string[], declared: readonly string[], { observations }: Cluster): boolean {
  const quotaOf = (values: readonly string[]): number => parseQuota(values.at(-1)) ?? defaultQuotaBytes;
  if (quotaOf(live) <= quotaOf(declared)) return false;
  return observations.some((node) => {
    const status = node.kind === "observed" ? answered(valueIn(node.etcd)?.status) : undefined;
    return status !== undefined && status.dbSizeBytes > quotaOf(declared);
  });
}
