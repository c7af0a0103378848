// The availability rules about instances: how many each component has, and in which zones.

import type { FoundationDeclaration, FoundationLayout, FoundationObservation } from "../../foundation";
import { type Component, quorumComponents } from "../../foundation-components";
import { cfDeploymentCounts, type InstanceCountRule, instanceCountRules } from "./counts";
import { placementOf, type RuleResult, unchecked } from "./rule";

/** Components that every foundation needs. */
const essential: readonly Component[] = [
  "Diego Cell",
  "Diego Brain",
  "Diego BBS",
  "Cloud Controller",
  "UAA",
  "NATS Server",
  "Router",
];

export function checkInstances(
  declaration: FoundationDeclaration,
  observation: FoundationObservation,
): readonly RuleResult[] {
  const { layout } = observation;
  const counts = checkCounts(declaration, observation);
  if (layout === undefined) return counts;
  return [
    ...checkSingletons(declaration, observation, layout),
    ...checkQuorums(observation),
    ...counts,
    ...findGaps(observation, layout),
  ];
}

function checkCounts(declaration: FoundationDeclaration, observation: FoundationObservation): readonly RuleResult[] {
  const hasNoRelease = declaration.discover === true && declaration.release === undefined;
  const isCfDeployment = hasNoRelease && observation.layout?.isCfDeployment === true;
  const rules = isCfDeployment ? cfDeploymentCounts : instanceCountRules(declaration.release);
  if (rules === undefined) {
    const message = `no recommended instance counts are known for release ${declaration.release ?? ""}`;
    return [
      {
        rule: "instance-counts",
        message,
        advice: "declare release 2.0 or later, such as 2.4",
        isUnchecked: true,
        alsoAffects: ["zone-spread"],
      },
    ];
  }
  // A component without a recommended count still must not have all of its instances in one zone.
  const others = [...new Set(observation.layout?.groups.flatMap(({ components }) => components))]
    .filter((component) => !rules.some(({ job }) => job === component))
    .map((job) => ({ job, recommended: 1 }));
  const results = [...rules, ...others].flatMap((rule) =>
    checkCount(declaration, observation, forLayout(rule, observation.layout)),
  );
  if (hasNoRelease && !isCfDeployment) {
    const message = "the director does not show the PAS release, so the counts of the newest known release were used";
    results.push({
      rule: "instance-counts",
      message,
      advice: "declare `release`, or pass --pas-release to doctor",
      isNotice: true,
    });
  }
  return results;
}

/** The vendor's counts assume a group for each component. Small Footprint's control group runs most of them, and only has to be redundant. */
function forLayout(rule: InstanceCountRule, layout: FoundationLayout | undefined): InstanceCountRule {
  const colocated: readonly Component[] = [rule.job, "Cloud Controller", "Diego BBS"];
  const isInControlGroup = layout?.groups.some(({ components }) => colocated.every((job) => components.includes(job)));
  if (isInControlGroup !== true || rule.condition !== undefined) return rule;
  return { ...rule, recommended: Math.min(rule.recommended, 2), perZone: 0 };
}

function checkCount(
  declaration: FoundationDeclaration,
  observation: FoundationObservation,
  rule: InstanceCountRule,
): readonly RuleResult[] {
  const { zones, groups } = placementOf(observation, rule.job);
  const allZones = declaration.zones ?? [];
  const count = zones.length;
  // The component is not used. `findGaps` reports an essential one.
  if (count === 0) return [];
  const complaint = countComplaint(rule, count, declaration);
  const { perZone = 0 } = rule;
  const short = allZones.filter((zone) => zones.filter((used) => used === zone).length < perZone);
  const isInOneZone = count > 1 && allZones.length > 1 && new Set(zones).size === 1;
  let spread: string | undefined;
  const where = `${short.length === 1 ? "zone" : "zones"} ${short.join(", ")}`;
  if (short.length > 0)
    spread = perZone === 1 ? `no instance in ${where}` : `fewer than ${perZone} instances in ${where}`;
  else if (isInOneZone) spread = `all ${count} instances are in zone ${zones[0]}`;
  const findings: RuleResult[] = [];
  if (complaint !== undefined)
    findings.push({
      rule: "instance-counts",
      message: `${rule.job}: ${complaint}`,
      advice: `change the instance count of ${groups}`,
    });
  if (spread !== undefined)
    findings.push({
      rule: "zone-spread",
      message: `${rule.job}: ${spread}`,
      advice: `spread ${groups} across all zones`,
    });
  return findings;
}

function countComplaint(
  rule: InstanceCountRule,
  count: number,
  declaration: FoundationDeclaration,
): string | undefined {
  const instances = count === 1 ? "1 instance" : `${count} instances`;
  if (rule.isDatabase === true && declaration.hasExternalDatabase) {
    return `${instances}, but none are needed because an external database is declared`;
  }
  if (rule.condition === "singleton") return count === 1 ? undefined : `${instances}, but it cannot be scaled beyond 1`;
  if (rule.condition === "exactly" && count !== rule.recommended) {
    return `${instances}, but exactly ${rule.recommended} are needed for quorum`;
  }
  if (count < rule.recommended) return `${instances}, but at least ${rule.recommended} are recommended`;
  if (rule.condition === "odd" && count % 2 === 0) return `${instances}, but an odd number is needed`;
  return undefined;
}

/** Reports, for each zone, the components that stop when it fails. */
function checkSingletons(
  { blobstore }: FoundationDeclaration,
  observation: FoundationObservation,
  { groups, settings }: FoundationLayout,
): readonly RuleResult[] {
  const isBlobstoreCovered =
    blobstore?.kind === "internal-with-restore-plan" || settings.blobstore?.kind === "external";
  const isSingleton = (component: Component) =>
    placementOf(observation, component).zones.length === 1 && !(component === "File Storage" && isBlobstoreCovered);
  const byPlace = new Map<string, string[]>();
  const others: string[] = [];
  for (const { name, components, size } of groups) {
    const instance = observation.instances.find(({ group }) => group === name);
    if (instance === undefined) continue;
    const place = instance.zone === undefined ? "the deployment" : `zone ${instance.zone}`;
    const single = components.filter(isSingleton);
    if (single.length > 0) byPlace.set(place, [...(byPlace.get(place) ?? []), `${name} (${single.join(", ")})`]);
    if (components.length === 0 && size === 1) others.push(`${name} in ${place}`);
  }
  const results: RuleResult[] = [...byPlace].map(([place, names]) => ({
    rule: "singletons",
    message: `${place} has the only instance of ${names.join(", ")}`,
    advice: "add instances in other zones, or use an external service for a component that cannot be scaled",
  }));
  if (others.length > 0) {
    const message = `other groups with one instance: ${others.join(", ")}`;
    results.push({ rule: "singletons", message, advice: "check that you can lose them in an outage", isNotice: true });
  }
  return results;
}

function checkQuorums(observation: FoundationObservation): readonly RuleResult[] {
  const results: RuleResult[] = [];
  for (const component of quorumComponents) {
    const { zones, groups } = placementOf(observation, component);
    const countIn = (zone: string) => zones.filter((used) => used === zone).length;
    const critical = zones.find((zone) => zone !== "unknown" && 2 * countIn(zone) >= zones.length);
    if (zones.length < 2 || critical === undefined) continue;
    results.push({
      rule: "quorum-spread",
      message: `${component}: quorum is lost if zone ${critical} fails, because it has ${countIn(critical)} of ${zones.length} instances`,
      advice: `spread ${groups} across three zones`,
    });
  }
  return results;
}

/** Reports what these rules could not see. */
function findGaps(
  observation: FoundationObservation,
  { groups, unreadManifest }: FoundationLayout,
): readonly RuleResult[] {
  const results: RuleResult[] = [];
  const unsure = groups.filter(({ knownBy }) => knownBy !== "jobs").map(({ name }) => name);
  if (unsure.length > 0) {
    const isUnread = unreadManifest !== undefined;
    const reason = isUnread
      ? `the manifest could not be read: ${unreadManifest}`
      : `the manifest does not name the jobs of ${unsure.join(", ")}`;
    results.push({
      rule: "instance-counts",
      alsoAffects: ["zone-spread", "singletons", "quorum-spread"],
      message: `not checked in full, because ${reason}; only usual group or process names were recognised`,
      advice: isUnread ? "use a client for which `bosh manifest` works" : "check that the last deploy succeeded",
      isUnchecked: true,
    });
  }
  const missing = essential.filter((component) => placementOf(observation, component).zones.length === 0);
  if (missing.length > 0)
    results.push({
      rule: "instance-counts",
      alsoAffects: ["zone-spread", "singletons"],
      message: `not checked for ${missing.join(", ")}, because no instance was found`,
      advice: "check whether they are stopped or run in another deployment",
      isUnchecked: true,
    });
  if (observation.instances.some(({ zone }) => zone === undefined))
    results.push({
      ...unchecked("zone-spread", "some instances have no availability zone", "set `azs` for every instance group"),
      alsoAffects: ["quorum-spread"],
    });
  return results;
}
