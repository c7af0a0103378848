// Builds the entries that a BOSH deployment adds to the run record (the log from which the CLI builds its output and reports).
// They contain every step, and the state of the instances as reported by the director and the agents.

import { attemptOf, findUntouched } from "../../bosh/attempt";
import type { BoshCause, BoshPlan } from "../../bosh/bosh-plan";
import { type DiagnosedInstance, type InstanceCondition, isOnlyEtcdFailing } from "../../bosh/condition";
import type { BoshConvergeEvent } from "../../bosh/converge/round";
import { instanceName } from "../../bosh/deployment";
import { causeAdvice } from "../../bosh/plan/causes";
import { describeCondition } from "../../bosh/plan/diagnosis";
import { type BoshStep, changedInstances, kindOf } from "../../bosh/step";
import { renderBoshStepLine } from "../../bosh/text/plan-text";
import { boshCommandLines, renderBoshStep } from "../../bosh/text/step-command";
import { acceptedField, openRisks } from "../../core/consent/ids";
import { unreachable } from "../../core/errors";
import type { Finding } from "../../core/finding";
import { fault, note } from "../../core/finding";
import { componentOfService } from "../../nodes/declaration";
import type { ReportHealth } from "../../reports/report";
import { boshReasons, boshUnresolved } from "../state/bosh-troubles";
import { endEntry, type NewEntry, stepTitle } from "./recorder";

const conditionHealth: Readonly<Record<InstanceCondition["kind"], ReportHealth>> = {
  running: "up",
  starting: "partial",
  "process-failing": "partial",
  "disk-problem": "partial",
  errand: "unknown",
  "stopped-on-purpose": "unknown",
  ignored: "unknown",
  "not-observed": "unknown",
  "agent-unresponsive": "down",
  "vm-missing": "down",
  "left-stopped": "down",
};

/** Returns the entry with the findings, blockers and planned steps. */
export function boshPlanEntry(deployment: string, plan: BoshPlan) {
  const { causes = [] } = plan;
  // The findings of the masters say why etcd has no quorum.
  const shown = causes.filter(({ code }) => code !== "etcd-not-running");
  const explained = new Set(causes.flatMap(({ explains }) => explains));
  const faults = plan.drifts
    .filter((drift) => !explained.has(drift))
    .map(({ instance, condition }) => fault(condition.kind, instanceName(instance), describeCondition(condition)));
  const putOff = plan.putOff.map(({ reason, where, message, nextStep }): Finding => {
    if (reason === "etcd-not-running") return note("etcd-process-failing", deployment, `deferred: ${message}`);
    return note("repair-postponed", where, `deferred: ${message}`, { nextStep });
  });
  const deferredRisks = openRisks({ blockers: plan.putOff });
  const entry = endEntry({
    blockers: plan.blockers,
    reasons: boshReasons(plan),
    unresolved: boshUnresolved(plan),
    findings: [...shown.map((cause) => causeFinding(cause, plan)), ...faults, ...putOff, ...plan.notes],
    plan: plan.steps.map((step) => {
      const command = boshCommandLines(step).join("\n");
      const subject = "process" in step ? step.process : step.deployment;
      const planned = {
        kind: step.kind,
        where: placeOf(step),
        subject,
        digest: "",
        title: renderBoshStepLine(step),
        reason: step.reason,
      };
      return command === "" ? planned : { ...planned, command };
    }),
  });
  return { ...entry, ...(deferredRisks.length > 0 && { deferredRisks }) };
}

/** A full disk under running jobs is only a note. */
function causeFinding(cause: BoshCause, { drifts }: BoshPlan): Finding {
  const { code, where, text, affects } = cause;
  const isOwn = affects.length === 1;
  const symptoms = cause.explains.filter((diagnosed) => drifts.includes(diagnosed));
  return {
    kind: code,
    severity: code === "vm-disk-full" && symptoms.length === 0 ? "note" : "fault",
    where,
    cause: text,
    code,
    explains: symptoms.map(
      ({ instance, condition }) => `${isOwn ? "" : `${instanceName(instance)}: `}${describeCondition(condition)}`,
    ),
    nextStep: causeAdvice(cause),
  };
}

export function boshSeenEntry({
  diagnoses,
  drifts,
  accepted,
}: Pick<BoshPlan, "diagnoses" | "drifts" | "accepted">): NewEntry & { readonly kind: "seen" } {
  const drifted = new Set(drifts);
  const healthOf = (diagnosed: DiagnosedInstance): ReportHealth => {
    const health = conditionHealth[diagnosed.condition.kind];
    // A stopped instance counts as down if it is listed in `mustRun`.
    return health === "unknown" && drifted.has(diagnosed) ? "down" : health;
  };
  const groups = [...new Set(diagnoses.map(({ instance }) => instance.group))].sort();
  const itemsOf = (group: string) =>
    diagnoses
      .filter(({ instance }) => instance.group === group)
      .map((diagnosed) => ({
        name: instanceName(diagnosed.instance),
        health: healthOf(diagnosed),
        detail: describeCondition(diagnosed.condition),
      }));
  const namesOf = (matches: (condition: InstanceCondition) => boolean) =>
    diagnoses.filter(({ condition }) => matches(condition)).map(({ instance }) => instanceName(instance));
  const skipped = diagnoses
    .filter((diagnosed) => !drifted.has(diagnosed))
    .filter(({ condition }) => condition.kind === "ignored" || condition.kind === "stopped-on-purpose")
    .map(({ instance, condition }) => ({
      name: instanceName(instance),
      state: condition.kind === "ignored" ? ("ignored" as const) : ("stopped" as const),
      detail: describeCondition(condition),
    }));
  const failingComponents = diagnoses.flatMap(({ instance, condition }) =>
    condition.kind === "process-failing"
      ? [[instanceName(instance), condition.processes.map(({ name }) => componentOfService(name))] as const]
      : [],
  );
  return {
    kind: "seen",
    of: "instances",
    places: groups.map((group) => ({ name: group, items: itemsOf(group) })),
    leftToEtcd: namesOf(isOnlyEtcdFailing),
    failingComponents: Object.fromEntries(failingComponents),
    unobserved: namesOf(({ kind }) => kind === "not-observed"),
    skipped,
    ...acceptedField(accepted),
  };
}

export function boshEventEntry(event: BoshConvergeEvent): NewEntry {
  switch (event.kind) {
    case "planned":
      return boshSeenEntry(event.plan);
    case "step-started": {
      const { step } = event;
      return {
        kind: "step-started",
        ...stepTitle(kindOf(step).describe(step), step.reason),
        where: placeOf(step),
        command: renderBoshStep(step),
      };
    }
    case "step-ended": {
      const { step, outcome } = event;
      const message = outcome.kind === "done" ? (outcome.note ?? "") : outcome.message;
      // A step that only waited for a lock changed nothing, like a refused step.
      if (outcome.kind === "waited") return { kind: "step-ended", outcome: "refused", message };
      const attempt = attemptOf(step, outcome);
      const named = changedInstances(step);
      const changed = named.filter((instance) => findUntouched(attempt, instance) === undefined).map(instanceName);
      // `changed` is empty for waits, snapshots and this run's own pause of the resurrector. But `undoPause`, which removes a pause left
      // by an earlier run, counts as a change. For that step, omit `changed`: the summary then lists the deployment itself as changed.
      return { kind: "step-ended", outcome: outcome.kind, message, ...(step.kind !== "undoPause" && { changed }) };
    }
    default:
      return unreachable(event);
  }
}

function placeOf(step: BoshStep): string {
  return "instance" in step ? instanceName(step.instance) : step.deployment;
}
