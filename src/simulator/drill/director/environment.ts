// The environment of a BOSH drill: a simulated director with its health monitor and resurrector, in virtual time.
// The DirectorSite provides the deployment and the health of its services.

import type { SimulatedAlert } from "../../../bosh/simulated/health-monitor";
import { isAgentResponsive, type SimulatedInstance } from "../../../bosh/simulated/world";
import { type BoshStep, changedInstances } from "../../../bosh/step";
import { majorityOf } from "../../../core/majority";
import type { DrillPlace } from "../../../reports/drill";
import { type DrillChoice, type DrillEnvironment, planLines, plannedChoices, votesLine } from "../environment";
import type { DrillRecord, DrillServiceStatus, NewDrillEvent } from "../record";
import { DirectorOperator } from "./operator";
import { type DirectorAction, type DirectorSite, findInstance, placesOf } from "./site";

export class DirectorEnvironment<Fault> implements DrillEnvironment<Fault, DirectorAction> {
  private readonly operator: DirectorOperator;
  private heardAlerts: number;
  private readonly knownAlerts = new Set<string>();
  private acknowledged = 0;
  /** The last write stored on each member's disk. */
  private readonly writesOf = new Map<SimulatedInstance, number>();

  constructor(
    private readonly site: DirectorSite<Fault>,
    renderStep: ((step: BoshStep) => string) | undefined,
  ) {
    this.heardAlerts = site.world.director.monitor.alerts.length;
    this.operator = new DirectorOperator(site, () => this.quorum(), renderStep);
  }

  nowSeconds(): number {
    return Math.floor((this.site.world.clock.nowMs() - this.site.world.beganMs) / 1000);
  }

  wait(seconds: number): Promise<void> {
    return this.site.world.clock.sleep(seconds * 1000);
  }

  everySecond(run: () => void): void {
    this.site.world.clock.after(1000, () => {
      this.site.pass?.();
      this.write();
      run();
      this.everySecond(run);
    });
  }

  inject(fault: Fault, given: string | undefined): { readonly id: string; readonly text: string } {
    return this.site.inject(fault, given);
  }

  /** Returns new alert emails from the health monitor, which runs on the director's VM. Only the first of each kind is reported. */
  newAlerts(): readonly NewDrillEvent[] {
    const { alerts } = this.site.world.director.monitor;
    const fresh = this.site.doesDirectorAnswer?.() === false ? [] : alerts.slice(this.heardAlerts).map(mailOf);
    this.heardAlerts = alerts.length;
    return fresh.filter(({ text }) => !this.knownAlerts.has(text) && this.knownAlerts.add(text));
  }

  act(action: DirectorAction, record: DrillRecord): Promise<void> {
    return this.operator.act(action, record);
  }

  refreshPlan(): Promise<void> {
    return this.operator.refreshPlan();
  }

  plan(): readonly string[] {
    const { steps, blockers } = this.operator.lastPlan;
    const remarks = this.site.remarks?.() ?? [];
    const planned = steps.map(({ kind, reason }) => `${kind}: ${reason}`);
    return planLines([...remarks, ...planned], blockers);
  }

  options(): readonly (DrillChoice & { readonly action: DirectorAction })[] {
    const [step] = this.operator.lastPlan.steps;
    const next = step && {
      title: `${step.kind}: ${step.reason}`,
      quorum: this.effectOn(changedInstances(step).map(({ id }) => id)),
    };
    const byHand = this.site.offers().map(({ id, action }) => {
      const { title, command } = this.operator.manualAction(action);
      return { id, title, command, quorum: this.effectOf(action), action };
    });
    return [...plannedChoices(next, `one member at a time: ${this.quorum()}`), ...byHand];
  }

  services(): readonly DrillServiceStatus[] {
    return this.site.services();
  }

  places(): readonly DrillPlace[] {
    return placesOf(this.site.world);
  }

  lostWrites(): { readonly lost: number; readonly detail: string } {
    const { name, members } = this.site.quorum;
    const kept = members.map((member) =>
      member.disks.some(({ existsInIaas, isActive }) => existsInIaas && isActive)
        ? (this.writesOf.get(member) ?? 0)
        : 0,
    );
    const disks = kept.filter((writes) => writes > 0).length;
    return {
      lost: Math.max(0, this.acknowledged - Math.max(0, ...kept)),
      detail: `${name} acknowledged ${this.acknowledged} writes, one per second; ${disks} persistent disks have its data`,
    };
  }

  private voters(): readonly SimulatedInstance[] {
    const { members, hasVote } = this.site.quorum;
    return members.filter(hasVote);
  }

  /** Simulates one write per second while there is quorum. Every voting member stores it. A member that returns catches up at once. */
  private write(): void {
    const { members, isStopped } = this.site.quorum;
    const voters = this.voters();
    if (voters.length <= members.length / 2 || isStopped?.() === true) return;
    this.acknowledged += 1;
    for (const member of voters) this.writesOf.set(member, this.acknowledged);
  }

  quorum(): string {
    const { name, members, isStopped } = this.site.quorum;
    const [votes, all] = [this.voters().length, members.length];
    if (isStopped?.() === true)
      return `${name}: quorum lost, ${votes} of ${all} members respond; bootstrap the cluster by hand`;
    return votesLine(name, votes, all, majorityOf(all));
  }

  private effectOf(action: DirectorAction): string {
    if (action.kind === "bosh-recreate" || action.kind === "bosh-delete-vm")
      return this.effectOn([findInstance(this.site.world.deployment, action.instance).id]);
    if (action.kind !== "bosh-cck") return `unchanged (${this.quorum()})`;
    const { quorum } = this.site;
    const { deployment, director } = this.site.world;
    const unpowered = deployment.instances.filter(({ zone }) => director.world.zonesDown.has(zone)).length;
    if (unpowered > 0)
      return `unchanged; ${unpowered} VMs are in a zone without power, and cck holds the deployment lock while it waits for each one`;
    const [votes, all] = [this.voters().length, quorum.members.length];
    // A cloud check recovers unresponsive VMs. It does not fix a failing process on a responsive VM.
    const silent = quorum.members.filter((member) => !isAgentResponsive(director.world, member)).length;
    return silent === 0
      ? `unchanged (${this.quorum()})`
      : `${quorum.name} goes from ${votes} to ${votes + silent} of ${all} votes; responsive VMs are not changed`;
  }

  /** Describes the effect on quorum if these instances temporarily lose their VMs. */
  private effectOn(ids: readonly string[]): string {
    const voters = this.voters();
    const left = voters.filter(({ id }) => !ids.includes(id)).length;
    if (left === voters.length) return `unchanged (${this.quorum()})`;
    const { name, members } = this.site.quorum;
    const isLost = left <= members.length / 2;
    return `${name} goes from ${voters.length} to ${left} of ${members.length} votes until the instance is back${isLost ? ": quorum lost" : ""}`;
  }
}

function mailOf({ severity, title }: SimulatedAlert): NewDrillEvent {
  const isAgentTimeout = severity === 2;
  const resurrectorId = title === "We are in meltdown" ? "meltdown" : "resurrector";
  const id = isAgentTimeout ? "alert" : resurrectorId;
  const text = `email from the health monitor: ${isAgentTimeout ? "VMs are not responding" : title}`;
  return { kind: "alert", id, text, parameters: ["heartbeat", "agentTimeout", "analysis"] };
}
