// Rehearses a plan if the declaration or the command requests it. A rehearsal simulates the plan on a copy of the observed state and
// injects faults. If any simulated case fails, the plan's steps are blocked.

import type { Blocker, Plan } from "../../control-plane/control-plane-plan";
import { withHold } from "../../control-plane/plan/hold";
import type { PlannerInput } from "../../control-plane/plan/planner";
import { holdUnrehearsed } from "../../control-plane/plan/scope/unrehearsed";
import { type ChangeStep, guideStep, isNodeInTitle, isWait } from "../../control-plane/step";
import { hiddenCommands } from "../../control-plane/text/runbook";
import { renderStep } from "../../control-plane/text/step-command";
import type { RehearsalSummary } from "../../reports/rehearsal";
import { writtenPod } from "../../runs/record/plan-secrets";
import { withWorkers } from "../../runs/rehearsal-workers";
import type { LiveRehearsal, rehearseLive } from "../../simulator/rehearsal/live-subject";
import type { ShownStep } from "../../simulator/rehearsal/summary";

/** A plan and, if it was rehearsed, the result. */
export interface RehearsedPlan {
  readonly plan: Plan;
  /** The result of the rehearsal, as data and as text. Undefined if nothing was rehearsed. */
  readonly summary?: RehearsalSummary;
  readonly words?: string;
}

// Load the simulator only when a rehearsal is requested.
const loadSimulator = () =>
  require("../../simulator/rehearsal/live-subject") as typeof import("../../simulator/rehearsal/live-subject");

const rehearseOnAllCores: typeof rehearseLive = (input) =>
  withWorkers({ kind: "live", given: [input] }, (team) => loadSimulator().rehearseLive(input, team));

/**
 * Rehearses the plans of one preview or update of a resource. An update plans again as it proceeds. Once a plan has passed, these later
 * plans are not rehearsed, because the first rehearsal already covered the state after each step.
 */
export class Rehearsal {
  private hasPassed = false;
  private refusal: Blocker | undefined;

  /** If `isRequested` is true, a plan is rehearsed even if it is empty. Otherwise the declaration's `rehearse` setting decides. */
  constructor(
    private readonly isRequested = false,
    private readonly rehearse: typeof rehearseLive = rehearseOnAllCores,
  ) {}

  /**
   * Returns the plan with the steps that may run. If the rehearsal fails, all steps are removed. If the plan cannot be rehearsed, only the
   * etcd steps are removed.
   */
  async guard(input: PlannerInput, plan: Plan): Promise<RehearsedPlan> {
    const { controlPlane } = input;
    const isDue = this.isRequested || (controlPlane.rehearse && !plan.steps.every(isWait));
    if (!isDue || this.hasPassed) return { plan };
    if (this.refusal !== undefined) return { plan: withHold(plan, holdUnrehearsed(plan, this.refusal)) };
    const result = await this.rehearse(input);
    const name = `control plane of ${Object.keys(controlPlane.nodes).sort().join(", ")}`;
    const summary = loadSimulator().summariseLive(name, "the plan for the observed state", result, showStep);
    const words = ["rehearsal on a copy of the observed state:", ...summary.words.map((line) => `  ${line}`)].join(
      "\n",
    );
    this.refusal = blockerOf(result, plan.steps[0]?.node ?? "");
    this.hasPassed = this.refusal === undefined;
    return {
      plan: this.refusal === undefined ? plan : withHold(plan, holdUnrehearsed(plan, this.refusal)),
      summary,
      words,
    };
  }
}

// Hide commands that write a pod, or that write or archive a file: it may contain secrets, and the summary does not know which values are secret.
function showStep(step: ChangeStep): ShownStep {
  const { title } = guideStep(step);
  const command =
    writtenPod(step) === undefined && step.kind !== "writeFile" && step.kind !== "archiveFile"
      ? renderStep(step)
      : hiddenCommands;
  return { title, command, isNodeInTitle: isNodeInTitle(step) };
}

function blockerOf(result: LiveRehearsal, node: string): Blocker | undefined {
  if (result.kind === "not-copied")
    return {
      reason: "rehearsal-impossible",
      where: node,
      message: `the plan cannot be rehearsed: ${result.differences.join("; ")}`,
      nextStep: "review the plan, then set `rehearse` to false to run it without a rehearsal",
    };
  const { failures, cases } = result.rehearsal;
  if (failures.length === 0) return undefined;
  const rules = [...new Set(failures.flatMap(({ violations }) => violations.map(({ checker }) => checker)))].sort();
  return {
    reason: "rehearsal-failed",
    where: node,
    message: `the rehearsal of the plan failed in ${failures.length} of ${cases} cases: ${rules.join(", ")}`,
    nextStep: "do not run this plan; report a bug and include the shortest failing sequence from the rehearsal output",
  };
}
