// What the rules know that scope, gate and word a finished plan.

import type { Consents } from "../../core/consent";
import type { NodeObservation } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import type { History } from "./history";
import type { RestoreInput } from "./restore/request";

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
}

/** What every pass of the planner gets. */
export interface PassFacts extends ScopeFacts {
  readonly consents: Consents;
}
