// Types for a control plane's plan: its steps, its blockers, and the problems that no step can repair.

import type { Blocker as CoreBlocker } from "../core/blocker";
import type { Finding } from "../core/finding";
import type { Plan as RepairPlan } from "../core/plan";
import type { EtcdAssessment } from "../etcd/assessment";
import type { EtcdBlockerReason, EtcdDrift, EtcdPlan } from "../etcd/etcd-plan";
import type { EtcdRunner } from "../etcd/runners";
import type { EtcdStep } from "../etcd/steps";
import type { NodeDrift } from "../nodes/drift";
import { isFileDrift } from "../nodes/files/drift";
import type { LiveChange } from "../nodes/live-change";
import type { NodeObservation } from "../nodes/observation";
import type { Obstacle } from "../nodes/obstacle";
import type { RestoreRecord } from "../nodes/restore-record";
import type { controlPlaneReasons } from "./blocker-reasons";
import type { Step, WaitStep } from "./step";

/** A difference from the declaration, on one node or in the etcd cluster. */
export type Drift = NodeDrift | EtcdDrift;

/** Stable blocker codes. */
export type BlockerReason = keyof typeof controlPlaneReasons | EtcdBlockerReason;

export interface Blocker extends CoreBlocker<BlockerReason> {
  /** The part of the observation that is missing, for "observation-unknown". */
  readonly section?: string;
  /** The message without its node, for a finding, which prints `where` itself. Absent once the plan is worded. */
  readonly cause?: string;
}

/** Returns the texts of a blocker that `doctor` may report as a fault of the node. */
export function aboutNode(node: string, cause: string): Required<Pick<Blocker, "message" | "cause">> {
  return { message: `node ${node}: ${cause}`, cause };
}

/** Returns the first blocker with each message. */
export function distinctBlockers(blockers: readonly Blocker[]): readonly Blocker[] {
  return [...Map.groupBy(blockers, ({ message }) => message).values()].flatMap((same) => same.slice(0, 1));
}

export interface Plan extends RepairPlan<Drift, Step, BlockerReason> {
  readonly blockers: readonly Blocker[];
  /** Faults that no step can repair, such as a crash-looping pod whose manifest matches the declaration. `about` names the pod. */
  readonly problems: readonly Finding[];
  /** The known causes that keep a component from starting, and that no step removes. */
  readonly obstacles?: readonly Obstacle[];
  /** The waits that were left out because of an obstacle. A run still makes them until it has confirmed the obstacle. */
  readonly defeatedWaits?: readonly WaitStep[];
  /** Live changes that `up` does not revert, although they are missing from the declaration. Absent if the declaration is up to date. */
  readonly outdated?: readonly LiveChange[];
  readonly outdatedFiles?: readonly Pick<LiveChange, "node" | "pod" | "setting">[];
  /** The manifests and files that are on a node and differ from the declaration. */
  readonly differences?: readonly PlannedDifference[];
  /** The edits and reverts that follow the repairs. Only a preview has them. A run plans them once the repairs have ended. */
  readonly laterSteps?: readonly Step[];
  /** The record of a restore that `nodes` lack. If it is undefined, theirs is removed. `isRecorded`: another node has it. */
  readonly restoreRecord?: {
    readonly record: RestoreRecord | undefined;
    readonly nodes: readonly string[];
    readonly isRecorded: boolean;
  };
  /** True if the plan must be made again with the results of the API checks. */
  readonly needsApiChecks?: true;
  /** The observations with the results of the API checks, if those were made for this plan. */
  readonly checked?: readonly NodeObservation[];
  /** The etcd assessment and sub-plan. Undefined if etcd is not declared. */
  readonly etcd?: {
    readonly assessment: EtcdAssessment;
    readonly foreign?: EtcdPlan["foreign"];
    /** The etcd steps in order, also listed in `steps`. Only the first may run before the nodes are observed again. */
    readonly chain: readonly EtcdStep[];
    /** The same steps if no certificate repair held them back. A backup's files take the place of that repair. */
    readonly chainAfterFiles: readonly EtcdStep[];
    readonly boot: BootGuard;
  };
}

export interface PlannedDifference {
  readonly node: string;
  readonly part: "manifest" | "content" | "attributes";
  /** The name of a pod, or the path of a file. */
  readonly subject: string;
  readonly kind: "fault" | "edit" | "working-change";
  /** With any answer but "apply", the plan's steps leave it as it is. */
  readonly answer: "apply" | "later" | "leave" | "hold";
  /** The time since the manifest or file was last changed. */
  readonly ageSeconds: number | undefined;
}

/** The nodes on which etcd must be paused (kept from starting) before any step that could boot it, such as starting the kubelet. */
export interface BootGuard {
  readonly runner: EtcdRunner;
  /** Node -> the step that pauses etcd there. A node is listed until that step has taken effect. */
  readonly pauses: Readonly<Record<string, EtcdStep>>;
}

/** The kind of problem for a pod that the kubelet restarts by itself after its back-off. */
export const podBackOffKind = "pod-back-off";

/** Checks whether the problem is about a pod that the kubelet will restart by itself. */
export function isRetried({ kind }: Finding): boolean {
  return kind === podBackOffKind;
}

export function differenceKey({ node, part, subject }: Pick<PlannedDifference, "node" | "part" | "subject">): string {
  return `${node} ${part} ${subject}`;
}

/** Returns the key of the difference that the drift reports, if any. */
export function driftKey(drift: Drift): string | undefined {
  const { node } = drift;
  if (drift.kind === "manifest-differs") return differenceKey({ node, part: "manifest", subject: drift.pod });
  if (!isFileDrift(drift) || drift.kind === "file-pending") return undefined;
  return differenceKey({
    node,
    part: drift.kind === "file-attributes" ? "attributes" : "content",
    subject: drift.path,
  });
}

export function isWithoutQuorum({ etcd }: Plan): boolean {
  return etcd !== undefined && etcd.assessment.quorum === undefined;
}

/** Checks whether the plan has no drifts, steps, blockers or problems. */
export function isSettled(plan: Plan): boolean {
  return (
    plan.drifts.length === 0 && plan.steps.length === 0 && plan.blockers.length === 0 && plan.problems.length === 0
  );
}
