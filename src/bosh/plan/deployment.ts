// Plans the repair of one BOSH deployment: diagnose the instances, propose a remedy for each, schedule the remedies, and pass the steps
// through the gate. The plan first removes a leftover resurrector pause and waits for running tasks. The least harmful remedy comes
// first, and only one member of a quorum group is disrupted at a time.

import { advice, quorate } from "../../core/advice";
import { type Consents, withAccepted } from "../../core/consent";
import { type Finding, note } from "../../core/finding";
import { uniqueBy } from "../../core/unique-by";
import { causeReasons } from "../blocker-reasons";
import type {
  BoshBlocker,
  BoshBlockerReason,
  BoshDeploymentDeclaration,
  BoshObservation,
  BoshPlan,
  DeploymentCase,
  DiagnosedCase,
} from "../bosh-plan";
import { type DiagnosedInstance, instanceNeedsRepair } from "../condition";
import { instanceName } from "../deployment";
import { leftoverPauses, pauseConfigName, pauseHolder } from "../resurrection";
import { type BoshStep, changedInstances } from "../step";
import { isDisruptiveHarm } from "../steps/step-kind";
import { causeBlocker, findCauses } from "./causes";
import { diagnoseInstances, mustRun, strayProblems } from "./diagnosis";
import { disruptiveSteps } from "./disruptive-steps";
import { notApprovedBlocker } from "./escalation";
import { consentsOf, gateBoshSteps } from "./gate";
import { lostQuorums } from "./quorum";
import { quorumGroupOf, withFoundGroups } from "./quorum-groups";
import { chooseRemedy } from "./remedy";
import type { InstanceRemedy } from "./remedy-parts";
import { repairUnderWay } from "./resurrection-blockers";
import { inTrialOrder } from "./trial";

/** Plans the repair. Tests replace `choose` to show that the gate stops a faulty remedy. */
export function planBoshDeployment(
  declared: BoshDeploymentDeclaration,
  observation: BoshObservation,
  choose: typeof chooseRemedy = chooseRemedy,
): BoshPlan {
  const given = diagnoseCase(declared, observation);
  const { declaration, diagnoses, causes } = given;
  const drifts = diagnoses.filter((diagnosed) => isDrift(declaration, diagnosed));
  const unread = (observation.unread ?? []).map((text) => note("director-partly-read", declaration.deployment, text));
  const holder = observation.isPauseOurs ? undefined : pauseHolder(observation.resurrection, declaration.deployment);
  if (holder !== undefined)
    return {
      diagnoses,
      causes,
      drifts,
      steps: [],
      blockers: [repairUnderWay(declaration.deployment, holder)],
      putOff: [],
      notes: unread,
    };
  // Another task may be causing the observed problems, or fixing them. Choose remedies only after it has finished.
  const isBusy = observation.tasks.length > 0 && observation.instances !== undefined;
  const proposed = isBusy ? { treatments: [], blockers: [], notes: [] } : propose(given, choose);
  const consents = consentsOf(given);
  const gated = scheduleThroughGate(given, consents, (isFree) =>
    schedule(
      given,
      proposed.treatments.filter(({ diagnosed }) => isFree(diagnosed)),
      consents,
    ),
  );
  const all = uniqueBy([...proposed.blockers, ...gated.blockers], ({ message }) => message);
  // The director's trouble explains why the votes are unknown.
  const isOfDirector = all.some(({ reason, where }) => where === declaration.deployment && reason in causeReasons);
  const refusals = all.filter(({ reason }) => !isOfDirector || !quorumReasons.includes(reason));
  const waiting = refusals.filter((blocker) => waitsForPeer(given, gated.steps, blocker));
  const putOff = refusals.filter((blocker) => !waiting.includes(blocker) && waitsForEtcd(given, blocker));
  const blockers = refusals.filter((blocker) => !waiting.includes(blocker) && !putOff.includes(blocker));
  // If the agents were not queried, their state is unknown. Add a blocker, so that an empty plan is not reported as healthy.
  if (gated.steps.length + blockers.length === 0 && observation.instances === undefined)
    blockers.push(notObserved(given));
  const notes = [
    ...unread,
    ...proposed.notes,
    ...gated.notes,
    ...waiting.map(({ where }) => postponed(declaration, where)),
  ];
  const plan = { diagnoses, causes, drifts, steps: gated.steps, blockers, putOff, notes };
  return withAccepted<BoshPlan>({ ...plan, lasting: consents.lasting }, consents);
}

/** Returns the instances without a responding VM that the plan brings back. Until then, nothing can be said about their etcd. */
export function revivedInstances({ steps, drifts }: BoshPlan): readonly string[] {
  const changed = new Set(steps.flatMap(changedInstances).map(instanceName));
  return drifts
    .filter(({ isSilent, vmCid }) => isSilent || vmCid === undefined)
    .map(({ instance }) => instanceName(instance))
    .filter((name) => changed.has(name) || steps.some(({ kind }) => kind === "scanProblems"));
}

function diagnoseCase(declared: BoshDeploymentDeclaration, observation: BoshObservation): DiagnosedCase {
  const diagnoses = diagnoseInstances(observation, declared.mustRun);
  const causes = findCauses(declared.deployment, diagnoses, observation);
  const given = { declaration: withFoundGroups(declared, observation), observation, diagnoses, causes };
  return { ...given, causes: [...causes, ...lostQuorums(given)] };
}

/** Chooses a remedy for each instance, or reports why it has none. */
function propose(given: DiagnosedCase, choose: typeof chooseRemedy) {
  const strays = strayProblems(given.declaration, given.observation);
  const blockers = [...strays.blockers];
  const notes = [...strays.notes];
  const treatments: InstanceRemedy[] = [];
  for (const diagnosed of given.diagnoses) {
    const remedy = choose(given, diagnosed);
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
function schedule(given: DiagnosedCase, treatments: readonly InstanceRemedy[], consents: Consents): Schedule {
  const { declaration, observation } = given;
  const refusals = treatments.map(({ diagnosed, remedy }) => notApprovedBlocker(observation, diagnosed, remedy));
  const approved = treatments.filter((_, index) => refusals[index] === undefined);
  const notes: Finding[] = [];
  const chosen = oneOfEachGroup(declaration, inTrialOrder(given, approved, consents), notes);
  const steps = [
    ...leftoverSteps(given),
    ...scanSteps(given),
    ...chosen.filter(({ remedy }) => !isDisruptiveHarm(remedy.harm)).flatMap(({ remedy }) => remedy.steps),
    ...disruptiveSteps(
      given,
      chosen.filter(({ remedy }) => isDisruptiveHarm(remedy.harm)),
    ),
  ];
  const later = treatments.filter((treatment) => !chosen.includes(treatment)).flatMap(({ remedy }) => remedy.steps);
  return { steps, later, blockers: refusals.filter((refusal) => refusal !== undefined), notes };
}

/**
 * Returns a schedule that the gate has passed as a whole. If the gate holds an instance, the schedule is made again without it, so that
 * no snapshot, pause or wait is left of its remedy.
 */
function scheduleThroughGate(
  given: DiagnosedCase,
  consents: Consents,
  make: (isFree: (diagnosed: DiagnosedInstance) => boolean) => Schedule,
): Omit<Schedule, "later"> {
  const held = new Map<string, readonly BoshBlocker[]>();
  for (;;) {
    const { steps, later, blockers, notes } = make(({ instance }) => !held.has(instanceName(instance)));
    const verdict = gateBoshSteps(given, [...steps, ...later], consents);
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

const quorumReasons: readonly BoshBlockerReason[] = ["several-nodes-down", "quorum-would-be-lost"];

/**
 * Checks whether the plan repairs a peer of the refused member, or a VM from which a silent member could be probed. The next plan counts
 * the votes again.
 */
function waitsForPeer(
  { diagnoses }: DiagnosedCase,
  steps: readonly BoshStep[],
  { reason, where }: BoshBlocker,
): boolean {
  const isOfQuorum = quorumReasons.includes(reason) || reason === "database-without-quorum";
  const repaired = steps.filter((step) => step.kind !== "restartProcess").flatMap(changedInstances);
  const silent = diagnoses.filter(({ isSilent }) => isSilent).map(({ instance }) => instanceName(instance));
  const mayProbe = silent.includes(where) && repaired.some((own) => silent.includes(instanceName(own)));
  return isOfQuorum && (mayProbe || repaired.some(({ group }) => group === where.split("/")[0]));
}

/** Checks whether only the state of etcd is in the way, on members whose agents respond. */
function waitsForEtcd({ declaration, diagnoses }: DiagnosedCase, { reason, where }: BoshBlocker): boolean {
  if (!quorumReasons.includes(reason)) return reason === "etcd-not-running";
  const blocked = diagnoses.find(({ instance }) => instanceName(instance) === where);
  const group = blocked && quorumGroupOf(declaration, blocked.instance);
  const members = diagnoses.filter((other) => other !== blocked && other.instance.group === group?.group);
  const isResponsive = ({ condition: { kind } }: DiagnosedInstance) =>
    kind === "running" || kind === "starting" || kind === "process-failing";
  return group?.hasEtcd === true && members.length > 0 && members.every(isResponsive);
}

function notObserved({ declaration: { deployment }, observation: { notListed }, causes }: DiagnosedCase): BoshBlocker {
  const cause = causes.find(({ where }) => where === deployment);
  if (cause !== undefined) return causeBlocker(cause);
  return {
    reason: "not-observed",
    where: deployment,
    message: `the agents of '${deployment}' were not queried, because ${notListed ?? "the instances were not listed"}`,
    nextStep: advice`check \`bosh tasks\`; wait until the director is less busy, or restart its workers if no task starts; then run ${quorate("preview")} again`,
  };
}

function postponed({ deployment }: BoshDeploymentDeclaration, name: string): Finding {
  const why = `instances of '${name.split("/")[0]}' are repaired one at a time`;
  return note("instance-postponed", deployment, `${name} will be repaired later: ${why}`);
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
      notes.push(postponed(declaration, instanceName(diagnosed.instance)));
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

/** A large outage begins with one scan, instead of a listing. */
function scanSteps({ declaration: { deployment, isMassRecovery }, observation }: DeploymentCase): readonly BoshStep[] {
  if (!isMassRecovery || observation.attempts.some(({ step }) => step.kind === "scanProblems")) return [];
  return [
    {
      kind: "scanProblems",
      deployment,
      reason: "an outage is declared; the cloud checks that follow run post-deploy on every VM",
    },
  ];
}
