// What a step was planned for, where a change of it meanwhile would boot a member over nothing or cost a quorum. A look is old
// as soon as it has been taken: the step's own script asks again on the node, and does nothing where the answer is another.

import type { MemberId } from "./member-id";
import type { EtcdDataIdentity } from "./observation";
import type { EtcdMemberSettings } from "./settings";

/** All parts have to hold when the step begins. */
export interface StepCondition {
  readonly data?: EtcdDataCondition;
  readonly voters?: EtcdVotersCondition;
  /** This member knows of no leader: what was planned without a quorum is not done to one that has come back. */
  readonly leaderless?: EtcdMemberSettings;
}

/** What lies where etcd would find it. */
export type EtcdDataCondition =
  /** The data of a member; of this one, where that is known. */
  | { readonly kind: "present"; readonly directory: string; readonly identity?: EtcdDataIdentity }
  /** Nothing that etcd would take for data; with `isJoining` the empty member directory by which a BOSH job joins. */
  | { readonly kind: "blank"; readonly directory: string; readonly isJoining: boolean }
  /** No manifest that would have the kubelet start etcd. */
  | { readonly kind: "paused"; readonly manifest: string };

/** The members that have to carry the quorum behind the step, each asked at its own endpoint. */
export interface EtcdVotersCondition {
  /** The member of the node that asks: it tells how etcd's tools are run there. */
  readonly at: EtcdMemberSettings;
  readonly clientUrls: readonly string[];
  /** Those of them that are learners so far. They serve no read that needs a quorum, and are only asked whether they are there. */
  readonly learnerUrls: readonly string[];
  /** An answer counts that is of this cluster and of no older revision: a member that began anew answers, too. */
  readonly clusterId: MemberId;
  readonly revision: number;
  /** So many of them have to answer. */
  readonly needed: number;
}
