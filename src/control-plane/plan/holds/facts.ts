// Input types for the rules that hold back steps (see apply.ts). These types are shared by rules in several files.

import type { Consents } from "../../../core/consent";
import type { NodeObservation } from "../../../nodes/observation";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { Comparison } from "../changes/live-changes";
import type { PodContainer } from "../changes/live-pod";
import type { VersionChange } from "../changes/version-changes";
import type { History } from "../history";
import type { RestoreInput } from "../restore/request";
import type { PlanHold } from "./hold";

export interface ChangeFacts {
  readonly comparison: Comparison;
  /** Pods that have no usable manifest: the declared manifest is refused, and the node has no readable one. */
  readonly unwritable: readonly PodContainer[];
  /** The version changes that are allowed. */
  readonly changes: readonly VersionChange[];
}

/** What a Pulumi resource declares if it is not an entire control plane: a single pod, or only services. */
export type DeclaredPart = "pod" | "services";

export interface ScopeFacts {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
  /** The nodes selected with `--node`. Default: all nodes may be changed. */
  readonly onlyNodes?: readonly string[] | undefined;
  /** Default: an entire control plane. */
  readonly declares?: DeclaredPart | undefined;
  /** Set if a restore is declared or requested. */
  readonly restore?: RestoreInput | undefined;
  /** Lists the stored snapshots, so a rule calls it only when needed. Default: no history. */
  readonly readHistory?: () => History;
  /** Compares a plan with the preview of this run. */
  readonly agreed?: { judge(plan: Plan): PlanHold } | undefined;
}

/** What every pass of the planner gets. */
export interface PassFacts extends ScopeFacts {
  readonly consents: Consents;
  /** Set only by the tests of the simulator's checkers. */
  readonly skipsGate?: boolean | undefined;
}
