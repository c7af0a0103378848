// Reaches nodes with the system's ssh. Each node has one shared connection, and each probe or step is one session on it.

import pLimit from "p-limit";
import { type ControlPlaneDeclaration, probeTimeoutOf } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { inputError } from "../../core/errors";
import { accessByLinks } from "../node-link";
import { type PrivateDirectory, privateDirectory } from "../private-directory";
import { sectionsThrough } from "../script-run";
import { SshConnection } from "./connection";

export interface SshNodesOptions {
  /** Maximum number of nodes contacted at once. Default: 32. */
  readonly parallel?: number;
  /** Connection timeout in seconds. Default: the probe timeout. */
  readonly connectTimeoutSeconds?: number;
}

/** Opens access to the nodes of a control plane that are declared as `ssh`. Connects to each node on first use. */
export function openSshNodes(controlPlane: ControlPlaneDeclaration, options: SshNodesOptions = {}): NodeAccess {
  const limit = pLimit(options.parallel ?? 32);
  let count = 0;
  let directory: PrivateDirectory | undefined;
  const nodes = accessByLinks(controlPlane, (node) => {
    const access = controlPlane.nodes[node]?.access;
    if (access?.kind !== "ssh") throw inputError(`node ${node} is not declared with ssh access`);
    directory ??= privateDirectory();
    const { connectTimeoutSeconds = probeTimeoutOf(controlPlane) } = options;
    const connection = new SshConnection(node, access, directory.path, count++, connectTimeoutSeconds);
    return {
      run: (script, secondsMax, streams) => limit(() => connection.run(script, secondsMax, 0, streams)),
      runSections: (request) => {
        if (request.timeoutSeconds !== probeTimeoutOf(controlPlane))
          connection.setConnectTimeout(request.timeoutSeconds);
        return sectionsThrough(
          (script, secondsMax) => limit(() => connection.run(script, secondsMax, 1)),
          node,
          request,
        );
      },
      openChannel: (script, secondsMax) => connection.openChannel(script, secondsMax),
      close: () => connection.close(),
    };
  });
  return {
    ...nodes,
    close: async () => {
      await nodes.close();
      directory?.remove();
      directory = undefined;
    },
  };
}
