// Derives the layout of a Cloud Foundry from the director's records. The records do not change when a zone is down.

import { knownFields } from "../../core/known-fields";
import { type Section, valueIn } from "../../nodes/observation";
import type { BoshInstance, InstancePlacement } from "../deployment";
import type { DiscoveredSettings, FoundationGroup, FoundationLayout } from "../foundation";
import { type Component, componentsNamed, quorumComponents } from "../foundation-components";
import type { LoadBalancers } from "../load-balancers";
import type { ManifestSummary } from "../manifest-summary";

interface DirectorRecords {
  readonly placements: readonly InstancePlacement[];
  readonly manifest: Section<ManifestSummary>;
  readonly loadBalancers: Section<LoadBalancers>;
  /** The agents' reports. Empty if the agents were not queried. */
  readonly listed: readonly BoshInstance[];
}

export function discoverFoundation(records: DirectorRecords): FoundationLayout {
  const { placements, manifest, loadBalancers } = records;
  const summary = valueIn(manifest);
  const names = [...new Set(placements.map(({ instance }) => instance.group))].sort();
  const groups = names.flatMap((name) => identifyGroup(name, records) ?? []);
  // A stopped instance keeps its zone. A zone that has only errands, or is only in the cloud config, adds no availability.
  const placed = placements.filter(({ instance }) => groups.some(({ name }) => name === instance.group));
  const zones = [...new Set(placed.flatMap(({ zone }) => zone ?? []))].sort();
  return {
    groups,
    settings: knownFields({
      zones: zones.length > 0 ? zones : undefined,
      hasExternalLoadBalancer: isLoadBalanced(groups, records) ? true : undefined,
      blobstore: blobstoreOf(groups, summary),
      hasExternalDatabase: hasExternalDatabase(groups),
      release: summary?.release,
    }),
    isCfDeployment: summary?.isCfDeployment === true,
    unreadManifest: manifest.kind === "unknown" ? manifest.reason : undefined,
    unreadCloudConfig: loadBalancers.kind === "unknown" ? loadBalancers.reason : undefined,
  };
}

/** Identifies a group by the best evidence: its jobs, its processes, or its name. Returns undefined for an errand. */
function identifyGroup(name: string, { placements, manifest, listed }: DirectorRecords): FoundationGroup | undefined {
  const declared = valueIn(manifest)?.groups.find((group) => group.name === name);
  const instances = placements.filter(({ instance }) => instance.group === name);
  const usual = componentsNamed("groups", [name]);
  const isErrand = declared?.isErrand ?? (usual.length === 0 && !instances.some(({ expectsVm }) => expectsVm));
  if (isErrand) return undefined;
  const group = { name, size: instances.length };
  if (declared?.components !== undefined) return { ...group, components: declared.components, knownBy: "jobs" };
  const processes = listed
    .filter(({ instance }) => instance.group === name)
    .flatMap((instance) => instance.processes.map((process) => process.name));
  if (processes.length === 0) return { ...group, components: usual, knownBy: usual.length > 0 ? "name" : "nothing" };
  const components = [...componentsNamed("processes", processes), ...usual.filter((found) => found === "Consul")];
  return { ...group, components, knownBy: "processes" };
}

function groupsWith(groups: readonly FoundationGroup[], ...wanted: readonly Component[]): readonly FoundationGroup[] {
  return groups.filter(({ components }) => components.some((component) => wanted.includes(component)));
}

/** Checks whether BOSH attaches all routers, or several HAProxies, to a load balancer. False does not mean that there is none. */
function isLoadBalanced(groups: readonly FoundationGroup[], { manifest, loadBalancers }: DirectorRecords): boolean {
  const { vmTypes = [], vmExtensions = [] } = valueIn(loadBalancers) ?? {};
  const isAttached = ({ name }: FoundationGroup) => {
    const group = valueIn(manifest)?.groups.find((candidate) => candidate.name === name);
    if (group === undefined) return false;
    return vmTypes.includes(group.vmType ?? "") || group.vmExtensions.some((used) => vmExtensions.includes(used));
  };
  const routers = groupsWith(groups, "Router");
  if (routers.length > 0 && routers.every(isAttached)) return true;
  const proxies = groupsWith(groups, "HAProxy").filter(isAttached);
  return proxies.reduce((sum, { size }) => sum + size, 0) > 1;
}

function blobstoreOf(
  groups: readonly FoundationGroup[],
  manifest: ManifestSummary | undefined,
): DiscoveredSettings["blobstore"] {
  const storage = manifest?.blobStorage ?? [];
  // The blobstore VM can remain, unused, after a move to an object store.
  if (storage.length > 0 && storage.every((kind) => kind === "object-store")) return { kind: "external" };
  if (groupsWith(groups, "File Storage").length > 0) return { kind: "internal" };
  // A WebDAV or NFS server outside the deployment may be a single VM too.
  return storage.length > 0 && !storage.includes("other") ? { kind: "external" } : undefined;
}

function hasExternalDatabase(groups: readonly FoundationGroup[]): boolean | undefined {
  if (groupsWith(groups, "MySQL Server", "PostgreSQL").length > 0) return false;
  const mayBeDatabase = ({ name, components, knownBy }: FoundationGroup) =>
    knownBy !== "jobs" || (components.length === 0 && /sql|database|postgres|db$/.test(name));
  return groups.some(mayBeDatabase) ? undefined : true;
}

/** Checks whether a deployment is a whole Cloud Foundry, unlike an isolation segment or a service. */
export function isFoundation({ groups }: FoundationLayout): boolean {
  // Other products also have groups called `api` or `control`.
  const hasCells = groupsWith(groups, "Diego Cell").length > 0;
  return groupsWith(groups, "Cloud Controller", "Diego BBS").some(({ knownBy }) => hasCells || knownBy !== "name");
}

/** Returns the names of the groups that run a service with a quorum. */
export function quorumGroupsIn({ groups }: FoundationLayout): readonly string[] {
  const hasQuorum = ({ name, components }: FoundationGroup) => {
    // A group called `mysql` whose jobs are all unfamiliar may run another packaging of Galera.
    const suspected = components.length > 0 ? components : componentsNamed("groups", [name]);
    return suspected.some((component) => quorumComponents.includes(component));
  };
  return groups.filter(hasQuorum).map(({ name }) => name);
}
