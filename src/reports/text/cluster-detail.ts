// The state of a cluster, as its row and the verdict show it.

import type { ReportHealth } from "../report";
import type { ResultPart, RunResult } from "../run-result";

/** The refusals that give the state of the cluster with its reasons. */
const stateRefusals = ["etcd-quorum-lost", "etcd-forked", "etcd-unknown", "etcd-revision-went-back"];

/** Returns a cluster's state, without its reasons if a refusal gives them. */
export function clusterDetail(
  { detail, headline = detail }: Omit<RunResult["clusters"][number], "name">,
  blockers: RunResult["blockers"],
): string {
  return blockers.some(({ reason }) => stateRefusals.includes(reason)) ? headline : detail;
}

export interface ClusterHistory {
  readonly name: string;
  readonly now: Omit<ResultPart, "name">;
  /** The cluster's health at each observation, in order. */
  readonly past: readonly ReportHealth[];
}

/** Returns the clauses of a verdict that say what became of each quorum. */
export function clusterClauses({
  clusters,
  steps,
  blockers,
}: Pick<RunResult, "steps" | "blockers"> & { readonly clusters: readonly ClusterHistory[] }): readonly string[] {
  return clusters.flatMap(({ name, now, past }) => {
    if (now.health === "down" || now.health === "unknown") return [`${name}: ${clusterDetail(now, blockers)}`];
    if (steps.length === 0) return now.health === "up" ? [] : [`${name} has quorum`];
    if (past.includes("down")) return [`${name} regained quorum`];
    // With a gap in the observations, it is unknown whether quorum was kept or regained.
    return [past.includes("unknown") ? `${name} has quorum` : `${name} kept quorum`];
  });
}
