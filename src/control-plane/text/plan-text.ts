// Renders drifts and steps as human-readable lines. A step's commands are rendered from templates in step-command.ts.

import { writeTitle } from "../../nodes/steps/write-file";
import type { Drift } from "../control-plane-plan";
import { driftFinding } from "../plan/report/drift-finding";
import { type Step, stepKind, type WaitStep } from "../step";

/** Renders a drift with all of its changed properties, and its evidence on a line of its own. */
export function renderDrift(drift: Drift): string {
  const { where, cause, evidence } = driftFinding(drift, Number.POSITIVE_INFINITY);
  const text = `${where}: ${cause.replaceAll("\n", "\n    ")}`;
  return evidence === undefined ? text : `${text}\n    ${evidence}`;
}

/** Renders a step with its reason. A file is named only once. */
export function renderStepLine(step: Step): string {
  const title = stepKind(step).describe(step);
  if (!("problem" in step) || step.problem === undefined) return `${step.node}: ${title} (${step.reason})`;
  return `${step.node}: ${step.kind === "writeFile" ? writeTitle(step) : title} (it ${step.problem})`;
}

/** Describes a wait in progress. Leaves out the step's timeout, because every new plan recomputes it from the node's state. */
export function renderWaitLine(step: WaitStep): string {
  return `${step.node}: waiting for ${goalOf(step)} (${step.reason})`;
}

function goalOf(step: WaitStep): string {
  switch (step.kind) {
    case "waitForPod":
      return `pod ${step.pod}`;
    case "waitForService":
      return step.service;
    case "waitForNode":
      return "the kubelet to report to the API server";
    case "etcdWaitForMember":
      return "etcd";
  }
}
