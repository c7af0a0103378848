// What the simulated director's world consists of: deployments, instances, VMs, disks and zones. It is mutable on
// purpose: the simulator is the one place where a world changes. Behaviour is in the files beside this one.
// Source: cloudfoundry/bosh director lib/bosh/director/models/instance.rb; what the loss of a zone is:
// cloudfoundry/docs-cloudfoundry-concepts high-availability.

export interface SimulatedProcess {
  readonly name: string;
  state: "running" | "failing" | "starting" | "unknown";
  /** False once somebody removed /var/vcap/jobs/NAME: monit can neither stop nor start it then. */
  hasJobDirectory: boolean;
  /** True when restarting it does not help, as with a corrupt disk cache; a new VM does. */
  isStuck?: boolean;
}

/** A VM as the director knows it; whether it exists in the IaaS is another matter. */
export interface SimulatedVm {
  readonly cid: string;
  readonly agentId: string;
  readonly createdAtMs: number;
  /** False once it is gone from the IaaS behind the director's back. */
  existsInIaas: boolean;
  /** False while powered off; a power cut of its zone switches it off, and only a reboot switches it on again. */
  isPoweredOn: boolean;
  /** False while the agent hangs or cannot be reached although the VM runs. */
  isAgentAlive: boolean;
  /** True when the agent answers a ping and not the question for its state. */
  isStateless?: boolean;
  readonly processes: SimulatedProcess[];
  /** True after the director stopped its jobs. */
  isStopped: boolean;
  /** False until its jobs are started for the first time. Until then monit lists no processes. */
  hasStarted: boolean;
  /** Users made by ssh tasks. */
  readonly shellUsers: { readonly name: string; readonly publicKey: string }[];
}

/** A VM that is on and answers, with these processes. */
export function newVm(
  { cid, agentId, createdAtMs }: Pick<SimulatedVm, "cid" | "agentId" | "createdAtMs">,
  jobs: readonly string[],
  state: "running" | "unknown",
): SimulatedVm {
  return {
    // Named one by one: by a spread V8 gives each VM a shape of its own, and a count of thousands takes many times as long.
    cid,
    agentId,
    createdAtMs,
    existsInIaas: true,
    isPoweredOn: true,
    isAgentAlive: true,
    processes: jobs.map((name) => ({ name, state, hasJobDirectory: true })),
    isStopped: state !== "running",
    hasStarted: state === "running",
    shellUsers: [],
  };
}

export interface SimulatedDisk {
  readonly cid: string;
  readonly sizeMb: number;
  existsInIaas: boolean;
  /** False for a disk that the instance no longer uses. */
  isActive: boolean;
  /** Is it mounted where it belongs? */
  isMounted: boolean;
  /** True when something on the VM holds its place, so that it can be mounted after a reboot only. */
  isPlaceHeld?: boolean;
  /** The process whose data on it is gone: it fails on any VM that gets this disk. */
  emptiedProcess?: string;
}

export interface SimulatedInstance {
  readonly group: string;
  readonly id: string;
  readonly index: number;
  readonly zone: string;
  readonly address: string;
  readonly vmType: string;
  readonly lifecycle: "service" | "errand";
  /** Names of the processes that a new VM of it gets. */
  readonly jobs: readonly string[];
  state: "started" | "stopped" | "detached";
  isIgnored: boolean;
  vm: SimulatedVm | undefined;
  readonly disks: SimulatedDisk[];
  /** What a deploy that failed later gave this instance. Undefined: the deployment's last successful manifest. */
  deployed?: ManifestVersion | undefined;
  /** While set, the CPI cannot create its VM, or its pre-start script fails. */
  failsAt?: "create-vm" | "pre-start" | undefined;
  /** How often its post-deploy scripts have run. */
  postDeployRuns?: number;
}

export interface ManifestVersion {
  readonly manifest: string;
  readonly stemcellVersion: string;
}

/** The director stopped an instance's jobs, deleted, created or rebooted its VM, or started its jobs with no persistent disk mounted. */
export interface InstanceOperation {
  readonly kind: "stop" | "delete" | "create" | "reboot" | "start-without-disk";
  readonly instance: SimulatedInstance;
  readonly task: { readonly id: number; readonly user: string; readonly description: string };
}

export interface SimulatedDeployment {
  readonly name: string;
  readonly releases: readonly { readonly name: string; readonly version: string }[];
  /** Those of the last successful deploy. */
  stemcells: readonly { readonly name: string; readonly version: string }[];
  /** That of the last successful deploy. */
  manifest: string;
  /** The teams that own it. Default: none. */
  teams?: readonly string[];
  /** In the manifest's order of groups, then by index. */
  readonly instances: SimulatedInstance[];
}

export interface SimulatedWorld {
  readonly deployments: SimulatedDeployment[];
  readonly zonesDown: Set<string>;
  /** What the agents report as the host key of a VM, and how they are reached; undefined when they tell none. */
  hostPublicKeyOf: (instance: SimulatedInstance) => string | undefined;
  /** False where nobody listens at the VMs' addresses: they have no host key, and their agents let nobody in. */
  readonly hasHostKeys: boolean;
  /** As the director lists them. */
  readonly orphanedDisks: object[];
  /** Oldest first. */
  readonly operations: InstanceOperation[];
}

export function doesAgentAnswer(world: SimulatedWorld, instance: SimulatedInstance): boolean {
  const { vm } = instance;
  // A drill asks this of every VM in every second, and mostly no zone is down.
  const isDark = world.zonesDown.size > 0 && world.zonesDown.has(instance.zone);
  return !isDark && vm?.existsInIaas === true && vm.isPoweredOn && vm.isAgentAlive;
}

/** Does the agent tell its state, which listings and scans ask for? */
export function doesAgentTellState(world: SimulatedWorld, instance: SimulatedInstance): boolean {
  return doesAgentAnswer(world, instance) && instance.vm?.isStateless !== true;
}

/** Does monit bring the process up on this instance, once it is told to? */
export function canProcessRun({ disks }: SimulatedInstance, { name, hasJobDirectory }: SimulatedProcess): boolean {
  return hasJobDirectory && !disks.some(({ emptiedProcess }) => emptiedProcess === name);
}

export function stemcellVersionOf(deployment: SimulatedDeployment, instance: SimulatedInstance): string | undefined {
  return instance.deployed?.stemcellVersion ?? deployment.stemcells[0]?.version;
}

export function isVmExpected(instance: SimulatedInstance): boolean {
  return instance.lifecycle === "service" && instance.state !== "detached";
}

/** The agent's word for all processes together. Source: cloudfoundry/bosh-agent jobsupervisor/monit_job_supervisor.go. */
export function jobState(vm: SimulatedVm): "running" | "failing" | "starting" | "stopped" {
  if (vm.isStopped) return "stopped";
  if (vm.processes.some(({ state }) => state === "starting")) return "starting";
  return vm.processes.every(({ state }) => state === "running") ? "running" : "failing";
}

/** Cuts the power of a zone: its VMs go off and stay off when the power returns. */
export function cutZonePower(world: SimulatedWorld, zone: string): void {
  world.zonesDown.add(zone);
  for (const instance of world.deployments.flatMap(({ instances }) => instances)) {
    if (instance.zone === zone && instance.vm !== undefined) instance.vm.isPoweredOn = false;
  }
}

/** Gives a zone its power back; its VMs stay off until somebody reboots them. */
export function restoreZonePower(world: SimulatedWorld, zone: string): void {
  world.zonesDown.delete(zone);
}

/** "group/uuid". */
export function nameOf(instance: SimulatedInstance): string {
  return `${instance.group}/${instance.id}`;
}

/** "group/index", as people call it. */
export function shortName({ group, index }: SimulatedInstance): string {
  return `${group}/${index}`;
}

/** "group/uuid (index)", as it stands in events and descriptions. */
export function labelOf(instance: SimulatedInstance): string {
  return `${nameOf(instance)} (${instance.index})`;
}

/** Deployment and name of an instance, as events have them; nothing for none. */
export function whereOf(
  { deployments }: SimulatedWorld,
  instance: SimulatedInstance | undefined,
): { readonly deployment?: string; readonly instance?: string } {
  const deployment = deployments.find(({ instances }) => instance !== undefined && instances.includes(instance));
  if (instance === undefined || deployment === undefined) return {};
  return { deployment: deployment.name, instance: nameOf(instance) };
}
