// Decides whether the nodes have another cluster than the recorded one. It also works from the disks, when etcd is down or rejects
// the probe's certificate.

import { toMinute } from "../../../certificates/fault-text";
import { majorityOf } from "../../../core/majority";
import { type EtcdQuorum, type ForeignCluster, type ObservedView, observedViews } from "../../assessment";
import { clusterHeldBy, type EtcdObservation, revisionHeldBy } from "../../observation";
import type { EtcdPlanInput } from "../../planning";
import { identifyCluster, isForeign } from "./cluster-identity";
import { whyEmptied } from "./emptied";
import { minimumRevisionOf } from "./minimum-revision";
import { memberHeldBy } from "./voters";
import { servingClusters } from "./votes";

export type ClusterFacts = Pick<EtcdPlanInput, "etcd" | "views" | "history">;

export type Difference = Pick<ForeignCluster, "kind" | "evidence">;

/**
 * Judges nodes on which no quorum of the recorded cluster was found. Returns undefined while most members still have the recorded
 * cluster's data, because the plan then replaces the others.
 */
export function findForeignCluster(facts: ClusterFacts): ForeignCluster | undefined {
  const { etcd, history } = facts;
  const views = observedViews(facts.views);
  const serving = servingClusters(etcd, views);
  const holders = views
    .filter((view) => clusterHeldBy(view.etcd) !== undefined)
    .map((view) => {
      const quorum =
        serving.find(({ nodes }) => nodes.includes(view.node)) ?? serving.find((group) => listsMember(group, view));
      const difference = quorum === undefined ? compareDisk(facts, view) : compareServing(facts, quorum);
      return { node: view.node, isServing: quorum !== undefined, difference };
    });
  const ownNodes = holders.filter(({ difference }) => difference === undefined).map(({ node }) => node);
  const others = holders.filter(({ node }) => !ownNodes.includes(node));
  const first = others.find(({ isServing }) => isServing) ?? others[0];
  const majority = majorityOf(Object.keys(etcd.members).length);
  if (first?.difference === undefined || ownNodes.length >= majority) return undefined;
  if (ownNodes.length > 0 && first.difference.kind === "other" && identifyCluster(etcd, views, history).isAccepted)
    return undefined;
  // A member may have stopped long before the others, so one newer or unobserved member explains a lower revision.
  const isLagging = first.difference.kind === "behind" && (ownNodes.length > 0 || views.length < facts.views.length);
  const isMinority = others.length < majority && (ownNodes.length > 0 || first.difference.kind === "behind");
  if (!first.isServing && (isLagging || isMinority)) return undefined;
  return { ...first.difference, nodes: others.map(({ node }) => node), ownNodes };
}

function listsMember({ clusterId, members }: EtcdQuorum, { etcd }: ObservedView): boolean {
  return clusterHeldBy(etcd) === clusterId && members.some(({ id }) => id === memberHeldBy(etcd));
}

/** Returns how a serving cluster differs from the recorded one. */
export function compareServing(facts: ClusterFacts, quorum: EtcdQuorum): Difference | undefined {
  const evidence = whyEmptied({ ...facts, views: observedViews(facts.views) }, quorum);
  if (evidence !== undefined) return { kind: "emptied", evidence };
  const minimum = minimumRevisionOf(facts.etcd, facts.history);
  return (
    compareId(facts, quorum.clusterId) ??
    (isRecordedId(facts, quorum.clusterId) ? compareRevision(quorum.revision, minimum) : undefined)
  );
}

function compareDisk(
  facts: ClusterFacts,
  { etcd: member, apiServerSinceSeconds = Infinity }: ObservedView,
): Difference | undefined {
  const { data, settings } = member;
  // The declared directory says nothing about a member that uses another one.
  if (((settings?.running ?? settings?.configured)?.dataDirectory ?? data.directory) !== data.directory)
    return undefined;
  const clusterId = clusterHeldBy(member);
  const other = compareId(facts, clusterId);
  // The members of an adopted cluster may start. The consent is compared with the cluster once that serves.
  if (other !== undefined || !isRecordedId(facts, clusterId) || facts.history.isAdopted === true) return other;
  const { lastCreatedBySeconds = Infinity, lastRevision } = facts.history;
  const { createdAtSeconds = 0 } = data;
  const started = `it started empty at ${toMinute(createdAtSeconds)} UTC`;
  // guard: trust-disk-created-again
  if (createdAtSeconds > lastCreatedBySeconds)
    return { kind: "emptied", evidence: `${started}, after the stack's cluster was created` };
  // guard: trust-disk-created-under-other-ca
  if (facts.history.lastCreatedBySeconds === undefined && wasCreatedUnderOtherCa(member))
    return { kind: "emptied", evidence: `${started}, with the certificates of another CA` };
  // An earlier release recorded only the UID, which a disk does not show.
  const hasOnlyUid = facts.history.lastKubeSystem !== undefined && facts.history.lastCreatedBySeconds === undefined;
  // guard: trust-disk-younger-than-its-manifests
  if (hasOnlyUid && createdAtSeconds - apiServerSinceSeconds > installSeconds)
    return { kind: "emptied", evidence: `${started}, long after the API server was set up` };
  return compareRevision(Math.max(revisionHeldBy(member) ?? Infinity, data.compactRevision ?? 0), lastRevision);
}

function isRecordedId({ history }: ClusterFacts, clusterId: string | undefined): boolean {
  return (history.lastClusterId ?? clusterId) === clusterId;
}

function compareId(
  { etcd, views, history }: ClusterFacts,
  clusterId: EtcdQuorum["clusterId"] | undefined,
): Difference | undefined {
  const identity = identifyCluster(etcd, observedViews(views), history);
  if (!isForeign(identity, clusterId)) return undefined;
  return {
    kind: "other",
    evidence: `it has cluster id ${clusterId}, but the ${identity.origin} cluster is ${identity.id}`,
  };
}

function compareRevision(revision = Infinity, minimum = 0): Difference | undefined {
  if (revision >= minimum) return undefined;
  return { kind: "behind", evidence: `it is at revision ${revision}, but the cluster had reached revision ${minimum}` };
}

/** Recent kubeadm versions date a certificate back by this much. */
const backdatedSeconds = 300;
/** An installation starts etcd within this time of creating its CA. */
const installSeconds = 3600;

/** Recognizes a new installation to which the old CA was copied back. If only the certificates were generated again, the data is older. */
function wasCreatedUnderOtherCa({ certificates, data: { createdAtSeconds = 0 } }: EtcdObservation): boolean {
  const ca = certificates.find(({ role }) => role === "ca")?.notBeforeSeconds;
  const issued = certificates.find(
    ({ role, isSignedByCa }) => role === "server" && isSignedByCa === false,
  )?.notBeforeSeconds;
  if (ca === undefined || issued === undefined || issued <= ca) return false;
  return createdAtSeconds >= issued + (createdAtSeconds > ca + installSeconds ? 0 : backdatedSeconds);
}
