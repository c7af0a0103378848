// What is known of a member before its runner is asked about, and what its runner's module makes of it.

import type { ProbeRecord } from "../../../core/probe-output";
import type { ObservedNode } from "../../../nodes/observation";
import type { EtcdDefinition, EtcdService } from "../../observation";
import type { EtcdMemberSettings } from "../../settings";

/** The node with everything but its etcd. */
export type NodeWithoutEtcd = Omit<ObservedNode, "etcd">;

/** One member's node, and what the sections say that are about how it is run. */
export interface MemberLook {
  readonly settings: EtcdMemberSettings;
  readonly node: NodeWithoutEtcd;
  /** The records of the definition section; undefined: it was lost, late or ended badly. */
  readonly definition: readonly ProbeRecord[] | undefined;
  /** What the service section printed; empty where it was lost. */
  readonly service: string;
  /** undefined: nothing on the node could look for it. */
  readonly hasProcess: boolean | undefined;
}

/** One way of running etcd, as it is declared. */
export type RunnerOf<K extends EtcdMemberSettings["runner"]["kind"]> = Extract<
  EtcdMemberSettings["runner"],
  { readonly kind: K }
>;

/** What a runner says of the state of its member. */
export type ServiceState = Pick<
  EtcdService,
  "state" | "isPaused" | "isDisabled" | "detail" | "restarts" | "isRestarting"
>;

/** One way of running etcd, as a probe sees it. */
export interface RunnerLook {
  /** What would start the member, and with which membership. */
  readDefinition(look: MemberLook): EtcdDefinition;
  /** The state of the service, process or static pod that runs it. */
  readService(look: MemberLook, definition: EtcdDefinition): ServiceState;
}
