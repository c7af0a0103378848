// Rules that hold a planned step, which means that the repair loop does not run it for now. Only these rules make the loop skip a step.
// They depend on what the run has done so far. The rules that need only an observation are in the planner.

import { isEqualJson, type JsonValue } from "../../core/json";
import { isEtcdStep } from "../../etcd/steps";
import type { NodeObservation } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import { awaitsPause } from "../plan/boot/order";
import {
  type ChangeStep,
  isFileChange,
  isFileLoad,
  isForecast,
  isTakeBack,
  isWait,
  podOfStep,
  type Step,
  stepKey,
} from "../step";
import type { Joiners } from "./joiners";
import type { Turns } from "./turns";

/**
 * How often one run may apply the same etcd step before it counts as looping. A repeat can be legitimate: a member may be started once
 * for a snapshot, and again to join the cluster.
 */
const etcdRepetitionsMax = 3;

/** The current plan, and what the run has done so far. */
interface RunFacts {
  readonly plan: Plan;
  readonly observations: readonly NodeObservation[];
  readonly applied: readonly ChangeStep[];
  /** Nodes that the run has given up on. */
  readonly givenUp: ReadonlySet<string>;
  /** The keys of the steps that failed but are only skipped, because no other step depends on them. */
  readonly skipped: ReadonlySet<string>;
  /** Nodes whose etcd member has already been retried after a failed start. */
  readonly retried: ReadonlySet<string>;
  readonly turns: Turns;
  readonly joiners: Joiners;
}

type RunHold =
  /** The step's turn has not come, or the reason has been reported already. */
  | { readonly kind: "skipped" }
  /** The run fails with this message if the step is still held when the run ends. */
  | { readonly kind: "manifest-unproven" | "member-not-joined"; readonly node: string; readonly message: string }
  /** The run gives up on the step. */
  | { readonly kind: "step-repeated"; readonly node: string; readonly message: string };

const skipped: RunHold = { kind: "skipped" };

/** The first rule that holds a step wins. */
const rules: readonly ((step: Step, facts: RunFacts) => RunHold | undefined)[] = [
  holdAfterFailure,
  holdUntilPaused,
  holdForecast,
  holdSecondRetry,
  holdNeedlessRetry,
  holdOutOfTurn,
  holdRepeatedJoin,
  holdRepeatedStep,
];

/** Returns why the step may not run now, or undefined if it may. */
export function findRunHold(step: Step, facts: RunFacts): RunHold | undefined {
  for (const rule of rules) {
    const hold = rule(step, facts);
    if (hold !== undefined) return hold;
  }
  return undefined;
}

// guard: hold-after-failure
function holdAfterFailure(step: Step, facts: RunFacts): RunHold | undefined {
  const isOut = facts.givenUp.has(step.node) && !isTakeBack(step);
  return isOut || facts.skipped.has(stepKey(step)) ? skipped : undefined;
}

/**
 * Holds a step that could boot etcd until etcd is paused (kept from starting). The step that pauses etcd comes earlier in the plan, but
 * another rule may have held it.
 */
// guard: hold-until-paused
function holdUntilPaused(step: Step, { plan }: RunFacts): RunHold | undefined {
  return awaitsPause(step, plan.etcd?.boot) ? skipped : undefined;
}

/** Holds a forecast: a later step that the plan only displays. It never runs from this plan, even if all earlier steps are held. */
// guard: hold-forecast
function holdForecast(step: Step): RunHold | undefined {
  return isForecast(step) ? skipped : undefined;
}

/** A member that fails to start gets one retry in each run. */
// guard: hold-second-retry
function holdSecondRetry(step: Step, { retried }: RunFacts): RunHold | undefined {
  return isEtcdStep(step) && step.isRetry === true && retried.has(step.node) ? skipped : undefined;
}

/** The kubelet is not restarted to end a back-off that began in this run: those pods have just been tried. */
// guard: hold-needless-retry
function holdNeedlessRetry(step: Step, { applied }: RunFacts): RunHold | undefined {
  if (step.kind !== "restartService" || step.retriedPods === undefined) return undefined;
  const own = applied.filter(({ node }) => node === step.node);
  const wasStarted = own.some(
    (earlier) =>
      (earlier.kind === "startService" || earlier.kind === "restartService") && earlier.service === step.service,
  );
  const wasTried = (pod: string) =>
    own.some((earlier) => (earlier.kind === "etcdStartMember" ? pod === "etcd" : podOfStep(earlier) === pod));
  return wasStarted || step.retriedPods.every(wasTried) ? skipped : undefined;
}

/** One node is changed at a time, and a change that has failed on one node is not made where its pod still runs. */
function holdOutOfTurn(step: Step, { turns, plan }: RunFacts): RunHold | undefined {
  const hold = turns.hold(step, plan);
  return hold?.message === undefined
    ? hold && skipped
    : { kind: "manifest-unproven", node: step.node, message: hold.message };
}

/**
 * A new member that fails to join is not removed and added again in the same run. The snapshot that would precede the removal is held
 * too: a member can look broken for one round while it writes its first files, and a large snapshot takes minutes.
 */
// guard: hold-repeated-join
function holdRepeatedJoin(step: Step, { joiners, observations, plan }: RunFacts): RunHold | undefined {
  const find = (candidate: Step | undefined) =>
    candidate !== undefined && isEtcdStep(candidate) && !isWait(candidate) && !joiners.isRepair(candidate, plan)
      ? joiners.findRepeat(candidate, observations)
      : undefined;
  const repeat = find(step) ?? (step.kind === "etcdSaveSnapshot" ? find(plan.etcd?.chain[1]) : undefined);
  return repeat && { kind: "member-not-joined", ...repeat };
}

/** If an applied step is needed again, something else on the node is reverting it, so the run gives up on the step. */
// guard: hold-repeated-step
function holdRepeatedStep(step: Step, { applied }: RunFacts): RunHold | undefined {
  if (isWait(step)) return undefined;
  const since = applied.findLastIndex((earlier) => isReasonToRepeat(earlier, step)) + 1;
  const isSame = (earlier: Step) =>
    stepKey(earlier) === stepKey(step) &&
    isTakeBack(earlier) === isTakeBack(step) &&
    isEqualJson(contentOf(earlier), contentOf(step));
  const count = applied.slice(since).filter(isSame).length;
  // A reader that still fails keeps its load in the plan. Its wait reports the failure.
  if (count > 0 && isFileLoad(step)) return skipped;
  if (count < (isEtcdStep(step) ? etcdRepetitionsMax : 1)) return undefined;
  const problem = `a step that this run already applied is needed again (${step.reason})`;
  const message = `node ${step.node}: ${problem}; something else on the node is reverting the change`;
  return { kind: "step-repeated", node: step.node, message };
}

/** A repair may write a part of the declared manifest or file, and a revert the rest. */
function contentOf(step: Step): JsonValue {
  if (step.kind === "writeManifest") return step.manifest;
  return step.kind === "writeFile" && step.source.kind === "text" ? step.source.text : null;
}

/** Checks whether `step` may be needed again to load what `earlier` changed. */
function isReasonToRepeat(earlier: ChangeStep, step: Step): boolean {
  // A pod that was restarted for a backup's files has then cached the old cluster's objects.
  if (step.kind === "restartPod" && earlier.kind === "etcdRestoreSnapshot") return true;
  if (earlier.node !== step.node) return false;
  if (isFileLoad(step) || step.kind === "startService" || step.kind === "settleFiles") return isFileChange(earlier);
  return step.kind === "restartService" && earlier.kind !== "restartService";
}
