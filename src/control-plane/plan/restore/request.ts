// A restore that a command requests for one run, and whether the nodes need it.

import { acceptRisks, advice, commandFor, doing, joinAdvice, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import { type EtcdNodeView, observedViews } from "../../../etcd/assessment";
import { restoredClusterIds } from "../../../etcd/cluster-id";
import type { EtcdDeclaration, EtcdRestore } from "../../../etcd/declaration";
import { openedRestore } from "../../../etcd/declaration";
import { answered } from "../../../etcd/observation";
import { isEmptyStore } from "../../../etcd/plan/adopt";
import { heldClusters } from "../../../etcd/plan/assess/cluster-identity";
import { outvotedNodes } from "../../../etcd/plan/assess/corruption";
import { discardMisroutedAnswers } from "../../../etcd/plan/assess/misrouting";
import { withRetiredVoters } from "../../../etcd/plan/assess/retired-voters";
import { replacedData } from "../../../etcd/plan/restore/discarded-data";
import type { EtcdPlanInput } from "../../../etcd/planning";
import type { NodeObservation } from "../../../nodes/observation";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { History } from "../history";
import { etcdInputOf } from "../propose/etcd";
import { findRestoreRecord } from "./unfinished";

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

/** Returns the responding member that has the highest revision. Leaves out learners, which send no snapshot, and empty or corrupt members. */
export function newestResponder(views: readonly EtcdNodeView[]): string | undefined {
  const corrupt = outvotedNodes(views);
  const responders = observedViews(views).flatMap(({ node, etcd }) => {
    const status = corrupt.includes(node) ? undefined : answered(etcd.status);
    if (status === undefined || status.isLearner || isEmptyStore(status.revision, answered(etcd.keyCount))) return [];
    return [{ node, revision: status.revision }];
  });
  return responders.sort((a, b) => b.revision - a.revision)[0]?.node;
}

export function plansRestore({ etcd }: Pick<Plan, "etcd">): boolean {
  const { chain = [], assessment } = etcd ?? {};
  // The planner may have to stop a member and read its revision before it can plan the rest.
  const readsFirst =
    assessment?.quorum === undefined && chain.length > 0 && chain.every(({ kind }) => kind === "etcdStopMember");
  return readsFirst || chain.some(({ kind }) => kind === "etcdRestoreSnapshot");
}

/** Returns why the planner keeps the data on the nodes instead of running the restore, or undefined if it does not. */
export function whyNotRestored({ etcd }: Plan): string | undefined {
  if (etcd === undefined) return undefined;
  const { quorum, clusterState } = etcd.assessment;
  if (quorum !== undefined) return quorum.isRestored ? undefined : "etcd has a quorum";
  if (clusterState.kind !== "quorum-lost" || !clusterState.canBeStarted) return undefined;
  return plansRestore({ etcd })
    ? undefined
    : "enough members still have their data to regain the quorum, and no damage was found in it";
}

/** Returns the members as the etcd planner sees them, or undefined if etcd is not declared. */
export function membersInput(
  { controlPlane, observations, history }: RestoreInput,
  consents: Consents,
): EtcdPlanInput | undefined {
  const input = etcdInputOf(controlPlane, observations, history, () => []);
  if (input === undefined) return undefined;
  const merged = withRetiredVoters(input);
  return { ...merged, views: discardMisroutedAnswers(merged.etcd, merged.views), consents };
}

export function notNeededBlocker(why: string, input: RestoreInput, consents: Consents): Blocker {
  const members = membersInput(input, consents);
  const restore = members && openedRestore(members.etcd);
  const same = { kind: "restore", source: { kind: "same" } } as const;
  const ways = [advice`run ${commandFor({ kind: "up" })} to repair the cluster without losing data`];
  if (input.history.backupFiles?.nodes.some(({ missing }) => missing.length > 0))
    ways.push(doing({ ...same, filesOnly: true }, "to put back only missing files, add --files-only"));
  const blocker = { reason: "restore-not-needed", where: "", message: `a restore is not needed: ${why}` } as const;
  if (members === undefined || restore?.source.kind !== "snapshot")
    return { ...blocker, nextStep: joinAdvice(ways, "; ") };
  const risks = replacedData(members, restore).map(({ risk }) => consents.name(risk));
  // The newest state in a journal changes from run to run, and the ID with it.
  const byFlag = doing({ ...same, rollBack: true }, "add --roll-back");
  const byId = acceptRisks(risks.map(({ id }) => id));
  // With --finish, the flag covers only the data that the first operator saw.
  const isResumed = findRestoreRecord(input.observations)?.name === restore.name;
  const consent = risks.length === 0 ? byFlag : isResumed ? byId : advice`${byId}, or ${byFlag}`;
  ways.push(advice`to bring back deleted objects, run ${quorate("undelete")}; to discard the current data, ${consent}`);
  return { ...blocker, nextStep: joinAdvice(ways, "; "), ...(risks.length > 0 && { risks }) };
}
