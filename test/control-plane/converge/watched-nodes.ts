// Converges over nodes that change with the time alone: no step succeeds there.

import { type ConvergeOptions, converge } from "../../../src/control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../../src/control-plane/declaration";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import { planControlPlane } from "../../../src/control-plane/plan/control-plane";
import type { AppliedStep } from "../../../src/control-plane/step";
import type { NodeObservation } from "../../../src/nodes/observation";

interface Watching {
  /** Gets each step that is tried, and when. */
  readonly onStep?: (step: AppliedStep, atMs: number) => void;
}

/** `observe`: what a node shows so many milliseconds after the beginning. */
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
  const planner: ConvergeOptions["planner"] = (declared, looks) => planControlPlane(declared, looks);
  const result = await converge({ controlPlane, nodes, clock, planner });
  return { ...result, seconds: nowMs / 1000 };
}
