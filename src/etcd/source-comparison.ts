// What reading a restore's snapshot and the members' data has shown. A probe cannot show this: two clusters with the same addresses and
// token have the same IDs, and the stack's state may be outdated or missing.

import type { CopyIdentity } from "./identity";
import type { KubeSystem } from "./kube-system";

/**
 * How a member's data relates to the source of a restore.
 * - contained: the source has all of its writes.
 * - newer: it has a higher revision of the same cluster.
 * - foreign: it has another history.
 * - unknown: it cannot be compared, which counts as newer.
 */
export type DataRelation = "contained" | "newer" | "foreign" | "unknown";

export interface MemberComparison {
  /** Absent unless its data was read. */
  readonly revision?: number | undefined;
  /** Absent if the data was not read. Next to a survivor, and for damaged data, set only if the member may have later writes. */
  readonly content?: DataRelation | undefined;
  /** Whether the snapshot has this member's cluster ID. Absent: unknown. */
  readonly hasSameClusterId?: boolean | undefined;
}

export interface SourceComparison {
  /** Absent if the source is a survivor, or a file that is not on this machine. */
  readonly snapshot?:
    | { readonly revision: number; readonly kubeSystem: KubeSystem; readonly bytes?: number | undefined }
    | undefined;
  /** Whose data the snapshot is. */
  readonly identity?: CopyIdentity | undefined;
  /** True if a member's data shows that the snapshot is from its cluster. Read only for a snapshot that has no other sign of that. */
  readonly sharesHistory?: boolean | undefined;
  /** True if the snapshot is on this machine, but Quorate cannot read it. */
  readonly isUnreadable?: boolean | undefined;
  /** Why an encrypted snapshot could not be opened. */
  readonly obstacle?: string | undefined;
  readonly members: Readonly<Record<string, MemberComparison>>;
}

/** The newest state in the backup policy's store, including its journal. */
export interface StoredState {
  readonly identity: CopyIdentity;
  readonly revision: number;
  readonly takenAtSeconds: number;
}
