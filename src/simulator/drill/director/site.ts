// The simulated BOSH director of a drill (a simulated incident), with its timing parameters, the operator's manual actions and the
// health of its instances. Nothing in this file is specific to one kind of deployment.

import { z } from "zod";
import type { BoshDeploymentDeclaration } from "../../../bosh/bosh-plan";
import { defaultMeltdownLimits } from "../../../bosh/resurrection";
import { SimulatedDirector } from "../../../bosh/simulated/simulated-director";
import { realTimings } from "../../../bosh/simulated/timings";
import {
  isAgentResponsive,
  nameOf,
  type SimulatedDeployment,
  type SimulatedInstance,
  shortName,
} from "../../../bosh/simulated/world";
import { inputError } from "../../../core/errors";
import { createPrng } from "../../../core/prng";
import { VirtualClock } from "../../../core/virtual-clock";
import type { DrillHealth, DrillPlace } from "../../../reports/drill";
import { secondsUntil } from "../../scenario";
import type { PlannedAction } from "../environment";
import type { OldFoundationParameters } from "../foundation/old-names";
import { modelParameter, type ParameterTable } from "../parts";
import type { DrillServiceStatus } from "../record";

const healthMonitor = "cloudfoundry/bosh jobs/health_monitor/spec, hm.intervals";
const pksExercise = "measured in a PKS recovery exercise";

/** Timing parameters of the director, its agents and the IaaS. */
export const directorParameters = {
  agentAnswer: modelParameter(1.75, "time for an agent to respond", `${pksExercise}: 4 VMs scanned in 7 s`),
  diskCheck: modelParameter(10.25, "time to check one persistent disk in the IaaS", `${pksExercise}: 4 disks in 41 s`),
  render: modelParameter(9.5, "time to render the templates", `${pksExercise}: 9 and 10 s`),
  stopJobs: modelParameter(20, "time to stop the jobs on a VM", "assumed; monit's cycle is 10 s"),
  stopError: modelParameter(41, "time until a failing stop returns its error", `${pksExercise}: 41 s`),
  vmDelete: modelParameter(30, "time to delete one VM", pksExercise),
  vmCreate: modelParameter(131, "time to create one VM", `${pksExercise}: 2 min 11 s`),
  jobsStart: modelParameter(261, "time to start the jobs on a new VM", `${pksExercise}: 4 min 21 s`),
  vmReboot: modelParameter(
    97,
    "time from a VM reboot until its agent responds",
    "measured in a zone outage test: 16 VMs in 26 min",
  ),
  heartbeat: modelParameter(30, "interval between heartbeats", "cloudfoundry/bosh-agent agent/agent.go"),
  agentTimeout: modelParameter(60, "time without a heartbeat before an agent counts as lost", healthMonitor),
  analysis: modelParameter(60, "interval between the health monitor's analyses", healthMonitor),
} satisfies ParameterTable;

export type DirectorParameters = Readonly<Record<keyof typeof directorParameters, number>>;

export const onInstance = { instance: z.string().regex(/^[a-z0-9_-]+\/[0-9]+$/, "must be GROUP/INDEX") };

export const instanceFaults = [
  z.strictObject({ kind: z.literal("job-directory-lost"), ...onInstance, job: z.string().min(1) }),
  z.strictObject({
    kind: z.literal("process-failed"),
    ...onInstance,
    process: z.string().min(1),
    stuck: z.boolean().default(false).describe("If true, a restart does not fix the process; only a new VM does."),
  }),
  z.strictObject({ kind: z.literal("vm-lost"), ...onInstance }),
  z.strictObject({ kind: z.literal("agent-hung"), ...onInstance }),
] as const;

/** The actions that every director supports. */
export const boshActionSchemas = [
  z.strictObject({ kind: z.literal("quorate-up") }),
  z.strictObject({
    kind: z.literal("bosh-cck"),
    resolutions: z
      .array(z.string())
      .default([])
      .describe("Resolution names. For each problem, the drill uses the first name that the director offers."),
  }),
  z.strictObject({ kind: z.literal("bosh-recreate"), ...onInstance }),
  z.strictObject({ kind: z.literal("bosh-delete-vm"), ...onInstance }),
  z.strictObject({ kind: z.literal("monit-restart"), ...onInstance, process: z.string().min(1) }),
] as const;

export type ManualBoshAction = Exclude<z.infer<(typeof boshActionSchemas)[number]>, { readonly kind: "quorate-up" }>;
/** A manual action that is specific to one kind of deployment and does not go through the director. */
export type SiteAction = { readonly kind: "switch-entry" | "bootstrap-galera" | "drain-cell" };
/** Any operator action in a BOSH drill. */
export type DirectorAction = PlannedAction | ManualBoshAction | SiteAction;

export interface OperatorActionResult {
  readonly isDone: boolean;
  readonly message: string;
}

/** A director and the deployment that it manages. */
export interface DirectorWorld {
  readonly clock: VirtualClock;
  readonly director: SimulatedDirector;
  readonly deployment: SimulatedDeployment;
  readonly beganMs: number;
  /** The UAA scopes of the operator's client. Default: `bosh.admin`. */
  readonly scopes?: readonly string[] | undefined;
}

/** Describes one kind of deployment: its faults, its user-visible services, and the replicated database that stores its writes. */
export interface DirectorSite<Fault> {
  readonly world: DirectorWorld;
  readonly declaration: BoshDeploymentDeclaration;
  readonly quorum: {
    readonly name: string;
    readonly members: readonly SimulatedInstance[];
    readonly hasVote: (member: SimulatedInstance) => boolean;
    /** Checks whether the database lost quorum and needs a manual bootstrap. Absent if the database recovers on its own. */
    readonly isStopped?: () => boolean;
  };
  inject(fault: Fault, given?: string): { readonly id: string; readonly text: string };
  /** Called once a second. */
  pass?(): void;
  /** Absent if the director always responds. */
  doesDirectorAnswer?(): boolean;
  services(): readonly DrillServiceStatus[];
  /** Returns advice to show next to quorate's plan, one line each. */
  remarks?(): readonly string[];
  offers(): readonly { readonly id: string; readonly action: ManualBoshAction | SiteAction }[];
  /** Absent if all actions go through the director. */
  readonly acts?: Readonly<
    Record<SiteAction["kind"], { readonly title: string; readonly run: () => Promise<OperatorActionResult> }>
  >;
}

// The date is arbitrary: only the time of day is shown.
const dayMs = Date.UTC(2020, 7, 5);
// The simulation runs this long before the drill starts, so that the monitor has a heartbeat from every agent.
const warmUpSeconds = 180;

interface DirectorTopology {
  readonly resurrector: boolean;
  readonly director?: string | undefined;
  readonly client?: "admin" | "team-admin" | undefined;
}

/** Creates a director with a healthy deployment. */
export function createDirectorWorld(
  scenario: { readonly startsAt?: string | undefined; readonly topology: DirectorTopology },
  parameters: DirectorParameters & OldFoundationParameters,
  seed: string,
  layOut: (createdAtMs: number) => SimulatedDeployment,
): DirectorWorld {
  const prng = createPrng(seed);
  const beganMs = dayMs + (scenario.startsAt === undefined ? 0 : secondsUntil(scenario.startsAt, "00:00")) * 1000;
  const warmUp = warmUpSeconds + prng.fork("monitor").integer(0, Math.ceil(parameters.analysis));
  const clock = new VirtualClock(beganMs - warmUp * 1000);
  const deployment = layOut(clock.nowMs() - 86_400_000);
  const { director: version, client } = scenario.topology;
  if (client === "team-admin") deployment.teams = ["platform"];
  const scopes = deployment.teams?.map((team) => `bosh.teams.${team}.admin`);
  const ms = (seconds: number) => Math.round(seconds * 1000);
  const director = new SimulatedDirector({
    clock,
    prng: prng.fork("director"),
    deployments: [deployment],
    ...(version === undefined ? {} : { version: `${version} (00000000)` }),
    firstTaskId: 202_930,
    isResurrectorDeployed: scenario.topology.resurrector,
    monitorTimings: {
      heartbeatMs: ms(parameters.heartbeat),
      agentTimeoutMs: ms(parameters.agentTimeout),
      analyzeMs: ms(parameters.analysis),
    },
    meltdownLimits: {
      ...defaultMeltdownLimits,
      minimumDownJobs: parameters.meltdownVms ?? defaultMeltdownLimits.minimumDownJobs,
      percentThreshold: (parameters.meltdownPercent ?? defaultMeltdownLimits.percentThreshold * 100) / 100,
    },
    timings: {
      ...realTimings,
      ...(parameters.agentWait === undefined ? {} : { agentWaitMs: ms(parameters.agentWait) }),
      agentAnswerMs: ms(parameters.agentAnswer),
      diskCheckMs: ms(parameters.diskCheck),
      renderMs: ms(parameters.render),
      stopMs: ms(parameters.stopJobs),
      stopErrorMs: ms(parameters.stopError),
      deleteVmMs: ms(parameters.vmDelete),
      createVmMs: ms(parameters.vmCreate),
      updateVmMs: ms(parameters.jobsStart),
      rebootVmMs: ms(parameters.vmReboot),
    },
  });
  clock.advance(beganMs - clock.nowMs());
  return { clock, director, deployment, beganMs, scopes };
}

/** Injects a fault into one instance and returns the event's id and text. */
export function injectInstanceFault(
  deployment: SimulatedDeployment,
  fault: z.infer<(typeof instanceFaults)[number]>,
): { readonly id: string; readonly text: string } {
  const { kind, instance } = fault;
  const { vm } = findInstance(deployment, instance);
  const process = (name: string) => vm?.processes.find((candidate) => candidate.name === name) ?? {};
  switch (kind) {
    case "job-directory-lost":
      Object.assign(process(fault.job), { state: "unknown", hasJobDirectory: false });
      return { id: kind, text: `${instance} loses the directory of its job ${fault.job}` };
    case "process-failed":
      Object.assign(process(fault.process), { state: "failing", isStuck: fault.stuck });
      return { id: kind, text: `${fault.process} fails on ${instance}` };
    case "vm-lost":
      Object.assign(vm ?? {}, { existsInIaas: false });
      return { id: kind, text: `the VM of ${instance} disappears from the IaaS` };
    case "agent-hung":
      Object.assign(vm ?? {}, { isAgentAlive: false });
      return { id: kind, text: `the agent on ${instance} hangs` };
  }
}

/** Checks that the instance and job named in a fault or action exist. Returns the problems in the format of {@link checkNames}. */
export function unknownNames(
  { instances }: SimulatedDeployment,
  { instance, job, process = job }: Readonly<Record<string, unknown>>,
): readonly (readonly [field: string, text: string])[] {
  if (instance === undefined) return [];
  const found = instances.find((candidate) => shortName(candidate) === instance);
  if (found === undefined) return [["instance", `instance ${instance} not found`]];
  return process === undefined || found.jobs.some((name) => name === process)
    ? []
    : [["", `${instance} has no job ${process}`]];
}

/** Returns the instance with this short name. @throws RecoveryError "input" if it does not exist. */
export function findInstance({ instances }: SimulatedDeployment, name: string): SimulatedInstance {
  const found = instances.find((instance) => shortName(instance) === name);
  if (found !== undefined) return found;
  throw inputError(`instance ${name} not found`, {
    hint: `use one of these instances: ${instances.map(shortName).join(", ")}`,
  });
}

/** Returns an instance's health and the reason for it. The reason is empty if all its processes are running. */
export function instanceHealth(
  { director }: Pick<DirectorWorld, "director">,
  instance: SimulatedInstance,
): { readonly health: DrillHealth; readonly why: string } {
  const { vm } = instance;
  if (vm === undefined || !vm.existsInIaas) return { health: "down", why: "no VM" };
  if (!isAgentResponsive(director.world, instance)) return { health: "down", why: "not responding" };
  if (vm.isStopped) return { health: "down", why: "jobs are stopped" };
  const bad = vm.processes.filter(({ state }) => state !== "running");
  if (bad.length === 0) return { health: "up", why: "" };
  if (bad.length === vm.processes.length) return { health: "down", why: "jobs are starting" };
  const reasons = bad.map(({ name, state, hasJobDirectory }) =>
    hasJobDirectory ? `${name} is ${state}` : `${name} has no job directory`,
  );
  return { health: "partial", why: reasons.join(", ") };
}

/** Returns the zones with their instances. */
export function placesOf(world: DirectorWorld): readonly DrillPlace[] {
  const services = world.deployment.instances.filter(({ lifecycle }) => lifecycle === "service");
  return [...new Set(services.map(({ zone }) => zone))].sort().map((zone) => ({
    name: zone,
    items: services
      .filter((instance) => instance.zone === zone)
      .map((instance) => {
        const { health, why } = instanceHealth(world, instance);
        return { name: shortName(instance), health, detail: why === "" ? nameOf(instance) : why };
      }),
  }));
}
