// Gives the planner the backups' copies of key files. The backups are opened only when a file has no other copy.

import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { consentsOf } from "../../control-plane/plan/consents";
import type { KeyHistory, RecordedState } from "../../control-plane/plan/history";
import { type KeyPlan, planKeyFiles } from "../../control-plane/plan/keys/files";
import { isEncryption } from "../../control-plane/plan/keys/states";
import type { NodeObservation } from "../../nodes/observation";

export class BackupKeySearch {
  found: Pick<KeyHistory, "backupKeys"> = {};
  private searched: readonly string[] = [];

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly recorded: RecordedState,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  /** Searches again only if another file has been lost. Never throws. */
  async update(observations: readonly NodeObservation[]): Promise<void> {
    const { controlPlane } = this;
    if ((controlPlane.backupPolicy ?? controlPlane.backups) === undefined) return;
    // A backup can show that the keys of an API server which a restore stops have another copy.
    const mayStopRestore = ({ states }: KeyPlan) =>
      controlPlane.etcd?.restore !== undefined &&
      states.some((file) => file.state === "changed" && isEncryption(file, controlPlane));
    const consents = consentsOf({ controlPlane, observations, history: this.recorded });
    const wanted = Object.keys(controlPlane.nodes)
      .map((node) => planKeyFiles({ controlPlane, observations, history: {}, consents }, node))
      .filter((plan) => plan.blockers.some(({ reason }) => reason === "key-file-lost") || mayStopRestore(plan))
      .flatMap(({ states }) => states.filter(({ state }) => state === "lost" || state === "changed"));
    const names = wanted.map(({ node, path }) => `${node} ${path}`);
    if (names.every((name) => this.searched.includes(name))) return;
    this.searched = names;
    // Loaded lazily: most runs open no backup.
    const { searchBackups } = require("./key-copies") as typeof import("./key-copies");
    this.found = { backupKeys: await searchBackups(controlPlane, wanted, this.env) };
  }
}
