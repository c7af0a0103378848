// Finds the instance groups that form a quorum, whether or not the program declares them.

import { unknown } from "../../nodes/observation";
import type { BoshDeploymentDeclaration, BoshObservation, QuorumGroup } from "../bosh-plan";
import { etcdProcess } from "../condition";
import type { InstanceRef } from "../deployment";
import { componentsNamed, quorumComponents } from "../foundation-components";
import { discoverFoundation, quorumGroupsIn } from "./discover-foundation";

/** Checks whether a process holds its instance's vote. */
export function isQuorumProcess(name: string): boolean {
  return componentsNamed("processes", [name]).some((own) => quorumComponents.includes(own));
}

/** Returns the declaration with the groups that the manifest or the agents' reports add. */
export function withFoundGroups(
  declaration: BoshDeploymentDeclaration,
  { placements, instances = [], manifest }: Pick<BoshObservation, "placements" | "instances" | "manifest">,
): BoshDeploymentDeclaration {
  const unread = unknown("it was not read");
  const layout = discoverFoundation({
    placements,
    manifest: manifest ?? unread,
    loadBalancers: unread,
    listed: instances,
  });
  const running = (isWanted: (process: string) => boolean): readonly string[] =>
    instances
      .filter(({ processes }) => processes.some(({ name }) => isWanted(name)))
      .map(({ instance }) => instance.group);
  // A PKS cluster calls its masters so, and their agents may all be silent.
  const ofEtcd = layout.groups
    .filter(
      ({ name, components, knownBy }) => components.includes("etcd") || (name === "master" && knownBy === "nothing"),
    )
    .map(({ name }) => name)
    .concat(running((name) => name === etcdProcess));
  const declared = declaration.quorumGroups;
  const names = new Set([
    ...declared.map(({ group }) => group),
    ...quorumGroupsIn(layout),
    ...ofEtcd,
    ...running(isQuorumProcess),
  ]);
  const quorumGroups = [...names].sort().map((group): QuorumGroup => {
    const isEtcdDeclared = declared.some((own) => own.group === group && own.hasEtcd && own.isFound !== true);
    return isEtcdDeclared ? { group, hasEtcd: true } : { group, hasEtcd: ofEtcd.includes(group), isFound: true };
  });
  return { ...declaration, quorumGroups };
}

export function quorumGroupOf(declaration: BoshDeploymentDeclaration, instance: InstanceRef): QuorumGroup | undefined {
  return declaration.quorumGroups.find(({ group }) => group === instance.group);
}
