// Asks a BOSH director for the type of a deployment (PKS or Cloud Foundry) and whether resurrection is on. Used by `init` and `capture`.

import { observeFoundation, observeResurrection } from "../../bosh/converge/observe";
import type { InstancePlacement } from "../../bosh/deployment";
import type { DirectorAccess } from "../../bosh/director-access";
import { isFoundation, quorumGroupsIn } from "../../bosh/plan/discover-foundation";
import { judgeResurrection, watchedGroups } from "../../bosh/plan/resurrection-verdict";
import { pauseConfigName, type ResurrectionVerdict } from "../../bosh/resurrection";
import type { RecoveryCheck } from "../../control-plane/plan/recoverability";
import { isRecoveryError } from "../../core/errors";
import type { JsonObject } from "../../core/json";
import { printable } from "../../core/printable";
import { withBoshRecovery } from "../../runs/bosh-recovery";
import { openDirector } from "../../runs/open/director";
import { refuseFoundationOptions } from "../options/foundation";
import { captureFoundation, type FoundationCaptureOptions } from "./foundation";

export interface CapturedDeployment {
  /** The stack config values, except for the list of master nodes and the resurrector setting. */
  readonly settings: JsonObject;
  readonly isCloudFoundry: boolean;
  /** Whether the director resurrects the deployment. Leaves out the pauses of repairs. */
  readonly resurrection: ResurrectionVerdict;
  /** Notes to print for the operator. */
  readonly notes: readonly string[];
  /** Adds the deployment's remedies to the check of its masters' etcd. */
  checkRecovery(ofEtcd: RecoveryCheck | undefined): Promise<RecoveryCheck>;
}

/** Groups of a deployment that is a part of a Cloud Foundry, such as an isolation segment. It gets no availability rules. */
const cloudFoundryGroup = /^(diego[-_](cell|brain|api|database)|cloud_controller|compute|router)$/;

/** Reads a deployment. @throws RecoveryError if its instances cannot be listed. */
export async function captureDeployment(
  deployment: string,
  options: FoundationCaptureOptions & { readonly masters?: string },
): Promise<CapturedDeployment> {
  const { masters } = options;
  const director = openDirector({});
  const checkRecovery = (ofEtcd: RecoveryCheck | undefined) => withBoshRecovery(ofEtcd, { deployment, director: {} });
  const placements = await director.observePlacements(deployment);
  const groups = placements.map(({ instance }) => instance.group);
  const { isOn, configs } = await observeResurrection(director);
  const lasting = configs.filter(({ name }) => name !== pauseConfigName(deployment));
  const resurrection = judgeResurrection({ isOn, configs: lasting }, deployment, watchedGroups(placements));
  const hasMasters = masters !== undefined || groups.includes("master");
  const observation = hasMasters ? undefined : await identifyGroups(director, deployment, placements);
  const hasRules = observation !== undefined && isFoundation(observation.layout);
  if (!hasRules) refuseFoundationOptions(options);
  if (observation === undefined || !(hasRules || groups.some((group) => cloudFoundryGroup.test(group)))) {
    const settings = {
      "quorate:topology": "pks",
      "quorate:deployment": deployment,
      "quorate:masters": masters ?? "master",
    };
    return {
      isCloudFoundry: false,
      resurrection,
      settings,
      notes: [],
      checkRecovery,
    };
  }
  const { layout } = observation;
  const foundation = hasRules ? await captureFoundation(deployment, observation, options) : undefined;
  const unknown = layout.groups
    .filter(({ knownBy, size }) => knownBy === "nothing" && size > 1)
    .map(({ name }) => name);
  const quorumGroups = [...quorumGroupsIn(layout), ...unknown];
  const settings = {
    "quorate:topology": "cloud-foundry",
    "quorate:deployment": deployment,
    "quorate:quorumGroups": quorumGroups,
    ...foundation?.settings,
  };
  const notes = [
    `Cloud Foundry: quorum groups, repaired one instance at a time: ${quorumGroups.join(", ") || "none"}`,
    ...unknown.map(
      (group) => `the jobs of ${group} are unknown; if it has no quorum, remove it from quorate:quorumGroups`,
    ),
    ...(foundation?.notes ?? []),
  ];
  return {
    isCloudFoundry: true,
    resurrection,
    settings,
    notes: notes.map((line) => printable(line)),
    checkRecovery,
  };
}

/** Observes the deployment. Queries the agents, which is slow in an outage, only if neither the manifest nor its name identifies a group. */
async function identifyGroups(director: DirectorAccess, deployment: string, placements: readonly InstancePlacement[]) {
  const observation = await observeFoundation(director, deployment, { placements });
  if (observation.layout.groups.every(({ knownBy }) => knownBy !== "nothing")) return observation;
  const listing = await director.observeInstances(deployment).catch((error: unknown) => {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    return undefined;
  });
  if (listing?.kind !== "listed") return observation;
  return observeFoundation(director, deployment, { placements, instances: listing.instances });
}
