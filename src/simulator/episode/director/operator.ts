// The operator of a BOSH episode, who does what a refusal advises. Advice can be followed only if the true state bears its reason out.

import type { BoshBlocker, BoshBlockerReason } from "../../../bosh/bosh-plan";
import {
  canProcessRun,
  isAgentResponsive,
  isProcessRunning,
  nameOf,
  restoreZonePower,
  type SimulatedInstance,
} from "../../../bosh/simulated/world";
import type { EpisodeSite } from "./site";

/** "acted": the cause is removed. "accepts": the printed risk is the way on. "untrue": the state does not justify the refusal. */
export type Reaction = "acted" | "accepts" | "retries" | "untrue";

export function reactTo(site: EpisodeSite, { reason, where, risks }: BoshBlocker): Reaction {
  const { deployment, director, members, voter } = site;
  const { world } = director;
  const named = deployment.instances.find((own) => nameOf(own) === where);
  const withVm = deployment.instances.filter(({ vm }) => vm !== undefined);
  const isSilent = (instance: SimulatedInstance): boolean => !isAgentResponsive(world, instance);
  const acts = (hasActed: boolean, otherwise: Reaction = "untrue"): Reaction => (hasActed ? "acted" : otherwise);
  const consent = risks === undefined ? "untrue" : "accepts";
  // Without a VM to probe from, a member that is off looks like one that votes.
  const witnesses = (voter === "etcd" ? withVm : members).filter((own) => !isSilent(own) && !own.isIgnored);
  const mayVote =
    named !== undefined &&
    (isProcessRunning(world, named, voter) ||
      (isSilent(named) && (witnesses.length === 0 || named.vm?.isPoweredOn === true)));
  const reactions: Partial<Record<BoshBlockerReason, () => Reaction>> = {
    "agents-silent": () =>
      withVm.every(isSilent) ? acts(repairOutside(site), risks ? consent : acts(replaceOne(site, withVm))) : "untrue",
    "director-certificate-expired": () => acts(world.busCaExpiresMs !== undefined && repairOutside(site)),
    "zone-down": () => {
      const own = withVm.filter(({ zone }) => where === `zone ${zone}`);
      return own.every(isSilent) ? acts(repairOutside(site) || replaceOne(site, own)) : "untrue";
    },
    "vm-disk-full": () => acts(unhinder(site, [named], "full-disk")),
    "job-certificate-expired": () =>
      acts(
        named?.hindered?.by === "expired-certificate" && unhinder(site, deployment.instances, "expired-certificate"),
      ),
    "database-without-quorum": () =>
      members.filter((own) => isProcessRunning(world, own, voter)).length < 2
        ? acts(unhinder(site, members, "lost-quorum") || bringBack(site), consent)
        : "untrue",
    "etcd-not-running": () => acts(repairEtcd(site) || bringBack(site) || repairOutside(site), "retries"),
    "quorum-would-be-lost": () => (mayVote ? acts(bringBack(site), risks ? consent : "retries") : "untrue"),
    "last-working-copy": () => (mayVote ? consent : "untrue"),
    "trial-failed": () => acts(repairOutside(site), risks ? consent : "retries"),
    "remedies-exhausted": () => acts(repairOutside(site) || unhinder(site, [named], "lost-quorum"), "retries"),
    "not-agreed": () => "retries",
  };
  return reactions[reason]?.() ?? "untrue";
}

/** Stands for the ControlPlane resource, which repairs etcd on the masters that it can reach and that are not set aside. */
export function repairEtcd(site: EpisodeSite): boolean {
  const { world } = site.director;
  const broken = site.members.filter(
    (own) =>
      own.state === "started" &&
      !own.isIgnored &&
      isAgentResponsive(world, own) &&
      !isProcessRunning(world, own, "etcd"),
  );
  for (const member of broken) {
    for (const disk of member.disks) delete disk.emptiedProcess;
    start(member, "etcd");
  }
  return broken.length > 0;
}

/** Repairs the director, the zones and the IaaS. */
function repairOutside({ director: { world }, deployment }: EpisodeSite): boolean {
  const failing = deployment.instances.filter(({ failsAt }) => failsAt !== undefined);
  const wasBroken =
    world.isBusDown === true || world.busCaExpiresMs !== undefined || world.zonesDown.size + failing.length > 0;
  world.isBusDown = false;
  world.busCaExpiresMs = undefined;
  for (const zone of world.zonesDown) restoreZonePower(world, zone);
  for (const instance of failing) instance.failsAt = undefined;
  return wasBroken;
}

/** The hosts are up, so the operator gets one of their VMs to respond. */
function replaceOne({ director }: EpisodeSite, instances: readonly SimulatedInstance[]): boolean {
  const vm = instances.find((own) => !isAgentResponsive(director.world, own))?.vm;
  Object.assign(vm ?? {}, { existsInIaas: true, isPoweredOn: true, isAgentAlive: true, isAgentBroken: false });
  return vm !== undefined;
}

function unhinder(site: EpisodeSite, instances: readonly (SimulatedInstance | undefined)[], by: string): boolean {
  const hindered = site.deployment.instances.filter((own) => instances.includes(own) && own.hindered?.by === by);
  for (const instance of hindered) {
    const process = instance.hindered?.process ?? "";
    instance.hindered = undefined;
    start(instance, process);
  }
  return hindered.length > 0;
}

/** Runs `bosh unignore` and `bosh start` for the members that were set aside and do not vote. */
function bringBack({ members, director, voter }: EpisodeSite): boolean {
  const isNeeded = (own: SimulatedInstance) =>
    !isAgentResponsive(director.world, own) || !isProcessRunning(director.world, own, voter);
  const aside = members.filter((own) => (own.isIgnored || own.state !== "started") && isNeeded(own));
  for (const member of aside) {
    Object.assign(member, { isIgnored: false, state: "started" });
    if (member.vm?.isStopped !== true) continue;
    Object.assign(member.vm, { isStopped: false, hasStarted: true });
    for (const name of member.jobs) start(member, name);
  }
  return aside.length > 0;
}

function start(instance: SimulatedInstance, name: string): void {
  const process = instance.vm?.processes.find((own) => own.name === name);
  if (process === undefined || instance.vm?.isStopped === true) return;
  process.state = canProcessRun(instance, process) && process.isStuck !== true ? "running" : "failing";
}
