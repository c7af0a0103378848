// Lists the copies of etcd's data on this machine for a run, and lets them expire after it.

import { releaseCopies, removeExpiredCopies } from "../../backup/snapshot/expiry";
import { storedSnapshotsDirectory } from "../../backup/snapshot/stored";
import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { RecordedState } from "../../control-plane/plan/history";
import { isRestoreLeftOver } from "../../etcd/plan/assess/cluster-identity";
import { ownIdentity } from "../../etcd/plan/assess/own-identity";
import { viewOf } from "../../etcd/plan/assess/views";
import type { NodeObservation } from "../../nodes/observation";

export { storedSnapshotsOf } from "../../backup/snapshot/stored";

/** `history` is the state that the run records. */
export function expireCopies(
  { etcd }: ControlPlaneDeclaration,
  plan: Plan,
  observations: readonly NodeObservation[],
  history: RecordedState,
): void {
  if (etcd === undefined) return;
  const directory = storedSnapshotsDirectory(etcd);
  const quorum = plan.etcd?.assessment.quorum;
  const isPending = etcd.restore !== undefined && !isRestoreLeftOver(etcd, { ...history, backups: [] });
  // A preview may show a quorum that the operator has accepted for that preview only.
  const isRecorded = quorum !== undefined && quorum.revision >= (history.lastRevision ?? 0);
  // During an outage, even an expired copy may be the last one.
  if (!isRecorded || quorum.clusterId !== history.lastClusterId || isPending) return;
  releaseCopies(directory, etcd, ownIdentity({ etcd, views: observations.map(viewOf), history }), Date.now());
  removeExpiredCopies(directory, Date.now());
}
