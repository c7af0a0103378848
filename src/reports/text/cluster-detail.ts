// The state of a cluster, as its row and the verdict show it.

import type { RunResult } from "../run-result";

/** The refusals that give the state of the cluster with its reasons. */
const stateRefusals = ["etcd-quorum-lost", "etcd-forked", "etcd-unknown", "etcd-revision-went-back"];

/** Returns a cluster's state, without its reasons if a refusal gives them. */
export function clusterDetail(
  { detail, headline = detail }: Omit<RunResult["clusters"][number], "name">,
  blockers: RunResult["blockers"],
): string {
  return blockers.some(({ reason }) => stateRefusals.includes(reason)) ? headline : detail;
}
