// Nodes reached by the system's ssh. Each node has one shared connection; every probe and every step is one session on it.

import pLimit from "p-limit";
import { type ControlPlaneDeclaration, probeTimeoutOf } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import { inputError } from "../../core/errors";
import { type PrivateDirectory, privateDirectory } from "../private-directory";
import { accessByScripts, type RunScript } from "../script-run";
import { SshConnection } from "./connection";

export interface SshNodesOptions {
  /** How many nodes are talked to at once. Default 32. */
  readonly parallel?: number;
  /** How long a connection may take to come up, seconds. Default: the probe timeout. */
  readonly connectTimeoutSeconds?: number;
}

/** Reaches the nodes of a control plane that are declared as `ssh`. Connects to none before it is asked for. */
export function openSshNodes(controlPlane: ControlPlaneDeclaration, options: SshNodesOptions = {}): NodeAccess {
  const limit = pLimit(options.parallel ?? 32);
  const connections = new Map<string, SshConnection>();
  let directory: PrivateDirectory | undefined;
  const connectionTo = (node: string): SshConnection => {
    const known = connections.get(node);
    if (known !== undefined) return known;
    const access = controlPlane.nodes[node]?.access;
    if (access?.kind !== "ssh") throw inputError(`node ${node} is not declared as reached by ssh`);
    directory ??= privateDirectory();
    const { connectTimeoutSeconds = probeTimeoutOf(controlPlane) } = options;
    const connection = new SshConnection(node, access, directory.path, connections.size, connectTimeoutSeconds);
    connections.set(node, connection);
    return connection;
  };
  const runOn = (node: string, isRepeatable: boolean, timeoutSeconds?: number): RunScript => {
    const connection = connectionTo(node);
    if (timeoutSeconds !== undefined) connection.setConnectTimeout(timeoutSeconds);
    return (script, secondsMax, streams) =>
      limit(() => connection.run(script, secondsMax, isRepeatable ? 1 : 0, streams));
  };
  return accessByScripts(controlPlane, runOn, async () => {
    const open = [...connections.values()];
    connections.clear();
    await Promise.all(open.map((connection) => connection.close()));
    directory?.remove();
    directory = undefined;
  });
}
