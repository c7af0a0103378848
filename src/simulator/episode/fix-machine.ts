// What the simulated operator does on a machine when a refusal asks for it.

import { unreachable } from "../../core/errors";
import type { NextAction } from "../../core/next-action";
import type { EtcdFault } from "../../etcd/simulated/etcd-fault";
import { changeNode, type EtcdWorldNode } from "../../etcd/world/etcd-world";
import { restoreOwnerKeys } from "../encryption-keys";
import { memberOn, withEtcd } from "../etcd-on-nodes";
import { injectFault } from "../faults";
import { unreachableReason } from "../power";
import { nodeOf, type World } from "../world";
import { withEtcdFault } from "./site";

type NodeTrouble = Extract<NextAction, { kind: "fix-node" }>["problem"];

export function bringBack(world: World, node: string): World | undefined {
  const machine = world.nodes[node];
  if (machine === undefined || unreachableReason(machine) === undefined) return undefined;
  return withEtcdFault(withEtcdFault(world, { kind: "power-back", node }), { kind: "reachable", node });
}

/** Fixes the problem if the node really has it. Wrong advice changes nothing. */
export function fix(world: World, node: string, problem: NodeTrouble): World | undefined {
  if (problem === "settings" && nodeOf(world, node).clockSkewMs !== 0)
    return injectFault(world, { kind: "clock-skewed", node, seconds: 0 });
  const withKeys = problem === "certificates" ? restoreOwnerKeys(world, node) : undefined;
  if (withKeys !== undefined) return withKeys;
  // Where backups are simulated, certificates must come from a backup or from a step.
  if (problem === "certificates" && world.backups !== undefined) return undefined;
  const member = memberOn(world, node);
  if (world.etcd === undefined || member === undefined) return undefined;
  const isObstacleFixed =
    (problem === "storage" && member.ground === "data-stays") ||
    (problem === "settings" && member.ground === "flag-wins");
  const prepared = isObstacleFixed ? withEtcd(world, changeNode(world.etcd, node, { ground: undefined })) : world;
  const fixed = fixesFor(member, problem).reduce(withEtcdFault, prepared);
  const conditionOf = (now: World) => JSON.stringify([memberOn(now, node), now.etcd?.cuts]);
  return conditionOf(fixed) === conditionOf(world) ? undefined : fixed;
}

function fixesFor(member: EtcdWorldNode, problem: NodeTrouble): readonly EtcdFault[] {
  const node = member.name;
  switch (problem) {
    case "certificates":
      return [{ kind: "certificates", node, state: "good" }];
    case "disk-space":
      return [{ kind: "disk-freed", node }];
    case "network":
      return [
        { kind: "links-mended", node },
        { kind: "address-misrouted", node, to: node },
      ];
    case "performance":
      return [
        { kind: "parts-late", node, parts: [] },
        { kind: "node-slow", node, seconds: 0 },
        ...(member.tools === "hanging" ? fixesFor(member, "tools") : []),
      ];
    case "settings":
      return [{ kind: "etcd-start-mended", node }];
    case "storage":
      return [];
    case "tools":
      return [{ kind: "tools", node, state: "good" }];
    default:
      return unreachable(problem);
  }
}
