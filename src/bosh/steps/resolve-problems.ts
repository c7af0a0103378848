// Runs a cloud check that resolves the problems of the target instances and ignores all others. Afterwards the director runs the
// post-deploy scripts on every VM in the deployment.

import { countText } from "../../core/count";
import { instanceName } from "../deployment";
import { estimateRecoveryMs } from "../estimate";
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
    harm: ({ targets }) => Math.max(harm.reattach, ...targets.map((target) => meaningOf(target).harm)),
    noun: () => "a cloud check",
    order: ([{ targets }]) => meaningOf(targets[0]).order,
    escalationCondition: ({ targets }) =>
      expectedResolution(targets[0]) === "reboot_vm" ? "if it stays unresponsive" : "if that does not help",
  },
  estimateMs: ({ targets, maxInFlight }) => {
    const resolutions = targets.map((target) => ({
      group: target.instance.group,
      isReboot: expectedResolution(target) === "reboot_vm",
    }));
    return estimateRecoveryMs(resolutions, maxInFlight);
  },
  partsStage: resolutionsStage,
  describe: ({ targets }) =>
    `run a cloud check to resolve the problems on ${countText(targets.length, "instance")}; this runs post-deploy on every VM`,
  variables: ({ targets }) => ({ answers: targets.map(renderResolutions) }),
  carryOut: runCloudCheckStep,
};

/** Returns the resolution that a target is expected to get. The actual one is known only after the scan. */
function expectedResolution(target: ProblemTarget | undefined): string {
  return target?.preferences[0]?.names[0] ?? "";
}

function meaningOf(target: ProblemTarget | undefined): { readonly order: string; readonly harm: number } {
  if (target?.preferences.every(({ type }) => type === "missing_vm"))
    return { order: "create the VM", harm: harm.create };
  return (
    knownResolutions[expectedResolution(target)] ?? {
      order: "resolve its problems with a cloud check",
      harm: harm.recreate,
    }
  );
}

function renderResolutions({ instance, preferences }: ProblemTarget): object {
  const text = preferences.map(({ type, names }) => `${type} -> ${names.join(" or ")}`).join("; ");
  return { whose: instanceName(instance), text };
}
