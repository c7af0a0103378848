// Serves a simulated director over HTTPS for operators to practice on. Its deployment has the fault from an incident, and its virtual
// time follows the wall clock.

import type { Clock } from "../../core/clock";
import { inputError } from "../../core/errors";
import { createPrng } from "../../core/prng";
import { VirtualClock } from "../../core/virtual-clock";
import type { DirectorAuthOptions } from "./authentication";
import { createServerCertificate, serveDirector } from "./https-server";
import { cloudConfigOf } from "./inventory";
import {
  cfDeployment,
  emptiedEtcdDeployment,
  emptiedEtcdDeploymentName,
  emptiedEtcdMaster,
  pksBrokenMaster,
  pksDeployment,
  pksDeploymentName,
} from "./scenarios";
import { SimulatedDirector } from "./simulated-director";
import { cutZonePower, restoreZonePower, type SimulatedDeployment } from "./world";

interface PracticeScenario {
  /** One sentence that describes the initial failure. */
  readonly description: string;
  /** Suggested commands. The instances do not accept ssh logins, so these use only the director. */
  readonly toTry: string;
  readonly layOut: (createdAtMs: number) => SimulatedDeployment;
  readonly begin: (director: SimulatedDirector) => void;
  /** Default: false, because the resurrector would repair the fault before the operator could. */
  readonly isResurrectorDeployed?: boolean;
}

const scenarios: Readonly<Record<string, PracticeScenario>> = {
  "resurrector-races-the-operator": {
    description: "two Diego cells are down, and the resurrector will try to recreate them at the same time as you",
    toTry: "bosh tasks and bosh locks, then bosh cck: you and the resurrector compete for the same deployment lock",
    layOut: cfDeployment,
    begin: ({ world }) => {
      const cells = world.deployments.flatMap(({ instances }) =>
        instances.filter(({ group }) => group === "diego_cell"),
      );
      for (const { vm } of cells.slice(0, 2)) if (vm !== undefined) vm.isPoweredOn = false;
    },
    isResurrectorDeployed: true,
  },
  "pks-lost-job-directory": {
    description: "a PKS master has lost the directory of its fluentd job; bosh cck finds 0 problems",
    toTry: "bosh cck and bosh recreate (neither helps), then bosh delete-vm, then quorate up or bosh recreate",
    layOut: pksDeployment,
    begin: (director) => {
      const { vm } = director.instance(pksDeploymentName, pksBrokenMaster.group, pksBrokenMaster.id);
      const fluentd = vm?.processes.find(({ name }) => name === "fluentd");
      if (fluentd !== undefined) Object.assign(fluentd, { state: "unknown", hasJobDirectory: false });
    },
  },
  "pks-lost-etcd-data": {
    description: "a PKS master has lost its etcd data, and recreating the VM does not restore it",
    toTry:
      "bosh instances --ps and bosh cck (neither shows the cause); run `quorate drill pks-lost-etcd-data` to see the repair",
    layOut: emptiedEtcdDeployment,
    begin: (director) => {
      const { vm, disks } = director.instance(emptiedEtcdDeploymentName, emptiedEtcdMaster.group, emptiedEtcdMaster.id);
      const etcd = vm?.processes.find(({ name }) => name === "etcd");
      if (etcd !== undefined) etcd.state = "failing";
      for (const disk of disks) disk.emptiedProcess = "etcd";
    },
  },
  "zone-outage-with-singletons": zoneOutage("az1", "including the only HAProxy and blobstore"),
  "zone-outage-without-singletons": zoneOutage("az2", "all of which have replicas in other zones"),
};

/**
 * Names that refer to both zone outages together. This director can serve only one outage, so these names select the outage without
 * singletons (instances that have no replica). In that outage, only the VMs need repair.
 */
const shortNames: ReadonlyMap<string, string> = new Map([
  ["zone-outage", "zone-outage-without-singletons"],
  ["seed-004", "seed-004-outage-2"],
]);

/** Old scenario names that existing scripts use. A scenario that is selected by an alias is also reported under that alias. */
const aliases: ReadonlyMap<string, string> = new Map([
  ["seed-000", "pks-lost-job-directory"],
  ["seed-001", "pks-lost-etcd-data"],
  ["seed-004-outage-1", "zone-outage-with-singletons"],
  ["seed-004-outage-2", "zone-outage-without-singletons"],
]);

function zoneOutage(zone: string, what: string): PracticeScenario {
  return {
    description: `Cloud Foundry zone ${zone} is back after a power outage; 16 VMs are still powered off, ${what}`,
    toTry: "bosh cck --report, then bosh cck --resolution=reboot_vm, or quorate up with quorate:massRecovery",
    layOut: cfDeployment,
    begin: ({ world }) => {
      cutZonePower(world, zone);
      restoreZonePower(world, zone);
    },
  };
}

/** Returns the name and description of each scenario, sorted by name. */
export function practiceScenarios(): readonly { readonly name: string; readonly description: string }[] {
  return Object.entries(scenarios)
    .map(([name, { description }]) => ({ name, description }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

export type ServedPractice = Awaited<ReturnType<typeof servePracticeDirector>>;

/**
 * Serves a scenario. Virtual time starts at the current wall-clock time and runs `speed` times as fast. The returned `caCertificate`
 * is the value for BOSH_CA_CERT.
 * @throws RecoveryError `input` for an unknown scenario, with a list of the available scenarios.
 */
export async function servePracticeDirector(options: {
  readonly scenario: string;
  readonly port: number;
  readonly authentication: DirectorAuthOptions;
  readonly wall: Clock;
  readonly speed: number;
  readonly seed: string;
}) {
  const name = shortNames.get(options.scenario) ?? options.scenario;
  const key = aliases.get(name) ?? name;
  const scenario = Object.hasOwn(scenarios, key) ? scenarios[key] : undefined;
  if (scenario === undefined) {
    throw inputError(`no director scenario is named '${options.scenario}'`, {
      hint: `use one of: ${practiceScenarios()
        .map(({ name }) => name)
        .join(", ")}`,
    });
  }
  const clock = new VirtualClock(options.wall.nowMs());
  const deployment = scenario.layOut(clock.nowMs() - 86_400_000);
  const director = new SimulatedDirector({
    clock,
    prng: createPrng(options.seed),
    name,
    isResurrectorDeployed: scenario.isResurrectorDeployed ?? false,
    firstTaskId: 202_930,
    deployments: [deployment],
    // No ssh server listens at the VMs' addresses, so `bosh ssh` must fail.
    hasHostKeys: false,
  });
  director.configs.store({
    type: "cloud",
    name: "default",
    content: cloudConfigOf(deployment),
    expectedLatestId: undefined,
    nowMs: clock.nowMs(),
  });
  scenario.begin(director);
  const certificate = await createServerCertificate(["127.0.0.1", "localhost"]);
  const served = await serveDirector(director, {
    certificate,
    authentication: options.authentication,
    port: options.port,
    beforeAnswer: followClock(clock, options.wall, options.speed),
  });
  const { description, toTry } = scenario;
  return { name, description, toTry, director, served, caCertificate: certificate.certificate };
}

/**
 * Returns a function to call before each response. It advances virtual time by the wall-clock time since the previous call, multiplied
 * by `speed`. No timer is needed, because a client can observe the director only through requests.
 */
export function followClock(virtual: VirtualClock, wall: Clock, speed: number): () => void {
  let lastMs = wall.nowMs();
  let restMs = 0;
  return () => {
    const nowMs = wall.nowMs();
    const dueMs = (nowMs - lastMs) * speed + restMs;
    lastMs = nowMs;
    restMs = dueMs - Math.floor(dueMs);
    virtual.advance(Math.floor(dueMs));
  };
}
