// Runs a cloud check that resolves the problems of the target instances and ignores all others. Afterwards the director runs the
// post-deploy scripts on every VM in the deployment.

import { countText } from "../../core/count";
import { instanceName } from "../deployment";
import { estimateRecoveryMs, rebootMs } from "../estimate";
import type { ProblemTarget } from "../resolution";
import type { ResolveProblemsStep } from "./cloud-check";
import { resolutionsStage, runCloudCheckStep } from "./cloud-check";
import { type BoshStepKind, harm, stopsVm } from "./step-kind";

/** The description and harm level of each resolution, keyed by the director's name for it. */
const knownResolutions: Readonly<Record<string, { readonly order: string; readonly harm: number }>> = {
  reboot_vm: { order: "reboot", harm: harm.reboot },
  recreate_vm: { order: "recreate", harm: harm.recreate },
  reattach_disk: { order: "reattach its disk", harm: harm.reattach },
  reattach_disk_and_reboot: { order: "reattach its disk with a reboot", harm: harm.reboot },
};

export const resolveProblems: BoshStepKind<ResolveProblemsStep> = {
  kind: "resolveProblems",
  effects: ["scanProblems", "applyResolutions"],
  disturbs: ({ targets }) => targets.flatMap(({ instance }) => stopsVm(instance)),
  remedy: {
    instances: ({ targets }) => targets.map(({ instance }) => instance),
    harm: ({ targets }) =>
      Math.max(
        harm.reattach,
        ...targets.map((target) => knownResolutions[expectedResolution(target)]?.harm ?? harm.recreate),
      ),
    noun: () => "a cloud check",
    order: ([{ targets }]) =>
      knownResolutions[expectedResolution(targets[0])]?.order ?? "resolve its problems with a cloud check",
    escalationCondition: ({ targets }) =>
      expectedResolution(targets[0]) === "reboot_vm" ? "if it stays unresponsive" : "if that does not help",
  },
  estimateMs: ({ targets, maxInFlight }) => {
    const resolutions = targets
      .filter(({ isSuspected }) => isSuspected !== true)
      .map((target) => ({ group: target.instance.group, isReboot: expectedResolution(target) === "reboot_vm" }));
    return estimateRecoveryMs(resolutions, maxInFlight);
  },
  estimateMore: ({ targets }) =>
    targets.some(({ isSuspected }) => isSuspected)
      ? `${Math.round(rebootMs / 1000)} s for each unresponsive VM that the scan finds`
      : undefined,
  partsStage: resolutionsStage,
  describe: ({ targets }) =>
    `run a cloud check to resolve ${describeTargets(targets)}; this runs post-deploy on every VM`,
  variables: ({ targets }) => ({ answers: renderResolutions(targets) }),
  carryOut: runCloudCheckStep,
};

/** Returns the resolution that a target is expected to get. The actual one is known only after the scan. */
function expectedResolution(target: ProblemTarget | undefined): string {
  return target?.preferences[0]?.names[0] ?? "";
}

function describeTargets(targets: readonly ProblemTarget[]): string {
  const suspected = targets.filter(({ isSuspected }) => isSuspected).length;
  const known = targets.length - suspected;
  const found = `any problems found on ${known === 0 ? "" : "the other "}${countText(suspected, "instance", "instances")}`;
  return [
    ...(known > 0 ? [`the problems on ${countText(known, "instance", "instances")}`] : []),
    ...(suspected > 0 ? [found] : []),
  ].join(" and ");
}

/** Returns one line for each instance with a known problem. Instances that may have a problem but were not scanned yet share a line. */
function renderResolutions(targets: readonly ProblemTarget[]): readonly object[] {
  const textOf = ({ preferences }: ProblemTarget) =>
    preferences.map(({ type, names }) => `${type} -> ${names.join(" or ")}`).join("; ");
  const known = targets.filter(({ isSuspected }) => isSuspected !== true);
  const suspected = targets.filter(({ isSuspected }) => isSuspected);
  return [
    ...known.map((target) => ({ whose: instanceName(target.instance), text: textOf(target) })),
    ...[...new Set(suspected.map(textOf))].map((text) => ({
      whose: `problems found on ${known.length > 0 ? "the other " : ""}${countText(suspected.length, "instance", "instances")}`,
      text,
    })),
  ];
}
