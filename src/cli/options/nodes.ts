// Options for selecting nodes, used by commands that need no stack. Nodes come from --node, a kubespray inventory or a BOSH deployment.

import { existsSync } from "node:fs";
import * as path from "node:path";
import type { Command } from "commander";
import type { InstancePlacement } from "../../bosh/deployment";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../control-plane/declaration";
import type { ControlPlaneWithRoles } from "../../control-plane/discover/roles";
import { advice, stackKey } from "../../core/advice";
import { renderIssue } from "../../core/check-inputs";
import { inputError } from "../../core/errors";
import { mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { plainMessages } from "../../core/mistake";
import type { AccessDeclaration } from "../../nodes/declaration";
import { collect } from "../context";
import { collectInOrder } from "./repeated";

/** The parsed node options. */
export interface NodeOptions {
  readonly node: readonly string[];
  readonly service: readonly string[];
  readonly sshConfig?: string;
  readonly inventory?: readonly string[];
  readonly deployment?: string;
  /** The instance group of a deployment's masters. */
  readonly masters?: string;
}

/** Adds the node options to a command. */
export function withNodes(command: Command): Command {
  return command
    .option(
      "-n, --node <name=[user@]host[:port]>",
      "a node: its Kubernetes node name and ssh destination (repeatable)",
      collect,
      [],
    )
    .option(
      "-i, --inventory <file>",
      "use the etcd and control-plane hosts of a kubespray inventory file or directory (repeatable)",
      collectInOrder,
    )
    .option("--deployment <name>", "use the masters of a BOSH deployment; connects with the bosh CLI's settings")
    .option("--masters <group>", "with --deployment: instance group of the masters (default: master)")
    .option(
      "--service <name>",
      "a systemd unit that must be running on every node (repeatable; default: the detected control-plane units)",
      collect,
      [],
    )
    .option("--ssh-config <file>", "ssh config file to use instead of your own");
}

/** Checks whether the options specify any nodes. */
export function hasNodeOptions({ node, inventory, deployment }: NodeOptions): boolean {
  return node.length > 0 || inventory !== undefined || deployment !== undefined;
}

interface MasterOptions {
  /** If true, a deployment without masters is accepted, such as a Cloud Foundry deployment. */
  readonly isMasterless: boolean;
  /** Maps a master's instance UUID to the node name that a stack already uses for it. */
  readonly knownNames: ReadonlyMap<string, string>;
}

/**
 * Returns the nodes that the options specify.
 * @throws RecoveryError "input" if no nodes are specified, or if they are specified in more than one way.
 */
export async function nodesOf(
  options: NodeOptions,
  { isMasterless = false, knownNames = new Map() }: Partial<MasterOptions> = {},
): Promise<ControlPlaneWithRoles> {
  const { node, service, sshConfig, inventory, deployment, masters } = options;
  const ways = [node.length > 0, inventory !== undefined, deployment !== undefined].filter((isGiven) => isGiven);
  if (ways.length !== 1)
    throw inputError(ways.length === 0 ? "no nodes specified" : "the nodes are specified in more than one way", {
      hint: "use one of --node <name>=<host> (for each node), --inventory <file> or --deployment <name>",
    });
  if (inventory !== undefined) return nodesOfInventory(inventory, service, sshConfig);
  if (deployment !== undefined) return nodesOfDeployment(deployment, masters, { isMasterless, knownNames });
  return controlPlaneOfNodes(node, service, sshConfig);
}

function nodesOfInventory(
  sources: readonly string[],
  services: readonly string[],
  sshConfig: string | undefined,
): ControlPlaneWithRoles {
  const { readSite } = require("../../kubespray/read/read-site") as typeof import("../../kubespray/read/read-site");
  const { newestMinor } =
    require("../../kubespray/read/kubespray-version") as typeof import("../../kubespray/read/kubespray-version");
  const { controlPlaneOfSite } =
    require("../../kubespray/derive/observed-control-plane") as typeof import("../../kubespray/derive/observed-control-plane");
  const site = readSite(sources, { paths: [], playbookFolder: undefined });
  const tree = { flavor: "kubespray", major: 2, minor: newestMinor, patch: 0 } as const;
  const { controlPlane, roles, notes } = controlPlaneOfSite(site, tree, { sshConfig, baseFolder: process.cwd() });
  for (const note of [...site.inventory.remarks, ...notes.map(({ cause }) => cause)])
    process.stderr.write(`note: ${note}\n`);
  const accesses = mapValues(controlPlane.nodes, ({ access }) => access);
  return { ...declareNodes(accesses, services), roles };
}

async function nodesOfDeployment(
  deployment: string,
  masters = "master",
  { isMasterless, knownNames }: MasterOptions,
): Promise<ControlPlaneDeclaration> {
  const { openDirector } = require("../../runs/open/director") as typeof import("../../runs/open/director");
  const placements = await openDirector({}).observePlacements(deployment);
  const found = placements.filter(({ instance }) => instance.group === masters);
  if (found.length === 0 && !(isMasterless && placements.length > 0)) {
    const groups = [...new Set(placements.map(({ instance }) => instance.group))].join(", ");
    throw inputError(
      `deployment ${deployment} has no instances in group ${masters} (groups found: ${groups || "none"})`,
      {
        hint: advice`specify the group of the Kubernetes masters with --masters; if there are no masters, write a stack with \`${stackKey("topology")}: cloud-foundry\` and \`${stackKey("deployment")}\``,
      },
    );
  }
  if (found.length === 0) return noNodes();
  const prefix = masters.toLowerCase().replace(/[^a-z0-9-]/g, "-");
  const names = nameMasters(prefix, found, knownNames);
  const nodes = [...names].map(([id, name]) => {
    const access = { kind: "bosh", director: {}, deployment, instance: `${masters}/${id}` } as const;
    return [name, access] as const;
  });
  return declareNodes(Object.fromEntries(nodes), []);
}

/**
 * Returns a map from instance UUID to node name, sorted by name. Known names are kept. A new master is named `<prefix>-<index>`, with
 * its BOSH instance index. If that name is taken, the next free number is used.
 */
function nameMasters(
  prefix: string,
  masters: readonly InstancePlacement[],
  knownNames: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const names = new Map([...knownNames].filter(([id]) => masters.some(({ instance }) => instance.id === id)));
  for (const { instance, index = 0 } of masters) {
    if (names.has(instance.id)) continue;
    const taken = new Set(names.values());
    let number = index;
    while (taken.has(`${prefix}-${number}`)) number += 1;
    names.set(instance.id, `${prefix}-${number}`);
  }
  return new Map([...names].sort(([, a], [, b]) => a.localeCompare(b, "en", { numeric: true })));
}

/**
 * Builds a declaration from --node values. It contains only the nodes and the systemd units that must run on them.
 *
 * @throws RecoveryError "input" if a node is invalid.
 */
export function controlPlaneOfNodes(
  nodeTexts: readonly string[],
  serviceNames: readonly string[],
  sshConfig: string | undefined,
): ControlPlaneDeclaration {
  if (sshConfig !== undefined && !existsSync(sshConfig))
    throw inputError(`ssh config file ${sshConfig} not found`, {
      hint: "correct or remove --ssh-config",
    });
  const nodes = nodeTexts.map((text) => parseNode(text, sshConfig));
  const names = nodes.map(({ name }) => name);
  const twice = names.find((name, index) => names.indexOf(name) !== index);
  if (twice !== undefined) throw inputError(`node ${twice} is specified more than once`);
  return declareNodes(Object.fromEntries(nodes.map(({ name, access }) => [name, access])), serviceNames);
}

/** Builds a declaration that contains only nodes and services. @throws RecoveryError "input" if they are invalid. */
export function declareNodes(
  accesses: Readonly<Record<string, AccessDeclaration>>,
  serviceNames: readonly string[],
): ControlPlaneDeclaration {
  const services = Object.fromEntries(serviceNames.map((name) => [name, {}]));
  const parsed = controlPlaneSchema.safeParse(
    { nodes: mapValues(accesses, (access) => ({ access, services })) },
    plainMessages,
  );
  if (parsed.success) return parsed.data;
  throw inputError("invalid nodes", { problems: parsed.error.issues.map(renderIssue) });
}

/** Returns the declaration for a deployment that has no masters. */
export function noNodes(): ControlPlaneDeclaration {
  // The schema requires at least one node, so declare a placeholder and then remove it.
  return { ...declareNodes({ none: { kind: "local" } }, []), nodes: {} };
}

function parseNode(
  text: string,
  configFile: string | undefined,
): { readonly name: string; readonly access: AccessDeclaration } {
  const match = /^([^=]+)=(?:([^@]+)@)?(\[[^\]]+\]|[^:]+)(?::(\d+))?$/.exec(text);
  if (match === null)
    throw inputError(`invalid --node ${JSON.stringify(text)}: must be <name>=[user@]host[:port]`, {
      hint: "use a value such as --node cp-0=root@10.0.0.10",
    });
  const [, name = "", user, host = "", port] = match;
  return {
    name,
    access: {
      kind: "ssh",
      host: host.replace(/^\[|\]$/g, ""),
      ...knownFields({
        user,
        port: port === undefined ? undefined : Number(port),
        configFile: configFile === undefined ? undefined : path.resolve(configFile),
      }),
    },
  };
}
