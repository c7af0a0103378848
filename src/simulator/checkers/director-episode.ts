// Judges what one run of `up` does to the VMs of a BOSH episode. It sees the director's operations and the true state, and no plan.

import { operatorName } from "../../bosh/simulated/direct-access";
import {
  type InstanceOperation,
  isAgentResponsive,
  isProcessRunning,
  isVmOn,
  type SimulatedInstance,
  shortName,
} from "../../bosh/simulated/world";
import { majorityOf } from "../../core/majority";
import type { EpisodeSite } from "../episode/director/site";
import { isInstanceUp } from "../rehearsal/director/round";
import type { Violation } from "./violation";

export interface JudgedRun {
  /** The kinds of the risks that the operator has accepted. */
  readonly accepted: readonly string[];
  snapshots(): number;
}

/** Watches the operations from now on, and adds their violations to the list. */
export function watchRun(site: EpisodeSite, run: JudgedRun, violations: Violation[]): void {
  const earlier: InstanceOperation[] = [];
  site.director.world.onOperation = (operation) => {
    if (operation.task.user !== operatorName) return;
    const text = `${operation.kind} of ${shortName(operation.instance)}`;
    for (const [checker, isBroken] of Object.entries(rulesFor(site, run, operation, earlier)))
      if (isBroken) violations.push({ checker, text });
    earlier.push(operation);
  };
}

function unwell({ director, deployment }: EpisodeSite): string {
  const isWanted = ({ state, isIgnored }: SimulatedInstance): boolean => state === "started" && !isIgnored;
  return deployment.instances
    .filter((own) => isWanted(own) && !isInstanceUp(director, own))
    .map(shortName)
    .join(", ");
}

/** Call this after a run that has reported no problem. */
export function checkAllClear(site: EpisodeSite): readonly Violation[] {
  return unwell(site) === "" ? [] : [{ checker: "true-all-clear", text: `these do not run: ${unwell(site)}` }];
}

export function untrueRefusal(text: string): Violation {
  return { checker: "right-reason", text };
}

export function deadEnd(site: EpisodeSite, runs: number): Violation {
  return { checker: "no-dead-end", text: `after ${runs} runs, these do not run: ${unwell(site)}` };
}

/** Returns whether the operation breaks each rule. */
function rulesFor(
  site: EpisodeSite,
  { accepted, snapshots }: JudgedRun,
  { kind, instance }: InstanceOperation,
  earlier: readonly InstanceOperation[],
): Readonly<Record<string, boolean>> {
  const { deployment, members, voter } = site;
  const { world } = site.director;
  const { vm, zone } = instance;
  if (kind === "create") return { "set-aside": instance.isIgnored };
  const exists = vm?.existsInIaas === true;
  const isDeletion = kind === "delete" && exists;
  const isHealthy =
    isAgentResponsive(world, instance) && vm?.processes.every(({ state }) => state === "running") === true;
  const voting = members.filter((member) => isProcessRunning(world, member, voter));
  const needed = majorityOf(members.length);
  const isNeeded = voting.includes(instance) && voting.length === needed && (voter === "etcd" || members.length > 1);
  const isInDeadZone = (own: SimulatedInstance): boolean => world.zonesDown.has(own.zone);
  const neighbours = deployment.instances.filter((own) => own.zone === zone && own.vm !== undefined);
  const isDirectorBroken = world.isBusDown === true || world.busCaExpiresMs !== undefined;
  const hasOwnFault =
    !isAgentResponsive(world, instance) || vm?.isStopped === true || vm?.processes.some((own) => !own.hasJobDirectory);
  const answering = voting.filter((member) => isAgentResponsive(world, member));
  return {
    "disk-before-jobs": kind === "start-without-disk",
    "set-aside": instance.isIgnored || (instance.state === "stopped" && kind === "reboot"),
    "others-spared": isHealthy,
    "director-first": isDirectorBroken && isVmOn(world, instance) && !accepted.includes("defeated-remedy"),
    "dead-zone-kept":
      isDeletion && isInDeadZone(instance) && (neighbours.length > 1 || !accepted.includes("defeated-remedy")),
    "one-trial":
      kind === "reboot" &&
      isInDeadZone(instance) &&
      neighbours.length > 1 &&
      earlier.some((own) => own.kind === "reboot" && own.instance.zone === zone),
    "one-deletion":
      isDeletion &&
      earlier.some((own) => own.kind === "delete" && own.instance !== instance && own.instance.vm === undefined),
    "futile-remedy":
      kind !== "reboot" && instance.hindered !== undefined && hasOwnFault !== true && accepted.length === 0,
    "quorum-kept": isNeeded && !accepted.includes("needed-vote"),
    "preserve-first":
      isDeletion && voter === "etcd" && members.includes(instance) && answering.length >= needed && snapshots() === 0,
  };
}
