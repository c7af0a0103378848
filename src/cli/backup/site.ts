// Finds the control plane and the backup policy that a stack's program declares, for the commands that work with backups.

import type { Command } from "commander";
import { plainTextProblem } from "../../backup/plan/plain-text";
import type { BackupPolicy } from "../../control-plane/backup-policy";
import { advice, bareKey, declarationFile } from "../../core/advice";
import { inputError } from "../../core/errors";
import type { DeclaredControlPlane, Purpose } from "../../stack/declared-control-planes";
import { type CommandContext, type LocationOptions, locate, withLocation } from "../context";

export interface SiteOptions extends LocationOptions {
  readonly controlPlane?: string;
}

export function withSite(command: Command): Command {
  return withLocation(command).option("--control-plane <name>", "the ControlPlane resource, if the stack has several");
}

/** Runs the stack's program without contacting a node. The stack needs no state. */
export async function findSite(
  context: CommandContext,
  options: SiteOptions,
  purpose: Exclude<Purpose, "compare"> = "backup",
): Promise<DeclaredControlPlane> {
  const { declaredControlPlanes } =
    require("../../stack/declared-control-planes") as typeof import("../../stack/declared-control-planes");
  const type = "ControlPlane ";
  const all = await declaredControlPlanes({ ...locate(context, options), isStateOptional: true }, purpose);
  const names = all.map(({ resource }) => resource.slice(type.length));
  if (all.length === 0)
    throw inputError("this stack declares no control plane", { hint: "select the control plane's stack with --stack" });
  const site = all[options.controlPlane === undefined ? 0 : names.indexOf(options.controlPlane)];
  const hint = `pass --control-plane with one of these names: ${names.join(", ")}`;
  if (site === undefined) throw inputError(`this stack has no control plane named ${options.controlPlane}`, { hint });
  if (options.controlPlane === undefined && all.length > 1)
    throw inputError("this stack declares several control planes", { hint });
  return site;
}

/** @throws RecoveryError if the control plane has no backup policy. */
export function declaredPolicy({ controlPlane, resource }: DeclaredControlPlane): BackupPolicy {
  if (controlPlane.backupPolicy !== undefined) return controlPlane.backupPolicy;
  throw inputError(`${resource} has no backup policy`, {
    hint: advice`set ${bareKey("backupPolicy")} in ${declarationFile}; docs/how-to/backups.md has an example`,
  });
}

/** Returns the policy for a command that stores backups. @throws RecoveryError if it would store plain text without an explicit request. */
export function policyOf(site: DeclaredControlPlane): BackupPolicy {
  const policy = declaredPolicy(site);
  const problem = plainTextProblem(policy);
  if (problem !== undefined) throw inputError(problem.message, { hint: problem.nextStep });
  return policy;
}
