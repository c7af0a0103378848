// Types for the planner's input from earlier runs: the stack's state and the snapshots on the operator's machine.

import type { RecordedCas } from "../../certificates/observation";
import type { EtcdHistory } from "../../etcd/assessment";
import type { LastApplied } from "../../nodes/live-change";

/** The cluster's snapshots on the operator's machine. */
export type StoredSnapshots = Pick<EtcdHistory, "backups" | "variants" | "directory">;

/** What the last `up` recorded in the stack's state. */
export type RecordedState = Omit<EtcdHistory, keyof StoredSnapshots> & {
  readonly lastApplied?: LastApplied;
  readonly lastAuthorities?: RecordedCas;
};

export type History = RecordedState & StoredSnapshots;
