// Reads what plans for a BOSH deployment, the resurrector and a foundation are made of. What costs the director nothing comes first; agents are asked one by
// one unless there is an outage or the director is busy.

import { type Section, valueIn } from "../../nodes/observation";
import { type BoshAttempt, holdsPause } from "../attempt";
import type { BoshDeploymentDeclaration, BoshObservation } from "../bosh-plan";
import { isTrouble } from "../condition";
import { instanceName } from "../deployment";
import type { BoshReach, DirectorAccess, GroupQuorum, IsHolderAlive, MonitObservation } from "../director-access";
import { resolvesInParallel } from "../director-version";
import type { FoundationObservation } from "../foundation";
import { diagnoseInstances } from "../plan/diagnosis";
import { isGroupResurrected } from "../plan/resurrection";
import { type ResurrectionState, readConfig } from "../resurrection";
import type { DirectorTask } from "../task";
import { findUnfinishedActions } from "../unfinished-action";

// Looks take no lock, so nobody has to wait for them. Source: cloudfoundry/bosh director jobs/{vm_state,fetch_logs,ssh}.rb.
const lookPattern = /^(retrieve vm-stats|fetch logs|ssh: )/;

/** Observes a deployment. `run`: what was done and agreed to in it so far. */
export async function observeBosh(
  declaration: BoshDeploymentDeclaration,
  reach: BoshReach,
  run: Pick<BoshObservation, "attempts" | "agreed"> = { attempts: [] },
): Promise<BoshObservation> {
  const { deployment } = declaration;
  const { director } = reach;
  const { version } = await director.observeDirector();
  const placements = await director.observePlacements(deployment);
  const vmCids = placements.flatMap(({ vmCid }) => (vmCid === undefined ? [] : [vmCid]));
  const tasks = await workingTasks(director, deployment, vmCids);
  const recorded = await director.observeProblems(deployment);
  const resurrection = await observeResurrection(director, reach.isHolderAlive);
  const { instances, notListed } = await listInstances(declaration, director, tasks, run.attempts);
  const monit = new Map<string, MonitObservation>();
  // While another task works on the deployment, the plan only waits: no shell is opened for it.
  const isBusy = tasks.length > 0;
  for (const { instance, jobState } of instances ?? []) {
    if (isBusy || (jobState !== "failing" && jobState !== "unknown")) continue;
    monit.set(instanceName(instance), await reach.instances.observeMonit(deployment, instance));
  }
  const quorums = new Map<string, GroupQuorum>();
  const stopped = (instances ?? [])
    .filter(({ desiredState, isIgnored }) => desiredState !== "started" && !isIgnored)
    .map(({ instance }) => instanceName(instance));
  const unfinished = await findUnfinishedActions(director, deployment, stopped);
  const seen = { placements, instances, problems: valueIn(recorded) ?? [], monit, unfinished };
  const diagnoses = diagnoseInstances(seen);
  const unwell = new Set(
    diagnoses.filter(({ condition }) => condition.kind !== "running").map(({ instance }) => instance.group),
  );
  for (const { group, hasEtcd } of declaration.quorumGroups) {
    // Nothing is planned for a group whose instances all run: its members are spared a shell each.
    if (isBusy || !hasEtcd || reach.quorum === undefined || !unwell.has(group)) continue;
    quorums.set(group, await reach.quorum.observeQuorum(deployment, group));
  }
  const areSeveral = declaration.isMassRecovery || diagnoses.filter(({ condition }) => isTrouble(condition)).length > 1;
  const maxInFlight =
    areSeveral && resolvesInParallel(version) ? await director.observeMaxInFlight(deployment) : undefined;
  const unread = [...describeUnread("the problems of the last scan", recorded), ...(resurrection.unread ?? [])];
  const isPauseOurs = holdsPause(run.attempts);
  return { ...seen, version, unread, maxInFlight, notListed, quorums, tasks, resurrection, isPauseOurs, ...run };
}

function describeUnread(what: string, section: Section<unknown>): readonly string[] {
  return section.kind === "unknown" ? [`could not read ${what}: ${section.reason}`] : [];
}

// With so many tasks waiting all workers are busy (three by default), and a listing would only wait behind them.
const queuedTasksMax = 3;

/** The full listing, unless it would do harm or nobody could wait for it. */
async function listInstances(
  declaration: BoshDeploymentDeclaration,
  director: DirectorAccess,
  tasks: readonly DirectorTask[],
  attempts: readonly BoshAttempt[],
): Promise<Pick<BoshObservation, "instances" | "notListed">> {
  const notListed = (why: string) => ({ instances: undefined, notListed: why });
  const isSwept = attempts.some(({ step }) => step.kind === "resolveProblems");
  if (declaration.isMassRecovery && !isSwept) return notListed("an outage is declared");
  // The resurrector is at work, so agents are silent, and each would keep a listing waiting for 15 seconds.
  const resurrecting = tasks.find(({ description }) => description === "scan and fix");
  if (resurrecting !== undefined) return notListed(`the resurrector works on the deployment (task ${resurrecting.id})`);
  const queued = await director.observeTasks(["queued"]);
  if (queued.length >= queuedTasksMax) return notListed(`${queued.length} tasks are waiting on the director`);
  const listing = await director.observeInstances(declaration.deployment);
  if (listing.kind === "listed") return { instances: listing.instances, notListed: undefined };
  const { task, message } = listing.outcome;
  return notListed(`the listing ended as '${task.state}': ${message}`);
}

/** Tasks that work on the deployment now. One that deletes a VM belongs to no deployment and is known by the VM's id. */
async function workingTasks(
  director: DirectorAccess,
  deployment: string,
  vmCids: readonly string[],
): Promise<readonly DirectorTask[]> {
  const tasks = await director.observeTasks(["queued", "processing", "cancelling"]);
  const deletions = new Set(vmCids.map((vmCid) => `delete vm ${vmCid}`));
  return tasks.filter(
    (task) =>
      (task.deployment === deployment || deletions.has(task.description)) && !lookPattern.test(task.description),
  );
}

/** The resurrector's switch and rules; configs that the monitor cannot read either are left out. */
export async function observeResurrection(
  director: DirectorAccess,
  isHolderAlive?: IsHolderAlive,
): Promise<ResurrectionState> {
  const isOn = await director.isResurrectionOn();
  const stored = await director.observeConfigs();
  return {
    isOn: valueIn(isOn),
    configs: stored.flatMap((config) => readConfig(config, isHolderAlive)),
    ...(isOn.kind === "unknown" ? { unread: describeUnread("whether the resurrector is on", isOn) } : {}),
  };
}

/** Observes a foundation: no task, no agent asked. Errands and instances without an expected VM do not count. */
export async function observeFoundation(director: DirectorAccess, deployment: string): Promise<FoundationObservation> {
  const placements = await director.observePlacements(deployment);
  const { isOn, configs } = await observeResurrection(director);
  const instances = placements
    .filter(({ expectsVm }) => expectsVm)
    .map(({ instance, zone }) => ({ group: instance.group, zone }));
  const groups = [...new Set(instances.map(({ group }) => group))].sort();
  return {
    instances,
    isResurrectionOn: isOn,
    groupsNotResurrected: groups.filter((group) => !isGroupResurrected(configs, deployment, group)),
  };
}
