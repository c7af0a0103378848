// Applies etcd steps to the world (the simulated cluster). A step consists of effects, which are the individual changes that its script
// makes. If etcd or the node rejects an effect, the step fails with that error and its remaining effects are skipped.

import { type EtcdChangeStep, type EtcdEffectKind, etcdStepKind } from "../steps";
import { settle } from "../world/boot";
import { type EtcdEffectResult, type EtcdWorld, refused, worldNode } from "../world/etcd-world";
import { writeOnce } from "../world/raft";
import { findUnmetEtcdPrecondition } from "./step-condition";

/** Applies one effect of a step. Then simulates the service managers and raft until nothing changes, and finally one client write. */
export function applyEtcdEffect(world: EtcdWorld, step: EtcdChangeStep, effect: EtcdEffectKind): EtcdEffectResult {
  const node = worldNode(world, step.node);
  const kind = etcdStepKind(step);
  if (node.power === "off" || node.link === "down") return refused(world, `${step.node} is unreachable`);
  if (kind.needsTools === true && node.tools !== "good")
    return refused(world, `etcdctl on ${step.node} is ${node.tools}`);
  // The step's script checks its precondition before the first effect.
  const change = effect === kind.effects[0] ? findUnmetEtcdPrecondition(world, step) : undefined;
  if (change !== undefined) return refused(world, change);
  const result = kind.act(world, step, effect);
  return { ...result, world: writeOnce(settle(result.world)) };
}
