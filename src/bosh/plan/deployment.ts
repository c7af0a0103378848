// Plans the repair of one BOSH deployment: diagnose the instances, propose a remedy for each, schedule the remedies, and pass the steps
// through the gate. The plan first removes a leftover resurrector pause and waits for running tasks. The least harmful remedy comes
// first, and only one member of a quorum group is disrupted at a time.

import { advice, quorate } from "../../core/advice";
import { type Consents, withAccepted } from "../../core/consent";
import { isoTimeText } from "../../core/duration";
import { type Finding, note } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import type { BoshBlocker, BoshDeploymentDeclaration, BoshObservation, BoshPlan, DeploymentCase } from "../bosh-plan";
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
import { consentsOf, gateBoshSteps } from "./gate";
import { quorumGroupOf } from "./quorum";
import { chooseRemedy } from "./remedy";
import { remedyOf } from "./remedy-parts";

/** Plans the repair. Tests replace `choose` to show that the gate stops a faulty remedy. */
export function planBoshDeployment(
  declaration: BoshDeploymentDeclaration,
  observation: BoshObservation,
  choose: typeof chooseRemedy = chooseRemedy,
): BoshPlan {
  const given = { declaration, observation };
  const diagnoses = diagnoseInstances(observation);
  const drifts = diagnoses.filter((diagnosed) => isDrift(declaration, diagnosed));
  const unread = (observation.unread ?? []).map((text) => note("director-partly-read", declaration.deployment, text));
  const holder = observation.isPauseOurs ? undefined : pauseHolder(observation.resurrection, declaration.deployment);
  if (holder !== undefined)
    return { diagnoses, drifts, steps: [], blockers: [repairUnderWay(declaration, holder)], putOff: [], notes: unread };
  // Another task may be causing the observed problems, or fixing them. Choose remedies only after it has finished.
  const isBusy = observation.tasks.length > 0 && observation.instances !== undefined;
  const proposed = isBusy ? { treatments: [], blockers: [], notes: [] } : propose(given, diagnoses, choose);
  const consents = consentsOf(given);
  const gated = scheduleThroughGate(given, diagnoses, consents, (isFree) =>
    isBusy
      ? { steps: leftoverSteps(given), later: [], blockers: [], notes: [] }
      : schedule(
          given,
          diagnoses.filter(isFree),
          proposed.treatments.filter(({ diagnosed }) => isFree(diagnosed)),
        ),
  );
  const deferred = gated.blockers.filter((blocker) => waitsForEtcd(declaration, diagnoses, blocker));
  const blockers = [...proposed.blockers, ...gated.blockers.filter((blocker) => !deferred.includes(blocker))];
  // If the agents were not queried, their state is unknown. Add a blocker, so that an empty plan is not reported as healthy.
  if (gated.steps.length === 0 && observation.instances === undefined) blockers.push(notObserved(given));
  const notes = [...unread, ...proposed.notes, ...gated.notes];
  const plan = { diagnoses, drifts, steps: gated.steps, blockers, putOff: deferred.map(afterEtcdRepair), notes };
  return withAccepted<BoshPlan>({ ...plan, lasting: consents.lasting }, consents);
}

/** Chooses a remedy for each instance, or reports why it has none. */
function propose(given: DeploymentCase, diagnoses: readonly DiagnosedInstance[], choose: typeof chooseRemedy) {
  const strays = strayProblems(given.declaration, given.observation);
  const blockers = [...strays.blockers];
  const notes = [...strays.notes];
  const treatments: InstanceRemedy[] = [];
  for (const diagnosed of diagnoses) {
    // Computed lazily: there can be thousands of instances, and most need no remedy.
    const others = () => diagnoses.filter((other) => other !== diagnosed);
    const remedy = choose(given, diagnosed, others);
    if (remedy.kind === "note") notes.push(remedy.finding);
    if (remedy.kind === "blocked") blockers.push(remedy.blocker);
    if (remedy.kind === "steps") treatments.push({ diagnosed, remedy });
  }
  return { treatments, blockers, notes };
}

interface Schedule extends Pick<BoshPlan, "steps" | "blockers" | "notes"> {
  /** The steps of the remedies that wait for their turn or for approval. The gate's refusals of them are reported at once. */
  readonly later: readonly BoshStep[];
}

/** Orders the approved remedies, and adds their safeguards. */
function schedule(
  given: DeploymentCase,
  diagnoses: readonly DiagnosedInstance[],
  treatments: readonly InstanceRemedy[],
): Schedule {
  const { declaration, observation } = given;
  const refusals = treatments.map(({ diagnosed, remedy }) => notApprovedBlocker(observation, diagnosed, remedy));
  const approved = treatments.filter((_, index) => refusals[index] === undefined);
  const notes: Finding[] = [];
  const chosen = oneOfEachGroup(declaration, inOrder(observation, approved), notes);
  const steps = [
    ...leftoverSteps(given),
    ...chosen.filter(({ remedy }) => !isDisruptiveHarm(remedy.harm)).flatMap(({ remedy }) => remedy.steps),
    ...disruptiveSteps(given, [
      ...chosen.filter(({ remedy }) => isDisruptiveHarm(remedy.harm)),
      ...sweep(given, diagnoses),
    ]),
  ];
  const later = treatments.filter((treatment) => !chosen.includes(treatment)).flatMap(({ remedy }) => remedy.steps);
  return { steps, later, blockers: refusals.filter((refusal) => refusal !== undefined), notes };
}

/**
 * Returns a schedule that the gate has passed as a whole. If the gate holds an instance, the schedule is made again without it, so that
 * no snapshot, pause or wait is left of its remedy.
 */
function scheduleThroughGate(
  given: DeploymentCase,
  diagnoses: readonly DiagnosedInstance[],
  consents: Consents,
  make: (isFree: (diagnosed: DiagnosedInstance) => boolean) => Schedule,
): Omit<Schedule, "later"> {
  const held = new Map<string, readonly BoshBlocker[]>();
  for (;;) {
    const { steps, later, blockers, notes } = make(({ instance }) => !held.has(instanceName(instance)));
    const verdict = gateBoshSteps(given, diagnoses, [...steps, ...later], consents);
    const added = [...verdict].filter(([where]) => !held.has(where));
    for (const [where, refusals] of added) held.set(where, refusals);
    if (added.length > 0) continue;
    // A step that is held again does not belong to its instance's remedy, so the whole schedule is in doubt.
    return { steps: verdict.size === 0 ? steps : [], blockers: [...[...held.values()].flat(), ...blockers], notes };
  }
}

/** Checks whether an instance needs repair or is still starting. */
function isDrift(declaration: BoshDeploymentDeclaration, { instance, condition }: DiagnosedInstance): boolean {
  const isStoppedWrongly = condition.kind === "stopped-on-purpose" && mustRun(declaration, instance);
  return instanceNeedsRepair(condition) || condition.kind === "starting" || isStoppedWrongly;
}

function afterEtcdRepair(blocker: BoshBlocker): BoshBlocker {
  const nextStep = advice`let the ControlPlane resource repair etcd on the other members, then run ${quorate("up")} again; if that repair is blocked: ${blocker.nextStep}`;
  return { ...blocker, nextStep };
}

/**
 * Checks whether the quorum blocks a repair although the agents of all other members of the etcd group respond. Only the state of etcd
 * on those members is then in the way.
 */
function waitsForEtcd(
  declaration: BoshDeploymentDeclaration,
  diagnoses: readonly DiagnosedInstance[],
  { reason, where }: BoshBlocker,
): boolean {
  if (reason !== "several-nodes-down" && reason !== "quorum-would-be-lost") return false;
  const blocked = diagnoses.find(({ instance }) => instanceName(instance) === where);
  const group = blocked && quorumGroupOf(declaration, blocked.instance);
  const members = diagnoses.filter((other) => other !== blocked && other.instance.group === group?.group);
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
    nextStep: advice`check \`bosh tasks\`, wait until the director is less busy, then run ${quorate("preview")} again`,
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
    ({ instance, condition }) => condition.kind === "not-observed" && !swept.has(instanceName(instance)),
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
