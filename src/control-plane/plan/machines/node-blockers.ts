// The blockers for a node that is unreachable, locked or only partly observed.

import { advice, inProject, quorate } from "../../../core/advice";
import type { NodeDeclaration } from "../../../nodes/declaration";
import { type NodeObservation, type ObservedNode, valueIn } from "../../../nodes/observation";
import { aboutNode, type Blocker } from "../../control-plane-plan";

export function unreachableBlocker(node: string, observation: NodeObservation | undefined): Blocker {
  const why = observation?.kind === "unreachable" ? observation.message : "it was not observed";
  const again = advice`run ${quorate("preview")} again; the node's last known state is kept`;
  return {
    reason: "node-unreachable",
    where: node,
    message: `node ${node} is unreachable: ${why}`,
    nextStep: advice`check the machine, the network and your own ssh settings, then ${inProject(again, "retry")}`,
  };
}

/** Drops `etcdData` from the observation, because `checkEtcdBoot` has already reported any problem with it. */
export function withoutEtcdData({ etcdData: _reported, ...rest }: ObservedNode): ObservedNode {
  return rest;
}

export function unknownBlockers(node: ObservedNode, declared: NodeDeclaration): readonly Blocker[] {
  const { host, manifests, containers, services, etcdData, residue, certificates } = node;
  const sections = {
    host,
    manifests,
    ...(needsContainers(node, declared) ? { containers } : {}),
    services,
    "etcd data": etcdData,
    residue,
    certificates,
    "API checks": node.api,
  };
  const blockers: Blocker[] = [];
  for (const [name, section] of Object.entries(sections)) {
    if (section === undefined || section.kind === "seen") continue;
    blockers.push({
      reason: "observation-unknown",
      where: node.node,
      section: name,
      ...aboutNode(node.node, `could not read the ${name === "host" ? "host information" : name}: ${section.reason}`),
      nextStep: advice`fix the error above on ${node.node}, then run ${quorate("preview")} again`,
    });
  }
  return blockers;
}

/** Returns a blocker for each service whose manager did not respond. An unknown state does not count as healthy. */
export function unknownServices(node: ObservedNode, declared: NodeDeclaration): readonly Blocker[] {
  return (valueIn(node.services) ?? [])
    .filter((service) => Object.hasOwn(declared.services, service.name) && service.state === "unknown")
    .map((service) => ({
      reason: "observation-unknown",
      where: node.node,
      section: "services",
      ...aboutNode(node.node, `could not read the state of ${service.name}: ${service.detail}`),
      nextStep: advice`find out why ${service.manager} is not responding, then run ${quorate("preview")} again`,
    }));
}

export function lockBlockers(node: ObservedNode): readonly Blocker[] {
  const lock = valueIn(node.host)?.lock;
  if (lock === undefined) return [];
  return [
    {
      reason: "node-locked",
      where: node.node,
      message: `node ${node.node} is locked: ${lock.holder} on ${lock.host} has been running ${lock.step} since ${lock.since}`,
      nextStep: advice`wait for that run to finish, then run ${quorate("preview")} again`,
    },
  ];
}

/** False for a PKS master or a dedicated etcd host: neither has static pods, and neither needs a container runtime. */
export function needsContainers(node: ObservedNode, { staticPods, services }: NodeDeclaration): boolean {
  if (Object.keys(staticPods).length > 0) return true;
  return node.etcd === undefined && Object.values(services).some(({ manager }) => manager !== "monit");
}
