// Turns the observations of a kubespray site's hosts into the facts that are needed to derive a recovery inventory. These are the state
// of the etcd cluster, determined by counting its voters, and the health of each control-plane node.

import { findRestoreRecord } from "../../control-plane/plan/restore/unfinished";
import type { AssessedMember, EtcdAssessment, EtcdMemberState, EtcdNodeView } from "../../etcd/assessment";
import { bootstrapClusterId, restoreToken } from "../../etcd/cluster-id";
import { isSameId } from "../../etcd/member-id";
import { answered, type EtcdObservation, revisionHeldBy } from "../../etcd/observation";
import { assessEtcd } from "../../etcd/plan/assess";
import { viewOf } from "../../etcd/plan/assess/views";
import { containersOf, type NodeObservation, type ObservedNode } from "../../nodes/observation";
import { controlPlaneComponents } from "../../nodes/pod";
import { presenceOverSsh } from "../../nodes/presence";
import type { EtcdDeployment, EtcdFacts, HostFacts } from "../recovery";
import type { SiteControlPlane } from "./observed-control-plane";

/** The assessed state of a site. */
export type ObservedSite = Readonly<ReturnType<typeof assessObservedSite>>;

/**
 * Assesses a site from one observation of each host.
 *
 * @param restoreTokens Cluster tokens that an earlier recovery may have used for a restore. A single-member cluster with one of
 * these tokens is the restored cluster, not a member that bootstrapped on its own.
 */
export function assessObservedSite(
  site: SiteControlPlane,
  observations: readonly NodeObservation[],
  restoreTokens: readonly string[] = [],
) {
  const { etcd, hostOf } = site;
  const host = (node: string): string => hostOf.get(node) ?? node;
  const views = observations.filter(({ node }) => etcd.members[node] !== undefined).map(viewOf);
  const urls = Object.values(etcd.members).map((member) => member.peerUrl);
  const record = findRestoreRecord(observations);
  const tokens = record === undefined ? restoreTokens : [...restoreTokens, restoreToken(record)];
  const restored = tokens.flatMap((token) => urls.map((url) => bootstrapClusterId([url], token)));
  const isRestored = views.some(
    (view) =>
      view.kind === "observed" &&
      restored.some((id) => isSameId(id, answered(view.etcd.status)?.clusterId ?? view.etcd.data.identity?.clusterId)),
  );
  // Passing `lastRevision` tells the assessment that this cluster is already known and must be at that revision or later. The revision
  // of the restored snapshot is unknown, so 2 is used: any useful snapshot is past revision 1. This still detects a member that
  // bootstrapped with the same token but no data, because such a member is at revision 1.
  const judged = isRestored ? views.map(withoutFailedJoin) : views;
  const assessment = assessEtcd(etcd, judged.map(withoutInstallErrors), {
    lastRevision: isRestored ? 2 : undefined,
    backups: [],
  });
  const { kind, summary, evidence } = assessment.clusterState;
  const hasQuorum = kind === "healthy" || kind === "minority-lost";
  const statuses = observations
    .filter(({ node }) => site.controlPlaneHosts.has(host(node)))
    .map((observation) => assessControlPlaneNode(observation, hasQuorum));
  const facts = factsFromAssessment(assessment, judged, statuses, site.deployment);
  const alive = observations.filter((own) => own.kind === "unreachable" && presenceOverSsh(own) === "up");
  const hosts: EtcdFacts["hosts"] = facts.hosts.map((entry) => ({
    ...entry,
    host: host(entry.host),
    ...(!entry.isReachable && alive.some(({ node }) => node === entry.host) && { isAlive: true }),
  }));
  return {
    facts: { ...facts, hosts },
    /** The state of the etcd cluster in one sentence. */
    summary: `${kind}: ${summary}`,
    /** The evidence for the summary, one sentence per item, prefixed with the host. */
    evidence: [
      ...evidence.map(({ node, text }) => (node === undefined ? text : `${host(node)}: ${text}`)),
      ...statuses.flatMap((status) => status.because.map((text) => `${host(status.host)}: ${text}`)),
    ],
  };
}

/**
 * Treats a failed join as a member without data. If the recovery was interrupted before a member joined, that member has a database
 * but no WAL. Discarding that database is safe, because prepare.yml archived the node's previous data before the join.
 */
function withoutFailedJoin(view: EtcdNodeView): EtcdNodeView {
  if (view.kind !== "observed") return view;
  const { data } = view.etcd;
  if (data.state !== "incomplete" || data.identity !== undefined) return view;
  return { ...view, etcd: { ...view.etcd, data: { ...data, state: "member-directory-only" } } };
}

/**
 * Ignores missing certificates and a missing etcdctl on a node without data, such as a reinstalled host. The recovery installs both.
 * A node that has only some of them must have no etcd unit and no etcd process.
 */
function withoutInstallErrors(view: EtcdNodeView): EtcdNodeView {
  if (view.kind !== "observed") return view;
  const { etcd } = view;
  const hasNoData = ["empty", "missing", "member-directory-only"].includes(etcd.data.state);
  const hasNoCertificates = etcd.certificates.length > 0 && etcd.certificates.every(({ state }) => state === "missing");
  if (!hasNoData || etcd.status.kind === "seen") return view;
  const isNotInstalled = etcd.definition.state === "absent" && !etcd.service.hasProcess;
  if (!hasNoCertificates && !isNotInstalled) return view;
  const status = { ...etcd.status, failure: "refused" as const };
  return {
    ...view,
    etcd: { ...etcd, status, certificates: etcd.certificates.filter(({ state }) => state !== "missing") },
  };
}

interface StatusWithReasons extends ControlPlaneNodeStatus {
  readonly because: readonly string[];
}

/**
 * Assesses a control-plane node. The node is broken if a manifest is missing or invalid, or if the kubelet is not running. A stopped pod
 * counts only while etcd has quorum, because without quorum every API server exits, even on a healthy node.
 */
function assessControlPlaneNode(observation: NodeObservation, hasQuorum: boolean): StatusWithReasons {
  const host = observation.node;
  const unobserved = { host, isReachable: false, isBroken: undefined, apiServerAnswers: undefined };
  if (observation.kind === "unreachable") return { ...unobserved, because: [] };
  if (observation.manifests.kind === "unknown") return { ...unobserved, because: [observation.manifests.reason] };
  const files = new Map(observation.manifests.value.map((file) => [file.fileName, file]));
  const missing = controlPlaneComponents.filter((pod) => files.get(`${pod}.yaml`)?.content.kind !== "pod");
  const down = hasQuorum
    ? controlPlaneComponents.filter((pod) => !missing.includes(pod) && isRunning(observation, pod) === false)
    : [];
  const kubelet = kubeletFault(observation);
  const because = [
    ...missing.map((pod) => `the ${pod} manifest is missing or invalid`),
    ...down.map((pod) => `pod ${pod} is not running`),
    ...(kubelet === undefined ? [] : [kubelet]),
  ];
  const apiServerAnswers = missing.includes("kube-apiserver") ? false : isRunning(observation, "kube-apiserver");
  if (because.length > 0) return { host, isReachable: true, isBroken: true, apiServerAnswers, because };
  const gaps = [observation.services, ...(hasQuorum ? [observation.containers, observation.host] : [])]
    .filter((section) => section.kind === "unknown")
    .map((section) => `could not fully observe the control plane: ${section.reason}`);
  return {
    host,
    isReachable: true,
    isBroken: gaps.length > 0 ? undefined : false,
    apiServerAnswers,
    because: gaps,
  };
}

/** Returns undefined if the container runtime could not be queried. */
function isRunning(observation: ObservedNode, pod: string): boolean | undefined {
  const containers = containersOf(observation, pod);
  if (containers === undefined) return undefined;
  const [newest] = containers;
  return newest?.state === "running" && newest.ready !== false;
}

function kubeletFault(observation: ObservedNode): string | undefined {
  if (observation.services.kind === "unknown") return undefined;
  const kubelet = observation.services.value.find(({ name }) => name === "kubelet");
  if (kubelet === undefined || !["stopped", "failed", "missing"].includes(kubelet.state)) return undefined;
  return `the kubelet is ${kubelet.state}`;
}

/** The observed state of a host's control plane. */
export interface ControlPlaneNodeStatus {
  readonly host: string;
  /** True if its manifests could be read. */
  readonly isReachable: boolean;
  /** Undefined if not observed. */
  readonly isBroken: boolean | undefined;
  /** Undefined if the host has no API server or was not observed. */
  readonly apiServerAnswers: boolean | undefined;
}

/** States of members with intact data, running or not. Without quorum, these members are the survivors. */
const intactStates: ReadonlySet<EtcdMemberState> = new Set(["voting", "isolated", "stopped", "starting"]);

/** Converts an assessment into facts, including the control-plane hosts that have no etcd member. */
export function factsFromAssessment(
  assessment: EtcdAssessment,
  views: readonly EtcdNodeView[],
  controlPlanes: readonly ControlPlaneNodeStatus[],
  deployment: EtcdDeployment,
): EtcdFacts {
  const { clusterState } = assessment;
  const isQuorumLost = clusterState.kind === "quorum-lost";
  const statuses = new Map(controlPlanes.map((status) => [status.host, status]));
  const members = assessment.members.map((member): HostFacts => {
    const view = views.find((entry) => entry.node === member.node);
    const etcd = view?.kind === "observed" ? view.etcd : undefined;
    const isHealthyVoter = isQuorumLost ? intactStates.has(member.state) : member.state === "voting";
    return {
      host: member.node,
      isReachable: view !== undefined && view.kind !== "unreachable",
      deployment,
      member: memberOf(member, etcd),
      isHealthyVoter,
      ...(etcd === undefined ? {} : dataOf(etcd)),
      ...controlPlaneOf(statuses.get(member.node)),
    };
  });
  const known = new Set(members.map((member) => member.host));
  const others = controlPlanes
    .filter((status) => !known.has(status.host))
    .map(
      (status): HostFacts => ({
        host: status.host,
        isReachable: status.isReachable,
        isHealthyVoter: false,
        ...controlPlaneOf(status),
      }),
    );
  const canBeStarted = clusterState.kind === "quorum-lost" && clusterState.canBeStarted;
  return { verdict: clusterState.kind, canBeStarted, hosts: [...members, ...others] };
}

/** Returns the member's entry in the cluster's member list. Without quorum, uses the list that the member itself reports. */
function memberOf(state: AssessedMember, etcd: EtcdObservation | undefined): HostFacts["member"] {
  const ownId = etcd === undefined ? undefined : (answered(etcd.status)?.memberId ?? etcd.data.identity?.memberId);
  const ownList = etcd === undefined ? undefined : answered(etcd.members);
  const entry = state.entry ?? ownList?.find((listed) => isSameId(listed.id, ownId));
  if (entry === undefined) return undefined;
  return { id: entry.id, name: entry.name, peerUrl: entry.peerUrls[0] ?? "" };
}

function dataOf(etcd: EtcdObservation): Partial<HostFacts> {
  const status = answered(etcd.status);
  const revision = revisionHeldBy(etcd);
  const ca = etcd.certificates.find((certificate) => certificate.role === "ca");
  return {
    raftIndex: status === undefined ? undefined : BigInt(status.raftIndex),
    revision: revision === undefined ? undefined : BigInt(revision),
    etcdVersion: etcd.tools.etcdctl ?? etcd.tools.server,
    // The probe does not read the CA key, so it can only detect a missing CA certificate.
    hasCaKey: ca?.state === "missing" ? false : undefined,
  };
}

function controlPlaneOf(status: ControlPlaneNodeStatus | undefined): Partial<HostFacts> {
  return { isControlPlaneBroken: status?.isBroken, apiServerAnswers: status?.apiServerAnswers };
}
