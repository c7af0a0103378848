// A restore that a command requests for one run, and whether the nodes need it.

import { type EtcdNodeView, observedViews } from "../../../etcd/assessment";
import { restoredClusterIds } from "../../../etcd/cluster-id";
import type { EtcdDeclaration, EtcdRestore } from "../../../etcd/declaration";
import { answered } from "../../../etcd/observation";
import { isEmptyStore } from "../../../etcd/plan/adopt";
import { heldClusters } from "../../../etcd/plan/assess/cluster-identity";
import type { NodeObservation } from "../../../nodes/observation";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { History } from "../history";

/** What `quorate restore` asks for: etcd's data with the declared restore's files, or files alone. */
export type RestoreRequest = "data" | "files";

export interface RestoreInput {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  readonly history: History;
  /** Default: a declared restore runs only if the cluster needs it, and nothing is said otherwise. */
  readonly request?: RestoreRequest | undefined;
}

/** Returns the declaration with this restore in place of a declared one. */
export function withRestore(declared: ControlPlaneDeclaration, restore?: EtcdRestore): ControlPlaneDeclaration {
  if (restore === undefined || declared.etcd === undefined) return declared;
  return { ...declared, etcd: { ...declared.etcd, restore } };
}

/** Checks whether a node already has the data of the declared restore. */
export function hasRestoredData(etcd: EtcdDeclaration, views: readonly EtcdNodeView[]): boolean {
  return heldClusters(observedViews(views)).some((id) => restoredClusterIds(etcd).includes(id));
}

/** Returns the responding member that has the highest revision. Leaves out learners, which send no snapshot, and empty members. */
export function newestResponder(views: readonly EtcdNodeView[]): string | undefined {
  const responders = observedViews(views).flatMap(({ node, etcd }) => {
    const status = answered(etcd.status);
    if (status === undefined || status.isLearner || isEmptyStore(status.revision, answered(etcd.keyCount))) return [];
    return [{ node, revision: status.revision }];
  });
  return responders.sort((a, b) => b.revision - a.revision)[0]?.node;
}

/** Returns why the planner keeps the data on the nodes instead of running the restore, or undefined if it does not. */
export function whyNotRestored({ etcd }: Plan): string | undefined {
  if (etcd === undefined) return undefined;
  const { quorum, clusterState } = etcd.assessment;
  if (quorum !== undefined) return quorum.isRestored ? undefined : "etcd has a quorum";
  if (clusterState.kind !== "quorum-lost" || !clusterState.canBeStarted) return undefined;
  const restores = etcd.chain.some(({ kind }) => kind === "etcdRestoreSnapshot");
  // The planner may have to stop a member and read its revision before it can plan the rest.
  const readsFirst = etcd.chain.length > 0 && etcd.chain.every(({ kind }) => kind === "etcdStopMember");
  return restores || readsFirst
    ? undefined
    : "enough members still have their data to regain the quorum, and no damage was found in it";
}

export function notNeededBlocker(why: string, { source }: EtcdRestore, lacksFiles: boolean): Blocker {
  const ways = [
    "run `quorate up` to repair the cluster without losing data",
    ...(lacksFiles ? ["to put back only missing files, add --files-only"] : []),
    ...(source.kind === "snapshot"
      ? ["to bring back deleted objects, run `quorate undelete`", "to discard the current data, add --roll-back"]
      : []),
  ];
  const same = { kind: "restore", source: { kind: "same" } } as const;
  const message = `a restore is not needed: ${why}`;
  return {
    reason: "restore-not-needed",
    where: "",
    message,
    nextStep: ways.join("; "),
    nextActions: [
      { kind: "up" },
      ...(lacksFiles ? [{ ...same, filesOnly: true }] : []),
      ...(source.kind === "snapshot" ? [{ ...same, rollBack: true }] : []),
    ],
  };
}
