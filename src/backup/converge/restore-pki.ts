// Runs `quorate restore-pki` through the repair loop: observe the node, deliver the archive, observe again.

import type { DeliverPkiStep } from "../../certificates/steps/deliver-pki";
import { type NodeAccess, skippingHash } from "../../control-plane/node-access";
import { convergenceError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { repair } from "../../core/repair-loop";
import type { StepOutcome } from "../../core/step";
import type { NodeObservation } from "../../nodes/observation";
import { type PkiPlan, type PkiRestore, planPkiRestore } from "../plan/restore-pki";

/**
 * Makes one attempt to restore the node's certificates and keys from a backup. `passphrase` decrypts an encrypted archive.
 * @throws RecoveryError "convergence" if the files were not restored.
 */
export async function convergePki(
  restore: PkiRestore,
  nodes: Pick<NodeAccess, "observe" | "deliver">,
  passphrase?: string,
): Promise<void> {
  let outcome: StepOutcome | undefined;
  const { plan } = await repair<NodeObservation, PkiPlan, DeliverPkiStep>({
    observe: () => nodes.observe(restore.node, skippingHash),
    plan: (observation) => planPkiRestore(restore, observation, outcome),
    choose: ({ steps }) => (outcome === undefined ? steps[0] : undefined),
    act: async (step) => {
      outcome = await nodes.deliver(step, { path: step.localFile, ...knownFields({ passphrase }) });
    },
  });
  if (outcome?.kind === "done") return;
  const [blocker] = plan.blockers;
  throw convergenceError(`${restore.node}: ${outcome?.message ?? blocker?.message}`, []);
}
