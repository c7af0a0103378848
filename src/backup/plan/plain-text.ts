// The rule that a policy stores plain text only on explicit request. It is not part of the schema, because it must not block a repair.

import type { BackupPolicy } from "../../control-plane/backup-policy";
import { advice, configKey } from "../../core/advice";
import type { BackupRefusal } from "./backup-source";

/** Returns why the policy may not write to its store. */
// guard: back-up-in-plain-text
export function plainTextProblem({ recipients, unencrypted }: BackupPolicy): BackupRefusal | undefined {
  if (recipients.length > 0 || unencrypted === true) return undefined;
  return {
    message:
      "no backup is taken: the backup policy has no recipients, so the CA keys and every Secret would be stored in plain text",
    nextStep: advice`run \`age-keygen -o ~/backup-key.txt\`, keep a copy of that file elsewhere, and add the printed public key to ${configKey("backupPolicy.recipients")}; only if the store itself protects them, set ${configKey("backupPolicy.unencrypted", "true")}`,
  };
}
