// The options of `converge` (the loop that observes the nodes, plans and applies steps), and the events that it emits.

import type { Clock } from "../../core/clock";
import type { StepOutcome } from "../../core/step";
import type { NodeObservation } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import type { NodeAccess } from "../node-access";
import type { Progress } from "../plan/decide";
import type { ChangeStep, WaitStep } from "../step";
import type { TransientWait } from "./transient-waits";

/** Makes a plan from one observation of every node. May be asynchronous, because rehearsing the plan in the simulator takes time. */
export type MakePlan = (
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  progress?: Progress,
) => Plan | Promise<Plan>;

export type ConvergeEvent =
  | { readonly kind: "planned"; readonly plan: Plan; readonly observations: readonly NodeObservation[] }
  | { readonly kind: "step-started"; readonly step: ChangeStep }
  | {
      readonly kind: "step-ended";
      readonly step: ChangeStep;
      readonly outcome: StepOutcome;
      /** The nodes before the step. */
      readonly observations?: readonly NodeObservation[];
    }
  | { readonly kind: "waiting"; readonly step: WaitStep; readonly waitedSeconds: number }
  | TransientWait;

export interface ConvergeOptions {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly nodes: NodeAccess;
  readonly clock: Clock;
  readonly planner: MakePlan;
  /** True if etcd had no quorum a moment ago. The first round then reads the data hashes only if there are voters to compare. */
  readonly expectsNoQuorum?: boolean;
  /** The observations of a moment ago, if they called for a change. The run then takes the locks first, which saves a round. */
  readonly expectsChangeTo?: readonly NodeObservation[] | undefined;
  /** True if the run must not end with the API checks, because it is not about the health of a whole control plane. */
  readonly skipsApiChecks?: boolean;
  /** Checked before every step and poll. If it returns true, the current step finishes and no other step starts. */
  readonly isCancelled?: () => boolean;
  readonly onEvent?: (event: ConvergeEvent) => void;
  /** The longest pause between two rounds, in milliseconds. Default: 2000. If the nodes can be watched, a change ends it early. */
  readonly pollMs?: number;
}
