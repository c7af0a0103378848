// The interface of an etcd step kind. It extends the generic StepKind with the step's impact on votes, its preconditions and the
// simulation of its effects (the atomic changes that make up the step). Each kind has its own module and is listed in kinds.ts.

import { type Disturbance, onNode } from "../../core/disturbance";
import type { StepKind } from "../../core/step-kind";
import type { AssessedMember, EtcdQuorum } from "../assessment";
import { type Planning, settingsOf } from "../planning";
import type { EtcdProbeSection } from "../probe-sections";
import type { EtcdMemberSettings } from "../settings";
import type { StepCondition } from "../step-condition";
import { type VoteCount, withoutVote } from "../vote-count";
import {
  changeNode,
  type EtcdEffectResult,
  type EtcdWorld,
  type EtcdWorldNode,
  happened,
  refused,
  worldNode,
} from "../world/etcd-world";
import type { ManifestMove } from "./manifests";

/**
 * The fields common to all etcd steps. Each step changes one node or waits. The plan is recomputed after each step. An ID that is not
 * known yet, such as the ID of a member that will be added, stays undefined until it has been observed.
 */
export interface EtcdStepBase {
  /** The node that the step runs on. */
  readonly node: string;
  /** One sentence that explains to the operator why the step is needed. */
  readonly reason: string;
  /**
   * The step's target. Together with the kind and the node, it identifies the step. It must not contain a changing value such as a
   * revision. Otherwise the same step would look new each time it is planned, and a plan that repeats it forever would go undetected.
   */
  readonly subject: string;
  /** The settings of the member on the step's node. */
  readonly at: EtcdMemberSettings;
  /** The preconditions. If undefined, only the step's own checks apply. */
  readonly condition?: StepCondition;
  /** True if an earlier etcd step comes first in the plan. This step must not run until the nodes are observed and planned again. */
  readonly isForecast?: true;
  /** True if the step failed before. It is retried once in each run, in case the cause was fixed. */
  readonly isRetry?: true;
  /** The probe timeout that the slowest node needs. The timeouts of the step's etcdctl calls scale with it. Absent: the default. */
  readonly probeTimeoutSeconds?: number;
}

/** Everything that defines an etcd step kind, except its template. */
export interface EtcdStepKind<Step extends EtcdStepBase & { readonly kind: string }, Effect extends string>
  extends StepKind<Step, Effect> {
  /**
   * The sections of the probe that the decision for this step rests on, besides the votes. They must have been read on every member, or
   * checked and found unchanged, since the last step or wait. For a wait: the sections that show its condition.
   */
  readonly needs: readonly EtcdProbeSection[];
  /** Replaces `effects` for a member with a separate WAL directory, which cannot be moved together with its data. */
  readonly effectsWithWal?: readonly Effect[];
  /** Returns the worst-case vote count after the step: a new voter does not vote yet, and an affected member is lost. */
  votesAfter(votes: VoteCount, step: Step, quorum: EtcdQuorum, members: readonly AssessedMember[]): VoteCount;
  /** Returns the vote count while the step runs, if it is lower than afterwards. */
  votesDuring?(votes: VoteCount, step: Step): VoteCount;
  /** Checks whether the step can never cost a vote, so it is safe however few members vote. Default: false. */
  isHarmless?(step: Step, before: VoteCount): boolean;
  /** True if the step is destructive, so a snapshot is taken first. */
  readonly takesAway?: true;
  /** Preconditions in addition to having enough votes left. The step's script checks them on the node before it changes anything. */
  readonly restsOn?: {
    /** The cluster must have quorum, even though the step costs no vote. */
    readonly quorum?: true;
    /** The node must still have the observed data. With `orNone`, a node that had no data must still have none. */
    readonly data?: { readonly orNone: boolean };
    /** If the step was planned without quorum, its member must still have no leader. */
    readonly noLeader?: true;
  };
  /** True if the step does not change its node: it only sends a cluster request, copies data or waits. */
  readonly sparesItsNode?: true;
  /** True if the step runs etcd's tools. */
  readonly needsTools?: true;
  /** Applies one effect to a simulated cluster (`world`). May assume that the step's node is reachable. */
  act(world: EtcdWorld, step: Step, effect: Effect): EtcdEffectResult;
  /** Returns one effect's manifest changes when etcd is a static pod. If there is no result, the effect is simulated with `act`. */
  moveManifests?(step: Step, effect: Effect): readonly ManifestMove[] | undefined;
}

export function keepVotes(votes: VoteCount): VoteCount {
  return votes;
}

/** Returns the vote count after a step that costs its node's vote, even temporarily. */
export function loseOwnVote(votes: VoteCount, { node }: EtcdStepBase): VoteCount {
  return withoutVote(votes, node);
}

export function disturbsVote(step: EtcdStepBase): readonly Disturbance[] {
  return onNode(step, "vote", "etcd");
}

export function disturbsVoteAndData(step: EtcdStepBase): readonly Disturbance[] {
  return [...disturbsVote(step), ...onNode(step, "data", step.at.dataDirectory)];
}

/** For a change to the cluster's members, leader or alarms, or to a member's set-up, that costs no vote. */
export function disturbsSettings(step: EtcdStepBase): readonly Disturbance[] {
  return onNode(step, "settings", "etcd");
}

/** Returns the fields common to all steps. */
export function stepOn<Kind extends string>(
  kind: Kind,
  planning: Planning,
  node: string,
  subject: string,
  reason: string,
): EtcdStepBase & { readonly kind: Kind } {
  return { kind, node, subject, reason, at: settingsOf(planning, node) };
}

/** Builds a simulated effect that changes only its own node. `change` returns the changed fields or an error message. */
export function changeOwnNode<Step extends EtcdStepBase, Effect>(
  change: (node: EtcdWorldNode, step: Step, effect: Effect, world: EtcdWorld) => Partial<EtcdWorldNode> | string,
) {
  return (world: EtcdWorld, step: Step, effect: Effect): EtcdEffectResult => {
    const changed = change(worldNode(world, step.node), step, effect, world);
    return typeof changed === "string" ? refused(world, changed) : happened(changeNode(world, step.node, changed));
  };
}
