// Builds the entries that BoshResurrection adds to the run record (the log from which the CLI builds its output and reports).
// Each change is a step that applies to the entire director.

import type { ResurrectionRun } from "../../bosh/converge/resurrection";
import type { ResurrectionDrift, ResurrectionPlan } from "../../bosh/plan/resurrection";
import { resurrectionStep } from "../../bosh/text/resurrection-steps";
import { type Audience, allWorded } from "../../core/advice";
import type { Clock } from "../../core/clock";
import { fault } from "../../core/finding";
import { blockerSentence } from "../../core/finding-text";
import { type PlannedStep, stepKey, stepText } from "../../core/planned-step";
import { wholeDirector } from "../../reports/run-record";
import { endEntry, type RunRecorder } from "../../runs/record/recorder";
import type { ResourceContext } from "../resource";

function plannedChange(drift: ResurrectionDrift): PlannedStep {
  return { ...resurrectionStep(drift), where: wholeDirector, digest: "" };
}

/** Returns the last entry of a record: the remaining differences, the steps that would fix them, and the blockers. */
export function resurrectionPlanEntry(
  { drifts, blockers: refusals }: ResurrectionPlan,
  audience: Audience | undefined,
) {
  const blockers = allWorded(refusals, audience);
  const plan = drifts.map(plannedChange);
  const findings = plan.map(({ kind, where, subject, reason }) =>
    fault("resurrection-differs", where, reason, { variant: `${kind} ${subject}` }),
  );
  return endEntry({
    blockers,
    reasons: [...plan.map(({ reason }) => reason), ...blockers.map(blockerSentence)],
    findings,
    plan,
  });
}

/** Logs and records the changes of one update. */
export class ResurrectionLog implements ResurrectionRun {
  private readonly record: RunRecorder | undefined;
  private isInStep = false;

  constructor(
    private readonly context: ResourceContext,
    clock: Clock,
  ) {
    this.record = context.openRecord(clock);
  }

  /** True unless a quorate command builds its output and its exit code from the record. */
  get isOnlyOutput(): boolean {
    return this.record === undefined || this.record.order.isHistoryOnly === true;
  }

  /** Checks whether a change is allowed. If the operator confirmed a preview, only the steps in that preview are allowed. */
  readonly isAgreed = (drift: ResurrectionDrift): boolean => {
    const { isAgreed, shown } = this.record?.order ?? {};
    return isAgreed !== true || shown === undefined || shown.includes(stepKey(plannedChange(drift)));
  };

  readonly onStarted = (drift: ResurrectionDrift): void => {
    const step = plannedChange(drift);
    const { title, where, command = "" } = step;
    this.isInStep = true;
    this.record?.add({ kind: "step-started", title, where, command });
    void this.context.log("info", this.isOnlyOutput ? `${stepText(step)}: ${command}` : stepText(step));
  };

  readonly onDone = (): void => {
    this.isInStep = false;
    this.record?.add({ kind: "step-ended", outcome: "done", message: "" });
  };

  /** Writes the last entry. `failures` are attributed to the running step, if there is one. */
  end(left: ResurrectionPlan, failures: readonly string[]): void {
    if (this.isInStep) this.record?.add({ kind: "step-ended", outcome: "failed", message: failures.join("; ") });
    const kind = this.isInStep ? "step-failed" : "resurrection-not-applied";
    const failureFindings = failures.map((failure) => fault(kind, wholeDirector, failure));
    this.record?.add({ ...resurrectionPlanEntry(left, this.context.audience), failures, failureFindings });
  }
}
