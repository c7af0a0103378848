// What one kind of step of the etcd plan is, beside what every kind of step says of itself: what it does to the votes, what it
// rests on, and what its effects do in a simulated cluster. A module a kind; kinds.ts lists them.

import type { StepKind } from "../../core/step-kind";
import type { AssessedMember, EtcdQuorum } from "../assessment";
import { type Ballot, withoutVote } from "../ballot";
import { type Planning, settingsOf } from "../planning";
import type { EtcdMemberSettings } from "../settings";
import type { StepCondition } from "../step-condition";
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
 * What all steps of the etcd plan have. Each changes one node, or waits. Ids that only a later observation can know are undefined
 * until then: the plan is made anew after each step.
 */
export interface EtcdStepBase {
  /** The node that it runs on. */
  readonly node: string;
  /** Why, in the operator's words, one sentence. */
  readonly reason: string;
  /**
   * What it is about: with kind and node it tells two steps apart. Nothing that moves while clients write, such as a revision:
   * a step that is planned again would not be known again, and nothing would end a loop.
   */
  readonly subject: string;
  /** The member of the node that it runs on. */
  readonly at: EtcdMemberSettings;
  /** What has to hold when it begins; undefined: nothing but what the step itself looks at. */
  readonly condition?: StepCondition;
  /** True: it comes behind another of its chain and must not run before everything was observed and planned anew. */
  readonly isForecast?: true;
  /** True: it failed before, and is tried once in each run in case the cause was fixed. */
  readonly isRetry?: true;
  /** The probe timeout that the slowest node needs; the step's etcdctl calls scale with it. Absent: the default. */
  readonly probeTimeoutSeconds?: number;
}

/** All that is known of one kind of step of the etcd plan beside its template. */
export interface EtcdStepKind<Step extends EtcdStepBase & { readonly kind: string }, Effect extends string>
  extends StepKind<Step, Effect> {
  /** The ballot after it, at worst: a new voter is not expected to vote, a member that is touched is expected to be lost. */
  ballotAfter(ballot: Ballot, step: Step, quorum: EtcdQuorum, members: readonly AssessedMember[]): Ballot;
  /** The ballot while it runs, where that is less than after it. */
  ballotMeanwhile?(ballot: Ballot, step: Step): Ballot;
  /** Can it only add a vote, or change nobody's? It then costs no quorum, however few are known to vote. Absent: no. */
  isHarmless?(step: Step, before: Ballot): boolean;
  /** Something is gone after it that only a snapshot still has: one is taken before. */
  readonly takesAway?: true;
  /** What it rests on beside the votes that it leaves: that is asked for again on the node, before the first effect. */
  readonly restsOn?: {
    /** A quorum, although it costs it no vote. */
    readonly quorum?: true;
    /** The data that was seen on its node, or that there was none where `orNone` is true. */
    readonly data?: { readonly orNone: boolean };
    /** Where it is planned without a quorum: that nobody leads its member. */
    readonly noLeader?: true;
  };
  /** It changes nothing of the node that it runs on: it asks the cluster, copies data, or waits. Absent: it does. */
  readonly sparesItsNode?: true;
  /** It asks etcd's tools to do something. */
  readonly needsTools?: true;
  /** What one of its effects does in a simulated cluster, on a node that is in reach. */
  act(world: EtcdWorld, step: Step, effect: Effect): EtcdEffectResult;
  /** What one of its effects does to manifests where a kubelet runs etcd; undefined: it does to etcd what `act` says. */
  moveManifests?(step: Step, effect: Effect): readonly ManifestMove[] | undefined;
}

export function keepVotes(ballot: Ballot): Ballot {
  return ballot;
}

/** The ballot after a step that takes its own node's vote away, if only for a while. */
export function loseOwnVote(ballot: Ballot, { node }: EtcdStepBase): Ballot {
  return withoutVote(ballot, node);
}

/** What every step is made with. */
export function stepOn<Kind extends string>(
  kind: Kind,
  planning: Planning,
  node: string,
  subject: string,
  reason: string,
): EtcdStepBase & { readonly kind: Kind } {
  return { kind, node, subject, reason, at: settingsOf(planning, node) };
}

/** What an effect does that changes its own node and nothing else: the fields that it changes, or why it is refused. */
export function changeOwnNode<Step extends EtcdStepBase, Effect>(
  change: (node: EtcdWorldNode, step: Step, effect: Effect, world: EtcdWorld) => Partial<EtcdWorldNode> | string,
) {
  return (world: EtcdWorld, step: Step, effect: Effect): EtcdEffectResult => {
    const changed = change(worldNode(world, step.node), step, effect, world);
    return typeof changed === "string" ? refused(world, changed) : happened(changeNode(world, step.node, changed));
  };
}
