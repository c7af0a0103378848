// Lists the clusters on the nodes that the operator may adopt. An adoption replaces the stack's record of its cluster, so the rules
// that follow compare the nodes with the adopted cluster.

import type { Risk } from "../../../core/consent/risk";
import { knownFields } from "../../../core/known-fields";
import { majorityOf } from "../../../core/majority";
import { type EtcdHistory, type EtcdQuorum, observedViews } from "../../assessment";
import type { MemberId } from "../../member-id";
import { clusterHeldBy, revisionHeldBy } from "../../observation";
import { isEmptyStore } from "../adopt";
import { heldClusters, isRestoreLeftOver, recordOf, uniqueNameOf } from "./cluster-identity";
import { originToRecord } from "./emptied";
import { type ClusterFacts, compareServing, type Difference, findForeignCluster } from "./foreign-cluster";
import { findQuorum } from "./quorum";
import { servingClusters, uncountedServers } from "./votes";

export interface Adoption {
  readonly risk: Risk<"adopt-cluster" | "adopt-emptied" | "adopt-revision" | "keep-cluster">;
  readonly clusterId: MemberId;
  readonly nodes: readonly string[];
  readonly isServing: boolean;
  readonly record: Omit<EtcdHistory, "backups">;
}

/** Returns none if the recorded cluster has a quorum, or while a restore is declared for this outage. */
export function findAdoptions(facts: ClusterFacts): readonly Adoption[] {
  const { etcd, history } = facts;
  if (etcd.restore !== undefined && !isRestoreLeftOver(etcd, history)) return [];
  if (findQuorum(etcd, facts.views, history).kind === "found") return [];
  const views = observedViews(facts.views);
  const serving = servingClusters(etcd, views);
  const stopped = heldClusters(views).filter((id) => !serving.some(({ clusterId }) => clusterId === id));
  return [
    ...serving.map((quorum) => adoptServing(facts, quorum)),
    ...stopped.map((clusterId) => adoptStopped(facts, clusterId, serving.length > 0)),
  ].filter((adoption) => adoption !== undefined);
}

function adoptServing(facts: ClusterFacts, quorum: EtcdQuorum): Adoption | undefined {
  const { etcd, views, history } = facts;
  const { clusterId, nodes, revision } = quorum;
  const record = {
    ...recordOf(etcd, quorum),
    ...originToRecord(observedViews(views), quorum, {}),
    isAdopted: true,
  } as const;
  const found = findQuorum(etcd, views, { ...record, backups: history.backups });
  // No consent lifts the remaining doubts, such as a member with newer data of the same cluster.
  // guard: adopt-cluster-behind-member
  if (found.kind !== "found" || found.quorum.nodes[0] !== nodes[0]) return undefined;
  const kind = isEmptyStore(revision, 0) ? "emptied" : compareServing(facts, quorum)?.kind;
  const risk = riskOf(facts, { clusterId, nodes }, kind, uniqueNameOf(quorum));
  return { risk, clusterId, nodes, isServing: true, record };
}

function adoptStopped(facts: ClusterFacts, clusterId: MemberId, hasRival: boolean): Adoption | undefined {
  const { etcd, history } = facts;
  const holders = observedViews(facts.views).filter((view) => clusterHeldBy(view.etcd) === clusterId);
  const nodes = holders.map(({ node }) => node).sort();
  const cluster = { clusterId, nodes, isServing: false };
  const foreign = findForeignCluster(facts);
  if (foreign === undefined || nodes.some((node) => foreign.ownNodes.includes(node))) {
    const { backups: _own, otherBackups: _others, variants: _variants, directory: _directory, ...record } = history;
    if (!hasRival || clusterId !== history.lastClusterId) return undefined;
    return { ...cluster, risk: riskOf(facts, cluster, undefined, undefined), record: { ...record, isAdopted: true } };
  }
  // The cluster serves with hosts that the stack does not know, so the declaration is older than the cluster.
  // guard: adopt-uncounted-cluster
  if (uncountedServers(etcd, holders).length > 0) return undefined;
  const isRunning = holders.some((view) => view.etcd.service.hasProcess);
  if (hasRival || (nodes.length < majorityOf(Object.keys(etcd.members).length) && !isRunning)) return undefined;
  const { createdAtSeconds, directoryMarks: marks } = holders[0]?.etcd.data ?? {};
  const record = {
    lastClusterId: clusterId,
    lastRevision: Math.min(...holders.map((view) => revisionHeldBy(view.etcd) ?? 1)),
    isAdopted: true,
    ...knownFields({
      // Only a serving cluster shows its UID. If that turns out to be new, the operator has not agreed to it yet.
      lastKubeSystem: foreign.kind === "emptied" ? undefined : history.lastKubeSystem,
      lastCreatedBySeconds: createdAtSeconds,
      lastRestore: history.lastRestore,
    }),
  } as const;
  const name = uniqueNameOf({ clusterId, createdAtSeconds, marks });
  return { ...cluster, risk: riskOf(facts, cluster, foreign.kind, name), record };
}

/** The facts leave out the live revision, which clients raise. The recorded revision ends the consent with the next `up`. */
function riskOf(
  { views, history }: ClusterFacts,
  { clusterId, nodes }: Pick<Adoption, "clusterId" | "nodes">,
  difference: Difference["kind"] | undefined,
  name: string | undefined,
): Adoption["risk"] {
  const discarded = heldClusters(observedViews(views))
    .filter((id) => id !== clusterId)
    .sort();
  const recorded = [history.lastClusterId, history.lastKubeSystem, history.lastRevision].join("/");
  const cost =
    discarded.length === 0 ? "" : `; archive the data of cluster ${discarded.join(", ")} and rejoin its members`;
  const cluster = `etcd cluster ${difference === "emptied" ? (name ?? clusterId) : clusterId} on ${nodes.join(", ")}`;
  const risk = (kind: Adoption["risk"]["kind"], summary: string): Adoption["risk"] => ({
    kind,
    where: "",
    facts: { clusterId, name, recorded, discarded },
    summary: `${summary}${cost}`,
  });
  switch (difference) {
    case "other":
      return risk("adopt-cluster", `adopt ${cluster} in place of the recorded cluster`);
    case "emptied":
      return risk("adopt-emptied", `give up all earlier data, and adopt the emptied ${cluster}`);
    case "behind":
      return risk("adopt-revision", `give up the newer writes, and adopt ${cluster} at its lower revision`);
    case undefined:
      return risk("keep-cluster", `keep ${cluster} as the only valid copy`);
  }
}
