// Where `quorate doctor` gets its nodes from, beside those that are named one by one: the stack, this machine, or the cluster itself.

import { execFileSync } from "node:child_process";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { commandLineText, logExchange, sizeText } from "../adapters/verbose-log";
import { type ControlPlaneDeclaration, overrideProbeTimeout } from "../control-plane/declaration";
import { noHistory } from "../control-plane/plan/etcd";
import { inputError } from "../core/errors";
import { isJsonObject, type JsonObject, mapValues, objectsAt, parsedJson, textAt } from "../core/json";
import { renderWireValue } from "../engine/property-value";
import { findStack, type OpenStack, openStack } from "../engine/stack";
import { parseUrn } from "../engine/urn";
import type { EtcdHistory } from "../etcd/assessment";
import { recordedFloor } from "../provider/etcd-history";
import { type CommandContext, type LocationOptions, locate } from "./context";
import type { NamedDeployment } from "./doctor-deployment";
import { controlPlaneOfNodes, declareNodes, type NodeOptions, namesNodes, nodesOf } from "./node-option";
import { recordedControlPlane } from "./recorded-control-plane";

export interface DoctorNodeOptions extends NodeOptions, LocationOptions {
  readonly local?: boolean;
  readonly kubeconfig?: string;
}

/** Seconds that an API server in trouble is waited for. */
const apiTimeoutSeconds = 10;

export interface NodesToExamine {
  readonly nodes: ControlPlaneDeclaration;
  /** Does the stack that they are of declare their etcd? */
  readonly isDeclared: boolean;
  /** Does a stack declare them? */
  readonly isOfStack: boolean;
  /** The folders of backups that it names. */
  readonly backups: readonly string[];
  /** What its last up has recorded of etcd. Without that a single member that has lost its data looks well. */
  readonly history?: EtcdHistory;
  /** The BOSH deployment that they belong to. */
  readonly deployment?: NamedDeployment | undefined;
}

/** The nodes to look at. @throws RecoveryError "input" where they are named in several ways, or in none and no stack is selected. */
export async function nodesToExamine(
  context: CommandContext,
  options: DoctorNodeOptions,
  location = locate(context, options),
): Promise<NodesToExamine> {
  const { local, kubeconfig, stack, service, sshConfig } = options;
  const others = [local === true, kubeconfig !== undefined, stack !== undefined].filter((isGiven) => isGiven).length;
  if (others + (namesNodes(options) ? 1 : 0) > 1)
    throw inputError("nodes are named in several ways", {
      hint: "give one of --node, --inventory, --deployment, --stack, --kubeconfig and --local",
    });
  const undeclared = (nodes: ControlPlaneDeclaration) => ({ nodes, isDeclared: false, isOfStack: false, backups: [] });
  if (local === true) return undeclared(declareNodes({ [hostname().toLowerCase()]: { kind: "local" } }, service));
  if (kubeconfig !== undefined)
    return undeclared(controlPlaneOfNodes(mastersOfCluster(resolve(context.cwd, kubeconfig)), service, sshConfig));
  if (stack !== undefined || (!namesNodes(options) && hasStack(context, options)))
    return nodesOfStack(await openStack(location), service);
  const nodes = await nodesOf(options, { isMasterless: options.masters === undefined });
  if (options.deployment === undefined) return undeclared(nodes);
  return { ...undeclared(nodes), deployment: { deployment: options.deployment, director: {} } };
}

/** Is a stack selected in this folder? Outside of a project none can be. */
function hasStack(context: CommandContext, options: LocationOptions): boolean {
  try {
    findStack(locate(context, options));
    return true;
  } catch {
    return false;
  }
}

export type RecordedStack = Pick<OpenStack, "name" | "project" | "checkpoint">;

export function controlPlanesOf(stack: RecordedStack): readonly ControlPlaneDeclaration[] {
  return stack.checkpoint.resources.flatMap(({ urn, type }) => {
    const resource = `${type.replace(/^quorate:index:/, "")} ${parseUrn(urn).name}`;
    return recordedControlPlane(stack, resource)?.controlPlane ?? [];
  });
}

/** @throws RecoveryError "input" where its state has none. */
export function nodesOfStack(stack: RecordedStack, services: readonly string[]): NodesToExamine {
  const controlPlanes = controlPlanesOf(stack);
  const accesses = controlPlanes.flatMap(({ nodes }) => Object.entries(mapValues(nodes, ({ access }) => access)));
  const isDeclared = controlPlanes.some(({ etcd }) => etcd !== undefined);
  const backups = controlPlanes.flatMap((one) => one.backups ?? []);
  const floors = stack.checkpoint.resources
    .map(({ outputs }) => recordedFloor(renderWireValue(outputs, { keepSecrets: false }) as JsonObject))
    .filter(({ lastRevision }) => lastRevision !== undefined);
  // The nodes of several control planes are looked at as one, which none of their records is about.
  const history = { ...noHistory, ...(floors.length === 1 && floors[0]) };
  const timeouts = controlPlanes.flatMap(({ probeTimeoutSeconds }) => probeTimeoutSeconds ?? []);
  const timeoutSeconds = timeouts.length === 0 ? undefined : Math.max(...timeouts);
  if (accesses.length > 0)
    return {
      nodes: overrideProbeTimeout(declareNodes(Object.fromEntries(accesses), services), timeoutSeconds),
      isDeclared,
      isOfStack: true,
      backups,
      history,
      deployment: deploymentOf(controlPlanes),
    };
  throw inputError(`the state of stack ${stack.name} has no nodes`, {
    hint: "a first `quorate up` records those that it declares; until then name them with --node",
  });
}

/** Returns the BOSH deployment through which the masters are reached, if there is exactly one. */
function deploymentOf(controlPlanes: readonly ControlPlaneDeclaration[]): NamedDeployment | undefined {
  const accesses = controlPlanes
    .flatMap(({ nodes }) => Object.values(nodes).map(({ access }) => access))
    .filter((access) => access.kind === "bosh");
  return new Set(accesses.map(({ deployment }) => deployment)).size === 1 ? accesses[0] : undefined;
}

/** The masters that a cluster tells of, as --node takes them. */
function mastersOfCluster(kubeconfig: string): readonly string[] {
  const ask = (label: string) => {
    const words = [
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
    const logAnswer = logExchange(() => commandLineText("kubectl", words));
    try {
      const stdout = execFileSync("kubectl", words, {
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
      const said =
        code === "ENOENT" ? "there is no kubectl on PATH" : (stderr?.trim().split("\n").at(-1) ?? "no answer");
      throw inputError(`the cluster of ${kubeconfig} does not tell its masters: ${said}`, {
        hint: "name the masters with --node <name>=<host>: doctor needs no API server",
      });
    }
  };
  for (const role of ["control-plane", "master"]) {
    const answer = parsedJson(ask(`node-role.kubernetes.io/${role}`));
    const nodes = isJsonObject(answer) ? objectsAt(answer, "items") : [];
    if (nodes.length === 0) continue;
    return nodes.map((node) => {
      const address = objectsAt(node, "status", "addresses").find((one) => textAt(one, "type") === "InternalIP");
      const name = textAt(node, "metadata", "name") ?? "";
      const host = (address && textAt(address, "address")) ?? name;
      return `${name}=${host.includes(":") ? `[${host}]` : host}`;
    });
  }
  throw inputError(`the cluster of ${kubeconfig} has no node that is labelled as a master`, {
    hint: "a managed control plane has none to look at; otherwise name the masters with --node <name>=<host>",
  });
}
