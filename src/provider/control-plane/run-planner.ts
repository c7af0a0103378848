// Creates the planner of a preview or an update, with its inputs from the operator's machine: stored snapshots and backups.

import { hostname } from "node:os";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { Planner, type PlannerOptions } from "../../control-plane/plan/planner";
import { userName } from "../../core/account";
import type { NodeObservation } from "../../nodes/observation";
import { BackupKeySearch } from "../../runs/open/backup-keys";
import { NewestStoredSearch } from "../../runs/open/newest-stored";
import { recordedState } from "../../runs/state/etcd-history";
import { storedSnapshotsOf } from "../../runs/state/local-copies";
import type { ResourceContext } from "../resource";
import { BackupFileComparison } from "./backup-files";
import { RestoreDataComparison } from "./restore-data";

export function plannerFor(
  controlPlane: ControlPlaneDeclaration,
  context: ResourceContext,
  more: Partial<PlannerOptions>,
) {
  const recorded = recordedState(context.recorded);
  const keys = new BackupKeySearch(controlPlane, recorded, process.env);
  const stored = new NewestStoredSearch(controlPlane, process.env);
  const files = new BackupFileComparison(controlPlane, recorded, context.restoreFiles);
  const data = new RestoreDataComparison(controlPlane, recorded);
  const planner = new Planner({
    controlPlane,
    recorded,
    listSnapshots: () => ({
      ...storedSnapshotsOf(controlPlane),
      ...keys.found,
      ...stored.found,
      ...files.found,
      ...data.found,
    }),
    audience: context.audience,
    operator: `${userName()}@${hostname()}`,
    request: context.restoreFiles === undefined ? context.restore && "data" : "files",
    ...more,
  });
  /** Call this before each plan. */
  const readBackups = async (observations: readonly NodeObservation[], nodes: NodeAccess): Promise<void> => {
    await Promise.all([keys.update(observations), stored.update(observations), files.update(observations, nodes)]);
    await data.update(observations, nodes);
  };
  return { planner, readBackups, files };
}
