// Connects to nodes that are declared by deployment and instance instead of by address. As with `bosh ssh`, the director creates a
// temporary user on each node. The regular OpenSSH adapter then logs in as that user. The users are removed when the connections close.

import { openSshNodes } from "../../adapters/open-ssh-node";
import { unreachableNode } from "../../adapters/script-run";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import { type NodeAccess, withoutHash } from "../../control-plane/node-access";
import { rejectForecast } from "../../control-plane/step";
import type { Clock } from "../../core/clock";
import { inputError, invariantError, isRecoveryError } from "../../core/errors";
import { failed } from "../../etcd/probe/tool-output";
import type { UnreachableNode } from "../../nodes/observation";
import { isScopeRefusal } from "../client/director-failures";
import { parseInstanceName } from "../deployment";
import { connectDirector } from "./connect-director";
import { readDirectorSettings, type SettingsSources } from "./director-settings";
import { shellAccess } from "./instance-access";
import { gatewayFromVariables, openInstanceShell, removeLeftoverShellUsers, type ShellOptions } from "./instance-shell";
import { type BoshAccess, withSetAside } from "./set-aside-nodes";
import type { ShellRecords } from "./shell-records";

/** Local dependencies for connecting to nodes through a director. */
export interface BoshNodesOptions {
  readonly sources: SettingsSources;
  readonly records: ShellRecords;
  readonly clock: Clock;
  /** Receives one message for each temporary ssh user that a killed run left behind. */
  readonly tell?: (note: string) => void;
}

/**
 * Connects to the control-plane nodes whose access kind is `bosh`. When it first connects to a director, it removes any temporary
 * ssh users that a killed run left on that director's instances.
 */
export function openBoshNodes(controlPlane: ControlPlaneDeclaration, options: BoshNodesOptions): NodeAccess {
  const directors = new Map<string, Promise<ShellOptions>>();
  const directorOf = (access: BoshAccess): Promise<ShellOptions> => {
    const key = JSON.stringify(access.director);
    const opening = directors.get(key) ?? openDirector(access, options);
    directors.set(key, opening);
    // Do not cache a failure: the director may be back for the next observation.
    opening.catch(() => directors.delete(key));
    return opening;
  };
  const nodes = openNodesByShells(controlPlane, directorOf);
  return withSetAside(nodes, controlPlane, async (access) => (await directorOf(access)).director, options.clock);
}

/** Like {@link openBoshNodes}, but uses directors that are already connected. */
export function openNodesByShells(
  controlPlane: ControlPlaneDeclaration,
  directorOf: (access: BoshAccess) => Promise<ShellOptions>,
): NodeAccess {
  const connections = new Map<string, Promise<NodeAccess | UnreachableNode>>();
  const connect = async (node: string): Promise<NodeAccess | UnreachableNode> => {
    const opening = connections.get(node) ?? openConnection(controlPlane, node, directorOf);
    connections.set(node, opening);
    const connection = await opening.catch((error: unknown) => {
      connections.delete(node);
      throw error;
    });
    // The node is unreachable and nothing is open, so the next observation retries.
    if ("kind" in connection) connections.delete(node);
    return connection;
  };
  const disconnect = async (node: string): Promise<void> => {
    // A failure to connect was already reported to the caller of `connect`.
    const connection = await connections.get(node)?.catch(() => undefined);
    connections.delete(node);
    if (connection !== undefined && !("kind" in connection)) await connection.close();
  };
  const withConnection = async <Result>(node: string, use: (nodes: NodeAccess) => Promise<Result>) => {
    const connection = await connect(node);
    return "kind" in connection ? ({ kind: "interrupted", message: connection.message } as const) : use(connection);
  };
  return {
    observe: async (node, request) => {
      const connection = await connect(node);
      if ("kind" in connection) return connection;
      const observation = await connection.observe(node, request);
      // A recreated VM has neither our user nor the old host key, so the next observation opens a new shell.
      if (observation.kind === "unreachable") await disconnect(node);
      return observation;
    },
    watch: async (node, request) => void (await withConnection(node, async (nodes) => nodes.watch?.(node, request))),
    openEtcd: async (node) => {
      const connection = await connect(node);
      if ("kind" in connection) return failed("not-asked", connection.message);
      const etcd = (await connection.openEtcd?.(node)) ?? failed("not-asked", `${node} has no connection to etcd`);
      // As in `observe`: the VM may have been recreated.
      if (
        "kind" in etcd &&
        etcd.failure === "not-asked" &&
        (await connection.observe(node, withoutHash())).kind === "unreachable"
      )
        await disconnect(node);
      return etcd;
    },
    openApi: async (node, kubeconfigs) => {
      const connection = await connect(node);
      return "kind" in connection ? undefined : connection.openApi?.(node, kubeconfigs);
    },
    copyWal: (node, ...paths) => withConnection(node, async (nodes) => nodes.copyWal?.(node, ...paths)),
    recordRestore: (node, record) => withConnection(node, async (nodes) => nodes.recordRestore?.(node, record)),
    lock: (node) => withConnection(node, async (nodes) => (await nodes.lock?.(node)) ?? ({ kind: "held" } as const)),
    unlock: async (node) => {
      if (connections.has(node)) await withConnection(node, async (nodes) => nodes.unlock?.(node));
    },
    apply: async (step) => {
      rejectForecast(step);
      return withConnection(step.node, (nodes) => nodes.apply(step));
    },
    collect: (step, into) => withConnection(step.node, (nodes) => nodes.collect(step, into)),
    deliver: async (step, from) => {
      rejectForecast(step);
      return withConnection(step.node, (nodes) => nodes.deliver(step, from));
    },
    close: async () => {
      const results = await Promise.allSettled([...connections.keys()].map(disconnect));
      const failure = results.find((result) => result.status === "rejected");
      if (failure !== undefined) throw failure.reason;
    },
  };
}

async function openDirector(access: BoshAccess, options: BoshNodesOptions): Promise<ShellOptions> {
  const { sources, records, clock, tell } = options;
  const director = connectDirector(readDirectorSettings(access.director, sources), { clock });
  const { uuid } = await director.observeDirector();
  const shells = { director, directorUuid: uuid, records, gateway: gatewayFromVariables(sources.variables) };
  for (const note of await removeLeftoverShellUsers(shells)) tell?.(note);
  return shells;
}

async function openConnection(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  directorOf: (access: BoshAccess) => Promise<ShellOptions>,
): Promise<NodeAccess | UnreachableNode> {
  const declared = controlPlane.nodes[node];
  if (declared?.access.kind !== "bosh")
    throw inputError(`node ${node} is not declared with access through a BOSH director`);
  const { access } = declared;
  const instance = parseInstanceName(access.instance);
  if (instance === undefined) throw invariantError(`invalid instance name ${access.instance}`);
  try {
    const shell = await openInstanceShell(await directorOf(access), access.deployment, instance);
    try {
      const reached = { ...declared, access: shellAccess(shell.target) };
      const nodes = openSshNodes({ ...controlPlane, nodes: { ...controlPlane.nodes, [node]: reached } });
      return { ...nodes, close: () => nodes.close().finally(shell.close) };
    } catch (error) {
      await shell.close();
      throw error;
    }
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant") throw error;
    if (isScopeRefusal(error)) return { ...unreachableNode(node, "auth", error.message), isDenied: true };
    return unreachableNode(node, "connect", `${node} (${access.instance}) is unreachable: ${error.message}`);
  }
}
