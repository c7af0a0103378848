// The interface for reading probe output, and its input. Each runner (monit, systemd or static pod) has its own reader.

import type { ProbeRecord } from "../../../core/probe-output";
import type { ObservedNode } from "../../../nodes/observation";
import type { EtcdLaunch } from "../../launch";
import type { EtcdDefinition, EtcdObstacle, EtcdService } from "../../observation";
import type { EtcdMemberSettings } from "../../settings";

/** A node observation without its etcd part. */
export type NodeWithoutEtcd = Omit<ObservedNode, "etcd">;

/** A member's node, and the probe sections that describe how the member runs. */
export interface MemberProbe {
  readonly settings: EtcdMemberSettings;
  readonly node: NodeWithoutEtcd;
  /** The parsed lines of the definition section. Undefined if the section is missing from the output, timed out or failed. */
  readonly definition: readonly ProbeRecord[] | undefined;
  /** The output of the service section. Empty if the section is missing from the output. */
  readonly service: string;
  /** Undefined if the node has no tool that can find the process. */
  readonly hasProcess: boolean | undefined;
}

/** The declaration of one kind of runner. */
export type RunnerOf<K extends EtcdMemberSettings["runner"]["kind"]> = Extract<
  EtcdMemberSettings["runner"],
  { readonly kind: K }
>;

/** The member's state according to its runner. */
export type ServiceState = Pick<
  EtcdService,
  "state" | "isPaused" | "isDisabled" | "atBoot" | "detail" | "restarts" | "isRestarting"
>;

/** Reads probe output for one kind of runner. */
export interface RunnerReader {
  /** Returns how the unit, manifest or job would start etcd. Undefined if it is missing or unreadable. */
  readLaunch(probe: MemberProbe): EtcdLaunch | undefined;
  /** Returns why the next start would not have the settings of that launch, or none of the site's settings. */
  findStartObstacle?(probe: MemberProbe): EtcdObstacle | undefined;
  /** Checks whether etcd's container still has a directory mounted that was since replaced on the host. */
  hasFormerDirectory?(probe: MemberProbe): boolean;
  /** Returns the member's definition: the settings that etcd starts with, including its initial cluster. */
  readDefinition(probe: MemberProbe): EtcdDefinition;
  /** Returns the state of the service, process or static pod that runs the member. */
  readService(probe: MemberProbe, definition: EtcdDefinition): ServiceState;
}
