// Asks a BOSH director for the type of a deployment (PKS or Cloud Foundry) and whether resurrection is on. Used by `init` and `capture`.

import type { JsonObject } from "../core/json";
import { valueIn } from "../nodes/observation";
import { openDirector } from "../provider/open-director";

export interface CapturedDeployment {
  /** The stack config values, except for the list of master nodes and the resurrector setting. */
  readonly settings: JsonObject;
  readonly isCloudFoundry: boolean;
  /** The director's resurrection switch. Undefined if it could not be read. */
  readonly isResurrectionOn: boolean | undefined;
  /** Notes to print for the operator. */
  readonly notes: readonly string[];
}

/** A deployment without masters is a Cloud Foundry if it has one of these groups. Covers PAS, Small Footprint PAS and cf-deployment. */
const cloudFoundryGroup = /^(diego[-_](cell|brain|api|database)|cloud_controller|compute|router)$/;

/** Instance groups of a Cloud Foundry that run Galera, Consul or etcd. */
const quorumGroup = /^(mysql|database|consul|consul_server|etcd|etcd_server|etcd_tls_server)$/;

/** Reads a deployment. `masters` is the value of `--masters`. @throws RecoveryError if its instances cannot be listed. */
export async function captureDeployment(deployment: string, masters: string | undefined): Promise<CapturedDeployment> {
  const director = openDirector({});
  const placements = await director.observePlacements(deployment);
  const groups = [...new Set(placements.map(({ instance }) => instance.group))].sort();
  const hasMasters = masters !== undefined || groups.includes("master");
  const isCloudFoundry = !hasMasters && groups.some((group) => cloudFoundryGroup.test(group));
  const isResurrectionOn = valueIn(await director.isResurrectionOn());
  const common = { isCloudFoundry, isResurrectionOn };
  if (!isCloudFoundry) {
    const settings = { "quorate:topology": "pks", "quorate:deployment": deployment };
    return { ...common, settings: { ...settings, "quorate:masters": masters ?? "master" }, notes: [] };
  }
  const quorumGroups = groups.filter((group) => quorumGroup.test(group));
  const settings = {
    "quorate:topology": "cloud-foundry",
    "quorate:deployment": deployment,
    "quorate:quorumGroups": quorumGroups,
  };
  const notes = [`Cloud Foundry: quorum groups, repaired one instance at a time: ${quorumGroups.join(", ") || "none"}`];
  return { ...common, settings, notes };
}
