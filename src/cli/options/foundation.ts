// The options for the facts about a Cloud Foundry that its director cannot always show.

import { type Command, Option } from "commander";
import type { DiscoveredSettings } from "../../bosh/foundation";
import { notAFoundation } from "../../bosh/text/misplaced-options";
import { inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";

export interface FoundationOptions {
  readonly loadBalancer?: "external" | "none";
  readonly blobstore?: "external" | "internal";
  readonly blobstorePlan?: string;
  readonly pasRelease?: string;
}

export const releasePattern = /^\d+\.\d+(\.\S+)?$/;

export function withFoundationOptions(command: Command): Command {
  const loadBalancer = new Option(
    "--load-balancer <kind>",
    "Cloud Foundry: the redundant load balancer in front of the routers",
  );
  const blobstore = new Option("--blobstore <kind>", "Cloud Foundry: the blobstore, if the director does not show it");
  return command
    .addOption(loadBalancer.choices(["external", "none"]))
    .addOption(blobstore.choices(["external", "internal"]))
    .option("--blobstore-plan <text>", "Cloud Foundry: where the internal blobstore's restore plan is documented")
    .option("--pas-release <version>", "Cloud Foundry: the PAS or TAS release, such as 2.4");
}

/** Returns the settings that the options give. @throws RecoveryError "input" if they are invalid. */
export function foundationAnswers(options: FoundationOptions): DiscoveredSettings {
  const { loadBalancer, blobstore: kind, blobstorePlan: plan, pasRelease: release } = options;
  if (release !== undefined && !releasePattern.test(release))
    throw inputError(`invalid --pas-release ${JSON.stringify(release)}: must be a release such as 2.4`);
  if (plan?.trim() === "") throw inputError("--blobstore-plan must not be empty");
  if (plan !== undefined && kind === "external")
    throw inputError("--blobstore-plan applies only to an internal blobstore", { hint: "remove it, or --blobstore" });
  return knownFields<DiscoveredSettings>({
    hasExternalLoadBalancer: loadBalancer && loadBalancer === "external",
    blobstore: plan === undefined ? kind && { kind } : { kind: "internal-with-restore-plan", plan },
    release,
  });
}

/** @throws RecoveryError "input" if any of the options is set. */
export function refuseFoundationOptions(options: FoundationOptions): void {
  if (Object.keys(foundationAnswers(options)).length > 0)
    throw inputError(notAFoundation, { hint: "remove them, or name the Cloud Foundry with --deployment" });
}
