// What `init` and `capture` report about sudo.

import { currentOperator, sudoPasswordVariable } from "../../adapters/operator";
import { hostUnreachableError } from "../../core/errors";
import type { NodeObservation } from "../../nodes/observation";
import { isSudoFailure, sudoNextStep } from "../../nodes/sudo-failure";

/** A node on which sudo failed is not known to be broken, so its declaration must not be derived from the other nodes. */
export function refuseSudoFailures(observations: readonly NodeObservation[]): void {
  const failed = observations.filter((observation) => observation.kind === "unreachable").filter(isSudoFailure);
  if (failed.length === 0) return;
  throw hostUnreachableError("sudo", `could not become root on ${failed.map(({ node }) => node).join(", ")}`, {
    problems: failed.map(({ message }) => message),
    hint: sudoNextStep,
  });
}

/** Only a stack can encrypt a secret, and the stack does not exist yet. */
export async function sudoPasswordNotes(): Promise<readonly string[]> {
  if ((await currentOperator().sudoPassword()) === undefined) return [];
  return [
    `note: the sudo password was not stored; for runs without a terminal, set ${sudoPasswordVariable}, or create the stack and run \`quorate config set --secret quorate:sudoPassword\``,
  ];
}
