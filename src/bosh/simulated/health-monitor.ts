// Simulates the health monitor and its resurrector: missed heartbeats, alerts, scan-and-fix tasks and meltdown detection. In a
// meltdown, so many VMs are down that the resurrector stops recreating them.
// Source: cloudfoundry/bosh hm lib/bosh/monitor/{instance_manager,deployment,agent}.rb, plugins/resurrector.rb,
// plugins/resurrector_helper.rb, resurrection_manager.rb.

import { groupsAllowedBy } from "../plan/resurrection-verdict";
import { defaultMeltdownLimits, type ResurrectionState } from "../resurrection";
import type { DirectorConfigStore } from "./configs";
import { readResurrectionConfig } from "./configs";
import type { DirectorContext, Requester } from "./context";
import { isAgentResponsive, isVmExpected, nameOf, type SimulatedDeployment, type SimulatedInstance } from "./world";

/** The parts of the director that the health monitor uses. */
interface MonitoredDirector extends Pick<DirectorContext, "clock" | "world" | "locks" | "tasks"> {
  readonly configs: DirectorConfigStore;
  readonly isResurrectionOn: boolean;
  startScanAndFix(deployment: string, instances: readonly SimulatedInstance[], requester: Requester): void;
}

/** An alert that the real health monitor would send by email. */
export interface SimulatedAlert {
  readonly atMs: number;
  /** 1 alert, 2 critical, 4 warning. */
  readonly severity: 1 | 2 | 4;
  readonly title: string;
}

/** The monitor's intervals and timeouts, with the defaults from its job spec. */
const realMonitorTimings = {
  /** The interval between an agent's heartbeats. Source: cloudfoundry/bosh-agent agent/agent.go. */
  heartbeatMs: 30_000,
  /** An agent times out after this long without a heartbeat. Source: cloudfoundry/bosh jobs/health_monitor/spec, hm.intervals. */
  agentTimeoutMs: 60_000,
  analyzeMs: 60_000,
};
export type MonitorTimings = Readonly<typeof realMonitorTimings>;

export type MeltdownLimits = Readonly<Record<keyof typeof defaultMeltdownLimits, number>>;

const rulesRefreshMs = 60_000;
// The grace period between the monitor's start and its first analysis.
const graceMs = 30_000;

/** Watches the agents, raises alerts, and asks the director to recreate missing VMs. */
export class HealthMonitor {
  /** All alerts so far, oldest first. */
  readonly alerts: SimulatedAlert[] = [];
  /** The time of the latest heartbeat round. `silentSinceMs` has the last heartbeat of each agent that missed that round. */
  private beatAtMs = 0;
  private silentSinceMs = new Map<SimulatedInstance, number>();
  private readonly lastCriticalMs = new Map<SimulatedInstance, number>();
  /** The resurrection configs as last read. A new config takes effect only at the next refresh. */
  private rules: ResurrectionState["configs"] = [];

  constructor(
    private readonly director: MonitoredDirector,
    /** `hm.resurrector_enabled`: the resurrector plugin is off unless the operator deployed it. */
    private readonly isResurrectorDeployed: boolean,
    private readonly timings: MonitorTimings = realMonitorTimings,
    private readonly limits: MeltdownLimits = defaultMeltdownLimits,
  ) {}

  /** Starts the monitor, which then runs for the rest of the simulation. */
  start(): void {
    this.beat();
    this.refreshRules();
    this.director.clock.after(graceMs, () => this.analyze());
  }

  private beat(): void {
    const { clock, world } = this.director;
    const silent = world.deployments.flatMap(({ instances }) =>
      instances.filter((instance) => !isAgentResponsive(world, instance)),
    );
    this.silentSinceMs = new Map(
      silent.map((instance) => [instance, this.silentSinceMs.get(instance) ?? this.beatAtMs]),
    );
    this.beatAtMs = clock.nowMs();
    clock.after(this.timings.heartbeatMs, () => this.beat());
  }

  private refreshRules(): void {
    this.rules = this.director.configs.latest({ type: "resurrection" }).map(readResurrectionConfig);
    this.director.clock.after(rulesRefreshMs, () => this.refreshRules());
  }

  private analyze(): void {
    const { clock, locks, world } = this.director;
    for (const deployment of world.deployments) {
      // Newer health monitors skip a deployment that is locked by a task.
      if (!locks.isDeploymentLocked(deployment.name)) this.analyzeDeployment(deployment);
    }
    clock.after(this.timings.analyzeMs, () => this.analyze());
  }

  private analyzeDeployment(deployment: SimulatedDeployment): void {
    const watched = deployment.instances.filter((instance) => instance.vm !== undefined || isVmExpected(instance));
    const down = watched.filter((instance) => this.isDown(instance));
    if (down.length === 0) return;
    for (const instance of down) {
      this.lastCriticalMs.set(instance, this.director.clock.nowMs());
      const what = instance.vm === undefined ? "has no VM" : "has timed out";
      this.alert(2, `${nameOf(instance)} ${what}`);
    }
    if (this.isResurrectorDeployed) this.resurrect(deployment, watched, down);
  }

  private isDown(instance: SimulatedInstance): boolean {
    if (instance.vm === undefined) return isVmExpected(instance);
    // For a VM that has not sent a heartbeat yet, the timeout starts at its creation.
    const lastMs = Math.max(this.silentSinceMs.get(instance) ?? this.beatAtMs, instance.vm.createdAtMs);
    return this.director.clock.nowMs() - lastMs > this.timings.agentTimeoutMs;
  }

  private resurrect(
    deployment: SimulatedDeployment,
    watched: readonly SimulatedInstance[],
    down: readonly SimulatedInstance[],
  ): void {
    const { limits } = this;
    const sinceMs = this.director.clock.nowMs() - limits.timeThresholdSecs * 1000;
    const unhealthy = watched.filter(
      (instance) => (this.lastCriticalMs.get(instance) ?? Number.NEGATIVE_INFINITY) > sinceMs,
    );
    const isMeltdown =
      unhealthy.length >= limits.minimumDownJobs && unhealthy.length / watched.length >= limits.percentThreshold;
    if (isMeltdown) {
      this.alert(1, "We are in meltdown");
      return;
    }
    const allowed = down.filter(({ group }) => groupsAllowedBy(this.rules, deployment.name, [group]).length > 0);
    if (allowed.length < down.length) this.alert(1, "Resurrection is disabled by resurrection config");
    if (allowed.length === 0 || this.isScanAndFixUnderWay(deployment)) return;
    this.alert(4, "Scan unresponsive VMs");
    if (this.director.isResurrectionOn)
      this.director.startScanAndFix(deployment.name, allowed, { user: "hm", contextId: "" });
  }

  private isScanAndFixUnderWay({ name }: SimulatedDeployment): boolean {
    return this.director.tasks
      .list()
      .some(
        ({ deployment, type, state }) =>
          deployment === name && type === "cck_scan_and_fix" && (state === "queued" || state === "processing"),
      );
  }

  private alert(severity: SimulatedAlert["severity"], title: string): void {
    this.alerts.push({ atMs: this.director.clock.nowMs(), severity, title });
  }
}
