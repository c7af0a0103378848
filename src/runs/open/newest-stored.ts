// Gives the planner the newest state in the backup policy's store, which it needs only when no member serves. No key is needed.

import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { isRecoveryError } from "../../core/errors";
import { type EtcdHistory, observedViews } from "../../etcd/assessment";
import { viewOf } from "../../etcd/plan/assess/views";
import type { NodeObservation } from "../../nodes/observation";

const storeTimeoutMs = 5000;

export class NewestStoredSearch {
  found: Pick<EtcdHistory, "newestStored"> = {};
  private hasSearched = false;

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  /** Reads the store once. A store that fails leaves its newest state unknown, and holds up no repair. */
  async update(observations: readonly NodeObservation[]): Promise<void> {
    const { backupPolicy } = this.controlPlane;
    const isServing = observedViews(observations.map(viewOf)).some(({ etcd }) => etcd.read.kind === "seen");
    if (backupPolicy === undefined || isServing || this.hasSearched) return;
    this.hasSearched = true;
    // Loaded lazily: most runs have a quorum.
    const { openStore } =
      require("../../backup/repository/open-store") as typeof import("../../backup/repository/open-store");
    const { newestStoredIn } = require("../../backup/journal/newest") as typeof import("../../backup/journal/newest");
    const signal = AbortSignal.timeout(storeTimeoutMs);
    try {
      this.found = { newestStored: await newestStoredIn(openStore(backupPolicy.store, this.env, signal), Date.now()) };
    } catch (error) {
      if (!signal.aborted && (!isRecoveryError(error) || error.code === "invariant")) throw error;
    }
  }
}
