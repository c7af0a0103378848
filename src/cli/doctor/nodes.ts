// Finds the nodes for `quorate doctor`: from the command line, a stack, the local machine or the cluster's API server.

import { execFileSync } from "node:child_process";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { commandLineText, logExchange, sizeText } from "../../adapters/verbose-log";
import { type ControlPlaneDeclaration, overrideProbeTimeout } from "../../control-plane/declaration";
import { type ControlPlaneWithRoles, rolesOf } from "../../control-plane/discover/roles";
import { noHistory } from "../../control-plane/plan/propose/etcd";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import { isJsonObject, type JsonObject, mapValues, objectsAt, parsedJson, textAt } from "../../core/json";
import { quoteWord } from "../../core/quote";
import { listStacks } from "../../engine/file-backend";
import { renderWireValue } from "../../engine/property-value";
import { findStack } from "../../engine/stack";
import { parseUrn } from "../../engine/urn";
import type { ClusterNodes } from "../../runs/doctor/clusters";
import type { NamedDeployment } from "../../runs/doctor/deployment";
import type { CurrentDeclaration } from "../../runs/doctor/outdated";
import { recordedEtcdState } from "../../runs/state/etcd-history";
import type { DeclaredBackups } from "../../runs/state/newest-backup";
import { stackEngine } from "../../stack/choose-engine";
import { pendingRestoreNote } from "../../stack/pending-restore";
import { type RecordedControlPlane, recordedControlPlane } from "../../stack/recorded-control-plane";
import type { RecordedStack } from "../../stack/stack-engine";
import { type CommandContext, type LocationOptions, locate } from "../context";
import { type FoundationOptions, foundationAnswers } from "../options/foundation";
import {
  controlPlaneOfNodes,
  declareNodes,
  hasNodeOptions,
  type NodeOptions,
  nodesOf,
  noNodes,
} from "../options/nodes";

export interface DoctorNodeOptions extends NodeOptions, LocationOptions, FoundationOptions {
  readonly local?: boolean;
  readonly kubeconfig?: string;
}

/** Timeout for requests to the API server, which may be unhealthy. */
const apiTimeoutSeconds = 10;

export interface NodesToExamine extends ClusterNodes {
  readonly compare?: CurrentDeclaration["compare"];
  /** The backup directories and policies that the stack declares. */
  readonly backups: readonly DeclaredBackups[];
  /** Empty unless the stack has an unfinished restore. */
  readonly restoreNote?: string;
  /** The BOSH deployment that the nodes belong to. */
  readonly deployment?: NamedDeployment | undefined;
}

/**
 * Returns the nodes that `quorate doctor` examines. The nodes come from the command line or from the selected stack.
 * @throws RecoveryError "input" if the command line selects nodes in more than one way, or if neither source provides nodes.
 */
export async function nodesToExamine(
  context: CommandContext,
  options: DoctorNodeOptions,
  location = locate(context, options),
): Promise<NodesToExamine> {
  const { local, kubeconfig, stack, service, sshConfig } = options;
  const others = [local === true, kubeconfig !== undefined, stack !== undefined].filter((isGiven) => isGiven).length;
  if (others + (hasNodeOptions(options) ? 1 : 0) > 1)
    throw inputError("the nodes are specified in more than one way", {
      hint: "use only one of --node, --inventory, --deployment, --stack, --kubeconfig and --local",
    });
  const undeclared = (nodes: ControlPlaneWithRoles) => ({ nodes, declared: [], isOfStack: false, backups: [] });
  if (local === true) return undeclared(declareNodes({ [hostname().toLowerCase()]: { kind: "local" } }, service));
  if (kubeconfig !== undefined)
    return undeclared(controlPlaneOfNodes(listControlPlaneNodes(resolve(context.cwd, kubeconfig)), service, sshConfig));
  const answers = foundationAnswers(options);
  if (stack !== undefined || (!hasNodeOptions(options) && hasStack(context, options))) {
    const state = await stackEngine(location).state();
    const restoreNote = pendingRestoreNote(state);
    const mayMeanAnother = state.backend.isRemote !== true && listStacks(state.backend, state.project.name).length > 1;
    if (stack === undefined && mayMeanAnother) context.stderr.write(`examining stack ${state.name}\n`);
    const { readDeclaration } = require("../../runs/doctor/outdated") as typeof import("../../runs/doctor/outdated");
    const { controlPlanes, resources, compare } = await readDeclaration(
      location,
      state.checkpoint.resources.length > 0,
    );
    if ((controlPlanes ?? recordedResources(state)).length === 0) {
      const { declaredDeployment } =
        require("../../runs/doctor/declared-deployment") as typeof import("../../runs/doctor/declared-deployment");
      const deployment = declaredDeployment(state, resources);
      if (deployment !== undefined)
        return { ...undeclared(noNodes()), isOfStack: true, compare, deployment: { ...deployment, answers } };
    }
    return { ...nodesOfStack(state, service, controlPlanes), compare, restoreNote };
  }
  if (!hasNodeOptions(options))
    throw inputError("no nodes specified", {
      hint: "use one of --node <name>=<host> (for each node), --inventory <file> or --deployment <name>; in a project, use --stack <name>",
    });
  const nodes = await nodesOf(options, { isMasterless: options.masters === undefined });
  if (options.deployment === undefined) return undeclared(nodes);
  return { ...undeclared(nodes), deployment: { deployment: options.deployment, director: {}, answers } };
}

/** Returns the node options as they would be typed, for a command that the user can paste. */
export function nodeArguments(options: DoctorNodeOptions, { nodes }: Pick<ControlPlaneDeclaration, "nodes">): string {
  const { inventory = [], service, deployment, masters, kubeconfig, sshConfig, local } = options;
  // A restore stops the API server, so it cannot get its nodes from there.
  const listed = Object.entries(kubeconfig === undefined ? {} : nodes).flatMap(([name, { access }]) =>
    access.kind === "ssh" ? [`${name}=${access.host.includes(":") ? `[${access.host}]` : access.host}`] : [],
  );
  const pairs = [
    ...[...options.node, ...listed].map((value) => ["-n", value]),
    ...inventory.map((value) => ["--inventory", value]),
    ["--deployment", deployment],
    ["--masters", masters],
    ...service.map((value) => ["--service", value]),
    ["--ssh-config", sshConfig],
  ];
  const words = pairs.flatMap(([flag, value]) => (value === undefined ? [] : [`${flag} ${quoteWord(value)}`]));
  return [...(local === true ? ["--local"] : []), ...words].join(" ");
}

/** Checks whether a stack is selected in this directory. Always false outside a project. */
function hasStack(context: CommandContext, options: LocationOptions): boolean {
  try {
    findStack(locate(context, options));
    return true;
  } catch {
    return false;
  }
}

export function controlPlanesOf(stack: RecordedStack): readonly ControlPlaneDeclaration[] {
  return recordedResources(stack).map(({ controlPlane }) => controlPlane);
}

function recordedResources(stack: RecordedStack): readonly RecordedControlPlane[] {
  return stack.checkpoint.resources.flatMap(({ urn, type }) => {
    const resource = `${type.replace(/^quorate:index:/, "")} ${parseUrn(urn).name}`;
    return recordedControlPlane(stack, resource) ?? [];
  });
}

/** Returns the nodes of a stack's resources, by default as its state records them. @throws RecoveryError "input" if there are none. */
export function nodesOfStack(
  stack: RecordedStack,
  services: readonly string[],
  resources = recordedResources(stack),
): NodesToExamine {
  const controlPlanes = resources.map(({ controlPlane }) => controlPlane);
  const accesses = controlPlanes.flatMap(({ nodes }) => Object.entries(mapValues(nodes, ({ access }) => access)));
  const backups = controlPlanes.map(({ backups, backupPolicy }) => ({ backups, backupPolicy }));
  const floors = stack.checkpoint.resources
    .map(({ outputs }) => recordedEtcdState(renderWireValue(outputs, { keepSecrets: false }) as JsonObject))
    .filter(({ lastRevision }) => lastRevision !== undefined);
  // Use the recorded etcd revision only if there is exactly one: doctor examines the nodes of several control planes together.
  const history = { ...noHistory, ...(floors.length === 1 && floors[0]) };
  const timeouts = controlPlanes.flatMap(({ probeTimeoutSeconds }) => probeTimeoutSeconds ?? []);
  const timeoutSeconds = timeouts.length === 0 ? undefined : Math.max(...timeouts);
  const roles = Object.fromEntries(controlPlanes.flatMap((declared) => Object.entries(rolesOf(declared))));
  if (accesses.length > 0) {
    const given = overrideProbeTimeout(declareNodes(Object.fromEntries(accesses), services), timeoutSeconds);
    return {
      nodes: { ...withDeclaredSettings(given, controlPlanes), roles },
      declared: resources
        .filter(({ controlPlane }) => controlPlane.etcd !== undefined)
        .map((resource) => ({ ...resource, controlPlane: addServices(resource.controlPlane, given) })),
      isOfStack: true,
      backups,
      history,
      deployment: deploymentOf(controlPlanes),
    };
  }
  throw inputError(`no nodes found in stack ${stack.name}`, {
    hint: advice`run ${quorate("preview")} to check its declaration, or specify the nodes with --node`,
  });
}

/** Adds the services that `other` has for the same nodes. */
function addServices(controlPlane: ControlPlaneDeclaration, other: ControlPlaneDeclaration): ControlPlaneDeclaration {
  const nodes = mapValues(controlPlane.nodes, (node, name) => ({
    ...node,
    services: { ...other.nodes[name]?.services, ...node.services },
  }));
  return { ...controlPlane, nodes };
}

/** Gives discovery the directories of a control plane that declares no etcd, and the services that all such nodes declare. */
function withDeclaredSettings(
  given: ControlPlaneDeclaration,
  controlPlanes: readonly ControlPlaneDeclaration[],
): ControlPlaneDeclaration {
  const withoutEtcd = controlPlanes.filter(({ etcd }) => etcd === undefined);
  const { manifestDirectory, archiveDirectory } = withoutEtcd[0] ?? controlPlanes[0] ?? given;
  const [first = {}, ...others] = withoutEtcd.flatMap(({ nodes }) =>
    Object.values(nodes).map(({ services }) => services),
  );
  const shared = Object.fromEntries(Object.entries(first).filter(([name]) => others.every((own) => name in own)));
  const nodes = mapValues(given.nodes, (node, name) => {
    const files = withoutEtcd.map((declared) => declared.nodes[name]?.files).find((own) => own !== undefined);
    return { ...node, services: { ...node.services, ...shared }, ...(files && { files }) };
  });
  return { ...given, nodes, manifestDirectory, archiveDirectory };
}

/** Returns the BOSH deployment through which the masters are reached, if there is exactly one. */
function deploymentOf(controlPlanes: readonly ControlPlaneDeclaration[]): NamedDeployment | undefined {
  const accesses = controlPlanes
    .flatMap(({ nodes }) => Object.values(nodes).map(({ access }) => access))
    .filter((access) => access.kind === "bosh");
  return new Set(accesses.map(({ deployment }) => deployment)).size === 1 ? accesses[0] : undefined;
}

/** Lists the cluster's control-plane nodes with kubectl, in the format of --node. */
function listControlPlaneNodes(kubeconfig: string): readonly string[] {
  const getNodes = (label: string) => {
    const args = [
      "--kubeconfig",
      kubeconfig,
      "get",
      "nodes",
      "-l",
      label,
      "-o",
      "json",
      `--request-timeout=${apiTimeoutSeconds}s`,
    ];
    const logAnswer = logExchange(() => commandLineText("kubectl", args));
    try {
      const stdout = execFileSync("kubectl", args, {
        encoding: "utf8",
        stdio: ["ignore", "pipe", "pipe"],
        timeout: 2000 * apiTimeoutSeconds,
        maxBuffer: 64 * 1024 * 1024,
      });
      logAnswer(() => `exit 0, stdout ${sizeText(stdout)}`);
      return stdout;
    } catch (error) {
      logAnswer(() => "failed");
      const { code, stderr } = error as NodeJS.ErrnoException & { readonly stderr?: string };
      const reason =
        code === "ENOENT" ? "kubectl not found on PATH" : (stderr?.trim().split("\n").at(-1) ?? "no response");
      throw inputError(`could not list the control-plane nodes with ${kubeconfig}: ${reason}`, {
        hint: "specify the nodes with --node <name>=<host>; doctor does not need the API server",
      });
    }
  };
  for (const role of ["control-plane", "master"]) {
    const answer = parsedJson(getNodes(`node-role.kubernetes.io/${role}`));
    const nodes = isJsonObject(answer) ? objectsAt(answer, "items") : [];
    if (nodes.length === 0) continue;
    return nodes.map((node) => {
      const address = objectsAt(node, "status", "addresses").find((entry) => textAt(entry, "type") === "InternalIP");
      const name = textAt(node, "metadata", "name") ?? "";
      const host = (address && textAt(address, "address")) ?? name;
      return `${name}=${host.includes(":") ? `[${host}]` : host}`;
    });
  }
  throw inputError(`no node has a control-plane label in the cluster of ${kubeconfig}`, {
    hint: "specify the nodes with --node <name>=<host>; a managed control plane has no nodes that doctor can examine",
  });
}
