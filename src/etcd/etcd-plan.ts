// The result of the etcd planner: steps, blockers and drift.

import type { Blocker } from "../core/blocker";
import type { Finding } from "../core/finding";
import type { ChangeBlocker } from "../nodes/change-reasons";
import type { EtcdAssessment, EtcdMemberState, ForeignCluster } from "./assessment";
import type { etcdReasons } from "./blocker-reasons";
import type { EtcdStep } from "./steps";

/** Stable codes of the etcd blockers. */
export type EtcdBlockerReason = keyof typeof etcdReasons | ChangeBlocker["reason"];

/** A reason not to change etcd. A cluster-wide blocker is reported on the first declared member's node. */
export type EtcdBlocker = Blocker<EtcdBlockerReason>;

export type EtcdDrift =
  | {
      readonly kind: "etcd-member";
      readonly node: string;
      readonly member: string;
      readonly observed: EtcdMemberState;
      readonly detail: string;
    }
  | { readonly kind: "etcd-stray-member"; readonly node: string; readonly member: string; readonly detail: string }
  /** `mayServe`: the machine is no member any more, but its etcd or its API server can still accept writes. */
  | { readonly kind: "etcd-retired-member"; readonly node: string; readonly detail: string; readonly mayServe?: true }
  | { readonly kind: "etcd-peer-url"; readonly node: string; readonly observed: string; readonly desired: string }
  | { readonly kind: "etcd-alarm"; readonly node: string; readonly alarm: string }
  | { readonly kind: "etcd-paused"; readonly node: string; readonly detail: string };

/** Checks whether the blocker asks which cluster, or which copy of the data, is the right one. */
export function isAboutIdentity({ reason }: EtcdBlocker): boolean {
  return ["etcd-forked", "etcd-revision-went-back", "etcd-restore-source", "etcd-restore-used"].includes(reason);
}

/** The kind of the note that asks the operator to check a cluster before its revision is recorded. */
export const unrecordedRevisionKind = "etcd-revision-unrecorded";

/** The kind of the note about a cluster that is younger than the data next to it. */
export const startedEmptyKind = "etcd-started-empty";

/** The etcd plan for one observation of all nodes. */
export interface EtcdPlan {
  readonly assessment: EtcdAssessment;
  /** Set if the nodes have another cluster than the recorded one, and the plan does not restore over it. */
  readonly foreign?: (ForeignCluster & { readonly refusal: EtcdBlocker }) | undefined;
  /** Only the first step may run before the nodes are observed again. The later steps only predict what will be planned next. */
  readonly steps: readonly EtcdStep[];
  readonly blockers: readonly EtcdBlocker[];
  readonly drifts: readonly EtcdDrift[];
  readonly notes: readonly Finding[];
  /**
   * Node -> the step that keeps etcd from starting there. It must run before the kubelet, monit or etcd's systemd unit is started on
   * that node, because each of them would start etcd. On nodes that are not listed, the kubelet is safe to start.
   */
  readonly pauses: Readonly<Record<string, EtcdStep>>;
  /**
   * Node -> why its running member must not be stopped or restarted as a side effect of another step. Either its certificates have
   * expired, so it could not reconnect, or the quorum may depend on it.
   */
  readonly mustRunOn: Readonly<Record<string, EtcdBlocker>>;
  /** True while a restore is or may be in progress. The API servers must then not be started, and their manifests not written. */
  readonly mustHoldWriters: boolean;
}
