// Preconditions that keep a step from starting a member without its data or breaking quorum. An observation can be stale, so the
// step's script checks them again on the node and does nothing if they are no longer true.

import type { MemberId } from "./member-id";
import type { EtcdDataIdentity } from "./observation";
import type { EtcdMemberSettings } from "./settings";

/** Every condition that is set must be true when the step starts. */
export interface StepCondition {
  readonly data?: EtcdDataCondition;
  readonly voters?: EtcdVotersCondition;
  /** A member that must still have no leader. This keeps a step that was planned without quorum from running after quorum returns. */
  readonly leaderless?: EtcdMemberSettings;
}

/** The expected state of etcd's files. */
export type EtcdDataCondition =
  /** Member data exists. If `identity` is set, the data must belong to that member. */
  | {
      readonly kind: "present";
      readonly directory: string;
      readonly walDirectory?: string;
      readonly identity?: EtcdDataIdentity;
    }
  /** No data exists. With `isJoining`, an empty `member` directory must exist. Without that directory, a BOSH job does not join. */
  | { readonly kind: "blank"; readonly directory: string; readonly walDirectory?: string; readonly isJoining: boolean }
  /** The manifest is not in the manifest directory, so the kubelet will not start etcd. */
  | { readonly kind: "paused"; readonly manifest: string };

/** The members that must form the quorum after the step. Each is queried at its own endpoint. */
export interface EtcdVotersCondition {
  /** The member on the node that runs the queries. Its settings determine how etcd's tools are called. */
  readonly at: EtcdMemberSettings;
  readonly clientUrls: readonly string[];
  /** The client URLs of members that are still learners. They cannot serve linearizable reads, so they only need to respond. */
  readonly learnerUrls: readonly string[];
  /** By client URL. A response from any other member does not count, because a load balancer may send two URLs to one member. */
  readonly memberIds?: Readonly<Record<string, MemberId>>;
  /**
   * A response counts only if it has this cluster ID and at least this revision. A response alone proves too little, because a member
   * that restarted without its data also responds.
   */
  readonly clusterId: MemberId;
  readonly revision: number;
  /** The number of members that must respond. */
  readonly needed: number;
}
