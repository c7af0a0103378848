// Runs a cloud check: scans, applies resolutions, and reports which instances were skipped. The director can skip a resolution
// even in a task that finishes as "done".

import { countText } from "../../core/count";
import { fromTask, type Locked, type StepAccess, type StepEnd } from "../carry-out";
import { instanceName } from "../deployment";
import { estimateRecoveryMs } from "../estimate";
import type { MaxInFlight } from "../max-in-flight";
import type { ProblemTarget } from "../resolution";
import { assignResolutions, type ChosenResolution } from "../resolution";
import type { TaskOutcome } from "../task";
import type { DeploymentStep } from "./step-kind";

/** The stage of the director's task that applies the resolutions. */
export const resolutionsStage = "Applying problem resolutions";

export async function runCloudCheckStep(
  { deployment, targets, maxInFlight }: ResolveProblemsStep,
  { director, onProgress, onNews }: StepAccess,
): Promise<StepEnd> {
  const scan = await director.scanProblems(deployment, onProgress);
  if (scan.kind === "not-scanned") return scanFailure(scan.outcome);
  const placements = await director.observePlacements(deployment);
  const { answers, unanswered, given } = assignResolutions(scan.problems, targets, placements);
  const notOffered = unanswered
    .filter(({ why }) => why === "not-offered")
    .map(({ instance }) => instanceName(instance));
  if (notOffered.length > 0)
    return refused(`the director offers no safe resolution for ${notOffered.join(", ")}; no resolutions were applied`);
  const left = unanswered.map(({ instance }) => ({
    instance,
    why: "the director's scan found no problem to resolve on this instance",
  }));
  if (given.length === 0)
    return { kind: "done", note: "the scan found no problems to resolve; nothing was changed", untouched: left };
  onNews?.(renderResolutions(given, maxInFlight));
  const outcome = await director.applyResolutions(deployment, answers, onProgress);
  if (outcome.kind === "locked") return outcome;
  const skipped = given.flatMap((chosen) => {
    const why = whySkipped(outcome, chosen);
    return why === undefined ? [] : [{ instance: chosen.instance, why }];
  });
  if (skipped.length < given.length) return { ...fromTask(outcome), untouched: [...left, ...skipped] };
  return refused([...new Set(skipped.map(({ why }) => why))].join("; "));
}

export function scanFailure(outcome: Exclude<TaskOutcome, { kind: "done" }>): StepEnd {
  if (outcome.kind === "locked") return outcome;
  return refused(`the scan for problems failed (task ${outcome.task.id}): ${outcome.message}`);
}

function refused(message: string): StepEnd {
  return { kind: "refused", message, isForAll: false };
}

/** Returns a status line about the resolutions that are about to be applied. */
function renderResolutions(given: readonly ChosenResolution[], maxInFlight: MaxInFlight | undefined): string {
  const expected = given.map(({ instance, resolution }) => ({
    group: instance.group,
    isReboot: resolution === "reboot_vm",
  }));
  const rebooted = expected.filter(({ isReboot }) => isReboot).length;
  const minutes = Math.ceil(estimateRecoveryMs(expected, maxInFlight) / 60_000);
  const problems = countText(given.length, "problem", "problems");
  return `resolving ${problems} (${rebooted} by reboot); expected to take about ${countText(minutes, "minute", "minutes")}`;
}

/**
 * Returns why a resolution was skipped, or undefined if it was applied (whether or not it succeeded).
 * Source: cloudfoundry/bosh director lib/bosh/director/problem_resolver.rb, problem_handlers/base.rb.
 */
function whySkipped(outcome: Exclude<TaskOutcome, Locked>, { problem }: ChosenResolution): string | undefined {
  const tasks = outcome.events.flatMap((event) => (event.kind === "progress" ? [event.task] : []));
  if (tasks.some((task) => task.startsWith(`Ignoring problem ${problem.id} (`))) {
    return "the director ignored the resolution, because another scan had renumbered the problems";
  }
  if (outcome.kind === "interrupted" && !tasks.some((task) => task.startsWith(problem.description))) {
    return `task ${outcome.task.id} stopped before it reached this resolution: ${outcome.message}`;
  }
  const isSkipped = outcome.kind === "failed" && errorOf(outcome.message, problem.id).includes("skipping resolution");
  return isSkipped ? "the director skipped the resolution, because the agent responds to pings" : undefined;
}

function errorOf(message: string, problemId: number): string {
  return message.split("\n").find((line) => line.startsWith(`Error resolving problem '${problemId}':`)) ?? "";
}

export interface ResolveProblemsStep extends DeploymentStep<"resolveProblems"> {
  /** Sorted by instance. */
  readonly targets: readonly ProblemTarget[];
  /** Only used to estimate the duration. Default: one VM at a time. */
  readonly maxInFlight?: MaxInFlight;
}
