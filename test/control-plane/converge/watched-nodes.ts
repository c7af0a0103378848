// Runs converge on nodes that change only with time. Every step fails.

import { type ConvergeOptions, converge } from "../../../src/control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../../src/control-plane/declaration";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import type { AppliedStep } from "../../../src/control-plane/step";
import type { NodeObservation } from "../../../src/nodes/observation";

interface Watching {
  /** Called with each attempted step and its time. */
  readonly onStep?: (step: AppliedStep, atMs: number) => void;
}

/** Runs converge. `observe` returns a node's observation `nowMs` after the start. */
export async function watchNodes(
  controlPlane: ControlPlaneDeclaration,
  observe: (node: string, nowMs: number) => NodeObservation,
  { onStep }: Watching = {},
) {
  let nowMs = 0;
  const refuse = async () => ({ kind: "failed", message: "nothing is changed here" }) as const;
  const nodes: NodeAccess = {
    observe: async (node) => observe(node, nowMs),
    apply: async (step) => {
      onStep?.(step, nowMs);
      return refuse();
    },
    collect: refuse,
    deliver: refuse,
    close: async () => {},
  };
  const clock = {
    nowMs: () => nowMs,
    sleep: async (ms: number) => {
      nowMs += ms;
    },
  };
  const planner: ConvergeOptions["planner"] = (declared, observations) => planControlPlane(declared, observations);
  const result = await converge({ controlPlane, nodes, clock, planner });
  return { ...result, seconds: nowMs / 1000 };
}
