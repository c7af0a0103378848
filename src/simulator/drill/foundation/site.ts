// Models a Cloud Foundry for drills: what fails when a zone is lost, and how it recovers.
// Source: cloudfoundry/docs-cloudfoundry-concepts high-availability.

import type { BoshDeploymentDeclaration } from "../../../bosh/bosh-plan";
import { explainMeltdown } from "../../../bosh/plan/resurrection";
import { cfDeployment } from "../../../bosh/simulated/scenarios";
import { cutZonePower, isAgentResponsive, restoreZonePower, shortName } from "../../../bosh/simulated/world";
import { unreachable } from "../../../core/errors";
import { createPrng } from "../../../core/prng";
import { Census } from "../census";
import { DirectorEnvironment } from "../director/environment";
import {
  createDirectorWorld,
  type DirectorAction,
  type DirectorSite,
  type DirectorWorld,
  type OperatorActionResult,
  unknownNames,
} from "../director/site";
import { Drill } from "../drill";
import { drillsOf } from "../kinds";
import { checkNames } from "../parts";
import type { DrillServiceStatus } from "../record";
import { AppInstance } from "./apps";
import {
  type FoundationDrill,
  type FoundationFault,
  type FoundationParameters,
  type FoundationService,
  type FoundationTopology,
  foundationDrillSchema,
  foundationTable,
  withZones,
} from "./drill";
import { translateOldParameters } from "./old-names";
import { foundationServiceHealth } from "./services";

/** A multi-zone Cloud Foundry on a simulated director. */
class FoundationSite implements DirectorSite<FoundationFault> {
  readonly declaration: BoshDeploymentDeclaration;
  readonly quorum: DirectorSite<FoundationFault>["quorum"];
  readonly census: Census;
  readonly apps: readonly AppInstance[];
  private isEntrySwitched = false;
  private isBlobstoreRestored = false;
  isGaleraStopped = false;
  private directorUpAtMs = 0;
  /** Until this time, routers still send requests to a lost Cloud Controller. */
  staleRoutesUntilMs = 0;
  private controllers: number;
  /** For each failed zone, the number of ongoing outages. Power and network count as one outage each. */
  private readonly away = new Map<string, number>();
  /** For each zone, the time at which its VMs finish booting after the hosts have power again. */
  private readonly bootedAtMs = new Map<string, number>();
  /** Services that stay down because the scenario says so. The model does not simulate why they are down. */
  readonly held = new Map<FoundationService, { readonly zone: string; readonly why: string }>();

  constructor(
    readonly world: DirectorWorld,
    readonly topology: FoundationTopology,
    readonly parameters: FoundationParameters,
    isMassRecovery: boolean,
    seed: string,
  ) {
    this.census = new Census(world);
    this.declaration = {
      deployment: world.deployment.name,
      // Groups that need a quorum to serve their data. Source: docs.pivotal.io p-mysql, diego-release.
      quorumGroups: ["mysql", "diego_database"]
        .filter((group) => topology.groups[group] !== undefined)
        .map((group) => ({ group, hasEtcd: false })),
      mustRun: [],
      isMassRecovery,
    };
    this.quorum = {
      name: "MySQL",
      members: this.census.all("mysql"),
      hasVote: (member) => isAgentResponsive(world.director.world, member),
      isStopped: () => this.isGaleraStopped,
    };
    this.controllers = this.census.up("cloud_controller").length;
    const convergedAtMs =
      world.beganMs + createPrng(seed).fork("convergence").integer(0, parameters.convergence) * 1000;
    this.apps = topology.apps.flatMap(({ name, instances, zone }) =>
      Array.from({ length: instances }, (_, index) => {
        const own = zone ?? topology.zones[index % topology.zones.length];
        const cell = this.census.all("diego_cell").findLast((candidate) => candidate.zone === own);
        return new AppInstance(name, cell, parameters, convergedAtMs);
      }),
    );
  }

  readonly acts = {
    "switch-entry": {
      title: "route traffic directly to the routers, bypassing HAProxy",
      run: async (): Promise<OperatorActionResult> => {
        this.isEntrySwitched = true;
        return { isDone: true, message: "the address now points to the routers" };
      },
    },
    "bootstrap-galera": {
      title: "bootstrap MySQL: bosh run-errand bootstrap",
      run: async (): Promise<OperatorActionResult> => {
        const areAllUp = () => this.census.up("mysql").length === this.quorum.members.length;
        if (!areAllUp()) return { isDone: false, message: "some MySQL VMs are not responding yet" };
        await this.world.clock.sleep(this.parameters.galeraBootstrap * 1000);
        this.isGaleraStopped = !areAllUp();
        return { isDone: areAllUp(), message: "the member with the latest write leads the new cluster" };
      },
    },
    // Scenarios from the first release may use this action. The drill reports it as not performed.
    "drain-cell": {
      title: "drain a Diego cell",
      run: async (): Promise<OperatorActionResult> => ({
        isDone: false,
        message: "this version does not model draining a cell",
      }),
    },
  };

  inject(fault: FoundationFault, given?: string): { readonly id: string; readonly text: string } {
    const { director, deployment, clock } = this.world;
    this.census.forget();
    switch (fault.kind) {
      case "zone-power-lost": {
        const { zone } = fault;
        cutZonePower(director.world, zone);
        this.away.set(zone, fault.network ? 2 : 1);
        if (zone === this.topology.directorZone) {
          this.directorUpAtMs = Number.POSITIVE_INFINITY;
          director.restart();
        }
        return { id: "power-lost", text: `zone ${zone} loses power: ${this.census.silent(zone).length} VMs` };
      }
      case "zone-network-back":
      case "zone-power-back": {
        const { zone } = fault;
        const left = (this.away.get(zone) ?? 1) - 1;
        this.away.set(zone, left);
        if (left === 0) restoreZonePower(director.world, zone);
        const isPower = fault.kind === "zone-power-back";
        const { vmBoot } = this.parameters;
        if (isPower && vmBoot !== undefined) this.bootedAtMs.set(zone, clock.nowMs() + vmBoot * 1000);
        if (isPower && zone === this.topology.directorZone)
          this.directorUpAtMs = clock.nowMs() + this.parameters.directorBoot * 1000;
        return isPower
          ? { id: "power-back", text: `power is restored in zone ${zone}` }
          : { id: "network-back", text: `the network is restored in zone ${zone}` };
      }
      case "service-held-down":
        this.held.set(fault.service, { zone: fault.zone, why: given ?? "kept down by the scenario" });
        return { id: `${fault.service}-held`, text: `${fault.service} is down until zone ${fault.zone} is back` };
      case "vms-lost":
        for (const instance of deployment.instances)
          if (instance.vm !== undefined && fault.instances.includes(shortName(instance)))
            instance.vm.isPoweredOn = false;
        return { id: "vms-lost", text: `${fault.instances.join(", ")} are lost` };
      case "entry-switched":
        this.isEntrySwitched = true;
        return { id: "entry-switched", text: "traffic is routed around HAProxy" };
      case "blobstore-restored":
        this.isBlobstoreRestored = true;
        return { id: "blobstore-restored", text: "the blobstore is restored in another zone" };
      default:
        return unreachable(fault);
    }
  }

  pass(): void {
    const nowMs = this.world.clock.nowMs();
    this.bootVms(nowMs);
    // The health monitor runs on the director's VM, so no VM is resurrected while the director is down.
    this.world.director.isResurrectionOn = this.doesDirectorAnswer();
    const [votes, controllers] = [this.census.up("mysql").length, this.census.up("cloud_controller").length];
    if (votes <= this.quorum.members.length / 2) this.isGaleraStopped = true;
    if (controllers < this.controllers) this.staleRoutesUntilMs = nowMs + this.parameters.staleRoute * 1000;
    this.controllers = controllers;
    const hasAuctioneer = ["diego_brain", "diego_database"].every((group) => this.census.up(group).length > 0);
    const now = {
      nowMs,
      hasAuctioneer: hasAuctioneer && !this.isGaleraStopped,
      cells: this.census.up("diego_cell"),
      isBlobstoreUp: this.isBlobstoreUp(),
    };
    for (const app of this.apps) app.pass(now);
    for (const [service, { zone }] of this.held) if (this.census.silent(zone).length === 0) this.held.delete(service);
  }

  private bootVms(nowMs: number): void {
    for (const [zone, atMs] of this.bootedAtMs) {
      if (nowMs < atMs) continue;
      this.bootedAtMs.delete(zone);
      for (const { vm } of this.census.silent(zone)) if (vm !== undefined) vm.isPoweredOn = true;
      this.census.forget();
    }
  }

  doesDirectorAnswer(): boolean {
    return this.directorUpAtMs <= this.world.clock.nowMs();
  }

  hasDirectorPower(): boolean {
    return Number.isFinite(this.directorUpAtMs);
  }

  services(): readonly DrillServiceStatus[] {
    return foundationServiceHealth(this);
  }

  remarks(): readonly string[] {
    const { instances, name } = this.world.deployment;
    return [
      ...(this.hasEntry() ? [] : ["route traffic around the lost HAProxy: nothing else makes the apps reachable"]),
      ...(this.census.silent().length > 0 ? [explainMeltdown(name, instances.length)] : []),
      ...(this.doesDirectorAnswer() ? [] : ["wait for the director: cck and the resurrector need it"]),
      ...(this.isGaleraStopped ? ["bootstrap MySQL once all its VMs respond"] : []),
    ];
  }

  offers(): ReturnType<DirectorSite<FoundationFault>["offers"]> {
    const check = (id: string, ...resolutions: string[]) =>
      ({ id, action: { kind: "bosh-cck", resolutions } }) as const;
    return [
      ...(this.hasEntry() ? [] : [{ id: "entry", action: { kind: "switch-entry" } } as const]),
      ...(this.census.silent().length > 0
        ? [check("reboot", "reboot_vm", "recreate_vm"), check("recreate", "recreate_vm")]
        : []),
      ...(this.isGaleraStopped ? [{ id: "bootstrap", action: { kind: "bootstrap-galera" } } as const] : []),
    ];
  }

  /** Checks whether traffic reaches the routers. */
  hasEntry(): boolean {
    return this.topology.externalLoadBalancer || this.isEntrySwitched || this.census.up("ha_proxy").length > 0;
  }

  /** Checks whether the original or a restored blobstore is available. */
  isBlobstoreUp(): boolean {
    return this.topology.externalBlobstore || this.isBlobstoreRestored || this.census.up("nfs_server").length > 0;
  }
}

export const foundationDrills = drillsOf({
  what: "Cloud Foundry",
  schema: foundationDrillSchema,
  table: foundationTable,
  translate: translateOldParameters,
  wholeServices: ["vms", "healthwatch"],
  designs: {
    resurrector: (topology) =>
      [true, false].map((resurrector) => [`resurrector ${resurrector ? "on" : "off"}`, { ...topology, resurrector }]),
    zones: (topology) => [2, topology.zones.length].map((zones) => [`${zones} zones`, withZones(topology, zones)]),
  },
  open: (scenario, parameters, setting) => {
    const scene = new DirectorEnvironment(foundationSite(scenario, parameters, setting.seed), setting.renderBoshStep);
    return new Drill<FoundationFault, DirectorAction>(scenario, scene, setting);
  },
});

/**
 * Returns a drill's Cloud Foundry before any fault.
 * @throws RecoveryError "input" if the drill names an unknown zone or instance.
 */
export function foundationSite(
  scenario: FoundationDrill,
  parameters: FoundationParameters,
  seed = scenario.seed,
): FoundationSite {
  const { topology, faults } = scenario;
  const world = createDirectorWorld(scenario, parameters, seed, (createdAtMs) => cfDeployment(createdAtMs, topology));
  const missing = (name: unknown) =>
    name === undefined || topology.zones.some((zone) => zone === name) ? [] : [`zone ${name} not found`];
  const names = new Set<unknown>(world.deployment.instances.map(shortName));
  checkNames(
    scenario,
    (act) => [
      ...missing(act.zone).map((text) => ["zone", text] as const),
      ...[act.instances ?? []]
        .flat()
        .filter((name) => !names.has(name))
        .map((name) => ["instances", `instance ${name} not found`] as const),
      ...unknownNames(world.deployment, act),
    ],
    `use one of these zones: ${topology.zones.join(", ")}`,
    [
      ...missing(topology.directorZone).map((text) => `topology.directorZone: ${text}`),
      ...topology.apps.flatMap((app, index) => missing(app.zone).map((text) => `topology.apps.${index}.zone: ${text}`)),
    ],
  );
  const isZoneLost = faults.some(({ fault }) => fault.kind === "zone-power-lost");
  return new FoundationSite(world, topology, parameters, isZoneLost, seed);
}
