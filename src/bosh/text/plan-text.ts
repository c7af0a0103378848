// Renders the plan for a BOSH deployment as text: the drifted instances, the steps with their commands, the expected duration and
// the notes.

import { countText } from "../../core/count";
import { unreachable } from "../../core/errors";
import { renderBlocker } from "../../core/finding-text";
import type { BoshBlocker, BoshPlan, EscalationPath } from "../bosh-plan";
import type { DiagnosedInstance } from "../condition";
import { instanceName, isSameInstance } from "../deployment";
import { describeCondition } from "../plan/diagnosis";
import { type BoshStep, changedInstances, estimatePlanMs, isDisruptiveBoshStep, kindOf } from "../step";
import type { TaskEvent } from "../task";
import { boshCommandLines } from "./step-command";

/** Renders the plan. Returns "" if there is nothing to report. */
export function renderBoshPlan(plan: BoshPlan, prospects: readonly EscalationPath[]): string {
  // The reasons and commands name every instance, and would bury the cause of a large outage.
  const isLarge = plan.drifts.length > namesShown && plan.steps.length > 0;
  const steps = plan.steps.flatMap((step, index) =>
    isLarge
      ? [`${index + 1}. ${kindOf(step).describe(step)}`]
      : [`${index + 1}. ${renderBoshStepLine(step)}`, ...boshCommandLines(step).map((line) => `     ${line}`)],
  );
  if (isLarge) steps.push("`quorate preview --json` has the reason and the command of each step");
  return [
    ...list(countText(plan.drifts.length, "instance has drifted", "instances have drifted"), renderDrifts(plan)),
    ...list(countText(plan.steps.length, "step", "steps"), steps),
    ...renderOutlook(prospects, plan),
    ...list(
      countText(plan.notes.length, "note", "notes"),
      plan.notes.map(({ cause }) => cause),
    ),
  ].join("\n");
}

/** Renders the causes, and then the conditions. Instances with the same condition share a line. */
export function renderDrifts({ drifts, causes = [] }: Pick<BoshPlan, "drifts" | "causes">): readonly string[] {
  return [
    ...causes
      .filter(({ explains }) => explains.some((diagnosed) => drifts.includes(diagnosed)))
      .map(({ where, text, code }) => `${where}: ${text} (${code})`),
    ...[...byCondition(drifts)].map(([text, alike]) => `${nameInstances(alike)}: ${text}`),
  ];
}

/** Groups the instances by the description of their condition. */
function byCondition(drifts: BoshPlan["drifts"]): ReadonlyMap<string, BoshPlan["drifts"]> {
  const groups = new Map<string, DiagnosedInstance[]>();
  for (const drift of drifts) {
    const text = describeCondition(drift.condition);
    const group = groups.get(text) ?? [];
    group.push(drift);
    groups.set(text, group);
  }
  return groups;
}

function nameInstances(drifts: BoshPlan["drifts"]): string {
  return drifts.length > namesShown
    ? `${drifts.length} instances`
    : drifts.map(({ instance }) => instanceName(instance)).join(", ");
}

/** Renders the plan's expected duration, and the more disruptive repairs that may follow if its steps do not help. */
export function renderOutlook(
  prospects: readonly EscalationPath[],
  plan: Pick<BoshPlan, "steps" | "putOff">,
): readonly string[] {
  const duration = renderDuration(plan.steps);
  return [...renderProspects(prospects, plan), ...(duration === undefined ? [] : [duration])];
}

/** Renders the expected duration of the steps. Returns undefined if there is no estimate. */
export function renderDuration(steps: readonly BoshStep[]): string | undefined {
  const minutes = Math.ceil(estimatePlanMs(steps) / 60_000);
  const known = minutes > 0 ? [countText(minutes, "minute", "minutes")] : [];
  const parts = [...known, ...steps.flatMap((step) => kindOf(step).estimateMore?.(step) ?? [])];
  return parts.length === 0 ? undefined : `expected to take about ${parts.join(", plus ")}`;
}

export function renderBoshStepLine(step: BoshStep): string {
  return `${kindOf(step).describe(step)} (${step.reason})`;
}

export function renderDeferred(blocker: BoshBlocker): string {
  return renderBlocker(blocker, "deferred");
}

/** Renders a task event as one line. Returns undefined for events that are not worth showing. */
export function renderTaskEvent(event: TaskEvent, taskId: number): string | undefined {
  switch (event.kind) {
    case "message":
      return event.level === "warning" ? `task ${taskId}: ${event.text}` : undefined;
    case "error":
      return `task ${taskId} failed: ${event.text}`;
    case "progress": {
      // A cloud check goes through the problems that it was told to ignore, too.
      if (event.task.endsWith(": Skip for now")) return undefined;
      const of = event.total > 1 ? ` (${event.index} of ${event.total})` : "";
      const status = event.status === undefined ? event.state : event.status;
      const error = event.error === undefined ? "" : `: ${event.error}`;
      return `task ${taskId}: ${event.stage}${of}: ${event.task}: ${status}${error}`;
    }
    default:
      return unreachable(event);
  }
}

function list(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [`${title}:`, ...lines.map((line) => `  ${line}`)];
}

/** Renders the escalations that may follow the planned steps. Instances with the same escalation path share a line. */
function renderProspects(
  prospects: readonly EscalationPath[],
  { steps, putOff }: Pick<BoshPlan, "steps" | "putOff">,
): readonly string[] {
  if (steps.length + putOff.length === 0) return [];
  const isPlanned = ({ instance }: EscalationPath) =>
    steps.flatMap(changedInstances).some((changed) => isSameInstance(changed, instance));
  const following = prospects.filter((prospect) => prospect.remedies.length !== 1 || !isPlanned(prospect));
  if (following.length === 0) return [];
  const namesByText = new Map<string, string[]>();
  for (const prospect of following) {
    const text = describeRemedies(prospect);
    namesByText.set(text, [...(namesByText.get(text) ?? []), instanceName(prospect.instance)]);
  }
  const mayDisrupt = following.some(
    ({ remedies }) => remedies.length === 0 || remedies.flat().some(isDisruptiveBoshStep),
  );
  return [
    "this run may escalate as follows (anything more disruptive needs another `up`):",
    ...[...namesByText].map(([text, names]) => `  ${nameAll(names)}: ${text}`),
    ...(mayDisrupt
      ? [
          "  the resurrector is paused during disruptive steps, and a snapshot is stored before an etcd member's VM is deleted",
        ]
      : []),
  ];
}

const namesShown = 3;

function nameAll(names: readonly string[]): string {
  return names.length > namesShown ? `each of ${names.length} instances` : names.join(", ");
}

function describeRemedies({ remedies, isSuspected }: EscalationPath): string {
  if (remedies.length === 0) return "restart, start, reboot or create a missing VM, as needed";
  const text = remedies
    .map((steps, index) => `${index === 0 ? "" : `${conditionAfter(remedies[index - 1] ?? [])}: `}${order(steps)}`)
    .join("; ");
  return isSuspected === true
    ? `${text}; if its agent responds but its jobs are not running: restart or start them`
    : text;
}

/** Describes when the next repair is tried after these steps, such as "if it still fails". */
function conditionAfter([step]: readonly BoshStep[]): string {
  return (step === undefined ? undefined : kindOf(step).remedy?.escalationCondition?.(step)) ?? "if it still fails";
}

/** Describes the first step together with the other steps of the same kind. */
function order([step, ...others]: readonly BoshStep[]): string {
  if (step === undefined) return "wait";
  return kindOf(step).remedy?.order([step, ...others.filter(({ kind }) => kind === step.kind)]) ?? "wait";
}
