// Observes nodes outside a deployment, for commands that need no stack.

import { withRetiredNodes } from "../../control-plane/change-members";
import { type DiscoveredControlPlane, discoverControlPlane } from "../../control-plane/converge/discover";
import { observeAll } from "../../control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { ControlPlaneWithRoles } from "../../control-plane/discover/roles";
import type { ObserveOptions } from "../../control-plane/node-access";

export interface WaitingSign {
  /** Shows `name` until `work` settles. */
  during<T>(name: string, work: Promise<T>): Promise<T>;
}

/** Observes the nodes and detects their setup. `sign` shows which nodes have not responded yet. */
export async function observeUndeclaredNodes(
  declared: ControlPlaneWithRoles,
  wish?: ObserveOptions,
  sign?: WaitingSign,
): Promise<DiscoveredControlPlane> {
  if (Object.keys(declared.nodes).length === 0)
    return { controlPlane: declared, observations: [], etcd: { kind: "none" }, events: [] };
  return discoverControlPlane(declared, nodeObserver(sign), wish);
}

/** Returns a function that observes the nodes of a declaration. It does not try an unreachable node twice. */
export function nodeObserver(sign?: WaitingSign, earlier: DiscoveredControlPlane["observations"] = []) {
  const opening = require("./nodes") as typeof import("./nodes");
  const log = async (_severity: string, note: string) => void process.stderr.write(`${note}\n`);
  let seen = earlier;
  return (controlPlane: ControlPlaneDeclaration, asked?: ObserveOptions) =>
    opening.withNodes(opening.openNodes, controlPlane, { log }, async ({ nodes }) => {
      const observe = (node: string) => {
        const observation = nodes.observe(node, asked);
        return sign?.during(node, observation) ?? observation;
      };
      seen = await observeAll(withRetiredNodes(controlPlane), { ...nodes, observe }, asked, seen);
      return seen;
    });
}
