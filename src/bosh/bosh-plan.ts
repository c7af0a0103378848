// Input and output types of the planner for BOSH deployments.

import type { Blocker } from "../core/blocker";
import type { LastingConsents } from "../core/consent/row";
import type { GateReason } from "../core/gate";
import type { Plan } from "../core/plan";
import type { Version } from "../core/version";
import type { Section } from "../nodes/observation";
import type { BoshAttempt } from "./attempt";
import type { boshReasons, causeReasons } from "./blocker-reasons";
import type { DiagnosedInstance } from "./condition";
import type { BoshInstance, DirectorCertificate, InstancePlacement, InstanceRef } from "./deployment";
import type { GroupQuorum, MonitObservation } from "./director-access";
import type { ManifestSummary } from "./manifest-summary";
import type { MaxInFlight } from "./max-in-flight";
import type { BoshProblem } from "./problem";
import type { ResurrectionState } from "./resurrection";
import type { BoshStep } from "./step";
import type { DirectorTask } from "./task";
import type { UnfinishedAction } from "./unfinished-action";

/** An instance group whose instances form a quorum, such as etcd masters or a Galera cluster. */
export interface QuorumGroup {
  readonly group: string;
  /** True if its members run etcd, so a snapshot can be taken. */
  readonly hasEtcd: boolean;
  /** True if the program declares no etcd for it. If its members cannot be queried, the agents' reports are then enough. */
  readonly isFound?: true;
}

export interface BoshDeploymentDeclaration {
  readonly deployment: string;
  readonly quorumGroups: readonly QuorumGroup[];
  /** Instances to start even if an operator stopped them. Other instances stay stopped if they were stopped on purpose. */
  readonly mustRun: readonly InstanceRef[];
  /** Repair even if more than one member of a quorum group is down. Members are still repaired one at a time. */
  /** The IDs of the accepted risks. */
  readonly accept?: readonly string[] | undefined;
  /** How often the health monitor reads resurrection configs. Default: 60. */
  readonly monitorIntervalSeconds?: number;
  /** One or more zones are down. Instead of querying each agent, one scan finds the problems. */
  readonly isMassRecovery: boolean;
}

/** The escalation path for one instance: the remedies (repairs of one or more steps) that a run may apply to it. */
export interface EscalationPath {
  readonly instance: InstanceRef;
  /** Each remedy is tried if the previous one did not help. Empty if the remedy is not known yet. */
  readonly remedies: readonly (readonly BoshStep[])[];
  /** True if the instance's agent was not queried, so a less disruptive step may turn out to be enough. */
  readonly isSuspected?: boolean;
  /** The most disruptive level allowed for this instance. The levels are listed in `harm` in steps/step-kind.ts. */
  readonly harmMax: number;
}

export interface BoshObservation {
  readonly directorUuid: string;
  /** The director's version; undefined for a development build. */
  readonly version?: Version | undefined;
  /** One message for each item that this client could not read from the director. */
  readonly unread?: readonly string[];
  /** The unfinished start, restart or recreate that left an instance stopped. Keyed by the instance's "group/uuid". */
  readonly unfinished?: ReadonlyMap<string, UnfinishedAction>;
  /** Only read if a cloud check may resolve problems on several instances. */
  readonly maxInFlight?: MaxInFlight | undefined;
  /** The instances as listed in the director's database, without querying any agent. */
  readonly placements: readonly InstancePlacement[];
  /** The full listing, which queries every agent; undefined if it was skipped or did not finish. */
  readonly instances: readonly BoshInstance[] | undefined;
  /** Why the full listing is missing. Completes "because ...". */
  readonly notListed: string | undefined;
  /** Problems from the most recent scan by any user; they may be stale. Undefined if they could not be read (see `unread`). */
  readonly problems: readonly BoshProblem[] | undefined;
  /** monit status, keyed by "group/uuid". Only has the instances that were inspected. */
  readonly monit: ReadonlyMap<string, MonitObservation>;
  /** Keyed by group. A quorum group without an entry counts as unknown. */
  readonly quorums: ReadonlyMap<string, GroupQuorum>;
  /** Whether each silent VM answers on the network, keyed by "group/uuid". No entry: unknown. */
  readonly probes?: ReadonlyMap<string, boolean> | undefined;
  readonly certificates?: readonly DirectorCertificate[] | undefined;
  /** The next two are only read if an instance needs repair, or to check whether one could be repaired. */
  readonly manifest?: Section<ManifestSummary> | undefined;
  /** What the agents of other deployments do, if none of this deployment responds. */
  readonly otherAgents?: "respond" | "silent" | undefined;
  /** The deployment's queued and running tasks, except read-only ones. */
  readonly tasks: readonly DirectorTask[];
  readonly resurrection: ResurrectionState;
  /** True if this run has paused the resurrector and has not resumed it yet. */
  readonly isPauseOurs: boolean;
  /** The steps taken so far in this run, oldest first. */
  readonly attempts: readonly BoshAttempt[];
  /** The escalation paths that the operator approved; undefined in a preview. */
  readonly agreed?: readonly EscalationPath[] | undefined;
  /** The `lasting` consents of this run's previous plan. */
  readonly lasting?: LastingConsents | undefined;
  /**
   * The last task that may have repaired an instance, or 0. It tells one outage from the next, because a reboot changes no other ID. Only
   * read if an instance needs repair.
   */
  readonly lastRepairId?: number | undefined;
}

export interface DeploymentCase {
  readonly declaration: BoshDeploymentDeclaration;
  readonly observation: BoshObservation;
}

/** A cause of faults that lies outside the VMs, or that a new VM would have too. */
export interface BoshCause {
  readonly code: keyof typeof causeReasons;
  /** The deployment, a zone, a quorum group or an instance. */
  readonly where: string;
  readonly text: string;
  /** The instances whose condition it explains. */
  readonly explains: readonly DiagnosedInstance[];
  /** The instances whose remedies it defeats. */
  readonly affects: readonly DiagnosedInstance[];
  /** The lowest harm level of those remedies. Undefined if it defeats none. */
  readonly defeats: number | undefined;
}

/** The declaration has the quorum groups that were found, too. */
export interface DiagnosedCase extends DeploymentCase {
  readonly diagnoses: readonly DiagnosedInstance[];
  readonly causes: readonly BoshCause[];
}

/** Stable blocker codes. */
export type BoshBlockerReason = keyof typeof boshReasons | "several-nodes-down" | GateReason;

export type BoshBlocker = Blocker<BoshBlockerReason>;

/** The plan for one deployment. Its drifts are the instances that need repair or are still starting. */
export interface BoshPlan extends Plan<DiagnosedInstance, BoshStep, BoshBlockerReason> {
  /** Every instance, sorted by name. */
  readonly diagnoses: readonly DiagnosedInstance[];
  readonly causes?: readonly BoshCause[];
  /**
   * Blockers for repairs that must wait until a ControlPlane resource has repaired etcd. They are kept out of
   * `blockers`, because they must not block that etcd repair.
   */
  readonly putOff: readonly BoshBlocker[];
  /** The accepted risks whose consent lasts to the end of the run. Default: none. */
  readonly lasting?: LastingConsents;
}
