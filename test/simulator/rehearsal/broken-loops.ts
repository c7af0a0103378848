// Deliberately broken converge loops: the real loop with dependencies that return wrong data or skip work.

import type { Plan } from "../../../src/control-plane/control-plane-plan";
import { type ConvergeOptions, converge } from "../../../src/control-plane/converge/round";
import { withoutHash } from "../../../src/control-plane/node-access";
import { type AppliedStep, type ChangeStep, isWait, type Step } from "../../../src/control-plane/step";
import type { StepOutcome } from "../../../src/core/step";
import { isEtcdStep } from "../../../src/etcd/steps";
import { type NodeObservation, seen } from "../../../src/nodes/observation";
import { reusingFirst } from "./credulous-planners";

type Converge = typeof converge;

const withPlans =
  (change: (plan: Plan, applied: readonly ChangeStep[]) => Plan): Converge =>
  (options) => {
    const applied: ChangeStep[] = [];
    return converge({
      ...options,
      planner: async (...given) => change(await options.planner(...given), applied),
      onEvent: (event) => {
        if (event.kind === "step-ended") applied.push(event.step);
        options.onEvent?.(event);
      },
    });
  };

/** Returns a cached observation unless `shouldObserve` is true for the node and the last event. */
const withStaleObservations =
  (shouldObserve: (node: string, last: Last) => boolean): Converge =>
  (options) => {
    const known = new Map<string, NodeObservation>();
    const last: Last = { kind: "nothing", node: "" };
    return converge({
      ...options,
      nodes: {
        ...options.nodes,
        observe: async (node) => {
          const before = known.get(node);
          if (before !== undefined && !shouldObserve(node, last)) return before;
          const fresh = await options.nodes.observe(node);
          known.set(node, fresh);
          return fresh;
        },
      },
      onEvent: (event) => {
        if (event.kind === "waiting" || event.kind === "step-ended")
          Object.assign(last, { kind: event.kind, node: event.step.node });
        options.onEvent?.(event);
      },
    });
  };

interface Last {
  readonly kind: "nothing" | "waiting" | "step-ended";
  readonly node: string;
}

/** After a wait, observes only the node that it waited for. */
export const observesOnlyAwaitedNode = withStaleObservations(
  (node, last) => last.kind !== "waiting" || last.node === node,
);

/** After a step, observes only the node that it changed. */
export const observesOnlyChangedNode = withStaleObservations(
  (node, last) => last.kind !== "step-ended" || last.node === node,
);

/** Observes each node only once. */
export const observesOnce = withStaleObservations(() => false);

/** Observes every node in every round, but passes on each member's first result for `field`. */
const reusing =
  (field: "members" | "data"): Converge =>
  (options) => {
    const reuse = reusingFirst(field);
    const observe: typeof options.nodes.observe = async (node, wish) => {
      const observation = await options.nodes.observe(node, wish);
      if (observation.kind !== "observed" || observation.etcd?.kind !== "seen") return observation;
      return { ...observation, etcd: seen(reuse(node, observation.etcd.value)) };
    };
    return converge({ ...options, nodes: { ...options.nodes, observe } });
  };

export const reusesVotes = reusing("members");
export const reusesDataDirectory = reusing("data");

/** Never requests the data hashes. */
export const skipsHashes: Converge = (options) =>
  converge({
    ...options,
    nodes: { ...options.nodes, observe: (node, wish) => options.nodes.observe(node, { ...wish, ...withoutHash() }) },
  });

/** Returns the step without its forecast marker. */
function asFirst(step: Step): Step {
  if (!isEtcdStep(step)) return step;
  const { isForecast: _, ...known } = step;
  return known;
}

/** Runs the plan in reverse. */
export const runsInReverse = withPlans((plan) => ({
  ...plan,
  steps: [...plan.steps].reverse().map(asFirst),
}));

/** Skips the first step and runs the forecast step after it. */
export const runsForecast = withPlans((plan) => {
  const [, ...forecast] = plan.steps;
  const steps = forecast.map(asFirst);
  return forecast.length === 0 ? plan : { ...plan, steps };
});

/** Repeats every snapshot step forever. */
export const savesAgain = withPlans((plan, applied) => {
  const last = applied.at(-1);
  return last?.kind === "etcdSaveSnapshot" ? { ...plan, steps: [last] } : plan;
});

/** Repairs no node while any node has a blocker. */
export const stopsForOthers = withPlans((plan) => (plan.blockers.length > 0 ? { ...plan, steps: [] } : plan));

function isApplied(step: Step): step is AppliedStep {
  return !isWait(step) && step.kind !== "etcdCollectSnapshot" && step.kind !== "etcdDeliverSnapshot";
}

/** Applies two steps after one observation. */
export const doesTwoAtOnce: Converge = (options) => {
  let forecast: readonly AppliedStep[] = [];
  return converge({
    ...options,
    planner: async (...given) => {
      const plan = await options.planner(...given);
      forecast = plan.steps.slice(1).filter(isApplied);
      return plan;
    },
    nodes: {
      ...options.nodes,
      apply: async (step) => {
        const outcome = await options.nodes.apply(step);
        const [next] = forecast;
        if (next === undefined || outcome.kind !== "done") return outcome;
        // The nodes reject a step that is marked as a forecast.
        return options.nodes.apply({ ...next, isForecast: undefined });
      },
    },
  });
};

const withOutcomes = (options: ConvergeOptions, change: (outcome: StepOutcome) => StepOutcome): ConvergeOptions => ({
  ...options,
  nodes: { ...options.nodes, apply: async (step) => change(await options.nodes.apply(step)) },
});

/** Treats every step as failed. */
export const trustsNoStep: Converge = (options) =>
  converge(withOutcomes(options, () => ({ kind: "failed", message: "the step failed" })));

/** Stops after one step and does not report the remaining work. */
export const endsAfterOneStep: Converge = async (options) => {
  let isOver = false;
  const result = await converge({
    ...options,
    isCancelled: () => isOver,
    onEvent: (event) => {
      isOver = isOver || event.kind === "step-ended";
      options.onEvent?.(event);
    },
  });
  return { ...result, isCancelled: false };
};

/** Restarts a kubelet when there is nothing to repair. */
export const changesHealthyCluster: Converge = async (options) => {
  const result = await converge(options);
  if (result.applied.length > 0) return result;
  const [node = ""] = Object.keys(options.controlPlane.nodes);
  const again: ChangeStep = { kind: "restartService", node, service: "kubelet", manager: "systemd", reason: "again" };
  await options.nodes.apply(again);
  return { ...result, applied: [again] };
};
