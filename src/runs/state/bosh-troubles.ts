// Represents the problems of a BOSH deployment as properties under `troubles`. A Pulumi read (refresh) sets these properties, and the
// declaration never does. Each problem therefore shows as a difference at its own path.

import type { BoshDeploymentDeclaration, BoshObservation, BoshPlan } from "../../bosh/bosh-plan";
import type { DiagnosedInstance } from "../../bosh/condition";
import { instanceName } from "../../bosh/deployment";
import { describeCondition } from "../../bosh/plan/diagnosis";
import { leftoverPauses, pauseConfigName } from "../../bosh/resurrection";
import { renderDrifts } from "../../bosh/text/plan-text";
import { type Finding, fault } from "../../core/finding";
import { blockerSentence, findingSentence } from "../../core/finding-text";
import { isJsonObject, type JsonObject, type JsonValue } from "../../core/json";

/** Returns the problems of each instance, per process where possible, and any leftovers of an interrupted run. */
export function troublesOf(
  declaration: BoshDeploymentDeclaration,
  observation: BoshObservation,
  plan: Pick<BoshPlan, "drifts" | "steps" | "blockers">,
): JsonObject {
  const instances = plan.drifts.map((drift) => [instanceName(drift.instance), troubleOf(drift)] as const);
  const pause = pauseConfigName(declaration.deployment);
  const isPaused = leftoverPauses(observation.resurrection).includes(pause) && !observation.isPauseOurs;
  const isOutage = declaration.isMassRecovery && observation.instances === undefined && plan.steps.length > 0;
  const unattributed = plan.blockers
    .filter(({ reason }) => reason === "unattributed-problem")
    .map(({ message }) => message);
  return {
    ...Object.fromEntries(instances),
    ...(unattributed.length > 0 ? { problems: unattributed.join("; ") } : {}),
    ...(isPaused ? { resurrector: `paused by ${pause}, left over from an interrupted run` } : {}),
    ...(observation.notListed !== undefined && !isOutage
      ? { agents: `not queried, because ${observation.notListed}` }
      : {}),
    ...(plan.blockers.some(({ reason }) => reason === "repair-under-way")
      ? { resurrector: "paused by another run" }
      : {}),
    ...(isOutage ? { outage: "declared but not yet recovered; agents were not queried" } : {}),
  };
}

function troubleOf({ condition }: DiagnosedInstance): JsonValue {
  if (condition.kind !== "process-failing" || condition.processes.length === 0) return describeCondition(condition);
  return Object.fromEntries(
    condition.processes.map(({ name, state, monitStatus, obstacle }) => [
      name,
      [monitStatus ?? state, ...(obstacle === undefined ? [] : [obstacle])].join(", "),
    ]),
  );
}

/** Returns the reasons why the deployment is unhealthy, one message each. */
export function boshReasons(plan: BoshPlan): readonly string[] {
  return [...plan.blockers.map(blockerSentence), ...boshUnresolved(plan).map(findingSentence)];
}

/** Returns the reasons of a refresh, without next steps. */
export function boshProblems(plan: BoshPlan): readonly string[] {
  const { blockers, causes = [] } = plan;
  const others = blockers.filter(({ reason }) => !causes.some(({ code }) => code === reason));
  return [...renderDrifts(plan), ...(plan.drifts.length > 0 ? others : blockers).map(({ message }) => message)];
}

/** Returns a finding for each instance that makes the deployment unhealthy. */
export function boshUnresolved({ drifts, putOff, causes = [] }: BoshPlan): readonly Finding[] {
  // Reporting an instance that waits for etcd would fail this resource, and the ControlPlane that depends on it would never run.
  const places = new Set(putOff.map(({ where }) => where));
  const waiting = new Set(causes.filter(({ where }) => places.has(where)).flatMap(({ affects }) => affects));
  return drifts
    .filter((drift) => !waiting.has(drift) && !places.has(instanceName(drift.instance)))
    .map(({ instance, condition }) => fault(condition.kind, instanceName(instance), describeCondition(condition)));
}

export function statusOf({ diagnoses }: Pick<BoshPlan, "diagnoses">): JsonObject {
  return Object.fromEntries(
    diagnoses.map(({ instance, condition }) => [instanceName(instance), describeCondition(condition)]),
  );
}

/**
 * Adds an empty `troubles` entry to the new inputs for each instance with failing processes. The diff then lists each process
 * separately, instead of one change for the whole instance.
 */
export function withTroubledNames(news: JsonObject, recorded: JsonObject): JsonObject {
  if (!isJsonObject(recorded.troubles) || !isJsonObject(news.troubles)) return news;
  const named = Object.entries(recorded.troubles).filter(([, trouble]) => isJsonObject(trouble));
  return { ...news, troubles: { ...Object.fromEntries(named.map(([name]) => [name, {}])), ...news.troubles } };
}
