// Checks a Cloud Foundry foundation (one installation) against the availability rules. Reports every violation with its numbers.
// The declaration lists the mandatory rules: a violation of one of those fails the check. Pure functions.
// Source: the report on a PCF zone outage; cloudfoundry/docs-cloudfoundry-concepts high-availability; docs.pivotal.io key-cap-scaling.

import { unreachable } from "../../../core/errors";
import { type Finding, fault, note } from "../../../core/finding";
import type { CellCapacity, FoundationDeclaration, FoundationObservation, FoundationRule } from "../../foundation";
import { showConfigCommand } from "../../resurrection";
import { checkInstances } from "./instances";
import { placementOf, type RuleResult, unchecked } from "./rule";
import { effectiveSettings, findDisagreements } from "./settings";

const unreadSwitch = unchecked(
  "resurrector",
  "the director does not report whether the resurrector is on",
  "use a client with the bosh.admin scope and director version 270.8 or newer",
);

const unknownCells: RuleResult = {
  ...unchecked(
    "cell-capacity",
    "the director does not know how much memory the apps have reserved",
    "declare `cells` with the figures from `cfdot cell-states`",
  ),
  alsoAffects: ["cell-scale-up"],
};

/** Returns all findings, ordered by level (mandatory first) and then by rule. */
export function checkFoundation(
  declared: FoundationDeclaration,
  observation: FoundationObservation,
): readonly Finding[] {
  const { layout } = observation;
  const declaration = effectiveSettings(declared, layout);
  const found: readonly RuleResult[] = [
    ...checkLoadBalancer(declaration, observation),
    ...checkBlobstore(declaration),
    ...checkZones(declaration),
    ...checkInstances(declaration, observation),
    ...(declaration.cells === undefined ? [] : checkCells(declaration.cells)),
    ...(declaration.cells === undefined && layout !== undefined ? [unknownCells] : []),
    ...checkResurrector(declaration, observation),
  ];
  const disagreements = layout === undefined ? [] : findDisagreements(declaration, layout);
  const rank = { mandatory: 0, warning: 1, notice: 2 } as const;
  return [...disagreements, ...found.map((result) => toFinding(result, declaration))].sort(
    (a, b) => rank[foundationLevel(a)] - rank[foundationLevel(b)],
  );
}

/** Converts a rule's result to a finding. The finding's `about` field contains the name of the rule. */
function toFinding(result: RuleResult, { deployment, mandatory }: FoundationDeclaration): Finding {
  const { rule, alsoAffects = [], advice } = result;
  const message =
    alsoAffects.length === 0 ? result.message : `${result.message} (also affects ${alsoAffects.join(", ")})`;
  const details = { about: rule, nextStep: advice };
  const isMandatory = [rule, ...alsoAffects].some((affected) => mandatory.includes(affected));
  if (result.isUnchecked === true)
    return note(isMandatory ? "mandatory-rule-unchecked" : "rule-unchecked", deployment, message, details);
  if (result.isNotice === true) return note("rule-notice", deployment, message, details);
  if (isMandatory) return fault("mandatory-rule-broken", deployment, message, details);
  return note("rule-broken", deployment, message, details);
}

/** Returns the level shown for a foundation's finding: "mandatory" fails the check, "warning" does not, "notice" needs no action. */
export function foundationLevel({ severity, kind }: Finding): "mandatory" | "warning" | "notice" {
  if (severity === "fault") return "mandatory";
  return ["rule-broken", "mandatory-rule-unchecked", "foundation-differs"].includes(kind) ? "warning" : "notice";
}

function checkLoadBalancer(
  declaration: FoundationDeclaration,
  observation: FoundationObservation,
): readonly RuleResult[] {
  if (declaration.hasExternalLoadBalancer) return [];
  if (declaration.hasExternalLoadBalancer === undefined) {
    const unread = observation.layout?.unreadCloudConfig;
    const reason =
      unread === undefined
        ? "the director does not show whether a load balancer is in front of the routers"
        : `the cloud config could not be read: ${unread}`;
    return [
      unchecked(
        "external-load-balancer",
        reason,
        "declare `hasExternalLoadBalancer`, or pass --load-balancer to doctor",
      ),
    ];
  }
  const { zones } = placementOf(observation, "HAProxy");
  const where =
    zones.length === 1
      ? `, and the only HAProxy is in zone ${zones[0]}: if that zone fails, all apps are unreachable`
      : "";
  const message = `no external load balancer is declared in front of the routers${where}`;
  const advice = "put a redundant external load balancer in front of all router VMs";
  return [{ rule: "external-load-balancer", message, advice }];
}

function checkBlobstore({ blobstore }: FoundationDeclaration): readonly RuleResult[] {
  if (blobstore === undefined) {
    const reason = "the director does not show which blobstore is used";
    return [unchecked("blobstore", reason, "declare `blobstore`, or pass --blobstore to doctor")];
  }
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
  if (zones === undefined)
    return [unchecked("zone-count", "no instance has an availability zone", "set `azs` for every instance group")];
  if (zones.length >= 3 && zones.length % 2 === 1) return [];
  const why =
    zones.length < 3
      ? `availability ${zones.length === 1 ? "zone" : "zones"}: a three-member quorum is lost if the zone with most members fails`
      : `availability zones: an even number tolerates no more zone failures than ${zones.length - 1} zones would`;
  const advice = "use three zones, or a larger odd number";
  return [{ rule: "zone-count", message: `${zones.length} ${why}`, advice }];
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
  { deployment }: FoundationDeclaration,
  { resurrection: { isSwitchOn, disabledBy, unreadable } }: FoundationObservation,
): readonly RuleResult[] {
  const switchedOff: RuleResult = {
    rule: "resurrector",
    message: "the resurrector is off for all deployments on the director",
    advice: "run `bosh update-resurrection on`",
  };
  const check = (config: string): string => `check \`${showConfigCommand(config)}\``;
  return [
    ...(isSwitchOn === false ? [switchedOff] : []),
    ...disabledBy.map(
      ({ config, groups }): RuleResult => ({
        rule: "resurrector",
        message: `the resurrection config '${config}' disables the resurrector for ${groups.join(", ")} in '${deployment}'`,
        advice: check(config),
      }),
    ),
    ...unreadable.map(({ config, reason }) =>
      unchecked("resurrector", `the resurrection config '${config}' could not be read: ${reason}`, check(config)),
    ),
    ...(isSwitchOn === undefined ? [unreadSwitch] : []),
  ];
}
