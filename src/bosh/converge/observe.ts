// Collects the observations needed to plan for a BOSH deployment, the resurrector and a Cloud Foundry installation (a "foundation").
// Cheap reads come first. The director then queries each agent, unless the stack declares an outage or the director is busy.

import { countText } from "../../core/count";
import { type Section, valueIn } from "../../nodes/observation";
import { type BoshAttempt, changedNothing, holdsPause } from "../attempt";
import type { BoshDeploymentDeclaration, BoshObservation } from "../bosh-plan";
import { instanceNeedsRepair } from "../condition";
import { type BoshInstance, type InstancePlacement, instanceName, isSameInstance } from "../deployment";
import type { BoshClients, DirectorAccess, IsHolderAlive, MonitObservation } from "../director-access";
import { resolvesInParallel } from "../director-version";
import type { FoundationLayout, FoundationObservation } from "../foundation";
import type { ManifestSummary } from "../manifest-summary";
import { diagnoseInstances, mustRun } from "../plan/diagnosis";
import { discoverFoundation } from "../plan/discover-foundation";
import { quorumGroupOf, withFoundGroups } from "../plan/quorum-groups";
import { judgeResurrection, watchedGroups } from "../plan/resurrection-verdict";
import { type BoshProblem, isVmProblem, problemInstance } from "../problem";
import type { ResurrectionState } from "../resurrection";
import { readConfig } from "../resurrection-config";
import { changedInstances } from "../step";
import type { DirectorTask } from "../task";
import { findUnfinishedActions } from "../unfinished-action";
import { observeEvidence } from "./evidence";

// Read-only tasks take no lock, so there is no need to wait for them.
// Source: cloudfoundry/bosh director jobs/{vm_state,fetch_logs,ssh}.rb.
const readOnlyTaskPattern = /^(retrieve vm-stats|fetch logs|ssh: )/;

/** Observes a deployment. `run` lists the steps that the current run has attempted so far, and what the operator has approved. */
export async function observeBosh(
  declaration: BoshDeploymentDeclaration,
  reach: BoshClients,
  run: Pick<BoshObservation, "attempts" | "agreed" | "lasting"> = { attempts: [] },
): Promise<BoshObservation> {
  const { deployment } = declaration;
  const { director } = reach;
  const { version, uuid: directorUuid } = await director.observeDirector();
  const listedPlacements = await director.observePlacements(deployment);
  const vmCids = listedPlacements.map(({ vmCid }) => vmCid).filter((vmCid) => vmCid !== undefined);
  const tasks = await workingTasks(director, deployment, vmCids);
  const recorded = await director.observeProblems(deployment);
  const resurrection = await observeResurrection(director, reach.isHolderAlive);
  let reading: Promise<Section<ManifestSummary>> | undefined;
  const readManifest = () => (reading ??= director.observeManifest(deployment));
  const scanned = declaration.isMassRecovery
    ? await openProblems(declaration, readManifest, listedPlacements, run.attempts)
    : undefined;
  const { instances, notListed } =
    scanned === undefined
      ? await listInstances(deployment, director, tasks)
      : { instances: undefined, notListed: "an outage is declared" };
  const monit = new Map<string, MonitObservation>();
  // While another task is working on the deployment, the only step planned is a wait, so no ssh sessions are opened.
  const isBusy = tasks.length > 0;
  for (const { instance, jobState } of instances ?? []) {
    if (isBusy || (jobState !== "failing" && jobState !== "unknown")) continue;
    monit.set(instanceName(instance), await reach.instances.observeMonit(deployment, instance));
  }
  const problems = scanned ?? valueIn(recorded);
  const placements =
    instances === undefined
      ? await withDesiredStates(director, deployment, listedPlacements, problems)
      : listedPlacements;
  const stopped = (instances?.filter(({ isIgnored }) => !isIgnored) ?? placements)
    .filter(({ desiredState = "started" }) => desiredState !== "started")
    .map(({ instance }) => instanceName(instance));
  const list = () => observeBosh({ ...declaration, isMassRecovery: false }, reach, run);
  // `openProblems` has counted the stopped instances among those to repair.
  if (scanned !== undefined && stopped.length > 0) return list();
  const unfinished = await findUnfinishedActions(director, deployment, stopped);
  const observed = {
    placements,
    instances,
    problems,
    monit,
    unfinished,
    attempts: run.attempts,
  };
  const diagnoses = diagnoseInstances(observed, declaration.mustRun);
  const hasListingFailed = instances === undefined && scanned === undefined;
  const needsRepair = diagnoses.some(
    ({ instance, condition }) =>
      instanceNeedsRepair(condition) || (condition.kind === "stopped-on-purpose" && mustRun(declaration, instance)),
  );
  const evidence =
    (needsRepair || hasListingFailed) && !isBusy
      ? await observeEvidence(declaration, reach, { ...observed, manifest: await readManifest() }, diagnoses)
      : { quorums: new Map(), probes: undefined };
  // A silent VM may serve unless it is shown to be off, so the listing must then show that the trial has helped.
  const answers = [...(evidence.probes?.values() ?? [])];
  const isTried = run.attempts.some(({ step }) => changedInstances(step).length > 0);
  if (scanned !== undefined && (answers.includes(true) || (isTried && answers.length === 0))) return list();
  const areSeveral =
    declaration.isMassRecovery || diagnoses.filter(({ condition }) => instanceNeedsRepair(condition)).length > 1;
  const maxInFlight =
    areSeveral && resolvesInParallel(version) ? await director.observeMaxInFlight(deployment) : undefined;
  const unread = [
    ...describeUnread("the problems from the last scan", recorded),
    ...describeUnreadDisks(instances),
    ...describeUnreadResurrection(resurrection),
  ];
  const isPauseOurs = holdsPause(run.attempts);
  return {
    ...observed,
    ...evidence,
    certificates: valueIn(await director.observeCertificates()),
    directorUuid,
    version,
    unread,
    maxInFlight,
    notListed,
    tasks,
    resurrection,
    isPauseOurs,
    ...run,
  };
}

/** Adds the desired state of each instance that has a problem, because a scan does not show `bosh stop`. */
async function withDesiredStates(
  director: DirectorAccess,
  deployment: string,
  placements: BoshObservation["placements"],
  problems: readonly BoshProblem[] = [],
): Promise<BoshObservation["placements"]> {
  const named = new Set(problems.flatMap((problem) => problemInstance(problem, placements) ?? []).map(instanceName));
  const completed: InstancePlacement[] = [];
  for (const placement of placements) {
    const { instance } = placement;
    const isNamed = named.has(instanceName(instance)) || (placement.expectsVm && placement.vmCid === undefined);
    completed.push(
      isNamed ? { ...placement, desiredState: await director.observeDesiredState(deployment, instance) } : placement,
    );
  }
  return completed;
}

/**
 * Returns the problems of a mass recovery's scan that are still to be resolved: none before the scan. Returns undefined once the listing
 * must take over: after the trial and the batch, after any failure, for a second zone, and if only members of quorum groups are left.
 */
async function openProblems(
  declaration: BoshDeploymentDeclaration,
  readManifest: () => Promise<Section<ManifestSummary>>,
  placements: BoshObservation["placements"],
  attempts: readonly BoshAttempt[],
): Promise<readonly BoshProblem[] | undefined> {
  const found = attempts.find(({ problems }) => problems !== undefined)?.problems;
  if (found === undefined) return [];
  const repairs = attempts.filter(({ step }) => changedInstances(step).length > 0);
  if (repairs.length > 1 || repairs.some((attempt) => !attempt.isDone || changedNothing(attempt))) return undefined;
  const repaired = repairs.flatMap(({ step }) => changedInstances(step));
  const open = found.filter(isVmProblem).flatMap((problem) => {
    const instance = problemInstance(problem, placements);
    return instance === undefined || repaired.some((own) => isSameInstance(own, instance))
      ? []
      : [{ problem, instance }];
  });
  const withGroups = withFoundGroups(declaration, { placements, instances: undefined, manifest: await readManifest() });
  // A scan skips the ignored instances, so only a listing shows whether any agent responds.
  const isMinority = 2 * open.length <= placements.length;
  const hasOthers = open.some(({ instance }) => quorumGroupOf(withGroups, instance) === undefined);
  // For the same reason, a zone that has had no trial may be down.
  const zones = new Map(placements.map(({ instance, zone }) => [instanceName(instance), zone]));
  const tried = new Set(repaired.map((instance) => zones.get(instanceName(instance))));
  const isTried = tried.size === 0 || open.every(({ instance }) => tried.has(zones.get(instanceName(instance))));
  return isMinority && hasOthers && isTried ? open.map(({ problem }) => problem) : undefined;
}

function describeUnread(what: string, section: Section<unknown>): readonly string[] {
  return section.kind === "unknown" ? [`could not read ${what}: ${section.reason}`] : [];
}

function describeUnreadResurrection({ whySwitchUnread, configs }: ResurrectionState): readonly string[] {
  const ofConfigs = configs
    .filter(({ unreadable }) => unreadable !== undefined)
    .map(({ name, unreadable }) => `could not read the resurrection config '${name}': ${unreadable}`);
  if (whySwitchUnread === undefined) return ofConfigs;
  return [`could not read whether the resurrector is on: ${whySwitchUnread}`, ...ofConfigs];
}

/** Returns one message for all instances with unknown disk usage, because a deployment can have thousands of instances. */
function describeUnreadDisks(instances: readonly BoshInstance[] = []): readonly string[] {
  const [first, ...others] = instances.filter(({ unreadDisks }) => unreadDisks !== undefined);
  if (first === undefined) return [];
  const more = others.length === 0 ? "" : ` and ${countText(others.length, "other instance")}`;
  return [`could not read the disk usage of ${instanceName(first.instance)} (${first.unreadDisks?.join(", ")})${more}`];
}

// With this many queued tasks, all workers (three by default) are busy and a listing would only queue behind them.
const queuedTasksMax = 3;

/** Returns the full listing, which queries every agent. Skips it if it would overload the director or take too long. */
async function listInstances(
  deployment: string,
  director: DirectorAccess,
  tasks: readonly DirectorTask[],
): Promise<Pick<BoshObservation, "instances" | "notListed">> {
  const notListed = (why: string) => ({ instances: undefined, notListed: why });
  // If the resurrector is active, some agents are unresponsive, and each would delay the listing by 15 seconds.
  const resurrecting = tasks.find(({ description }) => description === "scan and fix");
  if (resurrecting !== undefined)
    return notListed(`the resurrector is working on the deployment (task ${resurrecting.id})`);
  const queued = await director.observeTasks(["queued"]);
  if (queued.length >= queuedTasksMax) return notListed(`${queued.length} tasks are queued on the director`);
  const listing = await director.observeInstances(deployment);
  if (listing.kind === "listed") return { instances: listing.instances, notListed: undefined };
  const { task, message } = listing.outcome;
  return notListed(`the task that lists instances finished in state '${task.state}': ${message}`);
}

/** Returns the tasks currently working on the deployment. A `delete vm` task has no deployment, so it is matched by VM id. */
async function workingTasks(
  director: DirectorAccess,
  deployment: string,
  vmCids: readonly string[],
): Promise<readonly DirectorTask[]> {
  const tasks = await director.observeTasks(["queued", "processing", "cancelling"]);
  const deletions = new Set(vmCids.map((vmCid) => `delete vm ${vmCid}`));
  return tasks.filter(
    (task) =>
      (task.deployment === deployment || deletions.has(task.description)) &&
      !readOnlyTaskPattern.test(task.description),
  );
}

/** Reads the resurrector's global switch and rules. */
export async function observeResurrection(
  director: DirectorAccess,
  isHolderAlive?: IsHolderAlive,
): Promise<ResurrectionState> {
  const isOn = await director.isResurrectionOn();
  const stored = await director.observeConfigs();
  return {
    isOn: valueIn(isOn),
    configs: stored.map((config) => readConfig(config, isHolderAlive)),
    ...(isOn.kind === "unknown" ? { whySwitchUnread: isOn.reason } : {}),
  };
}

/**
 * Observes a foundation without starting a task or querying agents. Instances that expect no VM are not counted.
 * `known` has what the caller has already read. Its processes identify the groups whose jobs are unknown.
 */
export async function observeFoundation(
  director: DirectorAccess,
  deployment: string,
  known: Partial<Pick<BoshObservation, "placements" | "resurrection" | "instances">> = {},
): Promise<FoundationObservation & { readonly layout: FoundationLayout }> {
  const placements = known.placements ?? (await director.observePlacements(deployment));
  const resurrection = known.resurrection ?? (await observeResurrection(director));
  const manifest = await director.observeManifest(deployment);
  const loadBalancers = await director.observeLoadBalancers();
  const instances = placements
    .filter(({ expectsVm }) => expectsVm)
    .map(({ instance, zone }) => ({ group: instance.group, zone }));
  return {
    layout: discoverFoundation({ placements, manifest, loadBalancers, listed: known.instances ?? [] }),
    instances,
    resurrection: judgeResurrection(resurrection, deployment, watchedGroups(placements)),
  };
}
