// Adds safeguards around disruptive remedies (repairs such as a reboot or a recreate). The order is: take a snapshot if data could be
// lost, pause the resurrector, apply the remedies, resume the resurrector. The remedies of a batch share one cloud check (`bosh cck`).

import type { DeploymentCase, DiagnosedCase } from "../bosh-plan";
import { compareInstances, instanceName } from "../deployment";
import type { ProblemTarget } from "../resolution";
import { pauseConfigName } from "../resurrection";
import type { BoshStep } from "../step";
import type { ResolveProblemsStep } from "../steps/cloud-check";
import { isDestructive } from "../steps/step-kind";
import type { InstanceRemedy } from "./remedy-parts";
import { judgeResurrection } from "./resurrection-verdict";
import { inBatches } from "./trial";

// The health monitor reads the resurrection configs once a minute. Source: cloudfoundry/bosh jobs/health_monitor/spec, intervals.
const monitorIntervalSeconds = 60;
// A busy monitor may read them slightly later.
const monitorGraceSeconds = 5;

/** Returns the steps of the disruptive remedies, with the safeguards before and after them. */
export function disruptiveSteps(given: DiagnosedCase, treatments: readonly InstanceRemedy[]): readonly BoshStep[] {
  const { declaration, observation } = given;
  const { deployment } = declaration;
  const configName = pauseConfigName(deployment);
  const resume: BoshStep = {
    kind: "resumeResurrection",
    deployment,
    configName,
    reason: "the disruptive steps have finished",
  };
  if (treatments.length === 0) return observation.isPauseOurs ? [resume] : [];
  const pause = pauseSteps(given, treatments);
  return [
    ...snapshotSteps(given, treatments),
    ...pause,
    ...inBatches(given, treatments).flatMap((batch) => mergeCloudChecks(batch.flatMap(({ remedy }) => remedy.steps))),
    ...(pause.length > 0 || observation.isPauseOurs ? [resume] : []),
  ];
}

// guard: delete-vm-without-snapshot
function snapshotSteps(
  { declaration, observation }: DeploymentCase,
  treatments: readonly InstanceRemedy[],
): readonly BoshStep[] {
  return treatments
    .filter(({ diagnosed, remedy }) => {
      const quorum = observation.quorums.get(diagnosed.instance.group);
      // A snapshot needs a quorum. The persistent disk is kept in any case.
      const isPossible = quorum?.kind === "known" && quorum.voters.some(({ isHealthy }) => isHealthy);
      return isDestructive(remedy.harm) && isPossible && !quorum.hasVerifiedSnapshot;
    })
    .map(({ diagnosed: { instance } }): BoshStep => {
      const reason = `the VM of ${instanceName(instance)} is about to be deleted, so a verified snapshot is stored elsewhere first`;
      return { kind: "takeEtcdSnapshot", deployment: declaration.deployment, instance, reason };
    });
}

function pauseSteps(
  { declaration, observation }: DeploymentCase,
  treatments: readonly InstanceRemedy[],
): readonly BoshStep[] {
  const { deployment } = declaration;
  const configName = pauseConfigName(deployment);
  const intervalSeconds = declaration.monitorIntervalSeconds ?? monitorIntervalSeconds;
  const wait: BoshStep = {
    kind: "waitForMonitor",
    deployment,
    waitMs: (intervalSeconds + monitorGraceSeconds) * 1000,
    reason: `the health monitor reads resurrection configs every ${intervalSeconds} s`,
  };
  if (observation.isPauseOurs) {
    const kinds = observation.attempts.map(({ step }) => step.kind);
    return kinds.lastIndexOf("waitForMonitor") > kinds.lastIndexOf("pauseResurrection") ? [] : [wait];
  }
  // Ignore a pause that an interrupted run left behind: the plan removes it before these steps run.
  const withoutLeftover = {
    ...observation.resurrection,
    configs: observation.resurrection.configs.filter(({ name }) => name !== configName),
  };
  const groups = new Set(treatments.map(({ diagnosed }) => diagnosed.instance.group));
  if (judgeResurrection(withoutLeftover, deployment, [...groups]).isOff) return [];
  const reason = `the resurrector could interfere with the repair; only '${deployment}' is paused`;
  return [{ kind: "pauseResurrection", deployment, configName, reason }, wait];
}

/** Merges the cloud checks into one step, because each scan needs the deployment lock and renumbers all problems. */
function mergeCloudChecks(steps: readonly BoshStep[]): readonly BoshStep[] {
  const cloudChecks = steps.filter((step) => step.kind === "resolveProblems");
  const [first] = cloudChecks;
  if (first === undefined || cloudChecks.length === 1) return steps;
  const targets: ProblemTarget[] = cloudChecks.flatMap((step) => step.targets);
  const merged: ResolveProblemsStep = {
    ...first,
    targets: targets.sort((a, b) => compareInstances(a.instance, b.instance)),
    reason: `${targets.length} instances: ${cloudChecks.map(({ reason }) => reason).join("; ")}`,
  };
  return steps.flatMap((step): readonly BoshStep[] => {
    if (step.kind !== "resolveProblems") return [step];
    return step === first ? [merged] : [];
  });
}
