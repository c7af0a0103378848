// The state of the simulated director's deployments, instances, VMs, disks and zones, together called the "world". It is deliberately
// mutable, because the simulator changes it in place. The other files in src/bosh/simulated implement the behaviour.
// Source: cloudfoundry/bosh director lib/bosh/director/models/instance.rb; for zone outages,
// cloudfoundry/docs-cloudfoundry-concepts high-availability.

export interface SimulatedProcess {
  readonly name: string;
  state: "running" | "failing" | "starting" | "unknown";
  /** False if /var/vcap/jobs/NAME was removed. monit can then neither stop nor start the process. */
  hasJobDirectory: boolean;
  /** True if only a new VM fixes the process and a restart does not, as with a corrupt disk cache. */
  isStuck?: boolean;
}

/** The director's record of a VM. The VM may no longer exist in the IaaS. */
export interface SimulatedVm {
  readonly cid: string;
  readonly agentId: string;
  readonly createdAtMs: number;
  /** False if the VM was deleted from the IaaS without the director's knowledge. */
  existsInIaas: boolean;
  /** False after a power outage in the VM's zone, until the VM is rebooted. */
  isPoweredOn: boolean;
  /** False if the agent hangs or is unreachable although the VM is running. */
  isAgentAlive: boolean;
  /** True if a reboot does not bring the agent back, as with a damaged root disk. */
  isAgentBroken?: boolean;
  /** True if the agent responds to pings but not to state requests. */
  isStateless?: boolean;
  readonly processes: SimulatedProcess[];
  /** True after the director stopped its jobs. */
  isStopped: boolean;
  /** False until its jobs are started for the first time. Until then monit lists no processes. */
  hasStarted: boolean;
  /** Users created by ssh tasks. */
  readonly shellUsers: { readonly name: string; readonly publicKey: string }[];
}

/** Creates a powered-on VM with a responsive agent and one process per job. */
export function newVm(
  { cid, agentId, createdAtMs }: Pick<SimulatedVm, "cid" | "agentId" | "createdAtMs">,
  jobs: readonly string[],
  state: "running" | "unknown",
): SimulatedVm {
  return {
    // Avoid a spread here: V8 would give each VM its own hidden class, which makes iterating over thousands of VMs much slower.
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
  /** True if the disk is mounted at its expected mount point. */
  isMounted: boolean;
  /** True if the mount point is busy, so the disk can be mounted only after a reboot. */
  isPlaceHeld?: boolean;
  /** The process whose data on this disk was lost. It fails on any VM that the disk is attached to. */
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
  /** Names of the processes that run on a new VM for this instance. */
  readonly jobs: readonly string[];
  state: "started" | "stopped" | "detached";
  isIgnored: boolean;
  vm: SimulatedVm | undefined;
  readonly disks: SimulatedDisk[];
  /** The manifest and stemcell that a failed deploy applied to this instance. If undefined, the last successful manifest applies. */
  deployed?: ManifestVersion | undefined;
  /** While set, the CPI cannot create its VM, or its pre-start script fails. */
  failsAt?: "create-vm" | "pre-start" | undefined;
  /** A process that fails on any VM, until a person removes the cause. */
  hindered?: { readonly process: string; readonly by: "full-disk" | "expired-certificate" | "lost-quorum" } | undefined;
  /** The number of times its post-deploy scripts have run. */
  postDeployRuns?: number;
}

export interface ManifestVersion {
  readonly manifest: string;
  readonly stemcellVersion: string;
}

/**
 * One operation of the director on an instance: stopping its jobs, or deleting, creating or rebooting its VM. Starting its jobs is
 * logged only if its persistent disk was not mounted.
 */
export interface InstanceOperation {
  readonly kind: "stop" | "delete" | "create" | "reboot" | "start-without-disk";
  readonly instance: SimulatedInstance;
  readonly task: { readonly id: number; readonly user: string; readonly description: string };
}

export interface SimulatedDeployment {
  readonly name: string;
  readonly releases: readonly { readonly name: string; readonly version: string }[];
  /** The stemcells of the last successful deploy. */
  stemcells: readonly { readonly name: string; readonly version: string }[];
  /** The manifest of the last successful deploy. */
  manifest: string;
  /** The teams that own it. Default: none. */
  teams?: readonly string[];
  /** In the manifest's order of groups, then by index. */
  readonly instances: SimulatedInstance[];
}

export interface SimulatedWorld {
  readonly deployments: SimulatedDeployment[];
  readonly zonesDown: Set<string>;
  /** True while the message bus (NATS) is down. No agent responds, and all jobs keep running. */
  isBusDown?: boolean;
  /** When the CA of the message bus expires. Connected agents stay connected after that, but no agent connects again. */
  busCaExpiresMs?: number | undefined;
  /** Called before an operation takes effect. */
  onOperation?: (operation: InstanceOperation) => void;
  /** Returns the host key that the instance's agent reports, or undefined if it reports none. */
  hostPublicKeyOf: (instance: SimulatedInstance) => string | undefined;
  /** False if no ssh server listens at the VMs' addresses. The VMs then have no host key, and their agents refuse ssh access. */
  readonly hasHostKeys: boolean;
  /** In the format of the director's API. */
  readonly orphanedDisks: object[];
  /** Oldest first. */
  readonly operations: InstanceOperation[];
}

export function isAgentResponsive(world: SimulatedWorld, instance: SimulatedInstance): boolean {
  return world.isBusDown !== true && instance.vm?.isAgentAlive === true && isVmOn(world, instance);
}

/** Checks whether a process runs, whatever its agent does. */
export function isProcessRunning(world: SimulatedWorld, instance: SimulatedInstance, name: string): boolean {
  return (
    isVmOn(world, instance) &&
    instance.vm?.processes.some((own) => own.name === name && own.state === "running") === true
  );
}

export function isVmOn(world: SimulatedWorld, instance: SimulatedInstance): boolean {
  const { vm } = instance;
  // Fast path: a drill calls this for every VM every simulated second, and usually no zone is down.
  const isZoneDown = world.zonesDown.size > 0 && world.zonesDown.has(instance.zone);
  return !isZoneDown && vm?.existsInIaas === true && vm.isPoweredOn;
}

/** Checks whether the agent responds to the state requests that listings and scans send. */
export function doesAgentReportState(world: SimulatedWorld, instance: SimulatedInstance): boolean {
  return isAgentResponsive(world, instance) && instance.vm?.isStateless !== true;
}

/** Checks whether monit is able to start the process on this instance. */
export function canProcessRun(
  { disks, hindered }: SimulatedInstance,
  { name, hasJobDirectory }: SimulatedProcess,
): boolean {
  return hasJobDirectory && hindered?.process !== name && !disks.some(({ emptiedProcess }) => emptiedProcess === name);
}

export function stemcellVersionOf(deployment: SimulatedDeployment, instance: SimulatedInstance): string | undefined {
  return instance.deployed?.stemcellVersion ?? deployment.stemcells[0]?.version;
}

export function isVmExpected(instance: SimulatedInstance): boolean {
  return instance.lifecycle === "service" && instance.state !== "detached";
}

/** Returns the overall job state that the agent reports. Source: cloudfoundry/bosh-agent jobsupervisor/monit_job_supervisor.go. */
export function jobState(vm: SimulatedVm): "running" | "failing" | "starting" | "stopped" {
  if (vm.isStopped) return "stopped";
  if (vm.processes.some(({ state }) => state === "starting")) return "starting";
  return vm.processes.every(({ state }) => state === "running") ? "running" : "failing";
}

/** Cuts the power to a zone, which powers off its VMs. */
export function cutZonePower(world: SimulatedWorld, zone: string): void {
  world.zonesDown.add(zone);
  for (const instance of world.deployments.flatMap(({ instances }) => instances)) {
    if (instance.zone === zone && instance.vm !== undefined) instance.vm.isPoweredOn = false;
  }
}

/** Restores the power to a zone. Its VMs stay off until they are rebooted. */
export function restoreZonePower(world: SimulatedWorld, zone: string): void {
  world.zonesDown.delete(zone);
}

/** Returns "group/uuid". */
export function nameOf(instance: SimulatedInstance): string {
  return `${instance.group}/${instance.id}`;
}

/** Returns "group/index", the form that operators use. */
export function shortName({ group, index }: SimulatedInstance): string {
  return `${group}/${index}`;
}

/** Returns "group/uuid (index)", the form used in events and descriptions. */
export function labelOf(instance: SimulatedInstance): string {
  return `${nameOf(instance)} (${instance.index})`;
}

/** Returns the `deployment` and `instance` fields of an event, or an empty object if the instance is unknown. */
export function eventLocationOf(
  { deployments }: SimulatedWorld,
  instance: SimulatedInstance | undefined,
): { readonly deployment?: string; readonly instance?: string } {
  const deployment = deployments.find(({ instances }) => instance !== undefined && instances.includes(instance));
  if (instance === undefined || deployment === undefined) return {};
  return { deployment: deployment.name, instance: nameOf(instance) };
}
