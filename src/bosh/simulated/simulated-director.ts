// The simulated director. Requests arrive as method calls and start tasks, which change `world` (the simulated deployments, VMs, disks
// and zones). The HTTPS server and the in-process DirectorAccess are both thin layers over this class.

import type { Prng } from "../../core/prng";
import type { VirtualClock } from "../../core/virtual-clock";
import { applyResolutionsTask, type ResolutionsById, scanAll, scanAndFix } from "./cloud-check";
import { DirectorConfigStore } from "./configs";
import type { DeploymentContext, ProposedGateway, Requester, ShellHooks, VmHooks } from "./context";
import { type ConvergeRequest, converge } from "./converge";
import { DirectorEventLog } from "./events";
import { HealthMonitor, type MeltdownLimits, type MonitorTimings } from "./health-monitor";
import { listFully } from "./listings";
import { LockTable } from "./locks";
import { type BlobStore, fetchLogs } from "./logs";
import { ProblemStore } from "./problems";
import { seededUuid } from "./random-ids";
import { RequestError } from "./request-error";
import { runShellCommand, type ShellCommand } from "./shells";
import { changeSingle, type SingleChange } from "./single-instance";
import { type SimulatedTask, TaskEngine, type TaskWork } from "./tasks";
import { type DirectorTimings, realTimings } from "./timings";
import { hasFeature } from "./versions";
import { deleteVmByCid } from "./vm-lifecycle";
import type { SimulatedDeployment, SimulatedInstance, SimulatedWorld } from "./world";

export interface SimulatedDirectorOptions {
  readonly clock: VirtualClock;
  readonly prng: Prng;
  readonly deployments: SimulatedDeployment[];
  readonly name?: string;
  readonly uuid?: string;
  /** The version that `/info` reports, such as "268.2.0 (00000000)". It determines which API features are available. */
  readonly version?: string;
  readonly timings?: DirectorTimings;
  readonly firstTaskId?: number;
  readonly workers?: number;
  readonly isResurrectorDeployed?: boolean;
  readonly monitorTimings?: MonitorTimings;
  readonly meltdownLimits?: MeltdownLimits;
  readonly gateway?: ProposedGateway;
  readonly shellHooks?: ShellHooks;
  readonly vmHooks?: VmHooks;
  readonly hostPublicKeyOf?: SimulatedWorld["hostPublicKeyOf"];
  /** Whether the VMs have ssh host keys. Default: true. */
  readonly hasHostKeys?: boolean;
}

/** A director, its VMs and its health monitor in virtual time. */
export class SimulatedDirector {
  readonly name: string;
  readonly uuid: string;
  readonly version: string;
  readonly world: SimulatedWorld;
  readonly tasks: TaskEngine;
  readonly locks: LockTable;
  readonly events: DirectorEventLog;
  readonly problems: ProblemStore;
  readonly configs = new DirectorConfigStore();
  readonly blobs: BlobStore = new Map();
  readonly monitor: HealthMonitor;
  readonly clock: VirtualClock;
  /** The director-wide resurrection switch. */
  isResurrectionOn = true;
  /** Until this time, the proxy in front of the director returns 502. */
  downUntilMs = 0;
  /** The UAA returns 503 until `untilMs`, and for the next `requests` token requests. */
  readonly uaaOutage = { untilMs: 0, requests: 0 };
  /** Called when an instance action enters a phase, such as "Deleting VM". */
  readonly phaseListeners = new Set<(phase: string, instance: SimulatedInstance) => void>();
  readonly timings: DirectorTimings;
  /** Generates the ids of agents and agent tasks. */
  readonly prng: Prng;
  /** Generates the IaaS names of new VMs. */
  readonly vmNames: Prng;
  readonly vmHooks: VmHooks;
  readonly shellHooks: ShellHooks;
  readonly gateway: ProposedGateway | undefined;

  constructor(options: SimulatedDirectorOptions) {
    const { clock, timings = realTimings } = options;
    const fresh = options.prng.fork("director");
    this.clock = clock;
    this.timings = timings;
    this.prng = fresh.fork("agents");
    this.vmNames = fresh.fork("vms");
    this.vmHooks = options.vmHooks ?? { deleted: () => {}, created: () => {} };
    this.shellHooks = options.shellHooks ?? { created: () => {}, removed: () => {} };
    this.gateway = options.gateway;
    this.name = options.name ?? "simulated";
    this.uuid = options.uuid ?? seededUuid(fresh.fork("uuid"));
    this.version = options.version ?? "280.1.0 (00000000)";
    this.problems = new ProblemStore(this.version);
    this.world = {
      deployments: options.deployments,
      zonesDown: new Set(),
      hostPublicKeyOf: options.hostPublicKeyOf ?? (() => undefined),
      hasHostKeys: options.hasHostKeys ?? true,
      orphanedDisks: [],
      operations: [],
    };
    this.tasks = new TaskEngine(clock, options.firstTaskId ?? 1, options.workers ?? 3, timings.queueMs);
    this.events = new DirectorEventLog(clock, () => this.tasks.atWork);
    this.events.add(
      { action: "start", objectType: "director", objectName: this.uuid, context: { version: this.version } },
      { user: "_director" },
    );
    this.locks = new LockTable(clock, this.tasks, fresh.fork("locks"), this.events);
    this.monitor = new HealthMonitor(
      this,
      options.isResurrectorDeployed ?? true,
      options.monitorTimings,
      options.meltdownLimits,
    );
    this.monitor.start();
  }

  deployment(name: string): SimulatedDeployment {
    const found = this.world.deployments.find((deployment) => deployment.name === name);
    if (found === undefined) throw new RequestError(404, 70000, `Deployment '${name}' doesn't exist`);
    return found;
  }

  /** Finds an instance by its group and its index or UUID. */
  instance(deployment: string, group: string, idOrIndex: string): SimulatedInstance {
    const isIndex = /^\d+$/.test(idOrIndex);
    if (!isIndex && !/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/.test(idOrIndex)) {
      throw new RequestError(400, 70002, `Invalid instance index or id: '${idOrIndex}'`);
    }
    const found = this.deployment(deployment).instances.find(
      (instance) =>
        instance.group === group && (isIndex ? instance.index === Number(idOrIndex) : instance.id === idOrIndex),
    );
    if (found === undefined) throw new RequestError(404, 70001, `'${deployment}/${group}/${idOrIndex}' doesn't exist`);
    return found;
  }

  task(id: number): SimulatedTask {
    const task = this.tasks.find(id);
    if (task === undefined) throw new RequestError(404, 10000, `Task ${id} not found`);
    return task;
  }

  /** Starts a task that lists the instances with full details (`format=full`). With `isVmsOnly`, it lists only the VMs. */
  startListing(deployment: string, isVmsOnly: boolean, requester: Requester): SimulatedTask {
    const work = (context: DeploymentContext) => listFully(context, isVmsOnly);
    return this.start("vms", "retrieve vm-stats", deployment, requester, work);
  }

  startScan(deployment: string, requester: Requester): SimulatedTask {
    return this.start("cck_scan", "scan cloud", deployment, requester, scanAll);
  }

  startResolutions(deployment: string, answers: ResolutionsById, requester: Requester): SimulatedTask {
    const work = (context: DeploymentContext) => applyResolutionsTask(context, answers);
    return this.start("cck_apply", "apply resolutions", deployment, requester, work);
  }

  /** Starts the resurrector's scan-and-fix task. Fails while resurrection is paused. */
  startScanAndFix(deployment: string, instances: readonly SimulatedInstance[], requester: Requester): SimulatedTask {
    if (!this.isResurrectionOn) throw new RequestError(400, 410004, "Resurrector is paused");
    const work = (context: DeploymentContext) => scanAndFix(context, instances);
    return this.start("cck_scan_and_fix", "scan and fix", deployment, requester, work);
  }

  startConverge(deployment: string, change: ConvergeRequest, requester: Requester): SimulatedTask {
    const description = change.isDryRun ? "create deployment (dry run)" : "create deployment";
    const work = (context: DeploymentContext) => converge(context, change);
    return this.start("update_deployment", description, deployment, requester, work);
  }

  startSingleChange(deployment: string, change: SingleChange, requester: Requester): SimulatedTask {
    const work = (context: DeploymentContext) => changeSingle(context, change);
    const ownType = `${change.action === "recreate" ? "restart" : change.action}_instance`;
    const type = hasFeature(this.version, "update-instance-task") ? "update_instance" : ownType;
    return this.start(type, `${change.action} instance`, deployment, requester, work);
  }

  /** Deletes a VM by its id in the IaaS; the task belongs to no deployment. */
  startDeleteVm(cid: string, requester: Requester): SimulatedTask {
    const work = (task: SimulatedTask) => deleteVmByCid({ ...this, task }, cid);
    const description = `delete vm ${cid}`;
    return this.tasks.start({
      type: "delete_vm",
      description,
      deployment: undefined,
      teams: [],
      ...this.stored("delete_vm", requester),
      work,
    });
  }

  startShellCommand(
    deployment: string,
    instances: readonly SimulatedInstance[],
    command: ShellCommand,
    target: string,
    requester: Requester,
  ): SimulatedTask {
    const work = (context: DeploymentContext) => runShellCommand(context, instances, command);
    return this.start("ssh", `ssh: ${command.kind}:${target}`, deployment, requester, work);
  }

  startLogs(deployment: string, instances: readonly SimulatedInstance[], requester: Requester): SimulatedTask {
    const work = (context: DeploymentContext) => fetchLogs(context, instances, this.blobs);
    return this.start("fetch_logs", "fetch logs", deployment, requester, work);
  }

  /**
   * Restarts the director. Running tasks are interrupted and time out three minutes later, and their locks expire.
   * The API is down for `downMs` and the UAA for `uaaDownMs`.
   */
  restart({ downMs = 0, uaaDownMs = 0 }: { readonly downMs?: number; readonly uaaDownMs?: number } = {}): void {
    this.tasks.restart();
    this.downUntilMs = this.clock.nowMs() + downMs;
    this.uaaOutage.untilMs = this.clock.nowMs() + uaaDownMs;
  }

  /** Queues a task for a deployment. */
  start(
    type: string,
    description: string,
    name: string,
    requester: Requester,
    work: (context: DeploymentContext) => TaskWork,
  ): SimulatedTask {
    const deployment = this.deployment(name);
    const workOn = (task: SimulatedTask) => work({ ...this, task, deployment });
    return this.tasks.start({
      type,
      description,
      deployment: name,
      teams: deployment.teams ?? [],
      ...this.stored(type, requester),
      work: workOn,
    });
  }

  /** The director stores `X-Bosh-Context-Id` only for deploys, errands and instance actions. */
  private stored(type: string, { user, contextId }: Requester): Requester {
    const isStored = /^(update_deployment|run_errand|\w+_instance)$/.test(type);
    return { user, contextId: isStored ? contextId : "" };
  }
}
