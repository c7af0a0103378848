// Diagnoses the condition of each BOSH instance. A cloud check's scan finds unresponsive agents, missing VMs and disk problems, but
// not failing processes, deliberate stops or errands. The diagnosis therefore combines the scan with the instance listings and monit.

import { type Finding, note } from "../../core/finding";
import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import type { BoshBlocker, BoshDeploymentDeclaration, BoshObservation } from "../bosh-plan";
import {
  type DiagnosedInstance,
  etcdProcess,
  type FailingProcess,
  type InstanceCondition,
  instanceNeedsRepair,
} from "../condition";
import {
  type BoshInstance,
  compareInstances,
  type InstancePlacement,
  type InstanceRef,
  instanceName,
  isSameInstance,
} from "../deployment";
import type { GroupQuorum, MonitObservation, MonitProcess } from "../director-access";
import {
  type BoshProblem,
  type InstanceIdentifiers,
  isDiskProblem,
  isVmProblem,
  problemInstance,
  problemLine,
} from "../problem";

/** Returns every instance in the director's database (`placements`) with its condition, sorted by name. `required` is `mustRun`. */
export function diagnoseInstances(
  observation: Pick<BoshObservation, "placements" | "instances" | "problems" | "monit" | "unfinished"> &
    Partial<Pick<BoshObservation, "quorums">>,
  required: readonly InstanceRef[] = [],
): readonly DiagnosedInstance[] {
  const identifiers = instanceIdentifiers(observation);
  const listing = byName(observation.instances);
  // If the problems could not be read, only the listing decides. An instance that is not in the listing is then `not-observed`.
  const attributed = (observation.problems ?? []).map((problem) => ({
    problem,
    subject: problemInstance(problem, identifiers),
  }));
  const withJobs = new Set(
    [...listing.values()].filter(({ processes }) => processes.length > 0).map(({ instance }) => instance.group),
  );
  return [...observation.placements]
    .sort((a, b) => compareInstances(a.instance, b.instance))
    .map((placement) => {
      const { instance, zone, vmCid } = placement;
      const monit = observation.monit.get(instanceName(instance));
      const listed = withVotingEtcd(
        listing.get(instanceName(instance)),
        observation.quorums?.get(instance.group),
        monit,
      );
      const problems = attributed
        .filter(({ subject }) => subject !== undefined && isSameInstance(subject, instance))
        .map(({ problem }) => problem);
      // An agent without jobs reports "running". That is a fault only if other instances of the group have jobs.
      const lacksJobs = listed?.jobState === "running" && listed.processes.length === 0 && withJobs.has(instance.group);
      const found = diagnose(placement, lacksJobs ? { ...listed, jobState: "unknown" } : listed, problems, monit);
      const action = observation.unfinished?.get(instanceName(instance));
      const shouldRun = action !== undefined || required.some((own) => isSameInstance(own, instance));
      let condition = found;
      if (found.kind === "stopped-on-purpose" && action !== undefined) condition = { kind: "left-stopped", action };
      // The operator who stopped the instance may also have shut down the VM, or unmounted the disk.
      else if ((listed ?? placement).desiredState === "stopped" && instanceNeedsRepair(found) && !shouldRun)
        condition = { kind: "stopped-on-purpose", isHard: vmCid === undefined };
      const isLost = found.kind === "agent-unresponsive" || found.kind === "vm-missing";
      const isSilent = vmCid !== undefined && (isLost || listed?.jobState === "unresponsive agent");
      return { instance, zone, vmCid, condition, fullDisks: listed?.fullDisks ?? [], isSilent };
    });
}

/** An agent's report lags behind a repair of etcd, so the member's own vote overrides it. */
function withVotingEtcd(
  listed: BoshInstance | undefined,
  quorum: GroupQuorum | undefined,
  monit: MonitObservation | undefined,
): BoshInstance | undefined {
  if (listed?.jobState !== "failing" || quorum?.kind !== "known") return listed;
  const votes = quorum.voters.some(
    ({ instance, isHealthy }) => isHealthy && instance && isSameInstance(instance, listed.instance),
  );
  const failing = failingProcesses(listed, monit);
  if (!votes || !failing.some(({ name, obstacle }) => name === etcdProcess && obstacle === undefined)) return listed;
  const processes = listed.processes.filter(({ name }) => name !== etcdProcess);
  return { ...listed, processes, jobState: failing.length === 1 ? "running" : "failing" };
}

/** Returns the identifiers that the director may use for each instance: its name, VM id and disk ids. */
function instanceIdentifiers({
  placements,
  instances,
}: Pick<BoshObservation, "placements" | "instances">): readonly InstanceIdentifiers[] {
  const listing = byName(instances);
  return placements.map(({ instance, vmCid }) => ({
    instance,
    vmCid,
    diskCids: listing.get(instanceName(instance))?.diskCids,
  }));
}

/** Indexes instances by name. If an instance is listed twice, the first entry wins. */
function byName(instances: readonly BoshInstance[] = []): ReadonlyMap<string, BoshInstance> {
  return new Map(instances.toReversed().map((listed) => [instanceName(listed.instance), listed]));
}

function diagnose(
  placement: InstancePlacement,
  listed: BoshInstance | undefined,
  problems: readonly BoshProblem[],
  monit: MonitObservation | undefined,
): InstanceCondition {
  if (listed?.isIgnored === true) return { kind: "ignored" };
  if (listed?.desiredState === "detached") return { kind: "stopped-on-purpose", isHard: true };
  if (!placement.expectsVm) return { kind: "errand" };
  if (placement.vmCid === undefined) return { kind: "vm-missing", isForgotten: true };
  const live = listed === undefined ? undefined : fromListing(listed, monit);
  // A scan may be stale: an agent that responded to the listing is responsive, whatever the scan found.
  if (live === undefined || live.kind === "agent-unresponsive") {
    if (problems.some(({ type }) => type === "missing_vm")) return { kind: "vm-missing", isForgotten: false };
    if (live !== undefined || problems.some(({ type }) => type === "unresponsive_agent"))
      return { kind: "agent-unresponsive" };
  }
  const diskProblems = problems.filter(isDiskProblem);
  // The director only records a disk problem after a scan. So if the jobs should be running, also use the agent's report on the disk.
  const shouldRun = live?.kind === "running" || live?.kind === "process-failing";
  const isUnmounted = shouldRun && listed?.isDiskMounted === false;
  if (diskProblems.length > 0 || isUnmounted) return { kind: "disk-problem", problems: diskProblems };
  return live ?? { kind: "not-observed" };
}

function fromListing(listed: BoshInstance, monit: MonitObservation | undefined): InstanceCondition {
  if (listed.jobState === "unresponsive agent") return { kind: "agent-unresponsive" };
  // Only the desired state shows whether a stop was intended. If it is "started" but the jobs are stopped, a task was interrupted.
  if (listed.desiredState === "stopped") return { kind: "stopped-on-purpose", isHard: false };
  if (listed.jobState === "starting") return { kind: "starting" };
  if (listed.jobState === "running") return { kind: "running" };
  return { kind: "process-failing", processes: failingProcesses(listed, monit) };
}

function failingProcesses(listed: BoshInstance, monit: MonitObservation | undefined): readonly FailingProcess[] {
  const seen = monit?.kind === "observed" ? monit.processes : [];
  return listed.processes
    .filter(({ state }) => state !== "running")
    .map(({ name, state }) => {
      const process = seen.find((candidate) => candidate.name === name);
      return {
        name,
        state,
        monitStatus: process?.status,
        obstacle: process === undefined ? undefined : obstacleOf(process),
        ...knownFields({ expiredCertificate: process?.expiredCertificate }),
      };
    });
}

/** Describes the missing file or directory that keeps monit from starting a process, if any. */
function obstacleOf({ name, hasJobDirectory, missingExecutable }: MonitProcess): string | undefined {
  if (missingExecutable !== undefined) return `${missingExecutable} is missing`;
  return hasJobDirectory ? undefined : `/var/vcap/jobs/${name} is missing`;
}

/**
 * Reports the director's open problems that match no instance in the deployment. Quorate cannot resolve them, but must not hide them.
 * An unmatched VM problem is out of date, and the next scan clears it. Any other unmatched problem needs an operator.
 */
export function strayProblems(
  { deployment }: BoshDeploymentDeclaration,
  observation: Pick<BoshObservation, "placements" | "instances" | "problems">,
): { readonly blockers: readonly BoshBlocker[]; readonly notes: readonly Finding[] } {
  const identifiers = instanceIdentifiers(observation);
  const strays = (observation.problems ?? []).filter((problem) => problemInstance(problem, identifiers) === undefined);
  const describe = (line: string) =>
    `the director has an open problem that matches no instance in '${deployment}': ${line}`;
  return {
    notes: strays
      .filter(isVmProblem)
      .map((problem) => note("stale-director-problem", deployment, describe(problemLine(problem)))),
    blockers: strays
      .filter((problem) => !isVmProblem(problem))
      .map((problem) => ({
        reason: "unattributed-problem",
        where: deployment,
        message: describe(problemLine(problem)),
        nextStep: `scan again with \`bosh -d ${quoteWord(deployment)} cck --report\`; if the problem remains, resolve it manually with \`bosh -d ${quoteWord(deployment)} cck\``,
      })),
  };
}

/** Checks whether the declaration requires an instance to run, even if it was stopped on purpose. */
export function mustRun(declaration: BoshDeploymentDeclaration, instance: InstanceRef): boolean {
  return declaration.mustRun.some((required) => isSameInstance(required, instance));
}

export function describeCondition(condition: InstanceCondition): string {
  switch (condition.kind) {
    case "running":
      return "running";
    case "starting":
      return "starting";
    case "errand":
      return "errand, no VM expected";
    case "stopped-on-purpose":
      return condition.isHard ? "stopped on purpose, VM deleted" : "stopped on purpose";
    case "left-stopped": {
      const { id, description, state } = condition.action.task;
      return `left stopped by task ${id} (${description}), which finished in state '${state}'`;
    }
    case "ignored":
      return "ignored (bosh ignore)";
    case "process-failing":
      return condition.processes.length === 0
        ? "its jobs do not run, but the agent lists no failing process"
        : `failing: ${condition.processes.map(describeProcess).join("; ")}`;
    case "agent-unresponsive":
      return "agent is unresponsive";
    case "vm-missing":
      return condition.isForgotten ? "has no VM" : "VM is missing from the IaaS";
    case "disk-problem":
      return condition.problems.length === 0
        ? "persistent disk is not mounted"
        : condition.problems.map(problemLine).join("; ");
    case "not-observed":
      return "has a VM; agent was not queried";
  }
}

function describeProcess(process: FailingProcess): string {
  const state = process.monitStatus ?? process.state;
  return process.obstacle === undefined ? `${process.name} ${state}` : `${process.name} ${state}, ${process.obstacle}`;
}
