// Reaches nodes with the system's ssh. Each node has one shared connection, which stays open until the nodes are closed.

import pLimit from "p-limit";
import { type ControlPlaneDeclaration, probeTimeoutOf } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { inputError } from "../../core/errors";
import { accessByLinks } from "../node-link";
import { SshLinkPool } from "./link-pool";

export interface SshNodesOptions {
  /** Maximum number of nodes contacted at once. Default: 32. */
  readonly parallel?: number;
  /** Connection timeout in seconds. Default: the probe timeout. */
  readonly connectTimeoutSeconds?: number;
  /** The session on a node ends when it has not heard from this process for so many seconds. Default: 60. */
  readonly silenceSeconds?: number;
  /** Shares the connections with other users of the pool. Default: nothing is shared. */
  readonly pool?: SshLinkPool | undefined;
}

/** Opens access to the nodes of a control plane that are declared as `ssh`. Connects to each node on first use. */
export function openSshNodes(controlPlane: ControlPlaneDeclaration, options: SshNodesOptions = {}): NodeAccess {
  const limit = pLimit(options.parallel ?? 32);
  const { pool = new SshLinkPool() } = options;
  return accessByLinks(controlPlane, (node) => {
    const access = controlPlane.nodes[node]?.access;
    if (access?.kind !== "ssh") throw inputError(`node ${node} is not declared with ssh access`);
    const declaredSeconds = probeTimeoutOf(controlPlane);
    const { connectTimeoutSeconds = declaredSeconds, silenceSeconds } = options;
    const link = pool.take(node, access, { timeoutSeconds: connectTimeoutSeconds, silenceSeconds });
    return {
      ...link,
      run: (...args) => limit(() => link.run(...args)),
      runSections: (request) => {
        const timeoutSeconds =
          request.timeoutSeconds === declaredSeconds ? connectTimeoutSeconds : request.timeoutSeconds;
        return limit(() => link.runSections({ ...request, timeoutSeconds }));
      },
    };
  });
}
