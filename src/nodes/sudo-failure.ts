// Distinguishes a node on which sudo failed from one that ssh could not reach.

import type { NodeObservation } from "./observation";

/** The observation's message has the exact fix. */
export const sudoNextStep = "apply the fix in the sudo error, then run the command again";

export function isSudoFailure(observation: NodeObservation): boolean {
  return observation.kind === "unreachable" && observation.level === "sudo";
}
