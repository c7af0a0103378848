// The only place where steps are removed from a control plane's plan. Each rule names the steps to hold back, and sees only the steps
// that earlier rules kept. Stages and their rules are listed in the order in which they apply. The rules that depend on what a run has
// done so far are in converge/run-holds.ts.

import { withAccepted } from "../../../core/consent";
import { invariantError } from "../../../core/errors";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { Step } from "../../step";
import { holdUnpausedStarts } from "../boot/order";
import { holdLaterStages } from "../changes/rollout";
import { holdRisks } from "../gate";
import { holdNodeRisks } from "../gate/node";
import { holdDataChanges, type RestoreFacts } from "../restore/propose";
import { holdEndedRestore } from "../restore/record";
import { holdUnapproved } from "../scope/agreed-plan";
import { holdIgnored } from "../scope/leave-alone";
import { holdOtherNodes } from "../scope/limit";
import { holdUndeclared } from "../scope/partial-plans";
import { holdUnrehearsed } from "../scope/unrehearsed";
import { holdDefeated } from "./cause-rules";
import { holdChainForUnreadyNodes, holdChainWhileLocked, holdWaitsWithoutQuorum } from "./etcd-rules";
import type { PassFacts, ScopeFacts } from "./facts";
import type { Hold, PlanHold } from "./hold";
import {
  holdEtcdOwnedSteps,
  holdLockedNode,
  holdRolloutManifests,
  holdSecondStart,
  holdUnsafeEnables,
  holdUnverifiedMachine,
  holdWritersDuringRestore,
} from "./node-rules";
import { holdRefusedPods, holdUnrelatedToUndo } from "./pod-rules";

/** The etcd chain (the ordered steps that repair etcd). These rules apply before the steps of each node are planned. */
export const applyRenewalRules = listStage([holdChainForUnreadyNodes]);

/** The steps of each node. */
export const applyNodeRules = listStage([
  holdLockedNode,
  holdUnverifiedMachine,
  holdRolloutManifests,
  holdEtcdOwnedSteps,
  holdUnsafeEnables,
  holdWritersDuringRestore,
  holdNodeRisks,
  holdSecondStart,
]);

/** The etcd chain, once the blockers of all nodes are known. */
export const applyLockRules = listStage([holdChainWhileLocked]);

/** The nodes' steps and the chain, joined into one plan. */
export const applyQuorumRules = planStage<void>([holdWaitsWithoutQuorum]);
export const applyCauseRules = planStage<void>([holdDefeated]);

/** Declared changes that are refused or belong to a later stage of a rollout. */
export const applyChangeRules = planStage([holdRefusedPods, holdLaterStages]);

/** A restore that has ended, and a restore of files alone. */
export const applyRestoreRules = planStage<RestoreFacts>([holdEndedRestore, holdDataChanges]);

/** Steps that this resource or this run is not allowed to run. */
export const applyScopeRules = planStage<ScopeFacts>([holdUndeclared, holdIgnored, holdOtherNodes]);

const applyRiskRules = planStage([holdRisks]);

export const applyApprovalRules = planStage<ScopeFacts>([holdUnapproved]);

export type Pass = (plan: Plan, facts: PassFacts) => Plan;

/** Returns the gate as a pass. The `later` passes see its result, but can neither add a step nor drop one of its refusals. */
export function gateThen(...later: readonly Pass[]): Pass {
  return (proposed, facts) => {
    const gated = facts.skipsGate === true ? proposed : applyRiskRules(proposed, facts);
    const refusals = gated.blockers.slice(proposed.blockers.length);
    let plan = withAccepted(gated, facts.consents);
    for (const pass of later) {
      const next = pass(plan, facts);
      // guard: bypass-gate
      if (next.steps.some((step) => !gated.steps.includes(step)))
        throw invariantError("a step was added after the gate");
      const dropped = refusals.filter(({ message }) => !next.blockers.some((kept) => kept.message === message));
      plan = applyHold(next, { steps: [], blockers: dropped });
    }
    return plan;
  };
}

/** Only for `up`, when the rehearsal of the plan in the simulator failed or could not run. */
export const applyRehearsalRules = planStage([holdUnrehearsed]);

/** Only for `undo`. */
export const applyUndoRules = planStage([holdUnrelatedToUndo]);

interface Remaining<S> {
  readonly steps: readonly S[];
  readonly blockers: readonly Blocker[];
}

/** Returns a function that applies the rules to a list of steps that is not part of a plan yet. */
function listStage<Kind extends Step, Facts>(rules: readonly ((steps: readonly Kind[], facts: Facts) => Hold)[]) {
  return <S extends Kind>(planned: readonly S[], facts: Facts): Remaining<S> => {
    let steps = planned;
    const blockers: Blocker[] = [];
    for (const rule of rules) {
      const hold = rule(steps, facts);
      steps = without(steps, hold);
      blockers.push(...(hold.blockers ?? []));
    }
    return { steps, blockers };
  };
}

/**
 * Returns a function that applies the rules to a plan. If a rule removes the step that pauses etcd (keeps it from starting) on a node,
 * the function also removes the steps that could boot etcd there.
 */
function planStage<Facts>(rules: readonly ((plan: Plan, facts: Facts) => PlanHold)[]) {
  return (planned: Plan, facts: Facts): Plan => {
    let plan = planned;
    for (const rule of rules) plan = applyHold(plan, rule(plan, facts));
    return applyHold(plan, holdUnpausedStarts(plan));
  };
}

function applyHold(plan: Plan, hold: PlanHold): Plan {
  const { blockers = [], notes = [], deferred = [] } = hold;
  if (hold.steps.length + blockers.length + notes.length + deferred.length === 0) return plan;
  return {
    ...plan,
    steps: [...without(plan.steps, hold), ...deferred],
    blockers: [...plan.blockers, ...blockers],
    notes: [...plan.notes, ...notes],
    ...(hold.defeatedWaits && { defeatedWaits: hold.defeatedWaits }),
    ...(plan.etcd && { etcd: { ...plan.etcd, chain: without(plan.etcd.chain, hold) } }),
  };
}

function without<S extends Step>(steps: readonly S[], hold: Hold): readonly S[] {
  return steps.filter((step) => !hold.steps.includes(step));
}
