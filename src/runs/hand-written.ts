// Decides whether a stack's control plane is declared by a hand-written program, or by `declareStack` from the stack's configuration.

import { existsSync } from "node:fs";
import { join } from "node:path";

/** The types and names of the resources that `declareStack` declares and that give advice. A program may declare others beside them. */
const configuredNames: readonly string[] = [
  "ControlPlane control-plane",
  "ControlPlane masters",
  "BoshDeployment cf",
  "BoshDeployment cluster",
  "BoshResurrection resurrector",
  "KubesprayRecovery recovery",
];

/** `hasKey` checks whether the stack's configuration has `quorate:<key>`. Without `resource`, the answer is for the whole stack. */
export function isHandWritten(hasKey: (key: string) => boolean, programDirectory: string, resource?: string): boolean {
  if (resource !== undefined && !configuredNames.includes(resource)) return true;
  if (hasKey("topology") || hasKey("nodes")) return false;
  // Loaded here, so that other stacks do not pay for the fleet's schema.
  const { fleetFileName } = require("../fleet/declaration") as typeof import("../fleet/declaration");
  return !existsSync(join(programDirectory, fleetFileName));
}
