// Gives the planner the comparison of a restore's source with the members' data.

import type { DataComparison } from "../../backup/restore/compare-data";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { History, RecordedState } from "../../control-plane/plan/history";
import { hasRestoredData } from "../../control-plane/plan/restore/request";
import { observedViews } from "../../etcd/assessment";
import { openedRestore } from "../../etcd/declaration";
import { isRestoreLeftOver } from "../../etcd/plan/assess/cluster-identity";
import { viewOf } from "../../etcd/plan/assess/views";
import { withRetiredMembers } from "../../etcd/retired";
import type { NodeObservation } from "../../nodes/observation";
import { readIdentities } from "../../runs/backup/identity";

export class RestoreDataComparison {
  found: Pick<History, "sourceComparison"> = {};
  private comparison: DataComparison | undefined;

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly recorded: RecordedState,
  ) {}

  async update(observations: readonly NodeObservation[], nodes: NodeAccess): Promise<void> {
    const { etcd, nodes: declared } = this.controlPlane;
    this.found = {};
    const restore = etcd && openedRestore(etcd);
    if (
      etcd === undefined ||
      restore === undefined ||
      Object.values(declared).some(({ access }) => access.kind === "simulated")
    )
      return;
    const views = observedViews(observations.map(viewOf));
    const isServing = views.some((view) => view.etcd.read.kind === "seen");
    if (hasRestoredData(etcd, views) || (isServing && isRestoreLeftOver(etcd, { ...this.recorded, backups: [] })))
      return;
    // Loaded lazily: most runs restore nothing.
    const loaded = require("../../backup/restore/compare-data") as typeof import("../../backup/restore/compare-data");
    this.comparison ??= new loaded.DataComparison(withRetiredMembers(etcd), restore.source, () =>
      readIdentities({ cwd: process.env.PWD ?? process.cwd(), env: process.env }, {}),
    );
    this.found = { sourceComparison: await this.comparison.compare(views, nodes) };
  }
}
