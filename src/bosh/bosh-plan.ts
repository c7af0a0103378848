// What a repair of a BOSH deployment is planned from and what comes out.

import type { Blocker } from "../core/blocker";
import type { Plan } from "../core/plan";
import type { Version } from "../core/version";
import type { BoshAttempt } from "./attempt";
import type { boshReasons } from "./blocker-reasons";
import type { DiagnosedInstance } from "./condition";
import type { BoshInstance, InstancePlacement, InstanceRef } from "./deployment";
import type { GroupQuorum, MonitObservation } from "./director-access";
import type { MaxInFlight } from "./max-in-flight";
import type { BoshProblem } from "./problem";
import type { ResurrectionState } from "./resurrection";
import type { BoshStep } from "./step";
import type { DirectorTask } from "./task";
import type { UnfinishedAction } from "./unfinished-action";

/** A group whose instances form a quorum: etcd masters, a Galera cluster. */
export interface QuorumGroup {
  readonly group: string;
  /** True when its members run an etcd that a snapshot can be taken of. */
  readonly hasEtcd: boolean;
}

export interface BoshDeploymentDeclaration {
  readonly deployment: string;
  readonly quorumGroups: readonly QuorumGroup[];
  /** Instances that have to run even if somebody stopped them; all others may be stopped on purpose. */
  readonly mustRun: readonly InstanceRef[];
  /** Repair although more than one member of a quorum group is down; still one after the other. */
  readonly repairSeveral: boolean;
  /** How often the health monitor reads resurrection configs; undefined: once a minute. */
  readonly monitorIntervalSeconds?: number;
  /** A zone or more is out: nothing is asked of each VM; one scan finds who is silent and all are answered at once. */
  readonly isMassRecovery: boolean;
}

/** What may be done to an instance before a run ends. */
export interface Prospect {
  readonly instance: InstanceRef;
  /** In order, each for when the one before did not help; empty: what it needs is known only later. */
  readonly remedies: readonly (readonly BoshStep[])[];
  /** Its agent was not asked, so it may turn out to need a milder step instead. */
  readonly isSuspected?: boolean;
  /** Nothing that does more harm is done to it. */
  readonly harmMax: number;
}

export interface BoshObservation {
  /** The director's version; undefined for a development build. */
  readonly version?: Version | undefined;
  /** What the director did not show to this client, one sentence each. Absent: nothing. */
  readonly unread?: readonly string[];
  /** By "group/uuid": the action that left a stopped instance so. Absent: none. */
  readonly unfinished?: ReadonlyMap<string, UnfinishedAction>;
  /** Read only where a cloud check may work on several instances. */
  readonly maxInFlight?: MaxInFlight | undefined;
  /** The synchronous listing. */
  readonly placements: readonly InstancePlacement[];
  /** The full listing; undefined when the director was spared it or did not finish it. */
  readonly instances: readonly BoshInstance[] | undefined;
  /** Why there is no full listing, completing "because ..."; undefined when there is one. */
  readonly notListed: string | undefined;
  /** Problems on record: those of the last scan, whoever made it, so they may be old news. Empty also where `unread` names them. */
  readonly problems: readonly BoshProblem[];
  /** What monit says, by "group/uuid"; only for instances that were looked at. */
  readonly monit: ReadonlyMap<string, MonitObservation>;
  /** By group; a quorum group without an entry counts as unknown. */
  readonly quorums: ReadonlyMap<string, GroupQuorum>;
  /** Tasks of the deployment that are queued or under way and not mere looks. */
  readonly tasks: readonly DirectorTask[];
  readonly resurrection: ResurrectionState;
  /** Did this very run set the pause that is in force? A pause of anybody else was left behind. */
  readonly isPauseOurs: boolean;
  /** What was done so far in this run, oldest first. */
  readonly attempts: readonly BoshAttempt[];
  /** What the operator has agreed to; undefined before that, when a plan is made to be shown. */
  readonly agreed?: readonly Prospect[] | undefined;
}

/** Stable names of the reasons not to act. */
export type BoshBlockerReason = keyof typeof boshReasons | "several-nodes-down";

export type BoshBlocker = Blocker<BoshBlockerReason>;

/** The whole plan for one deployment. Its drifts are the instances that a repair is for, and those that still start. */
export interface BoshPlan extends Plan<DiagnosedInstance, BoshStep, BoshBlockerReason> {
  /** Every instance, sorted by name. */
  readonly diagnoses: readonly DiagnosedInstance[];
  /** What waits for the etcd of other members, which the plan of their ControlPlane mends: no reason to keep that from running. */
  readonly putOff: readonly BoshBlocker[];
}
