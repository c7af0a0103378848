// Nodes that are declared by deployment and instance, without an address: each is reached by a shell as `bosh ssh` opens it,
// and from there on by the ordinary OpenSSH adapter. The users are removed when the nodes are closed.

import { openSshNodes } from "../../adapters/open-ssh-node";
import { unreachableNode } from "../../adapters/script-run";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { Clock } from "../../core/clock";
import { inputError, invariantError, isRecoveryError } from "../../core/errors";
import type { AccessDeclaration } from "../../nodes/declaration";
import type { UnreachableNode } from "../../nodes/observation";
import { isScopeRefusal } from "../client/director-failures";
import { parseInstanceName } from "../deployment";
import { connectDirector } from "./connect-director";
import { readDirectorSettings, type SettingsSources } from "./director-settings";
import { shellAccess } from "./instance-access";
import { gatewayFromVariables, openInstanceShell, removeLeftShellUsers, type ShellOptions } from "./instance-shell";
import type { ShellRecords } from "./shell-records";

type BoshAccess = Extract<AccessDeclaration, { kind: "bosh" }>;

/** What nodes behind a director need of this machine. */
export interface BoshNodesOptions {
  readonly sources: SettingsSources;
  readonly records: ShellRecords;
  readonly clock: Clock;
  /** Told of each user that a killed run left behind, one sentence each. Default: nobody is. */
  readonly tell?: (note: string) => void;
}

/**
 * Reaches the nodes of a control plane that are declared as `bosh`. Users that a killed run left behind on instances of the
 * same director are removed first.
 */
export function openBoshNodes(controlPlane: ControlPlaneDeclaration, options: BoshNodesOptions): NodeAccess {
  const directors = new Map<string, Promise<ShellOptions>>();
  const directorOf = (access: BoshAccess): Promise<ShellOptions> => {
    const key = JSON.stringify(access.director);
    const opening = directors.get(key) ?? openDirector(access, options);
    directors.set(key, opening);
    // A director that is down now may be there for the next look.
    opening.catch(() => directors.delete(key));
    return opening;
  };
  return openNodesByShells(controlPlane, directorOf);
}

/** The same, over directors that are open already. */
export function openNodesByShells(
  controlPlane: ControlPlaneDeclaration,
  directorOf: (access: BoshAccess) => Promise<ShellOptions>,
): NodeAccess {
  const ways = new Map<string, Promise<NodeAccess | UnreachableNode>>();
  const wayTo = async (node: string): Promise<NodeAccess | UnreachableNode> => {
    const opening = ways.get(node) ?? openWay(controlPlane, node, directorOf);
    ways.set(node, opening);
    const way = await opening.catch((error: unknown) => {
      ways.delete(node);
      throw error;
    });
    // Nothing is open then: the next look tries again.
    if ("kind" in way) ways.delete(node);
    return way;
  };
  const leave = async (node: string): Promise<void> => {
    // Whoever asked for a way that could not be opened was told why.
    const way = await ways.get(node)?.catch(() => undefined);
    ways.delete(node);
    if (way !== undefined && !("kind" in way)) await way.close();
  };
  const through = async <Result>(node: string, use: (nodes: NodeAccess) => Promise<Result>) => {
    const way = await wayTo(node);
    return "kind" in way ? ({ kind: "interrupted", message: way.message } as const) : use(way);
  };
  return {
    observe: async (node, wish) => {
      const way = await wayTo(node);
      if ("kind" in way) return way;
      const seen = await way.observe(node, wish);
      // A VM that was made anew has neither our user nor the old host key: the next look opens a shell of its own.
      if (seen.kind === "unreachable") await leave(node);
      return seen;
    },
    apply: (step) => through(step.node, (nodes) => nodes.apply(step)),
    collect: (step, into) => through(step.node, (nodes) => nodes.collect(step, into)),
    deliver: (step, from) => through(step.node, (nodes) => nodes.deliver(step, from)),
    close: async () => {
      const failures = (await Promise.allSettled([...ways.keys()].map(leave))).flatMap((left) =>
        left.status === "rejected" ? [left.reason] : [],
      );
      if (failures.length > 0) throw failures[0];
    },
  };
}

async function openDirector(access: BoshAccess, options: BoshNodesOptions): Promise<ShellOptions> {
  const { sources, records, clock, tell } = options;
  const director = connectDirector(readDirectorSettings(access.director, sources), { clock });
  const { uuid } = await director.observeDirector();
  const shells = { director, directorUuid: uuid, records, gateway: gatewayFromVariables(sources.variables) };
  for (const note of await removeLeftShellUsers(shells)) tell?.(note);
  return shells;
}

async function openWay(
  controlPlane: ControlPlaneDeclaration,
  node: string,
  directorOf: (access: BoshAccess) => Promise<ShellOptions>,
): Promise<NodeAccess | UnreachableNode> {
  const declared = controlPlane.nodes[node];
  if (declared?.access.kind !== "bosh") throw inputError(`node ${node} is not declared as reached by a BOSH director`);
  const { access } = declared;
  const instance = parseInstanceName(access.instance);
  if (instance === undefined) throw invariantError(`${access.instance} is no instance`);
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
    return unreachableNode(node, "connect", `${node} (${access.instance}) cannot be reached: ${error.message}`);
  }
}
