// A deployment of any shape on the simulated director, with an operator who diagnoses and repairs it.

import type { BoshDeploymentDeclaration } from "../../src/bosh/bosh-plan";
import { observeBosh } from "../../src/bosh/converge/observe";
import { convergeBosh } from "../../src/bosh/converge/round";
import type { DirectorAccess } from "../../src/bosh/director-access";
import { planBoshDeployment } from "../../src/bosh/plan/deployment";
import { manifestOf } from "../../src/bosh/simulated/manifests";
import { buildDeployment } from "../../src/bosh/simulated/scenarios";
import { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import { isProcessRunning, newVm, type SimulatedInstance, shortName } from "../../src/bosh/simulated/world";
import { createPrng } from "../../src/core/prng";
import { VirtualClock } from "../../src/core/virtual-clock";
import { boshPlanEntry } from "../../src/runs/record/bosh";
import { findInstance } from "../../src/simulator/drill/director/site";
import { Operator } from "../../src/simulator/rehearsal/operator";

interface Group {
  readonly size: number;
  readonly jobs: readonly string[];
  readonly hasDisk?: boolean;
  /** Default: all instances are in z1. */
  readonly hasOwnZones?: boolean;
}

export const name = "reported";
export const startMs = Date.UTC(2024, 0, 1);
const declaration: BoshDeploymentDeclaration = {
  deployment: name,
  quorumGroups: [],
  mustRun: [],
  isMassRecovery: false,
};

function layOut(groups: Readonly<Record<string, Group>>) {
  const entries = Object.entries(groups);
  const manifest = manifestOf(
    name,
    entries.map(([group, { size }]) => [group, size]),
  );
  return buildDeployment(
    { name, manifest, releases: [], stemcells: [{ name: "stemcell", version: "1" }] },
    entries.map(([group, { size, jobs, hasDisk, hasOwnZones }], place) => ({
      group,
      jobs,
      vmType: "medium",
      instances: Array.from({ length: size }, (_, index) => ({
        id: `00000000-0000-4000-a000-0000000000${place}${index}`,
        zone: `z${hasOwnZones ? index + 1 : 1}`,
        address: `192.0.2.${10 * place + index + 1}`,
        vm: { cid: `vm-${group}-${index}`, agentId: `agent-${group}-${index}`, createdAtMs: startMs },
        ...(hasDisk && { diskCid: `disk-${group}-${index}` }),
      })),
    })),
  );
}

/** Returns a healthy deployment without a resurrector. The program declares nothing but its name. */
export function openSite(groups: Readonly<Record<string, Group>>, workers = 3) {
  const clock = new VirtualClock(startMs);
  const deployment = layOut(groups);
  const prng = createPrng(name);
  const director = new SimulatedDirector({
    clock,
    prng,
    workers,
    deployments: [deployment],
    isResurrectorDeployed: false,
  });
  const { world } = director;
  const ssh = { canProbe: true };
  const reach = (wrap?: (access: DirectorAccess) => DirectorAccess) => {
    const clients = new Operator({ director }, () => {}, wrap).reach;
    if (!ssh.canProbe) clients.instances.probeVms = async () => new Map();
    return clients;
  };
  const declared = { accept: [], isMassRecovery: false };
  let open: string[] = [];
  return {
    director,
    declared,
    ssh,
    /** Accepts the risks that the last repair has printed, for all later ones. */
    accept: () => declared.accept.push(...open),
    instances: deployment.instances,
    find: (instance: string) => findInstance(deployment, instance),
    /** Returns the kinds of the findings. */
    async diagnose(wrap?: (access: DirectorAccess) => DirectorAccess) {
      const plan = planBoshDeployment(declaration, await observeBosh(declaration, reach(wrap)));
      return [...new Set(boshPlanEntry(name, plan).findings.map(({ kind }) => kind))];
    },
    /** Returns the codes of the refusals, the instances whose VM was changed, and those with a process that does not run. */
    async repair(wrap?: (access: DirectorAccess) => DirectorAccess) {
      const given = { ...declaration, ...declared };
      const { plan } = await convergeBosh({ ...reach(wrap), clock, declaration: given, planner: planBoshDeployment });
      open = plan.blockers.flatMap(({ risks = [] }) => risks.map(({ id }) => id));
      return {
        refused: [...new Set(plan.blockers.map(({ reason }) => reason))],
        changed: [...new Set(world.operations.map(({ instance }) => shortName(instance)))],
        down: deployment.instances
          .filter((own) => own.jobs.some((job) => !isProcessRunning(world, own, job)))
          .map(shortName),
      };
    },
  };
}

/** Without a `cause`, the process starts again on a new VM, but not after a `monit restart`. */
export function fail(
  instance: SimulatedInstance,
  process: string,
  cause?: "expired-certificate" | "lost-quorum",
): void {
  instance.hindered = cause && { process, by: cause };
  Object.assign(instance.vm?.processes.find((own) => own.name === process) ?? {}, { state: "failing", isStuck: true });
}

/** The director attaches the disk before it applies the jobs. After a failed attachment, the agent says "running" and has no process. */
export function leaveWithoutDisk(instance: SimulatedInstance): void {
  instance.vm &&= newVm(instance.vm, [], "running");
  for (const disk of instance.disks) disk.isMounted = false;
}
