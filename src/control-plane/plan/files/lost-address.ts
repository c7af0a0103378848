// Keeps the hosts file of a node that has moved. Its declared entry would point the node's name at an address that is gone.

import { advice, quorate } from "../../../core/advice";
import { includesHost, isLoopbackHost } from "../../../core/url";
import { hostAddresses } from "../../../nodes/files/formats/hosts";
import { observedFile } from "../../../nodes/files/readers";
import { valueIn } from "../../../nodes/observation";
import type { Blocker } from "../../control-plane-plan";
import { declaredAt } from "./changes";
import type { FileNode } from "./components";

/** The node's addresses are among its diagnostics, which are read when something fails to start. */
// guard: write-lost-address
export function refuseLostAddress(at: FileNode, path: string): Blocker | undefined {
  const { node } = at;
  const file = declaredAt(at, path);
  const own = valueIn(node.clues?.network)?.addresses.filter((address) => !isLoopbackHost(address));
  const name = valueIn(node.host)?.hostName ?? node.node;
  const declared = file?.kind === "shared" ? (file.entries[name] ?? []) : [];
  const live = hostAddresses(observedFile(node, path)?.text ?? "", name).find((address) => includesHost(own, address));
  const isLost = (address: string) => !isLoopbackHost(address) && !includesHost(own, address);
  if (live === undefined || declared.length === 0 || !declared.every(isLost)) return undefined;
  return {
    reason: "file-not-loadable",
    where: node.node,
    message: `node ${node.node}: not changing ${path}: it would give ${name} the address ${declared.join(", ")}, which the node does not have`,
    nextStep: advice`if the node has moved, run ${quorate("readdress", `${node.node}=${live}`)}, then ${quorate("up")}; otherwise give it its declared address back`,
    nextActions: [{ kind: "fix-node", node: node.node, problem: "network" }],
  };
}
