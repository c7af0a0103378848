// Checks a Cloud Foundry foundation (one installation) against the availability rules. Reports every violation with its numbers.
// The declaration lists the mandatory rules: a violation of one of those fails the check. Pure functions.
// Source: the report on a PCF zone outage; cloudfoundry/docs-cloudfoundry-concepts high-availability; docs.pivotal.io key-cap-scaling.

import { unreachable } from "../../core/errors";
import { type Finding, fault, note } from "../../core/finding";
import type { CellCapacity, FoundationDeclaration, FoundationObservation, FoundationRule } from "../foundation";
import { type InstanceCountRule, instanceCountRules } from "./foundation-counts";

/** The result of checking one rule, before the declaration's `mandatory` list is applied. */
interface RuleResult {
  readonly rule: FoundationRule;
  readonly message: string;
  readonly advice: string;
  readonly isNotice?: boolean;
  /** The rule could not be checked: it has neither passed nor failed. */
  readonly isUnchecked?: boolean;
}

const unreadSwitch: RuleResult = {
  rule: "resurrector",
  message: "not checked, because the director does not report whether the resurrector is on",
  advice: "use a client with the bosh.admin scope and director version 270.8 or newer",
  isUnchecked: true,
};

/** Returns all findings, ordered by level (mandatory first) and then by rule. */
export function checkFoundation(
  declaration: FoundationDeclaration,
  observation: FoundationObservation,
): readonly Finding[] {
  const found: readonly RuleResult[] = [
    ...checkLoadBalancer(declaration, observation),
    ...checkBlobstore(declaration),
    ...checkZones(declaration),
    ...checkCounts(declaration, observation),
    ...(declaration.cells === undefined ? [] : checkCells(declaration.cells)),
    ...checkResurrector(declaration, observation),
    ...(observation.isResurrectionOn === undefined ? [unreadSwitch] : []),
  ];
  const rank = { mandatory: 0, warning: 1, notice: 2 } as const;
  return found
    .map((result) => toFinding(result, declaration))
    .sort((a, b) => rank[foundationLevel(a)] - rank[foundationLevel(b)]);
}

/** Converts a rule's result to a finding. The finding's `about` field contains the name of the rule. */
function toFinding(result: RuleResult, { deployment, mandatory }: FoundationDeclaration): Finding {
  const { rule, message, advice } = result;
  const details = { about: rule, nextStep: advice };
  const isMandatory = mandatory.includes(rule);
  if (result.isUnchecked === true)
    return note(isMandatory ? "mandatory-rule-unchecked" : "rule-unchecked", deployment, message, details);
  if (result.isNotice === true) return note("rule-notice", deployment, message, details);
  if (isMandatory) return fault("mandatory-rule-broken", deployment, message, details);
  return note("rule-broken", deployment, message, details);
}

/** Returns the level shown for a foundation's finding: "mandatory" fails the check, "warning" does not, "notice" needs no action. */
export function foundationLevel({ severity, kind }: Finding): "mandatory" | "warning" | "notice" {
  if (severity === "fault") return "mandatory";
  return kind === "rule-broken" || kind === "mandatory-rule-unchecked" ? "warning" : "notice";
}

function checkLoadBalancer(
  declaration: FoundationDeclaration,
  observation: FoundationObservation,
): readonly RuleResult[] {
  if (declaration.hasExternalLoadBalancer) return [];
  const zones = zonesOf(observation, ["ha_proxy"]);
  const where =
    zones.length === 1
      ? `, and the only HAProxy is in zone ${zones[0]}: if that zone fails, all apps are unreachable`
      : "";
  const message = `no external load balancer is declared in front of the routers${where}`;
  const advice = "put a redundant external load balancer in front of all router VMs";
  return [{ rule: "external-load-balancer", message, advice }];
}

function checkBlobstore({ blobstore }: FoundationDeclaration): readonly RuleResult[] {
  switch (blobstore.kind) {
    case "external":
      return [];
    case "internal-with-restore-plan": {
      const message = `the blobstore is internal and has a single instance; its restore plan is ${blobstore.plan}`;
      const advice = "practice that plan before the blobstore's zone fails";
      return [{ rule: "blobstore", message, advice, isNotice: true }];
    }
    case "internal": {
      const message =
        "the internal blobstore is a single instance and has no restore plan: if its zone fails, apps cannot be pushed or rescheduled";
      const advice = "use an external S3-compatible blobstore, or declare where its restore plan is";
      return [{ rule: "blobstore", message, advice }];
    }
    default:
      return unreachable(blobstore);
  }
}

function checkZones({ zones }: FoundationDeclaration): readonly RuleResult[] {
  if (zones.length >= 3 && zones.length % 2 === 1) return [];
  const why =
    zones.length < 3
      ? `availability ${zones.length === 1 ? "zone" : "zones"}: a three-member quorum is lost if the zone with most members fails`
      : `availability zones: an even number tolerates no more zone failures than ${zones.length - 1} zones would`;
  const advice = "use three zones, or a larger odd number";
  return [{ rule: "zone-count", message: `${zones.length} ${why}`, advice }];
}

function checkCounts(declaration: FoundationDeclaration, observation: FoundationObservation): readonly RuleResult[] {
  const rules = instanceCountRules(declaration.release);
  if (rules === undefined) {
    const message = `no recommended instance counts are known for release ${declaration.release ?? ""}`;
    return [{ rule: "instance-counts", message, advice: "declare release 2.0 or later, such as 2.4", isNotice: true }];
  }
  return rules.flatMap((rule) => checkCount(declaration, observation, rule));
}

function checkCount(
  declaration: FoundationDeclaration,
  observation: FoundationObservation,
  rule: InstanceCountRule,
): readonly RuleResult[] {
  const zones = zonesOf(observation, rule.groups);
  const count = zones.length;
  // If a group has no instances, its job is unused or runs on another group's VMs, so its count cannot be checked.
  if (count === 0) return [];
  const group = rule.groups[0] ?? rule.job;
  const complaint = countComplaint(rule, count, declaration);
  const { perZone = 0 } = rule;
  const short = declaration.zones.filter((zone) => zones.filter((used) => used === zone).length < perZone);
  const isInOneZone = count > 1 && declaration.zones.length > 1 && new Set(zones).size === 1;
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
      advice: `change the instance count of ${group}`,
    });
  if (spread !== undefined)
    findings.push({
      rule: "zone-spread",
      message: `${rule.job}: ${spread}`,
      advice: `spread ${group} across all zones`,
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

function checkCells({ cells, largestInstanceMb }: CellCapacity): readonly RuleResult[] {
  // Of the zones that fail the check, report only the one with the most allocated memory.
  const zones = [...new Set(cells.map(({ zone }) => zone))]
    .sort()
    .map((zone) => ({ zone, lost: cells.filter((cell) => cell.zone === zone) }))
    .sort((a, b) => allocatedMbOf(b.lost) - allocatedMbOf(a.lost));
  const zoneFindings = zones.flatMap(({ zone, lost }) => {
    const left = cells.filter((cell) => cell.zone !== zone);
    return checkCapacity(lost, left, largestInstanceMb, "cell-capacity", `zone ${zone} fails`) ?? [];
  });
  const [fullest, ...others] = [...cells].sort((a, b) => b.allocatedMb - a.allocatedMb);
  if (fullest === undefined) return [];
  const when = "a cell is scaled up and its apps move";
  const scaleFinding = checkCapacity([fullest], others, largestInstanceMb, "cell-scale-up", when);
  return [...zoneFindings.slice(0, 1), ...(scaleFinding === undefined ? [] : [scaleFinding])];
}

function allocatedMbOf(cells: CellCapacity["cells"]): number {
  return cells.reduce((sum, { allocatedMb }) => sum + allocatedMb, 0);
}

function checkCapacity(
  lost: CellCapacity["cells"],
  left: CellCapacity["cells"],
  largestInstanceMb: number,
  rule: FoundationRule,
  when: string,
): RuleResult | undefined {
  const neededMb = allocatedMbOf(lost);
  const freeMb = left.reduce((sum, { totalMb, allocatedMb }) => sum + Math.max(0, totalMb - allocatedMb), 0);
  if (freeMb < neededMb) {
    return {
      rule,
      message: `when ${when}, ${neededMb} MB of apps must be rescheduled, but the other cells have only ${freeMb} MB free`,
      advice: `add cells with at least ${neededMb - freeMb} MB in the other zones`,
    };
  }
  const largestFreeMb = Math.max(0, ...left.map(({ totalMb, allocatedMb }) => totalMb - allocatedMb));
  if (neededMb === 0 || largestFreeMb >= largestInstanceMb) return undefined;
  return {
    rule,
    message: `when ${when}, the largest app instance (${largestInstanceMb} MB) does not fit on any cell: the emptiest has ${largestFreeMb} MB free`,
    advice: "use larger cells, or keep more memory free on one cell",
  };
}

function checkResurrector(
  declaration: FoundationDeclaration,
  observation: FoundationObservation,
): readonly RuleResult[] {
  if (observation.isResurrectionOn === false) {
    const message = "the resurrector is off for all deployments on the director";
    return [{ rule: "resurrector", message, advice: "run `bosh update-resurrection on`" }];
  }
  if (observation.groupsNotResurrected.length === 0) return [];
  const groups = observation.groupsNotResurrected.join(", ");
  const message = `resurrection configs disable the resurrector for ${groups} in '${declaration.deployment}'`;
  return [{ rule: "resurrector", message, advice: "check `bosh configs --type=resurrection`" }];
}

function zonesOf({ instances }: FoundationObservation, groups: readonly string[]): readonly string[] {
  return instances.filter(({ group }) => groups.includes(group)).map(({ zone }) => zone ?? "unknown");
}
