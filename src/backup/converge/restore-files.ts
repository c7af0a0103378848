// Applies the steps that put a backup's files back on the nodes. Each step is tried once, and the first failure stops the rest.

import type { DeliverPkiStep } from "../../certificates/steps/deliver-pki";
import type { NodeAccess } from "../../control-plane/node-access";
import { RecoveryError } from "../../core/errors";
import type { StepOutcome } from "../../core/step";
import type { ClientRestart } from "../../nodes/plan/api-health";
import type { PauseStep, StopStep } from "../plan/restore-files";

export type FileStep = DeliverPkiStep | StopStep | ClientRestart | PauseStep;

export interface FileStepEvents {
  onStart(step: FileStep): void;
  onEnd(outcome: StepOutcome): void;
}

/** @throws RecoveryError "command-failed" if a step fails. */
export async function applyFileSteps(
  steps: readonly FileStep[],
  nodes: Pick<NodeAccess, "apply" | "deliver">,
  { onStart, onEnd }: FileStepEvents,
): Promise<void> {
  for (const step of steps) {
    onStart(step);
    const outcome = await (step.kind === "deliverPki"
      ? nodes.deliver(step, { path: step.localFile })
      : nodes.apply(step));
    onEnd(outcome);
    if (outcome.kind === "done") continue;
    throw new RecoveryError({
      code: "command-failed",
      message: `could not put the files back on ${step.node}: ${outcome.message}`,
      hint: "fix the error, then run the same command again; no etcd data was changed",
      retriable: true,
    });
  }
}
