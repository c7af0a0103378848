// Lets a restore without a project, and doctor's offer of one, go on without the machines that do not answer.

import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { findLeftOutMembers } from "../../control-plane/discover/left-out";
import type { ControlPlaneWithRoles } from "../../control-plane/discover/roles";
import type { Risk } from "../../core/consent/risk";
import { memberGoneRisk } from "../../etcd/plan/restore/member-risks";
import type { NodeObservation } from "../../nodes/observation";

/** Returns the machines that give no sign of life, if another one answers. A machine that rejects the login is alive. */
export function findDeadMachines(
  { nodes }: ControlPlaneWithRoles,
  seen: readonly NodeObservation[],
): readonly string[] {
  if (seen.every(({ kind }) => kind === "unreachable")) return [];
  return seen.flatMap((own) => {
    const isDead =
      own.kind === "unreachable" && ["dns", "connect", "timeout"].includes(own.level) && own.isSlow !== true;
    // BOSH brings its own VMs back.
    return isDead && nodes[own.node]?.access.kind === "ssh" ? own.node : [];
  });
}

export function withoutNodes(given: ControlPlaneWithRoles, names: readonly string[]): ControlPlaneWithRoles {
  const without = <T>(all: Readonly<Record<string, T>>) =>
    Object.fromEntries(Object.entries(all).filter(([name]) => !names.includes(name)));
  return { ...given, nodes: without(given.nodes), ...(given.roles && { roles: without(given.roles) }) };
}

export function leftOutRisks({ controlPlane, observations }: DiscoveredControlPlane): readonly Risk[] {
  return findLeftOutMembers(controlPlane, observations).map((urls) => memberGoneRisk(urls));
}

export function beforePowerOn(dead: readonly string[]): string {
  return `keep ${dead.join(" and ")} off; before you power one on, disconnect it from the network, and reinstall it or remove its etcd data, or it could serve the old cluster`;
}
