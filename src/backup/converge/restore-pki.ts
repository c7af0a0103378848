// Runs `quorate restore-pki` through the repair loop, with a plan of one step.

import type { ConvergeOptions } from "../../control-plane/converge/options";
import { converge } from "../../control-plane/converge/round";
import { convergenceError } from "../../core/errors";
import type { StepOutcome } from "../../core/step";
import { type PkiRestore, planPkiRestore } from "../plan/restore-pki";

/** Makes one attempt to restore the node's certificates and keys from a backup. @throws RecoveryError "convergence" if it fails. */
export async function convergePki(
  restore: PkiRestore,
  { controlPlane, nodes, clock }: Pick<ConvergeOptions, "controlPlane" | "nodes" | "clock">,
): Promise<void> {
  const { etcd: _etcd, ...declared } = controlPlane;
  const own = Object.entries(controlPlane.nodes).filter(([name]) => name === restore.node);
  let outcome: StepOutcome | undefined;
  const { plan } = await converge({
    controlPlane: { ...declared, nodes: Object.fromEntries(own) },
    nodes,
    clock,
    skipsApiChecks: true,
    expectsNoQuorum: true,
    planner: (_controlPlane, [observation]) => planPkiRestore(restore, observation, outcome),
    onEvent: (event) => {
      if (event.kind === "step-ended") outcome = event.outcome;
    },
  });
  if (outcome?.kind === "done") return;
  throw convergenceError(`${restore.node}: ${outcome?.message ?? plan.blockers[0]?.message}`, []);
}
