// Gives the planner the newest state in the backup policy's store. No key is needed.

import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { isRecoveryError } from "../../core/errors";
import type { EtcdHistory } from "../../etcd/assessment";
import { viewOf } from "../../etcd/plan/assess/views";
import { needsStoredState } from "../../etcd/plan/restore/newest-stored";
import type { NodeObservation } from "../../nodes/observation";

/** A restore from a survivor needs consent without the answer, so it waits longer than advice does. */
const timeoutSeconds = { advice: 5, survivor: 30 };

export class NewestStoredSearch {
  found: Pick<EtcdHistory, "newestStored" | "storeProblem"> = {};
  private hasSearched = false;

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  /** Reads the store once. A store that fails leaves its newest state unknown, and holds up no repair. */
  async update(observations: readonly NodeObservation[]): Promise<void> {
    const { backupPolicy, etcd } = this.controlPlane;
    if (backupPolicy === undefined || this.hasSearched || !needsStoredState(etcd, observations.map(viewOf))) return;
    this.hasSearched = true;
    // Loaded lazily: most runs have a quorum.
    const { openStore } =
      require("../../backup/repository/open-store") as typeof import("../../backup/repository/open-store");
    const { newestStoredIn } = require("../../backup/journal/newest") as typeof import("../../backup/journal/newest");
    const seconds = etcd?.restore?.source.kind === "survivor" ? timeoutSeconds.survivor : timeoutSeconds.advice;
    const signal = AbortSignal.timeout(seconds * 1000);
    try {
      this.found = { newestStored: await newestStoredIn(openStore(backupPolicy.store, this.env, signal), Date.now()) };
    } catch (error) {
      if (signal.aborted) this.found = { storeProblem: `it did not respond within ${seconds} seconds` };
      else if (isRecoveryError(error) && error.code !== "invariant") this.found = { storeProblem: error.message };
      else throw error;
    }
  }
}
