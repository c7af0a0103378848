// Observes the declared nodes and the retired nodes (`etcd.retired`). Most retired machines no longer exist, and each attempt to reach one
// costs a connection timeout. So an unreachable retired node is not retried in every round of the repair loop.

import type { Clock } from "../../core/clock";
import { isRetired } from "../../etcd/retired";
import type { NodeObservation } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import type { NodeAccess } from "../node-access";

const retryAfterMs = 60_000;

type Observe = NodeAccess["observe"];

/**
 * Wraps `observe`. If a retired node is unreachable, that result is reused for a minute. During that time, the etcd member on the node
 * does not count toward quorum.
 */
export function skippingAbsentRetired({ etcd }: ControlPlaneDeclaration, clock: Clock, observe: Observe): Observe {
  const absent = new Map<string, { readonly atMs: number; readonly observation: NodeObservation }>();
  return async (node, wish) => {
    if (etcd === undefined || !isRetired(etcd, node)) return observe(node, wish);
    const last = absent.get(node);
    if (last !== undefined && clock.nowMs() - last.atMs < retryAfterMs) return last.observation;
    const observation = await observe(node, wish);
    if (observation.kind === "unreachable" && observation.isSlow !== true)
      absent.set(node, { atMs: clock.nowMs(), observation });
    return observation;
  };
}
