// Checks that kubespray supports the version of ansible-playbook, before a recovery depends on it.

import { execFileSync } from "node:child_process";
import { accessSync, constants } from "node:fs";
import { inputError } from "../../core/errors";
import { ansibleViolation } from "../../kubespray/read/ansible-bound";
import type { KubesprayTree, Violation } from "../../kubespray/recovery";

/**
 * Returns the reason why the ansible-playbook at `program` cannot run the kubespray checkout `tree`.
 * Returns undefined if it can, or if either argument is missing.
 * @throws RecoveryError "input" if the program is not found or does not report its version.
 */
export function findAnsibleFault(tree: KubesprayTree | undefined, program: string | undefined): Violation | undefined {
  if (tree === undefined || program === undefined) return undefined;
  return ansibleViolation(tree, program, readAnsibleVersion(program));
}

/**
 * Returns the output of `ansible-playbook --version`.
 * @throws RecoveryError "input" if the program is not found or fails.
 */
function readAnsibleVersion(program: string): string {
  try {
    accessSync(program, constants.X_OK);
  } catch {
    throw inputError(`${program} not found or not executable`, {
      hint: "specify the path of an executable ansible-playbook",
    });
  }
  try {
    // The timeout is long because Python may need to compile its modules first.
    return execFileSync(program, ["--version"], {
      encoding: "utf8",
      timeout: 60_000,
      stdio: ["ignore", "pipe", "pipe"],
    });
  } catch (cause) {
    const lines = cause instanceof Error ? cause.message.trim().split("\n") : [String(cause)];
    throw inputError(`${program} --version failed: ${lines.at(-1)}`, {
      cause,
      hint: "specify the path of a working ansible-playbook",
    });
  }
}
