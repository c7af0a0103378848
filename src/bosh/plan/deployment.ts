// Plans the repair of one BOSH deployment. The plan first removes a leftover resurrector pause and waits for running tasks. Then it
// applies remedies (repairs of one instance), the least harmful first. In an instance group that forms a quorum, it disrupts only one
// member at a time. The safeguards around disruptive steps are in disruptive-steps.ts.

import { isoTimeText } from "../../core/duration";
import { type Finding, note } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import type { BoshBlocker, BoshDeploymentDeclaration, BoshObservation, BoshPlan } from "../bosh-plan";
import { type DiagnosedInstance, instanceNeedsRepair } from "../condition";
import { compareInstances, type InstanceRef, instanceName, isSameInstance } from "../deployment";
import type { PauseHolder } from "../director-access";
import { rebootFirst } from "../resolution";
import { leftoverPauses, pauseConfigName, pauseHolder } from "../resurrection";
import { type BoshStep, changedInstances } from "../step";
import type { ResolveProblemsStep } from "../steps/cloud-check";
import { isDisruptiveHarm } from "../steps/step-kind";
import { diagnoseInstances, mustRun, strayProblems } from "./diagnosis";
import { disruptiveSteps, type InstanceRemedy } from "./disruptive-steps";
import { notApprovedBlocker } from "./escalation";
import { quorumBlocker, quorumGroupOf } from "./quorum";
import { chooseRemedy } from "./remedy";
import { type DeploymentCase, remedyOf } from "./remedy-parts";

export function planBoshDeployment(declaration: BoshDeploymentDeclaration, observation: BoshObservation): BoshPlan {
  const given = { declaration, observation };
  const diagnoses = diagnoseInstances(observation);
  const drifts = diagnoses.filter((diagnosed) => isDrift(declaration, diagnosed));
  const { tasks } = observation;
  const unread = (observation.unread ?? []).map((text) => note("director-partly-read", declaration.deployment, text));
  const holder = observation.isPauseOurs ? undefined : pauseHolder(observation.resurrection, declaration.deployment);
  if (holder !== undefined)
    return { diagnoses, drifts, steps: [], blockers: [repairUnderWay(declaration, holder)], putOff: [], notes: unread };
  // Another task may be causing the observed problems, or fixing them. Choose remedies only after it has finished.
  if (tasks.length > 0 && observation.instances !== undefined)
    return { diagnoses, drifts, steps: leftoverSteps(given), blockers: [], putOff: [], notes: unread };
  const strays = strayProblems(declaration, observation);
  const blockers: BoshBlocker[] = [...strays.blockers];
  const putOff: BoshBlocker[] = [];
  const notes: Finding[] = [...unread, ...strays.notes];
  const treatments: InstanceRemedy[] = [];
  for (const diagnosed of diagnoses) {
    // Computed lazily: there can be thousands of instances, and most need no remedy.
    const others = () => diagnoses.filter((other) => other !== diagnosed);
    const remedy = chooseRemedy(given, diagnosed, others);
    if (remedy.kind === "note") notes.push(remedy.finding);
    if (remedy.kind === "blocked") blockers.push(remedy.blocker);
    if (remedy.kind !== "steps") continue;
    // A process restart cannot affect quorum, because etcd itself is never restarted here.
    const blocker =
      (isDisruptiveHarm(remedy.harm) ? quorumBlocker(given, diagnosed.instance) : undefined) ??
      notApprovedBlocker(observation, diagnosed, remedy);
    if (blocker === undefined) treatments.push({ diagnosed, remedy });
    else if (isQuorumBlocker(blocker) && waitsForEtcd(declaration, diagnosed, others()))
      putOff.push({ ...blocker, nextStep: `${etcdFirst}; if that repair is blocked: ${blocker.nextStep}` });
    else blockers.push(blocker);
  }
  const chosen = oneOfEachGroup(declaration, inOrder(observation, treatments), notes);
  const steps = [
    ...leftoverSteps(given),
    ...chosen.filter(({ remedy }) => !isDisruptiveHarm(remedy.harm)).flatMap(({ remedy }) => remedy.steps),
    ...disruptiveSteps(given, [
      ...chosen.filter(({ remedy }) => isDisruptiveHarm(remedy.harm)),
      ...sweep(given, diagnoses),
    ]),
  ];
  // If the agents were not queried, their state is unknown. Add a blocker, so that an empty plan is not reported as healthy.
  if (steps.length === 0 && observation.instances === undefined) blockers.push(notObserved(given));
  return { diagnoses, drifts, steps, blockers, putOff, notes };
}

/** Checks whether an instance needs repair or is still starting. */
function isDrift(declaration: BoshDeploymentDeclaration, { instance, condition }: DiagnosedInstance): boolean {
  const isStoppedWrongly = condition.kind === "stopped-on-purpose" && mustRun(declaration, instance);
  return instanceNeedsRepair(condition) || condition.kind === "starting" || isStoppedWrongly;
}

const etcdFirst = "let the ControlPlane resource repair etcd on the other members, then run `quorate up` again";

function isQuorumBlocker({ reason }: BoshBlocker): boolean {
  return reason === "several-nodes-down" || reason === "quorum-would-be-lost";
}

/**
 * Checks whether the agents of all other members of the instance's etcd group respond. If they do, only the state of etcd on those
 * members can block the repair of this instance.
 */
function waitsForEtcd(
  declaration: BoshDeploymentDeclaration,
  { instance }: DiagnosedInstance,
  others: readonly DiagnosedInstance[],
): boolean {
  const group = quorumGroupOf(declaration, instance);
  const members = others.filter((other) => other.instance.group === group?.group);
  const isResponsive = ({ condition: { kind } }: DiagnosedInstance) =>
    kind === "running" || kind === "starting" || kind === "process-failing";
  return group?.hasEtcd === true && members.length > 0 && members.every(isResponsive);
}

function repairUnderWay({ deployment }: BoshDeploymentDeclaration, { host, pid, sinceMs }: PauseHolder): BoshBlocker {
  const since = isoTimeText(sinceMs);
  return {
    reason: "repair-under-way",
    where: deployment,
    message: `another quorate run is repairing '${deployment}': process ${pid} on ${host} paused the resurrector at ${since}`,
    nextStep: `wait for that run; if it is no longer running, remove its pause with \`bosh delete-config --type=resurrection --name=${pauseConfigName(deployment)}\``,
  };
}

function notObserved({ declaration: { deployment }, observation: { notListed } }: DeploymentCase): BoshBlocker {
  return {
    reason: "not-observed",
    where: deployment,
    message: `the agents of '${deployment}' were not queried, because ${notListed ?? "the instances were not listed"}`,
    nextStep: "check `bosh tasks`, wait until the director is less busy, then run `quorate preview` again",
  };
}

/** Sorts by harm (lowest first), then leaders last, then by name. */
function inOrder(observation: BoshObservation, treatments: readonly InstanceRemedy[]): readonly InstanceRemedy[] {
  const isLeader = (instance: InstanceRef): boolean => {
    const quorum = observation.quorums.get(instance.group);
    return quorum?.kind === "known" && quorum.leader !== undefined && isSameInstance(quorum.leader, instance);
  };
  return [...treatments].sort(
    (a, b) =>
      a.remedy.harm - b.remedy.harm ||
      Number(isLeader(a.diagnosed.instance)) - Number(isLeader(b.diagnosed.instance)) ||
      compareInstances(a.diagnosed.instance, b.diagnosed.instance),
  );
}

/** Keeps only the first disruptive remedy in each quorum group. The rest are planned after the next observation. */
function oneOfEachGroup(
  declaration: BoshDeploymentDeclaration,
  treatments: readonly InstanceRemedy[],
  notes: Finding[],
): readonly InstanceRemedy[] {
  const taken = new Set<string>();
  return treatments.filter(({ diagnosed, remedy }) => {
    const group = quorumGroupOf(declaration, diagnosed.instance)?.group;
    if (group === undefined || !isDisruptiveHarm(remedy.harm)) return true;
    if (taken.has(group)) {
      notes.push(
        note(
          "instance-postponed",
          declaration.deployment,
          `${instanceName(diagnosed.instance)} will be repaired later: instances of '${group}' are repaired one at a time`,
        ),
      );
      return false;
    }
    taken.add(group);
    return true;
  });
}

/** Returns the steps that come before any repair: remove a leftover pause, and wait for tasks on the deployment. */
function leftoverSteps({ declaration: { deployment }, observation }: DeploymentCase): readonly BoshStep[] {
  const configName = pauseConfigName(deployment);
  const isPaused = leftoverPauses(observation.resurrection).includes(configName);
  const undo: readonly BoshStep[] =
    isPaused && !observation.isPauseOurs
      ? [{ kind: "undoPause", deployment, configName, reason: "an interrupted run left the resurrector paused" }]
      : [];
  const waits = [...observation.tasks]
    .sort((a, b) => a.id - b.id)
    .map(({ id, description, user }): BoshStep => {
      const reason = `task ${id} (${description}, by ${user ?? "an unknown user"}) is working on the deployment`;
      return { kind: "waitForTask", deployment, taskId: id, reason };
    });
  return [...undo, ...waits];
}

/** Plans one cloud check for a large outage. Quorate does not query each agent: one scan finds all problems, and one step resolves them. */
function sweep(given: DeploymentCase, diagnoses: readonly DiagnosedInstance[]): readonly InstanceRemedy[] {
  const { declaration, observation } = given;
  if (!declaration.isMassRecovery || observation.instances !== undefined) return [];
  const swept = new Set(observation.attempts.flatMap(({ step }) => changedInstances(step)).map(instanceName));
  const unseen = diagnoses.filter(
    ({ instance, condition }) =>
      condition.kind === "not-observed" &&
      !swept.has(instanceName(instance)) &&
      quorumBlocker(given, instance) === undefined,
  );
  const [first] = unseen;
  if (first === undefined) return [];
  const step: ResolveProblemsStep = {
    kind: "resolveProblems",
    deployment: declaration.deployment,
    targets: unseen.map(({ instance }) => ({ instance, preferences: rebootFirst, isSuspected: true })),
    oneOfGroups: declaration.quorumGroups.map(({ group }) => group),
    ...knownFields({ maxInFlight: observation.maxInFlight }),
    reason: `${unseen.length} VMs may be unresponsive; one scan finds them without listing each instance`,
  };
  return [{ diagnosed: first, remedy: remedyOf([step]) }];
}
