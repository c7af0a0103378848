// What the probes of a site's hosts add up to: the cluster state by votes, which control planes are broken, and from both the
// facts that a recovery inventory is derived from.

import type { AssessedMember, EtcdAssessment, EtcdMemberState, EtcdNodeView } from "../../etcd/assessment";
import { bootstrapClusterId } from "../../etcd/cluster-id";
import { isSameId } from "../../etcd/member-id";
import { answered, type EtcdObservation, revisionHeldBy } from "../../etcd/observation";
import { assessEtcd } from "../../etcd/plan/assess";
import { viewOf } from "../../etcd/plan/views";
import { containersOf, type NodeObservation, type ObservedNode } from "../../nodes/observation";
import { masterPods } from "../../nodes/pod";
import type { EtcdDeployment, EtcdFacts, HostFacts } from "../recovery";
import type { SiteControlPlane } from "./observed-control-plane";

/** What was seen of a site. */
export type ObservedSite = Readonly<ReturnType<typeof judgeObservedSite>>;

/**
 * Judges one observation of every host.
 *
 * @param restoreTokens Cluster tokens that a recovery which was begun here may have restored one member with: a cluster of
 * one that carries such a token is the restored one, and not a member that booted by itself.
 */
export function judgeObservedSite(
  site: SiteControlPlane,
  observations: readonly NodeObservation[],
  restoreTokens: readonly string[] = [],
) {
  const { etcd, hostOf } = site;
  const host = (node: string): string => hostOf.get(node) ?? node;
  const views = observations.filter(({ node }) => etcd.members[node] !== undefined).map(viewOf);
  const urls = Object.values(etcd.members).map((member) => member.peerUrl);
  const restored = restoreTokens.flatMap((token) => urls.map((url) => bootstrapClusterId([url], token)));
  const isRestored = views.some(
    (view) =>
      view.kind === "observed" &&
      restored.some((id) => isSameId(id, answered(view.etcd.status)?.clusterId ?? view.etcd.data.identity?.clusterId)),
  );
  // Any floor says that the cluster is known from before. Which revision a restore starts at is not known, but no store that
  // is worth one is at revision 1, as one is that a member booted over nothing under the same token.
  const judged = isRestored ? views.map(withoutFailedJoin) : views;
  const assessment = assessEtcd(etcd, judged.map(withoutLostCertificates), {
    lastRevision: isRestored ? 2 : undefined,
    backups: [],
  });
  const { kind, summary, evidence } = assessment.clusterState;
  const hasQuorum = kind === "healthy" || kind === "minority-lost";
  const sights = observations
    .filter(({ node }) => site.controlPlaneHosts.has(host(node)))
    .map((observation) => sightOf(observation, hasQuorum));
  const facts = factsFromAssessment(assessment, judged, sights, site.deployment);
  const hosts: EtcdFacts["hosts"] = facts.hosts.map((entry) => ({ ...entry, host: host(entry.host) }));
  return {
    facts: { ...facts, hosts },
    /** The state of the etcd cluster in one sentence. */
    summary: `${kind}: ${summary}`,
    /** From what it follows, one sentence each, with the host. */
    evidence: [
      ...evidence.map(({ node, text }) => (node === undefined ? text : `${host(node)}: ${text}`)),
      ...sights.flatMap((sight) => sight.because.map((text) => `${host(sight.host)}: ${text}`)),
    ],
  };
}

/**
 * A member that was not yet let in when the recovery was interrupted has made itself a database and no log. What the node
 * held before was archived by the recovery's preparation, so that nothing is lost with it.
 */
function withoutFailedJoin(view: EtcdNodeView): EtcdNodeView {
  if (view.kind !== "observed") return view;
  const { data } = view.etcd;
  if (data.state !== "incomplete" || data.identity !== undefined) return view;
  return { ...view, etcd: { ...view.etcd, data: { ...data, state: "member-directory-only" } } };
}

/**
 * A node that came back empty has neither data nor certificates. Others reject it for that reason, and not because
 * certificates have to be renewed first: the playbook signs new ones for joining members.
 */
function withoutLostCertificates(view: EtcdNodeView): EtcdNodeView {
  if (view.kind !== "observed") return view;
  const { etcd } = view;
  const isBlank = ["empty", "missing", "member-directory-only"].includes(etcd.data.state);
  const isBare = etcd.certificates.length > 0 && etcd.certificates.every(({ state }) => state === "missing");
  if (!isBlank || !isBare || etcd.status.kind === "seen") return view;
  const status = { ...etcd.status, failure: "refused" as const };
  return { ...view, etcd: { ...etcd, status, certificates: [] } };
}

interface Sighting extends ControlPlaneSight {
  readonly because: readonly string[];
}

/**
 * A control plane is broken when a manifest is missing or no Pod, when the kubelet does not run, and, with a quorum, when
 * a pod does not run: without one every API server ends by itself and says nothing about its node.
 */
function sightOf(observation: NodeObservation, hasQuorum: boolean): Sighting {
  const host = observation.node;
  const unseen = { host, isReachable: false, isBroken: undefined, apiServerAnswers: undefined };
  if (observation.kind === "unreachable") return { ...unseen, because: [] };
  if (observation.manifests.kind === "unknown") return { ...unseen, because: [observation.manifests.reason] };
  const files = new Map(observation.manifests.value.map((file) => [file.fileName, file]));
  const missing = masterPods.filter((pod) => files.get(`${pod}.yaml`)?.content.kind !== "pod");
  const down = hasQuorum
    ? masterPods.filter((pod) => !missing.includes(pod) && isRunning(observation, pod) === false)
    : [];
  const kubelet = kubeletFault(observation);
  const because = [
    ...missing.map((pod) => `there is no usable manifest of ${pod}`),
    ...down.map((pod) => `pod ${pod} does not run`),
    ...(kubelet === undefined ? [] : [kubelet]),
  ];
  const apiServerAnswers = missing.includes("kube-apiserver") ? false : isRunning(observation, "kube-apiserver");
  if (because.length > 0) return { host, isReachable: true, isBroken: true, apiServerAnswers, because };
  const untold = [observation.services, ...(hasQuorum ? [observation.containers, observation.host] : [])].flatMap(
    (part) => (part.kind === "unknown" ? [`its control plane was not seen whole: ${part.reason}`] : []),
  );
  return {
    host,
    isReachable: true,
    isBroken: untold.length > 0 ? undefined : false,
    apiServerAnswers,
    because: untold,
  };
}

/** undefined: the runtime could not be asked. */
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

/** What was seen of a host's control plane. */
export interface ControlPlaneSight {
  readonly host: string;
  /** Could its manifests be looked at? */
  readonly isReachable: boolean;
  /** undefined: not seen. */
  readonly isBroken: boolean | undefined;
  /** undefined: it has none, or it was not seen. */
  readonly apiServerAnswers: boolean | undefined;
}

/** Members whose data is whole, whether or not they run: without a quorum these are the survivors. */
const wholeConditions: ReadonlySet<EtcdMemberState> = new Set(["voting", "isolated", "stopped", "starting"]);

/** Turns an assessment into facts. Hosts that have a control plane and no etcd member are added with what was seen of it. */
export function factsFromAssessment(
  assessment: EtcdAssessment,
  views: readonly EtcdNodeView[],
  controlPlanes: readonly ControlPlaneSight[],
  deployment: EtcdDeployment,
): EtcdFacts {
  const { clusterState } = assessment;
  const isQuorumLost = clusterState.kind === "quorum-lost";
  const sights = new Map(controlPlanes.map((sight) => [sight.host, sight]));
  const members = assessment.members.map((member): HostFacts => {
    const view = views.find((entry) => entry.node === member.node);
    const etcd = view?.kind === "observed" ? view.etcd : undefined;
    const isHealthyVoter = isQuorumLost ? wholeConditions.has(member.state) : member.state === "voting";
    return {
      host: member.node,
      isReachable: view !== undefined && view.kind !== "unreachable",
      deployment,
      member: memberOf(member, etcd),
      isHealthyVoter,
      ...(etcd === undefined ? {} : dataOf(etcd)),
      ...controlPlaneOf(sights.get(member.node)),
    };
  });
  const known = new Set(members.map((member) => member.host));
  const others = controlPlanes
    .filter((sight) => !known.has(sight.host))
    .map(
      (sight): HostFacts => ({
        host: sight.host,
        isReachable: sight.isReachable,
        isHealthyVoter: false,
        ...controlPlaneOf(sight),
      }),
    );
  const canBeStarted = clusterState.kind === "quorum-lost" && clusterState.canBeStarted;
  return { verdict: clusterState.kind, canBeStarted, hosts: [...members, ...others] };
}

/** The member as the quorum lists it; without a quorum as the host's own list has it. */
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
  const authority = etcd.certificates.find((certificate) => certificate.role === "ca");
  return {
    raftIndex: status === undefined ? undefined : BigInt(status.raftIndex),
    revision: revision === undefined ? undefined : BigInt(revision),
    etcdVersion: etcd.tools.etcdctl ?? etcd.tools.server,
    // The probe does not read the key: only the absence of its certificate is known.
    hasCaKey: authority?.state === "missing" ? false : undefined,
  };
}

function controlPlaneOf(sight: ControlPlaneSight | undefined): Partial<HostFacts> {
  return { isControlPlaneBroken: sight?.isBroken, apiServerAnswers: sight?.apiServerAnswers };
}
